using Redoubt.Control.Resources.Monitoring;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>
/// Turns the ConfigMaps and Secrets that <c>spec.monitoring</c> names into the computes' files of custom queries. As in a namespace, a file
/// stays when a later manifest lacks its object.
/// </summary>
internal sealed class DesiredQueries
{
    private readonly Dictionary<string, string?> _files = [];
    private readonly List<string> _notices = [];
    private readonly SecretFolder _folder;

    /// <param name="manifest">Has the spec and the ConfigMaps.</param>
    /// <param name="folder">Where the files go.</param>
    /// <param name="findSecret">Finds a Secret of the manifest by its name.</param>
    /// <exception cref="CliException">An object lacks the key, or its value is no text.</exception>
    public DesiredQueries(Manifest manifest, SecretFolder folder, Func<string, ManifestSecret?> findSecret)
    {
        _folder = folder;
        var sources = manifest.Spec.Monitoring.QuerySources();
        foreach (var source in sources)
        {
            string file = Path.Combine(folder.Queries, source.Path);
            string? text = source.Kind == QuerySource.Secret ? findSecret(source.Name)?.Required(source.Key) : Read(manifest, source);
            if (text is not null)
            {
                _files[file] = text;
                continue;
            }

            string outcome = File.Exists(file) ? "its stored queries stay in use" : "its queries do not run";
            _notices.Add($"spec.monitoring: the {source.Kind} {source.Name} is not in {manifest.File}, so {outcome}; "
                + "to supply it, add it there as another document.");
        }

        // Last, so that a running agent finds every file that the list names.
        _files[Path.Combine(folder.Queries, QuerySource.ListFile)] = sources is [] ? null : QuerySource.List(sources);
    }

    public IReadOnlyList<string> Notices => _notices;

    /// <summary>The agents notice the files by themselves, and a sleeping primary sleeps on.</summary>
    public void Save()
    {
        foreach (var (file, text) in _files)
        {
            _ = _folder.Write(file, text);
        }
    }

    private static string? Read(Manifest manifest, QuerySource source)
    {
        string? home = manifest.Written.At("metadata.namespace")?.Text;
        var found = manifest.ConfigMaps.Where(map => map.At("metadata.name")?.Text == source.Name
            && (home is null || (map.At("metadata.namespace")?.Text ?? home) == home));
        return found.ToList() switch
        {
            [] => null,
            [var map] => map["data"]?[source.Key]?.Value as string
                ?? throw Refusal(map, $"has no text under data.{source.Key}; write \"{source.Key}: |\" and the queries below it"),
            [_, var second, ..] => throw Refusal(second, "is in the file twice; remove one of the two"),
        };

        CliException Refusal(ManifestNode map, string problem) =>
            ManifestError.Refusal(manifest.File, map.Line, $"the ConfigMap {source.Name} {problem}");
    }
}
