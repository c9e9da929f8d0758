using System.Globalization;
using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Archive.Bases;

/// <summary>
/// A draft is a copy of a manifest under a name of its own. Retention keeps what drafts name, so a manifest is whole however late it
/// arrives, and stays whole for its readers when another one of the same LSN replaces it (docs/decisions/0272).
/// </summary>
internal static class BaseDrafts
{
    /// <param name="manifest">In format 4.</param>
    /// <param name="parent">The only base backup whose objects the manifest may share; null: there is none.</param>
    /// <returns>The manifest that the archive has now.</returns>
    /// <exception cref="ArchiveException">The parent is retired, so the shared objects may be deleted at any time.</exception>
    public static async Task<BaseManifest> PublishAsync(
        VolumeArchive archive, BaseManifest manifest, BaseManifest? parent, CancellationToken cancellation)
    {
        // The faster of two writers releases the pin, so the slower one finds no holder. Only a repair may give up a confirmation.
        bool isRepair = parent is { IsConfirmed: true } && parent.At == manifest.At;
        if (!manifest.IsConfirmed && !isRepair
            && await archive.FindAsync(manifest.Name, cancellation).ConfigureAwait(false) is { IsCold: false }
            && await new ArchiveAudit(archive).ManifestAsync(manifest.At, manifest.Group, cancellation).ConfigureAwait(false)
                is { IsConfirmed: true } faster)
        {
            return faster;
        }

        if (parent is { IsSplit: false } && parent.At == manifest.At)
        {
            await PutAsync(archive, parent, cancellation).ConfigureAwait(false);
        }

        // Retention retires and then lists the drafts. With the opposite order here, at least one of the two sees the other.
        string draft = await PutAsync(archive, manifest, cancellation).ConfigureAwait(false);
        if (parent is not null && parent.At < await archive.RetiredBelowAsync(cancellation).ConfigureAwait(false))
        {
            await archive.DeleteAsync(draft, cancellation).ConfigureAwait(false);
            throw new ArchiveException($"the base backup at {new Lsn(parent.At)} was retired while the next one was built on it");
        }

        await archive.PutBaseAsync(manifest, cancellation).ConfigureAwait(false);
        return manifest;
    }

    public static async Task<List<(ulong At, StoredObject Object)>> ListAsync(
        VolumeArchive archive, int group, CancellationToken cancellation)
    {
        var drafts = new List<(ulong, StoredObject)>();
        await foreach (var found in archive.ListAsync(Folder(group), cancellation).ConfigureAwait(false))
        {
            if (found.Name[Folder(group).Length..].Split('-') is [var lsn, _]
                && ulong.TryParse(lsn, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong at))
            {
                drafts.Add((at, found));
            }
        }

        return drafts;
    }

    private static string Folder(int group) => FormattableString.Invariant($"drafts/{group}/");

    private static async Task<string> PutAsync(VolumeArchive archive, BaseManifest manifest, CancellationToken cancellation)
    {
        string hash = archive.IdOf(SplitManifest.Encode(manifest));
        string name = Folder(manifest.Group) + FormattableString.Invariant($"{manifest.At:x16}-{hash}");
        await archive.PutManifestAsync(name, manifest, cancellation).ConfigureAwait(false);
        return name;
    }
}
