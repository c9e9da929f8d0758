namespace Redoubt.Local.Manifests;

/// <summary>Finds the fields of a manifest that only Kubernetes supports. Every field that is not applied is reported.</summary>
internal static class KubernetesOnly
{
    /// <summary>The fields that <c>up -f</c> applies, including their subfields, except those in <see cref="Alternatives"/>.</summary>
    private static readonly string[] Applied =
    [
        "spec.tls.secretName", "spec.tls.clientCASecretName", "spec.superuserSecret",
        "spec.postgres.version", "spec.postgres.parameters", "spec.postgres.pgHBA", "spec.database", "spec.roles", "spec.databases",
        "spec.compute.cacheSize", "spec.compute.prefetchMemory", "spec.replicas", "spec.storage.copies", "spec.storage.groups",
        "spec.bootstrap", "spec.objectStore", "spec.retention", "spec.sleepAfter", "spec.history",
        "spec.pointInTimeReplicas", "spec.settings", "spec.storage.pageCopies", "spec.storage.pageShards",
        "spec.gateway.pool", "spec.gateway.reads", "spec.monitoring.loadHistory", "spec.peer",
        "spec.monitoring.customQueriesConfigMap", "spec.monitoring.customQueriesSecret",
    ];

    /// <summary>Fields that are not applied, and what does the same for a local cluster.</summary>
    private static readonly Dictionary<string, string> Alternatives = new()
    {
        ["spec.restoreTo"] = "./redoubt restore --in-place",
        ["spec.upgrade"] = "./redoubt upgrade",
        ["spec.postgres.extensions"] = "install them into the PostgreSQL of ./redoubt bindir",
        ["spec.bootstrap.import"] = "./redoubt import start",
        ["spec.export"] = "./redoubt export",
        ["spec.promote"] = "./redoubt promote",
        ["spec.promoteTerm"] = "./redoubt promote",
        ["spec.demote"] = "./redoubt demote",
        ["spec.rejoin"] = "./redoubt rejoin",
        ["spec.storage.pool"] = "--storage-pool",
        ["spec.storage.autoGrow"] = "grow the file system, which needs no restart",
        ["spec.objectStore.verify"] = "./redoubt archive check --restore",
        ["spec.objectStore.verifyTimeout"] = "timeout(1)",
    };

    /// <summary>Fields that decide which data a cluster has, or who writes it. They are refused rather than ignored.</summary>
    private static readonly string[] Actions = ["spec.restoreTo", "spec.export", "spec.promote", "spec.demote", "spec.rejoin"];

    /// <summary>Kinds that hold or carry data, and the command for each.</summary>
    private static readonly Dictionary<string, string> Kinds = new(StringComparer.OrdinalIgnoreCase)
    {
        ["ChangeStream"] = "make the stream with ./redoubt stream create",
        ["DatabaseBranch"] = "make the branch with ./redoubt branch create",
        ["DatabaseSnapshot"] = "take the snapshot with ./redoubt snapshot create",
    };

    /// <summary>Refuses a manifest that asks for data which <c>up</c> or a restore would not provide.</summary>
    /// <param name="isNew">The cluster does not exist yet, and no option names its origin.</param>
    public static void Require(Manifest manifest, bool isNew)
    {
        if (manifest.Others.FirstOrDefault(other => Kinds.ContainsKey(other.Split(' ')[0])) is { } other)
        {
            throw CliException.Usage(
                $"{manifest.File}: a local cluster does not apply {other}",
                "remove it from the file, "
                + $"and {Kinds[other.Split(' ')[0]]} when the cluster runs.");
        }

        if (Actions.Concat(isNew ? ["spec.bootstrap.import"] : []).FirstOrDefault(manifest.Has) is { } field)
        {
            throw manifest.Refusal(field, $"a local cluster does not apply that; remove the field, and use {Alternatives[field]}");
        }
    }

    /// <summary>The notice that lists the fields and objects that are not applied; null if the manifest has none.</summary>
    public static string? In(Manifest manifest) => Below(manifest.Written["spec"], "spec").Concat(manifest.Others).ToList() is [_, ..] names
        ? $"Not applied, because only Kubernetes supports them: {string.Join(", ", names)}." : null;

    /// <summary>The paths at or below a node that are not applied. It descends only where a listed field lies deeper.</summary>
    private static IEnumerable<string> Below(ManifestNode? node, string path) => path switch
    {
        _ when node?.Value is null => [],
        _ when Alternatives.TryGetValue(path, out string? alternative) => [$"{path} (here: {alternative})"],
        _ when Applied.Concat(Alternatives.Keys).Any(known => IsBelow(known, path)) =>
            node.Fields!.SelectMany(field => Below(field.Value, $"{path}.{field.Key}")),
        _ when Applied.Any(applied => path == applied || IsBelow(path, applied)) => [],
        _ => [path],
    };

    private static bool IsBelow(string path, string parent) => path.StartsWith(parent + ".", StringComparison.Ordinal);
}
