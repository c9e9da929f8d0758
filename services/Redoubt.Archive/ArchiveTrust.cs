using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>
/// Judges what releases up to 0.3.0 have archived. They continued an archive after a gap in its WAL without proof, so the WAL before such
/// a gap may be of another history, and every base backup of theirs after it may have packs of both (docs/decisions/0225).
/// </summary>
/// <remarks>A pack's LSN does not show where it came from: a base backup that finds no newer page for it gives it its own.</remarks>
internal sealed class ArchiveTrust(VolumeArchive archive, ArchiveAudit audit)
{
    private readonly Dictionary<int, ulong?> _unbrokenTo = [];

    /// <summary>Words the warning about base backups that may mix two histories, without a final full stop.</summary>
    public static string Describe(ulong first, ulong last) =>
        (first == last ? $"the base backup at {new Lsn(first)}" : $"the base backups from {new Lsn(first)} to {new Lsn(last)}")
        + " may mix two histories, if the cluster's disks were ever put back while it kept this archive: release 0.3.0 or older wrote "
        + (first == last ? "it" : "them") + ", and some of the WAL since the archive's first base backup is gone";

    /// <summary>False if a verified writer wrote the backup, or the WAL from the archive's first base backup to it is whole.</summary>
    public async Task<bool> MayBeMixedAsync(BaseManifest manifest, CancellationToken cancellation)
    {
        if (manifest.ChainFrom is not null)
        {
            return false;
        }

        if (!_unbrokenTo.TryGetValue(manifest.Group, out ulong? end))
        {
            _unbrokenTo[manifest.Group] = end = await UnbrokenToAsync(manifest.Group, cancellation).ConfigureAwait(false);
        }

        return end is null || manifest.GroupEnd > end;
    }

    /// <summary>Whether any group's part of a base backup may mix two histories.</summary>
    public async Task<bool> MayBeMixedAsync(ulong at, int groups, CancellationToken cancellation)
    {
        for (int group = 0; group < groups; group++)
        {
            if (await audit.ManifestAsync(at, group, cancellation).ConfigureAwait(false) is { } manifest
                && await MayBeMixedAsync(manifest, cancellation).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a group's WAL after a position is known to be of the same history as the archive's end.</summary>
    public async Task<bool> IsOneHistoryFromAsync(int group, ulong position, CancellationToken cancellation)
    {
        var bases = await BasesAsync(group, cancellation).ConfigureAwait(false);
        ulong? verified = null;
        foreach (ulong at in bases.Skip(bases.FindLastIndex(at => at <= position)))
        {
            if (await audit.ManifestAsync(at, group, cancellation).ConfigureAwait(false) is { ChainFrom: not null } manifest)
            {
                verified = manifest.GroupEnd;
                break;
            }
        }

        if (verified <= position)
        {
            return true;
        }

        // Verified writers leave a gap only within one history.
        var log = await audit.LogAsync(group, cancellation).ConfigureAwait(false);
        var start = new LogObject(group, position, position, 0, 0);
        return verified is null ? !log.GapsAfter(start, 0).Any() : log.Around(start).To >= verified;
    }

    /// <returns>Null: the archive's first base backup is gone.</returns>
    private async Task<ulong?> UnbrokenToAsync(int group, CancellationToken cancellation)
    {
        if (await archive.RetiredBelowAsync(cancellation).ConfigureAwait(false) > 0
            || await BasesAsync(group, cancellation).ConfigureAwait(false) is not [var at, ..]
            || await audit.ManifestAsync(at, group, cancellation).ConfigureAwait(false) is not { Changes: [] } first
            || first.Parts.Any(part => part.At != 0 && part.At != first.At))
        {
            return null;
        }

        return (await audit.LogAsync(group, cancellation).ConfigureAwait(false)).Around(first.LogStart).To;
    }

    private async Task<List<ulong>> BasesAsync(int group, CancellationToken cancellation) =>
        [.. (await audit.BasesAsync(cancellation).ConfigureAwait(false)).Where(b => b.Groups.Contains(group)).Select(b => b.At)];
}
