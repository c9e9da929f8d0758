using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>The notices that <c>up -f</c> prints wherever the cluster will differ from what the manifest's author may expect.</summary>
internal static class ManifestNotices
{
    public static IEnumerable<string> Of(Manifest manifest, ClusterSpec? before, ClusterSpec spec, DesiredSecrets? secrets = null)
    {
        bool archives = spec.Resource.Has("objectStore");
        bool hasGateway = manifest.Has("spec.gateway") || manifest.Has("spec.sleepAfter");
        bool IsDropped(string path) => before?.Resource.Has(path) == true && !spec.Resource.Has(path) && !manifest.Has($"spec.{path}");
        string?[] notices =
        [
            .. manifest.Warnings,
            KubernetesOnly.In(manifest),
            archives ? $"spec.objectStore: archiving to {DesiredArchive.PlaceOf(spec.Archive!)}." : null,
            .. secrets?.Notices(spec) ?? [],
            !archives && manifest.Has("spec.objectStore") ? "spec.objectStore is not applied: --archive takes precedence." : null,
            IsDropped("objectStore") && before!.Archive is { } url && spec.Archive is null
                ? $"The manifest has no spec.objectStore any more: archiving to {DesiredArchive.PlaceOf(url)} ends." : null,
            hasGateway && spec.GatewayPort is null
                ? "spec.gateway and spec.sleepAfter are not applied: --gateway off takes precedence." : null,
            !hasGateway && IsDropped("gateway") && !before!.Resource.SetByOptions.Contains("gateway")
                ? "The manifest has no spec.gateway any more: the gateway ends." : null,
            hasGateway && spec.GatewayPort is not null && IsDropped("gateway.pool")
                ? "The manifest has no spec.gateway.pool: pooling ends." : null,
            IsDropped("history")
                ? $"The manifest has no spec.history any more: the history window {(spec.HasDefaultHistory ? "is 24h again" : "ends")}."
                : null,
            spec.Bootstrap is not null && manifest.Has("spec.bootstrap.initdb")
                ? "spec.bootstrap.initdb has no effect: a restored cluster has the encoding and locale of its source." : null,
        ];
        return notices.OfType<string>();
    }
}
