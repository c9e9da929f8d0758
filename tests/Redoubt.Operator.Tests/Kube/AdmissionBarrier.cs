using System.Text.Json.Nodes;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>
/// Admission reads quotas and LimitRanges from caches that lag behind. A cache takes changes in order, so it has a test's change once it
/// has a later change of a marker of the same kind. The markers are in system namespaces, where nothing makes claims.
/// </summary>
internal static class AdmissionBarrier
{
    /// <summary>The name of the markers.</summary>
    public const string Marker = "admission-barrier";

    private static int _passes;

    public static IReadOnlyList<ResourceType> Kinds { get; } = [BuiltInTypes.ResourceQuotas, BuiltInTypes.LimitRanges];

    /// <summary>Returns when admission knows of all changes so far; at once for a kind that is not in <see cref="Kinds"/>.</summary>
    /// <param name="registry">The server.</param>
    /// <param name="type">The kind that has changed.</param>
    /// <param name="created">A new object: a quota counts only once its controller has written its status.</param>
    public static void Pass(Registry registry, ResourceType type, JsonObject? created = null)
    {
        if (!Kinds.Contains(type))
        {
            return;
        }

        bool isQuota = type == BuiltInTypes.ResourceQuotas;
        if (isQuota && created?.Object("spec", "hard") is { } hard)
        {
            Wait.Until(
                "the usage of a quota",
                () => registry.Get(type, created.Namespace(), created.Name()).Object("status", "used")?.Count == hard.Count);
            ForgetEarlierPods(registry, registry.Get(type, created.Namespace(), created.Name()));
        }

        // An odd number of bytes is printed as it is written.
        string ns = isQuota ? "kube-node-lease" : "kube-public";
        string bytes = $"{1_000_001 + (2 * Interlocked.Increment(ref _passes))}";
        string spec = isQuota
            ? $"hard: {{requests.storage: {bytes}}}"
            : $"limits: [{{type: PersistentVolumeClaim, max: {{storage: {bytes}}}}}]";
        var options = new WriteOptions("test") { Force = true };
        registry.Apply(type, ns, Marker, Yaml.Documents($"{{apiVersion: v1, kind: {type.Kind}, spec: {{{spec}}}}}")[0], "", options);
        string claim = $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: probe, namespace: {{ns}} }
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Ti} } }
            """;
        Wait.Until($"the marker among {type.Plural}", () => registry.RefusalOf(claim)?.Contains(bytes, StringComparison.Ordinal) == true);
    }

    /// <summary>
    /// A quota's first count may include an earlier test's pods, from the controller's cache. Their deletion does not reach a quota that
    /// has no status yet, so that count would stand until the next resync.
    /// </summary>
    private static void ForgetEarlierPods(Registry registry, JsonObject quota)
    {
        var status = quota.Object("status")!;
        var used = status.Object("used")!;
        string[] ofPods = ["pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];
        string[] stale = [.. ofPods.Where(name => used[name] is { } count && count.ToString() != "0")];
        if (stale.Length > 0 && registry.List(BuiltInTypes.Pods, quota.Namespace()) is [])
        {
            Array.ForEach(stale, name => used[name] = "0");
            registry.SetStatusForTest(BuiltInTypes.ResourceQuotas, quota, status);
        }
    }
}
