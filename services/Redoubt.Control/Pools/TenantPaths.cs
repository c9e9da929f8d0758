using Redoubt.Control.Environments;
using Redoubt.Control.Restores;

namespace Redoubt.Control.Pools;

/// <summary>
/// Maps every path and every object store URL in the settings of a storage pool's tenant through two functions. The sender of an order uses
/// it to collect the files that the tenant needs. The pool's node uses it to confine the tenant to those files.
/// </summary>
/// <param name="mapPath">Gets a file or a folder.</param>
/// <param name="mapStore">Gets a store's URL, before the paths in it are mapped.</param>
internal sealed class TenantPaths(Func<string, string> mapPath, Func<string, string> mapStore)
{
    /// <summary>Whether the URL of a store has the given query parameter.</summary>
    public static bool Has(string url, string parameter) => url.Split('?', 2) is [_, var query]
        && query.Split('&').Any(part => part.StartsWith(parameter + "=", StringComparison.Ordinal));

    public static bool IsFolder(string url) =>
        !url.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) && !url.StartsWith("azure:", StringComparison.OrdinalIgnoreCase);

    /// <summary>Maps the environment variables that hold paths or URLs. Variables with empty values are left out.</summary>
    public Dictionary<string, string> Map(IEnumerable<KeyValuePair<string, string>> variables) =>
        variables.Where(each => each.Value.Length > 0).ToDictionary(each => each.Key, each => each.Key switch
        {
            Variables.TlsDir or Variables.ArchiveKeyFile or Variables.RestoreFile => mapPath(each.Value),
            Variables.Archive or Variables.RepairArchive => MapUrl(each.Value),
            _ => each.Value,
        });

    public RestoreDocument Map(RestoreDocument document) => document with
    {
        TlsDir = document.TlsDir is { } folder ? mapPath(folder) : null,
        Archive = document.Archive is { } point
            ? point with { Url = MapUrl(point.Url), KeyFile = point.KeyFile is { } key ? mapPath(key) : null }
            : null,
    };

    private string MapUrl(string url)
    {
        string[] halves = mapStore(url).Split('?', 2);
        return halves is [var place, var query] ? $"{place}?{string.Join('&', query.Split('&').Select(MapParameter))}" : halves[0];
    }

    /// <remarks>The name is unescaped, as the parser of URLs does it.</remarks>
    private string MapParameter(string part) =>
        part.TrimStart('?').Split('=', 2) is [var name, var value] && Uri.UnescapeDataString(name) is "credentials" or "ca"
            ? $"{name}={Uri.EscapeDataString(mapPath(Uri.UnescapeDataString(value)))}"
            : part;
}
