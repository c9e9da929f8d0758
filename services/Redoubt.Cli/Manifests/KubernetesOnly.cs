namespace Redoubt.Cli.Manifests;

/// <summary>
/// What a manifest says that a local cluster cannot do. Whatever is not listed as applied is named, so nothing is dropped.
/// </summary>
internal static class KubernetesOnly
{
    /// <summary>Fields that <c>up -f</c> applies, with all below them.</summary>
    private static readonly string[] Applied =
    [
        "spec.postgres.version", "spec.postgres.parameters", "spec.postgres.pgHBA", "spec.database", "spec.roles", "spec.databases",
        "spec.compute.cacheSize", "spec.compute.prefetchMemory", "spec.replicas", "spec.storage.copies", "spec.storage.groups",
        "spec.bootstrap", "spec.objectStore", "spec.retention",
    ];

    /// <summary>The line that names it; null when the manifest has nothing of the kind.</summary>
    public static string? In(Manifest manifest) => Below(manifest.Written["spec"], "spec").Concat(manifest.Others).ToList() is [_, ..] names
        ? $"Not applied, because only Kubernetes can: {string.Join(", ", names)}." : null;

    private static IEnumerable<string> Below(ManifestNode? node, string path) => path switch
    {
        _ when node?.Value is null || Applied.Contains(path) => [],
        _ when Applied.Any(applied => applied.StartsWith(path + ".", StringComparison.Ordinal)) =>
            node.Fields!.SelectMany(field => Below(field.Value, $"{path}.{field.Key}")),
        "spec.restoreTo" => [path + " (here: ./redoubt restore --in-place)"],
        "spec.promote" => [path + " (here: ./redoubt promote)"],
        _ => [path],
    };
}
