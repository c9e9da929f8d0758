using Redoubt.Archive;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Where a local cluster archives, with which key and for how long: by the options, else the manifest, else as before.</summary>
internal static class DesiredArchive
{
    /// <exception cref="CliException">An option has no archive to apply to, or the archive's encryption would change.</exception>
    public static ClusterSpec In(ClusterSpec spec, UpRequest request)
    {
        var manifest = request.Manifest;
        var store = request.Archive is null ? manifest?.Spec.ObjectStore : null;
        string? url = request.Archive switch
        {
            "none" => null,
            null => store?.UploadLocator(credentials: null) ?? (manifest is not null && spec.ArchiveIsDeclared ? null : spec.Archive),
            var given => given,
        };
        if (url is null)
        {
            string option = request.ArchiveKey is not null ? "--archive-key" : "--archive-retention";
            return request is not { ArchiveKey: null, RetentionHours: null }
                ? throw new CliException(
                    $"{option} has no effect without an archive; add --archive URL, or leave it out.", CliException.WrongUsage)
                : spec with { Archive = null, ArchiveKey = null, ArchiveIsDeclared = false };
        }

        bool continues = spec.Archive is not null && PlaceOf(url) == PlaceOf(spec.Archive);
        string? key = request.ArchiveKey is { } file ? Path.GetFullPath(file) : continues ? spec.ArchiveKey : null;
        if (continues && !IsSameKey(spec.ArchiveKey, key))
        {
            string how = spec.ArchiveKey is null ? "not encrypted" : $"encrypted with the key in {spec.ArchiveKey}";
            throw new CliException(
                $"The archive in {PlaceOf(url)} is {how}, and could not be restored if that changed; "
                + "leave --archive-key out, or name another URL with --archive.",
                CliException.WrongUsage);
        }

        if (store?.EncryptionSecretName is not null && key is null)
        {
            throw manifest!.Refusal(
                "spec.objectStore.encryptionSecretName",
                "the archive is to be encrypted, and there are no Secrets here; "
                + "name the key's file with --archive-key, or use --archive none");
        }

        return spec with
        {
            Archive = url,
            ArchiveKey = key,
            ArchiveIsDeclared = store is not null || (request.Archive is null && spec.ArchiveIsDeclared),
            ArchiveHours = request.RetentionHours
                ?? (manifest?.Spec.ObjectStore is null ? spec.ArchiveHours : manifest.Spec.RetentionHours() ?? 0),
        };
    }

    /// <summary>A store's URL without how it is reached.</summary>
    public static string PlaceOf(string url) => (url.StartsWith("s3:", StringComparison.Ordinal) ? url.Split('?')[0] : url).TrimEnd('/');

    private static bool IsSameKey(string? before, string? now)
    {
        try
        {
            return before == now || ObjectSeal.FromFile(before).NameOf([]) == ObjectSeal.FromFile(now).NameOf([]);
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            // The old file may have been moved; a new one that is no key is refused with the spec.
            return true;
        }
    }
}
