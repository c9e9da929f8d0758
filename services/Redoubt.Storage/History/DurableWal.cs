using System.Numerics;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Reads this copy's durable WAL of all groups as one log. No truncation can void what it reads.</summary>
internal sealed class DurableWal(IReadOnlyList<GroupParts> groups)
{
    /// <summary>How much WAL is listed at a time. It is small, because listing takes the lock that acknowledgements need.</summary>
    private const int BatchBytes = 256 << 10;

    public PgVersion Version => groups[0].Context.Options.PgVersion;

    /// <summary>Has the WAL that this copy has removed, from an LSN on; null: only the copy's is read.</summary>
    public (VolumeArchive Archive, ulong From)? Archived { get; init; }

    /// <summary>The LSN after which the records of all groups can be read.</summary>
    public ulong Start => Archived?.From ?? groups.Max(g => g.Ledger.Chain.LogStart);

    /// <summary>Every group is complete and durable up to here.</summary>
    public ulong End => groups.Min(g => g.Ledger.Chain.Durable().At);

    /// <summary>At most <see cref="End"/>, and known without reading a frame.</summary>
    public ulong Applied => groups.Min(g => g.Ledger.Chain.ReadPoint(g.Ledger.Store.Applied).At);

    /// <summary>The lowest end of a frame above a position; null: none is durable.</summary>
    /// <exception cref="HorizonException">The WAL there is removed.</exception>
    public ulong? FirstFrameEnd(ulong after) => groups
        .SelectMany(g => g.Ledger.Chain.DurableRuns(Math.Max(after, SegmentCore.FirstRecordLsn), bytes: 1, out _))
        .Min(run => (ulong?)run.To);

    /// <summary>Returns an XID that is higher than that of every transaction with records at or below an LSN.</summary>
    /// <exception cref="SegmentNotReadyException">The WAL up to there is not applied.</exception>
    public ulong XidAbove(ulong lsn)
    {
        bool isApplied = Applied >= lsn;
        using var lease = groups[0].Reads.Acquire(0);
        using var versions = lease.Store.NewIterator();
        versions.Seek(StoreKeys.Versioned(StoreKeys.Control, [], lsn));
        byte[]? counters = versions.Valid() && versions.GetKeySpan()[0] == StoreKeys.Control ? versions.GetValueSpan().ToArray() : null;
        PageStore.Check(versions);
        counters ??= isApplied ? lease.Store.Newest(StoreKeys.Control, [], ulong.MaxValue, out _) : null;
        return counters is not null ? ControlState.Decode(counters).NextFullXid
            : throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"{groups[0].Context.Name} has not applied {new Lsn(lsn)}");
    }

    /// <summary>
    /// Passes each record that ends in a range to the reader once, group by group. Group 0 comes last and has the ends of all transactions,
    /// so a transaction's records come before its end.
    /// </summary>
    /// <exception cref="HorizonException">Some of the WAL is removed.</exception>
    /// <exception cref="SegmentNotReadyException">Some is missing or corrupt here.</exception>
    public void Read(ulong after, ulong upTo, IWalReader reader, CancellationToken cancellation)
    {
        for (int group = groups.Count - 1; group >= 0; group--)
        {
            for (ulong? from = Math.Max(after, SegmentCore.FirstRecordLsn); from < upTo;)
            {
                from = ReadGroup(group, from.Value, upTo, reader, cancellation);
            }
        }
    }

    /// <returns>Null, or the start of a long record inside which the range begins. Nothing was given then.</returns>
    private ulong? ReadGroup(int group, ulong position, ulong upTo, IWalReader reader, CancellationToken cancellation)
    {
        var records = new RecordAssembler();
        bool hasBegun = false;
        foreach (var (frame, from, to) in Frames(group, position, upTo, cancellation))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).StoredEntries)
            {
                ulong end = entry.End.Value;
                if (end <= position || end <= from || end > to)
                {
                    continue;
                }

                if (end > upTo)
                {
                    return null;
                }

                if (!hasBegun && entry.Kind.IsPart() && entry.Start < entry.PrevEnd)
                {
                    return entry.Start.Value;
                }

                (hasBegun, position) = (true, end);
                if (entry.Kind == LogEntryKind.Import)
                {
                    reader.TakeImport();
                }
                else if ((entry.GroupMask == 0 || BitOperations.TrailingZeroCount(entry.GroupMask) == group)
                    && records.TryTake(entry, out var record))
                {
                    reader.Take(record, isOfGroupZero: group == 0);
                }
            }
        }

        return null;
    }

    /// <summary>Each with the range of its entries that counts. A frame lasts until the next is asked for.</summary>
    private IEnumerable<(ReadOnlyMemory<byte> Frame, ulong From, ulong To)> Frames(
        int group, ulong position, ulong upTo, CancellationToken cancellation)
    {
        var (context, ledger, _) = groups[group];
        if (Archived is var (archive, _) && position < ledger.Chain.LogStart)
        {
            var pieces = LogReader.ReadAsync(archive, group, position, upTo, ReadAhead.Default, cancellation);
            foreach (var (piece, frames) in pieces.ToBlockingEnumerable(cancellation))
            {
                foreach (var frame in LogFrames.Split(frames))
                {
                    yield return (frame, position, piece.To);
                }

                position = Math.Max(position, Math.Max(piece.To, piece.At));
                if (position >= ledger.Chain.LogStart)
                {
                    break;
                }
            }

            if (position < Math.Min(upTo, ledger.Chain.LogStart))
            {
                throw new ArchiveException($"the archive lacks the WAL of group {group} after {new Lsn(position)}");
            }
        }

        byte[] buffer = [];
        while (position < upTo && ledger.Chain.DurableRuns(position, BatchBytes, out _) is [_, ..] runs)
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var run in runs)
            {
                yield return ledger.Log.TryRead(run.At, ref buffer, fromMemory: true)
                    ? (buffer, run.From, run.To)
                    : throw Unreadable(groups[group], run);
                position = run.To;
            }
        }

        // Corruption that was found meanwhile has cut the chain short.
        if (position < upTo && ledger.Chain.Durable().At < upTo)
        {
            throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"{context.Name} lacks the WAL behind {new Lsn(position)}");
        }
    }

    private static Exception Unreadable(GroupParts group, LogRun run)
    {
        if (run.To <= group.Ledger.Chain.LogStart)
        {
            return new HorizonException($"{group.Context.Name} has just removed the WAL at {new Lsn(run.From)}");
        }

        group.Ledger.Damage.FoundBadFrame(run);
        return new SegmentNotReadyException(NotReadyReason.Incomplete, $"the WAL at {new Lsn(run.From)} is corrupt and being repaired");
    }
}
