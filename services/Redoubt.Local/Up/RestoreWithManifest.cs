using Redoubt.Archive.Targets;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary><c>restore -f</c>: the manifest describes the new cluster, and options override its <c>spec.bootstrap</c>.</summary>
internal static class RestoreWithManifest
{
    /// <summary>The cluster as the manifest describes it, without its source. Stores its Secrets, and prints the notices.</summary>
    /// <param name="request">With a manifest.</param>
    /// <param name="option">The option that overrides <c>spec.bootstrap</c>, for the notice; null if there is none.</param>
    public static ClusterSpec Describe(UpRequest request, string? option)
    {
        var manifest = request.Manifest!;
        KubernetesOnly.Require(manifest, isNew: false);
        var spec = DesiredSpec.Of(null, request with { IsRestored = true });
        var replaced = ((string[])["spec.bootstrap.restore", "spec.bootstrap.snapshot"])
            .Where(path => option is not null && manifest.Has(path))
            .Select(path => $"{path} is not applied: {option} takes precedence.");
        foreach (string notice in ManifestNotices.Of(manifest, null, spec, request.Secrets).Concat(replaced))
        {
            Console.Error.WriteLine(notice);
        }

        _ = request.Secrets?.Save();
        return spec;
    }

    /// <summary><c>--archive-key</c> is the source's, and the new cluster's if the manifest encrypts and has no key.</summary>
    /// <param name="request">With the options as they are given; <c>--restore-key none</c> says that the source is not encrypted.</param>
    /// <param name="isSourceNamed"><c>--from</c> is given.</param>
    public static UpRequest AssignKeys(UpRequest request, bool isSourceNamed)
    {
        var spec = request.Manifest!.Spec;
        bool encrypts = spec.ObjectStore?.Encryption() is not null;
        bool isSourcePlain = encrypts && !isSourceNamed && spec.Bootstrap.Restore?.ObjectStore.Encryption() is null;
        return request with
        {
            RestoreKey = request.RestoreKey == "none" ? null : request.RestoreKey ?? (isSourcePlain ? null : request.ArchiveKey),
            ArchiveKey = (encrypts && (isSourcePlain || !DesiredSecrets.HasOwnKey(request.Manifest))) || request.RestoreKey is not null
                ? request.ArchiveKey : null,
        };
    }

    /// <summary>The source: <c>--from</c>, else <c>spec.bootstrap.restore</c>.</summary>
    /// <param name="request">With a manifest, after <see cref="AssignKeys"/>.</param>
    /// <param name="target">The recovery target that the options name, or null.</param>
    public static RestoreRequest SourceOf(UpRequest request, string? from, RecoveryTarget? target)
    {
        Manifest manifest = request.Manifest!;
        if (from is not null)
        {
            return ManifestBootstrap.Fitted(new RestoreRequest(from, request.RestoreKey, target ?? new RecoveryTarget.Latest()), request);
        }

        var declared = ManifestBootstrap.RequestOf(
            manifest.Spec.Bootstrap.Restore
                ?? throw CliException.Usage($"Name the archive with --from, or in spec.bootstrap.restore of {manifest.File}."),
            request);
        if (target is not null && declared.Target is not RecoveryTarget.Latest)
        {
            Console.Error.WriteLine("The recovery target in spec.bootstrap.restore is not applied: the option takes precedence.");
        }

        return declared with { Target = target ?? declared.Target };
    }
}
