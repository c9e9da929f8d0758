namespace Redoubt.Control.Resources.Monitoring;

/// <summary>A file of custom queries. A compute gets a folder with each at its <see cref="Path"/>, and with a list of them.</summary>
/// <param name="Kind"><see cref="ConfigMap"/> or <see cref="Secret"/>.</param>
/// <param name="Name">The object's name.</param>
/// <param name="Key">The key in that object.</param>
internal sealed record QuerySource(string Kind, string Name, string Key)
{
    public const string ConfigMap = "ConfigMap";
    public const string Secret = "Secret";

    /// <summary>The file with one <see cref="Path"/> on each line. Without it, a file that is missing would go unnoticed.</summary>
    public const string ListFile = "sources";

    public string Path => $"{Kind}/{Name}/{Key}";

    /// <summary>In the order in which they are read.</summary>
    public static List<QuerySource> Of(IEnumerable<QueryFileSpec>? configMaps, IEnumerable<QueryFileSpec>? secrets) =>
    [
        .. (configMaps ?? []).Select(file => new QuerySource(ConfigMap, file.Name, file.Key)).Distinct(),
        .. (secrets ?? []).Select(file => new QuerySource(Secret, file.Name, file.Key)).Distinct(),
    ];

    /// <summary>The text of <see cref="ListFile"/>.</summary>
    public static string List(IEnumerable<QuerySource> sources) => string.Join('\n', sources.Select(source => source.Path));
}
