using Redoubt.Archive.Bases;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>Verifies, before an irreversible step, that everything it needs from an archive can be read (docs/decisions/0232).</summary>
internal sealed class TargetProof(VolumeArchive archive)
{
    private const int UsualPartBytes = 2 << 20;

    /// <summary>Reads every object of a base backup, and the WAL from there to a recovery target.</summary>
    /// <exception cref="ArchiveException">An object is missing or damaged, the WAL has a gap, or no server starts there.</exception>
    public async Task RequireRestorableAsync(ulong baseAt, ulong target, CancellationToken cancellation)
    {
        // The lease outlasts this call, so retention deletes nothing between the proof and the restore.
        var lease = new ArchiveLease(archive, TimeProvider.System);
        await lease.RenewAsync(baseAt).WaitAsync(cancellation).ConfigureAwait(false);
        using var held = lease.Hold(baseAt);
        foreach (var manifest in await ManifestsAsync(baseAt, cancellation).ConfigureAwait(false))
        {
            if (target > baseAt
                && (await ReadLogAsync(manifest.Group, manifest.GroupEnd, target, cancellation).ConfigureAwait(false)).At < target)
            {
                throw new ArchiveException($"the archived WAL of group {manifest.Group} ends before {new Lsn(target)}");
            }

            var parts = ReadAhead.Default.ReadAsync(
                manifest.ObjectsAsync(_ => true, cancellation), _ => UsualPartBytes,
                (id, token) => archive.ReadPartAsync(manifest.Group, id, token), cancellation);
            await foreach (var (id, part) in parts.ConfigureAwait(false))
            {
                try
                {
                    _ = await part.ConfigureAwait(false);
                }
                catch (Stores.ObjectStoreException)
                {
                    // The read is repeated once, because one failure among thousands of requests says nothing about the object.
                    _ = await archive.ReadPartAsync(manifest.Group, id, cancellation).ConfigureAwait(false);
                }
            }

            if (manifest.Group == 0
                && await new ImportedWal(archive).IsBeforeCutoverAsync(manifest, target, cancellation).ConfigureAwait(false))
            {
                throw new ArchiveException($"{new Lsn(target)} is before the cutover of the physical import, where no server starts");
            }
        }
    }

    /// <summary>Reads the WAL that a standby cluster has yet to replay. It must reach the heartbeat and the newest base backup.</summary>
    /// <param name="replayed">The standby's LSN; 0: not known, and the WAL is read from the newest base backup on.</param>
    /// <exception cref="ArchiveException">That WAL is damaged or has a gap, or its last objects are missing.</exception>
    public async Task RequireEndAsync(ulong replayed, CancellationToken cancellation)
    {
        // Both are read before the WAL is listed, or an archive that is being written would seem to lack its end.
        ulong beat = (await Heartbeat.ReadAsync(archive, cancellation).ConfigureAwait(false))?.LogEnd ?? 0;
        if (await new RestorePlanner(archive).CompleteBasesAsync(cancellation).ConfigureAwait(false) is not [.., var newest])
        {
            throw new ArchiveException($"the archive of volume {archive.Volume} has no complete base backup");
        }

        foreach (var manifest in await ManifestsAsync(newest, cancellation).ConfigureAwait(false))
        {
            ulong known = Math.Max(manifest.GroupEnd, manifest.Group == 0 ? beat : 0);
            ulong from = replayed == 0 ? manifest.GroupEnd : replayed;
            var (end, _) = await ReadLogAsync(manifest.Group, from, ulong.MaxValue, cancellation).ConfigureAwait(false);
            if (end < known)
            {
                throw new ArchiveException(
                    $"the archive lacks the WAL of group {manifest.Group} from {new Lsn(end)} to {new Lsn(known)}");
            }
        }
    }

    /// <returns>The end of the last entry, after checking that each entry beyond <paramref name="last"/> continues the chain.</returns>
    private static ulong Follow(ReadOnlyMemory<byte> frames, ulong from, ulong last)
    {
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                // The first entry may name a predecessor that ends before `from`, because `from` may lie between two entries of this group.
                if (entry.End.Value > last && Math.Max(entry.PrevEnd.Value, from) != last)
                {
                    throw new ArchiveException($"the archived WAL reaches {new Lsn(last)}, and its next entry follows {entry.PrevEnd}");
                }

                last = Math.Max(last, entry.End.Value);
            }
        }

        return last;
    }

    private async Task<List<BaseManifest>> ManifestsAsync(ulong at, CancellationToken cancellation)
    {
        List<BaseManifest> manifests = [];
        do
        {
            manifests.Add(await archive.ReadBaseAsync(at, manifests.Count, cancellation).ConfigureAwait(false));
        }
        while (manifests.Count < manifests[0].Groups);
        return manifests;
    }

    /// <returns>The end of the group's last entry, and the LSN of the volume at which the group is complete.</returns>
    private async Task<(ulong End, ulong At)> ReadLogAsync(int group, ulong from, ulong until, CancellationToken cancellation)
    {
        ulong end = from, at = from;
        var pieces = LogReader.ReadAsync(archive, group, from, until, ReadAhead.Default, cancellation);
        await foreach (var (piece, frames) in pieces.ConfigureAwait(false))
        {
            try
            {
                end = Follow(frames, from, end);
                at = Math.Max(at, piece.At);
            }
            catch (LogFrameException e)
            {
                throw new ArchiveException($"{archive.Volume}/{piece.Name} is damaged: {e.Message}");
            }

            if (end < piece.To)
            {
                throw new ArchiveException($"{archive.Volume}/{piece.Name} ends at {new Lsn(end)}, which is earlier than its name says");
            }
        }

        return (end, at);
    }
}
