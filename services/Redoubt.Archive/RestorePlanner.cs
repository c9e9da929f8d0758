using Redoubt.Archive.Bases;
using Redoubt.Archive.Targets;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>Finds out of what a volume can be made as it was at some moment.</summary>
/// <param name="archive">Of the volume.</param>
public sealed class RestorePlanner(VolumeArchive archive)
{
    private const ulong WalPage = 8192;
    private const ulong LongPageHeader = 40;

    /// <summary>LSNs of the bases of which all groups' manifests are there, ascending.</summary>
    public async Task<List<ulong>> CompleteBasesAsync(CancellationToken cancellation)
    {
        var bases = await archive.BasesAsync(cancellation).ConfigureAwait(false);
        if (bases.Count == 0)
        {
            return [];
        }

        int groups = (await archive.ReadBaseAsync(bases[0].At, bases[0].Groups[0], cancellation).ConfigureAwait(false)).Groups;
        return [.. bases.Where(b => b.Groups.Count == groups).Select(b => b.At)];
    }

    /// <summary>The last moment that is archived.</summary>
    /// <exception cref="ArchiveException">There is no base, or log is missing.</exception>
    public async Task<RestorePoint> EndAsync(CancellationToken cancellation)
    {
        var bases = await RequireBasesAsync(cancellation).ConfigureAwait(false);
        return await EndAfterAsync(await WholeBaseAsync(bases, bases.Count - 1, cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);
    }

    /// <summary>All that ended at or below an LSN.</summary>
    /// <exception cref="ArchiveException">The archive begins later or ends earlier, or log is missing.</exception>
    public async Task<RestorePoint> AtLsnAsync(Lsn lsn, CancellationToken cancellation)
    {
        var bases = await RequireBasesAsync(cancellation).ConfigureAwait(false);
        int index = bases.FindLastIndex(b => b <= lsn.Value);
        if (index < 0)
        {
            throw new ArchiveException($"the archive begins at {new Lsn(bases[0])}; {lsn} is not in it");
        }

        var start = await WholeBaseAsync(bases, index, cancellation).ConfigureAwait(false);
        ulong end = (await ReachedAsync(start, lsn.Value, cancellation).ConfigureAwait(false)).At;

        // What PostgreSQL calls the current position is behind the header of a page that has just begun.
        ulong wanted = end % WalPage == 0 && lsn.Value > end && lsn.Value - end <= LongPageHeader ? end : lsn.Value;
        if (wanted > end)
        {
            throw new ArchiveException($"the archive ends at {new Lsn(end)}; {lsn} is not in it (yet)");
        }

        var (at, time) = (start.At, start.Time);
        for (int group = 0; group < start.Groups; group++)
        {
            var manifest = group == 0 ? start : await archive.ReadBaseAsync(start.At, group, cancellation).ConfigureAwait(false);
            var (last, newest) = await UpToAsync(manifest, wanted, cancellation).ConfigureAwait(false);
            time = Math.Max(time, newest);
            at = Math.Max(at, last);
        }

        return new RestorePoint(at, start, time, at == end);
    }

    /// <summary>The point that <see cref="TimeSearch"/> finds for a time.</summary>
    /// <returns>The archive's end, with <see cref="RestorePoint.IsEnd"/>, when the archive is not known to reach the time.</returns>
    /// <exception cref="ArchiveException">The archive begins later, or log is missing.</exception>
    public async Task<RestorePoint> AtTimeAsync(DateTimeOffset moment, CancellationToken cancellation)
    {
        long wanted = TransactionTime.Of(moment);
        var bases = await RequireBasesAsync(cancellation).ConfigureAwait(false);
        BaseManifest start;
        int index = bases.Count;
        do
        {
            start = await archive.ReadBaseAsync(bases[--index], 0, cancellation).ConfigureAwait(false);
        }
        while (index > 0 && start.Time > wanted);
        if (start.Time > wanted)
        {
            throw new ArchiveException(
                $"the archive begins at {TransactionTime.ToMoment(start.Time):yyyy-MM-dd HH:mm:ss.ffffff'+00'} ({new Lsn(start.At)}); earlier times are not in it");
        }

        start = await WholeBaseAsync(bases, index, cancellation).ConfigureAwait(false);
        ulong? completeAt = await Heartbeat.ReadAsync(archive, cancellation).ConfigureAwait(false) is { } heartbeat && heartbeat.Time >= moment ? heartbeat.LogEnd : null;
        if (await AtTimeAsync(start, moment, completeAt, cancellation).ConfigureAwait(false) is not { } point)
        {
            var end = await EndAfterAsync(start, cancellation).ConfigureAwait(false);
            ulong later = (await archive.ReadBaseAsync(bases[^1], 0, cancellation).ConfigureAwait(false)).GroupEnd;
            return end.At >= bases[^1] || later == start.GroupEnd || await archive.LogAsync(0, later, cancellation).AnyAsync(cancellation).ConfigureAwait(false) ? end : throw new ArchiveException(
                $"the archive lacks the WAL from {new Lsn(end.At)} to {new Lsn(bases.Find(b => b > end.At))}; points in time up to {new Lsn(end.At)} can be restored");
        }

        // A base that was made after the time may hold the beginning of a later transaction.
        try
        {
            while (point.At == point.Base.At && point.Base.Made > moment && bases.IndexOf(point.Base.At) is > 0 and int position
                && await AtTimeAsync(await WholeBaseAsync(bases, position - 1, cancellation).ConfigureAwait(false), moment, completeAt, cancellation).ConfigureAwait(false) is { } earlier)
            {
                point = earlier;
            }
        }
        catch (ArchiveException)
        {
            // Nothing whole is before that base, and it has just the transactions that were asked for.
        }

        return point;
    }

    /// <returns>Null: the log behind the base is not known to reach the time.</returns>
    private async Task<RestorePoint?> AtTimeAsync(BaseManifest start, DateTimeOffset moment, ulong? completeAt, CancellationToken cancellation)
    {
        if (await ArchivedTime.FindAsync(archive, start, moment, completeAt, cancellation).ConfigureAwait(false) is not { } found)
        {
            return null;
        }

        ulong at = Math.Max(found.Point.Value, start.At);
        return (await ReachedAsync(start, at, cancellation).ConfigureAwait(false)).At < at ? null
            : new RestorePoint(at, start, found.Point.IsValid ? found.Time : start.Time, false);
    }

    /// <summary>Where the newest checkpoint begins that a standby can begin with; the end of the archive when there is none in it.</summary>
    /// <exception cref="ArchiveException">There is no base, or log is missing.</exception>
    public async Task<RestorePoint> AtCheckpointAsync(CancellationToken cancellation)
    {
        var bases = await RequireBasesAsync(cancellation).ConfigureAwait(false);
        var end = await EndAsync(cancellation).ConfigureAwait(false);
        for (int index = bases.Count - 1; index >= 0; index--)
        {
            ulong until = index + 1 < bases.Count ? bases[index + 1] : ulong.MaxValue;
            var start = await archive.ReadBaseAsync(bases[index], 0, cancellation).ConfigureAwait(false);
            var pieces = new Stack<ListedLog>();
            await foreach (var piece in LogChain.ListAsync(archive, 0, start.GroupEnd, cancellation).ConfigureAwait(false))
            {
                pieces.Push(piece);
                if (piece.Piece.To > until)
                {
                    break;
                }
            }

            var reads = ReadAhead.Default.ReadAsync(pieces.ToAsyncEnumerable(), p => p.Bytes, (p, token) => archive.ReadLogAsync(p.Piece, token), cancellation);
            await foreach (var (_, read) in reads.ConfigureAwait(false))
            {
                // It may have begun before the base, and other groups may not have come so far.
                if (LastRedo(await read.ConfigureAwait(false), end.At) is { } redo && redo.Value >= bases[0])
                {
                    return await AtLsnAsync(redo, cancellation).ConfigureAwait(false);
                }
            }
        }

        return end;
    }

    private static Lsn? LastRedo(ReadOnlyMemory<byte> frames, ulong upTo)
    {
        Lsn? last = null;
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                var redo = entry.Kind == LogEntryKind.WalRecord ? ControlState.RedoOf(new WalRecord(entry.Start, entry.End, entry.Body)) : null;
                last = redo is { } at && at.Value <= upTo ? at : last;
            }
        }

        return last;
    }

    private async Task<List<ulong>> RequireBasesAsync(CancellationToken cancellation) =>
        await CompleteBasesAsync(cancellation).ConfigureAwait(false) is { Count: > 0 } bases ? bases
        : throw new ArchiveException($"the archive of volume {archive.Volume} has no complete base backup yet: nothing can be restored");

    /// <summary>The newest base that is there with all that it needs, of those up to one.</summary>
    /// <exception cref="ArchiveException">None is; says what the newest one lacks.</exception>
    private async Task<BaseManifest> WholeBaseAsync(List<ulong> bases, int index, CancellationToken cancellation)
    {
        ArchiveException? lacks = null;
        for (; index >= 0; index--)
        {
            try
            {
                var start = await archive.ReadBaseAsync(bases[index], 0, cancellation).ConfigureAwait(false);
                for (int group = 0; group < start.Groups; group++)
                {
                    var manifest = group == 0 ? start : await archive.ReadBaseAsync(start.At, group, cancellation).ConfigureAwait(false);
                    await RequireObjectsAsync(manifest, cancellation).ConfigureAwait(false);
                }

                return start;
            }
            catch (ArchiveException e)
            {
                lacks ??= e;
            }
        }

        throw lacks!;
    }

    private async Task RequireObjectsAsync(BaseManifest manifest, CancellationToken cancellation)
    {
        var (missing, looked) = await manifest.SampleAsync(archive, cancellation).ConfigureAwait(false);
        if (missing > 0)
        {
            throw new ArchiveException(
                $"the archive lacks {missing} of {looked} objects that the base backup at {new Lsn(manifest.At)} needs, and no earlier base backup is complete; "
                + $"recover the objects that were deleted from {archive.Volume}/{manifest.PartFolder}");
        }
    }

    /// <summary>The last moment behind a base that all groups have archived.</summary>
    private async Task<RestorePoint> EndAfterAsync(BaseManifest start, CancellationToken cancellation)
    {
        var (at, time) = await ReachedAsync(start, ulong.MaxValue, cancellation).ConfigureAwait(false);
        if (start.Groups > 1)
        {
            // The group that tells when transactions ended may be ahead of others.
            time = Math.Max(start.Time, (await UpToAsync(start, at, cancellation).ConfigureAwait(false)).Time);
        }

        return new RestorePoint(at, start, time, true);
    }

    /// <summary>How far all groups are archived behind a base, and when the newest transaction ended in what any of them has.</summary>
    /// <param name="start">The base.</param>
    /// <param name="enough">Log behind this LSN is not looked for, and may be missing: the answer is some later LSN when there is any.</param>
    /// <param name="cancellation">Ends it.</param>
    private async Task<(ulong At, long Time)> ReachedAsync(BaseManifest start, ulong enough, CancellationToken cancellation)
    {
        var (at, time) = (ulong.MaxValue, start.Time);
        for (int group = 0; group < start.Groups; group++)
        {
            var manifest = group == 0 ? start : await archive.ReadBaseAsync(start.At, group, cancellation).ConfigureAwait(false);
            ulong reached = start.At;
            try
            {
                await foreach (var piece in LogChain.FollowAsync(archive, group, manifest.GroupEnd, cancellation).ConfigureAwait(false))
                {
                    (reached, time) = (Math.Max(reached, piece.At), Math.Max(time, piece.Time));
                    if (reached > enough)
                    {
                        break;
                    }
                }
            }
            catch (ArchiveException) when (reached >= enough)
            {
                reached = enough + 1;
            }

            at = Math.Min(at, reached);
        }

        return (at, time);
    }

    /// <summary>End of a group's last record that ends at or below an LSN, and when the newest transaction up to there ended; 0: none did.</summary>
    /// <param name="start">The group's part of a base.</param>
    /// <param name="lsn">Not beyond.</param>
    /// <param name="cancellation">Ends it.</param>
    private async Task<(ulong End, long Time)> UpToAsync(BaseManifest start, ulong lsn, CancellationToken cancellation)
    {
        var (last, time) = (start.GroupEnd, 0L);
        if (start.At >= lsn)
        {
            return (last, time);
        }

        await foreach (var piece in LogChain.FollowAsync(archive, start.Group, start.GroupEnd, cancellation).ConfigureAwait(false))
        {
            if (piece.RecordEnd > lsn)
            {
                var frames = await archive.ReadLogAsync(piece, cancellation).ConfigureAwait(false);
                var found = Scan(frames, last, lsn);
                return (found.End, Math.Max(time, found.Time));
            }

            (last, time) = (piece.RecordEnd, Math.Max(time, piece.Time));
            if (piece.At >= lsn)
            {
                break;
            }
        }

        return (last, time);
    }

    /// <summary>Goes through log until a record ends above an LSN.</summary>
    /// <returns>End of the last whole record before, and the newest end of a transaction up to there.</returns>
    private static (ulong End, long Time) Scan(ReadOnlyMemory<byte> frames, ulong from, ulong lsn)
    {
        var records = new RecordAssembler();
        var (last, newest) = (from, 0L);
        bool begun = false;
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.End.Value <= last)
                {
                    continue;
                }

                if (entry.End.Value > lsn)
                {
                    return (last, newest);
                }

                if (!begun && entry.Kind.IsPart() && entry.Start < entry.PrevEnd)
                {
                    // The rest of a record that began in the piece before: none that ends a transaction is so long.
                    last = entry.Kind.EndsRecord() ? entry.End.Value : last;
                    continue;
                }

                begun = true;
                if (records.TryTake(entry, out var record))
                {
                    if (TransactionTime.TryRead(record, out long ended))
                    {
                        newest = Math.Max(newest, ended);
                    }

                    last = entry.End.Value;
                }
            }
        }

        return (last, newest);
    }
}
