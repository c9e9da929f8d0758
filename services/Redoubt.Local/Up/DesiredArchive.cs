using Redoubt.Archive;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Decides where a local cluster archives, and with which key: by the options, else the manifest, else as before.</summary>
internal static class DesiredArchive
{
    /// <exception cref="CliException">An option has no archive to apply to, or the archive's encryption would change.</exception>
    public static ClusterSpec In(ClusterSpec spec, ClusterSpec? existing, UpRequest request)
    {
        var manifest = request.Manifest;
        var store = request.Archive is null ? manifest?.Spec.ObjectStore : null;
        var given = request.Secrets?.Archive;
        string? url = request.Archive switch
        {
            "none" => null,
            null => given?.Url ?? store?.UploadLocator(credentials: null)
                ?? (manifest is not null && existing?.Resource.Has("objectStore") == true ? null : spec.Archive),
            var option => option,
        };
        if (url is null)
        {
            if (request is not { ArchiveKey: null, RetentionHours: null })
            {
                string option = request.ArchiveKey is not null ? "--archive-key" : "--archive-retention";
                throw CliException.Usage($"{option} has no effect without an archive", "add --archive URL, or leave it out.");
            }

            return spec with { Archive = null, ArchiveKey = null };
        }

        bool continues = spec.Archive is not null && PlaceOf(url) == PlaceOf(spec.Archive);
        string? key = request.ArchiveKey is { } file ? Path.GetFullPath(file) : given?.KeyFile ?? (continues ? spec.ArchiveKey : null);
        if (continues && !IsSameKey(spec.ArchiveKey, key, given?.Seal))
        {
            string how = spec.ArchiveKey is null ? "not encrypted" : $"encrypted with the key in {spec.ArchiveKey}";
            string remedy = given?.Seal switch
            {
                null => "leave --archive-key out, or name another URL with --archive",
                _ when spec.ArchiveKey is not null && !File.Exists(spec.ArchiveKey) =>
                    "it is gone, so name the key's file with --archive-key",
                _ => "undo the change of spec.objectStore.encryptionSecretName or of its Secret, or write another url",
            };
            throw CliException.Usage(
                $"The archive in {PlaceOf(url)} is {how}, and could not be restored if that changed", $"{remedy}.");
        }

        if (store?.Encryption() is not null && key is null)
        {
            throw manifest!.Refusal(
                $"spec.objectStore.{(store.EncryptionKey is null ? "encryptionSecretName" : "encryptionKey")}",
                "the archive is to be encrypted, and its Secret is not in the file; add it as another document, "
                + "name the key's file with --archive-key, or use --archive none");
        }

        // Encryption must not end by accident: a manifest may drop the key only if that key came from a manifest's Secret.
        bool dropsItsKey = store is not null && spec.ArchiveKey?.Contains($"/{SecretFolder.Name}/", StringComparison.Ordinal) == true;
        if (key is null && (manifest?.Spec.ObjectStore?.Encryption() is not null
            || (spec is { Archive: not null, ArchiveKey: not null } && !dropsItsKey)))
        {
            throw CliException.Usage(
                $"The cluster's archive is encrypted, but {PlaceOf(url)} would not be",
                "name a key with --archive-key, or turn encryption off with --archive none first.");
        }

        return spec with { Archive = url, ArchiveKey = key };
    }

    /// <summary>A store's URL without its query, which holds only connection settings such as the endpoint and credentials.</summary>
    public static string PlaceOf(string url) => (url.Split(':')[0] is "s3" or "azure" ? url.Split('?')[0] : url).TrimEnd('/');

    private static bool IsSameKey(string? before, string? now, ObjectSeal? unsaved)
    {
        try
        {
            return before == now || ObjectSeal.FromFile(before).NameOf([]) == (unsaved ?? ObjectSeal.FromFile(now)).NameOf([]);
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            // An unreadable key file passes: the old one may have been moved, and a bad new one is refused when the spec is validated. A
            // Secret's key file is named after the key, so there the file names are compared.
            return unsaved is null || Path.GetFileName(before) == Path.GetFileName(now);
        }
    }
}
