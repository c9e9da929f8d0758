using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Proves, before a copy writes, that the archive is its own: the objects open with its key, the newest base backup has its system
/// identifier, and the last piece of log equals its own log (docs/decisions/0120).
/// </summary>
/// <remarks>A proof that fails throws <see cref="ArchiveException"/> with <see cref="ArchiveException.IsMismatch"/>.</remarks>
internal sealed class ArchiveOwnership(SegmentContext context, SegmentLedger ledger, VolumeArchive archive)
{
    /// <summary>A read may be torn. An object that is unreadable in so many proofs in a row is damaged, and proves nothing.</summary>
    private const int MostAttempts = 3;
    private const string Remedy = "archive to another URL";
    private readonly LogCutter _cutter = new(context, ledger);
    private int _attempts;

    /// <summary>Reads the volume's <c>system_identifier</c>; 0: it is not known yet.</summary>
    public Func<ulong> SystemIdentifier { get; set; } = () => 0;

    /// <summary>Proves the key alone, and stores the object <c>volume</c> if it is not there.</summary>
    /// <returns>True when that object was lost.</returns>
    public async Task<bool> ProveKeyAsync(CancellationToken cancellation)
    {
        var evidence = new Evidence(archive);
        bool hasMarker = await ReadMarkerAsync(evidence, cancellation).ConfigureAwait(false);
        await ConcludeAsync(evidence, hasMarker, cancellation).ConfigureAwait(false);
        return !hasMarker;
    }

    /// <summary>Proves everything.</summary>
    /// <param name="end">Where the group's archived log ends; null: there is none.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <returns>False: this copy's log does not reach that end yet.</returns>
    public async Task<bool> ProveAsync(ulong? end, CancellationToken cancellation)
    {
        var evidence = new Evidence(archive);
        bool hasMarker = await ReadMarkerAsync(evidence, cancellation).ConfigureAwait(false);
        await CompareSystemAsync(evidence, cancellation).ConfigureAwait(false);
        if (end is { } to && !await CompareLogAsync(evidence, to, cancellation).ConfigureAwait(false))
        {
            return false;
        }

        if (evidence.Damage is { } damage && ++_attempts < MostAttempts)
        {
            throw new ArchiveException(damage);
        }

        _attempts = 0;
        await ConcludeAsync(evidence, hasMarker, cancellation).ConfigureAwait(false);
        return true;
    }

    private static ArchiveException Mismatch(string message) => new(message) { IsMismatch = true };

    private static List<(ulong PrevEnd, ulong End, uint Crc)> Entries(ReadOnlyMemory<byte> frames, ulong from, ulong to)
    {
        var entries = new List<(ulong, ulong, uint)>();
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.PrevEnd.Value >= from && entry.End.Value <= to)
                {
                    entries.Add((entry.PrevEnd.Value, entry.End.Value, Crc32C.Compute(entry.Body)));
                }
            }
        }

        return entries;
    }

    private async Task<bool> ReadMarkerAsync(Evidence evidence, CancellationToken cancellation) =>
        await archive.FindAsync(VolumeArchive.Marker, cancellation).ConfigureAwait(false) is { Name: VolumeArchive.Marker } marker
        && await evidence.ReadAsync(marker, cancellation).ConfigureAwait(false) is not null;

    /// <summary>Requires that some object has opened, unless the archive is empty.</summary>
    private async Task ConcludeAsync(Evidence evidence, bool hasMarker, CancellationToken cancellation)
    {
        foreach (string folder in (string[])[BaseManifest.Folder, "log/", "pages/"])
        {
            if (evidence.HasOpened)
            {
                break;
            }

            int reads = 0;
            await foreach (var found in archive.ListAsync(folder, cancellation).ConfigureAwait(false))
            {
                if (await evidence.ReadAsync(found, cancellation).ConfigureAwait(false) is not null
                    || (!found.IsCold && ++reads == MostAttempts))
                {
                    break;
                }
            }
        }

        if (evidence.HasSeen && !evidence.HasOpened)
        {
            throw new ArchiveException(
                evidence.Damage ?? $"all objects of the archive are in a cold tier; bring them back, or {Remedy}");
        }

        if (!hasMarker)
        {
            await archive.BeginAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task CompareSystemAsync(Evidence evidence, CancellationToken cancellation)
    {
        ulong at = (await archive.BasesAsync(cancellation).ConfigureAwait(false)).FindLast(b => b.Groups.Contains(0)).At;
        var manifest = at == 0 ? null : await evidence.TryAsync(() => archive.ReadBaseAsync(at, 0, cancellation)).ConfigureAwait(false);
        if (manifest is not { Rows: [var first, ..] }
            || await archive.FindAsync(VolumeArchive.PartFolder(0) + first, cancellation).ConfigureAwait(false) is not { } found
            || await evidence.ReadAsync(found, cancellation).ConfigureAwait(false) is not { } rows)
        {
            return;
        }

        ulong theirs = 0;
        StoreRows.ForEach(
            rows, (key, value) => theirs = key[0] == StoreKeys.Control ? ControlState.Decode(value).SystemIdentifier : theirs);
        if (theirs != 0 && SystemIdentifier() is var own && own != theirs)
        {
            throw own == 0
                ? new ArchiveException("this copy has not applied its system identifier yet")
                : Mismatch($"the archive belongs to another database: its system identifier is {theirs}, this volume's is {own}; {Remedy}");
        }
    }

    private async Task<bool> CompareLogAsync(Evidence evidence, ulong end, CancellationToken cancellation)
    {
        // Pieces that only move the volume LSN have the same end as the last one with log, and later names.
        var found = await archive.FindAsync(LogObject.Before(context.Group, end), cancellation).ConfigureAwait(false);
        if (found is null || !LogObject.TryParse(found.Value.Name, out var piece)
            || await evidence.ReadAsync(found.Value, cancellation).ConfigureAwait(false) is not { } frames)
        {
            return end <= ledger.State().Scl;
        }

        ulong from = Math.Max(piece.From, ledger.LogStart), to = Math.Min(end, ledger.State().Scl);
        if (from < to)
        {
            if (_cutter.Between(from, to) is not { } own || ledger.LogStart > from)
            {
                return false;
            }

            if (!Entries(frames, from, to).SequenceEqual(Entries(own, from, to)))
            {
                // Log that is not durable may still be truncated.
                return to > ledger.Durable().GroupEnd ? false : throw Mismatch(
                    $"the archived WAL from {new Lsn(from)} to {new Lsn(to)} differs from this volume's: the volume's disks were "
                    + $"rolled back, or another cluster has the same volume id; {Remedy}");
            }
        }

        return to == end;
    }

    /// <summary>What the objects that were read say about the key.</summary>
    private sealed class Evidence(VolumeArchive archive)
    {
        public bool HasSeen { get; private set; }

        public bool HasOpened { get; private set; }

        public string? Damage { get; private set; }

        public async Task<byte[]?> ReadAsync(StoredObject found, CancellationToken cancellation)
        {
            HasSeen = true;
            return found.IsCold ? null : await TryAsync(
                async () => (await archive.ReadObjectAsync(found.Name, cancellation).ConfigureAwait(false)).ToArray())
                .ConfigureAwait(false);
        }

        public async Task<T?> TryAsync<T>(Func<Task<T>> read)
            where T : class
        {
            HasSeen = true;
            try
            {
                var contents = await read().ConfigureAwait(false);
                HasOpened = true;
                return contents;
            }
            catch (ArchiveException e) when (e.IsMismatch)
            {
                throw Mismatch($"the archive cannot be opened ({e.Message}); use the key that it was created with, or {Remedy}");
            }
            catch (ArchiveException e)
            {
                Damage = e.Message;
                return null;
            }
        }
    }
}
