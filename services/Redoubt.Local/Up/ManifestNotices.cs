using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>What <c>up -f</c> says before it starts: wherever the cluster will differ from what the manifest's author may expect.</summary>
internal static class ManifestNotices
{
    public static IEnumerable<string> Of(Manifest manifest, ClusterSpec? before, ClusterSpec spec, DesiredSecrets? secrets = null)
    {
        string?[] notices =
        [
            .. manifest.Warnings,
            KubernetesOnly.In(manifest),
            !spec.ArchiveIsDeclared ? null : $"spec.objectStore: archiving to {DesiredArchive.PlaceOf(spec.Archive!)}.",
            .. secrets?.Notices(spec) ?? [],
            !spec.ArchiveIsDeclared && manifest.Has("spec.objectStore")
                ? "spec.objectStore is not applied: --archive takes precedence." : null,
            before is { ArchiveIsDeclared: true, Archive: { } url } && !manifest.Has("spec.objectStore") && spec.Archive is null
                ? $"The manifest has no spec.objectStore any more: archiving to {DesiredArchive.PlaceOf(url)} ends." : null,
            DesiredGateway.Notice(manifest, before, spec),
            DesiredHistory.Notice(manifest, before, spec),
            spec.Bootstrap is not null && manifest.Has("spec.bootstrap.initdb")
                ? "spec.bootstrap.initdb has no effect: a restored cluster has the encoding and locale of its source." : null,
        ];
        return notices.OfType<string>();
    }
}
