using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Finds records and runs of frames in the log.</summary>
internal sealed class LedgerChain(SegmentContext context, LedgerState shared, LedgerDamage damage, LedgerMembership members)
{
    /// <summary>The start of the kept log.</summary>
    public ulong LogStart => shared.Locked(() => Chain.Base);

    private SegmentChain Chain => shared.Core.Chain;

    /// <summary>Returns the position at which pages can be read once the WAL is applied up to <paramref name="applied"/>.</summary>
    public GroupPosition ReadPoint(ulong applied) => shared.Locked(() => shared.Core.ReadPoint(applied));

    /// <summary>End of the last entry of the chain at or below an LSN, as far as this copy has it; null: its log begins later.</summary>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="SegmentNotReadyException">
    /// The epoch's truncation is unknown here, or its chain ends before the LSN while this copy counts in no quorum.
    /// </exception>
    public ulong? Locate(ulong epoch, ulong lsn)
    {
        lock (shared.Gate)
        {
            if (!shared.IsUnwritten(epoch))
            {
                shared.Core.RequireWriter(epoch);
            }

            // The caller counts this copy in a read quorum, which must exclude a copy that may have lost acknowledged WAL.
            if (lsn > Chain.Scl && !members.CountsLocked)
            {
                throw new SegmentNotReadyException(
                    NotReadyReason.Incomplete, $"{context.Name} may lack WAL up to {new Lsn(lsn)} that it once had");
            }

            if (lsn >= Chain.Scl)
            {
                return Chain.Scl;
            }

            return lsn < Chain.Base ? shared.HeldAt(lsn)?.GroupEnd : LastMark(lsn, isExact: true)?.End ?? Chain.Base;
        }
    }

    /// <summary>As <see cref="Locate"/>, but never inside a long record; 0 where that is null.</summary>
    public ulong RecordEndAt(ulong lsn)
    {
        lock (shared.Gate)
        {
            if (lsn >= Chain.RecordEnd || lsn < Chain.Base)
            {
                return lsn >= Chain.RecordEnd ? Chain.RecordEnd : shared.HeldAt(lsn)?.GroupEnd ?? 0;
            }

            var mark = LastMark(lsn, isExact: true);
            return (mark is { EndsRecord: false } part ? LastMark(part.Start, isExact: true) : mark)?.End ?? Chain.Base;
        }
    }

    /// <summary>True if this copy lacks WAL of the group, and its SCL is still the given one.</summary>
    public bool IsBehindAt(ulong scl) => shared.Locked(() => shared.Core.IsBehind && Chain.Scl == scl);

    /// <summary>True if a peer's frame can be taken, ends above the SCL, and is not already waiting beyond a gap.</summary>
    public bool IsWanted(PendingAppend frame)
    {
        lock (shared.Gate)
        {
            return shared.Core.CanTakeFromPeer(frame.Epoch) && frame.Marks[^1].End > Chain.Scl
                && !Chain.Waiting.Any(w => w.From == frame.From && w.Epoch == frame.Epoch && w.To >= frame.Marks[^1].End);
        }
    }

    /// <summary>Returns the runs that have entries in a range. It stops after about <paramref name="bytes"/> of frames.</summary>
    public List<LogRun> RunsBetween(ulong after, ulong before, long bytes = long.MaxValue) =>
        shared.Locked(() => RunsAfter(after, before, bytes));

    /// <summary>Everything that counts and ends above a position, beyond gaps too, with the history it is to be read by.</summary>
    public (ulong Epoch, Truncation[] History, List<LogRun> Runs) RunsForPeer(ulong after, ulong before)
    {
        lock (shared.Gate)
        {
            var runs = RunsAfter(after, before, long.MaxValue);
            runs.AddRange(Chain.Waiting.Where(r => r.To > after && r.From < before));
            return (shared.Core.Epochs.Epoch, shared.HistoryLocked(), runs);
        }
    }

    /// <summary>
    /// Returns how far this copy has WAL that is durable on a write quorum: the end of the last whole record, and the volume LSN up to
    /// which the group is complete with it.
    /// </summary>
    public GroupPosition Durable()
    {
        lock (shared.Gate)
        {
            ulong end = Chain.RecordEnd <= shared.Core.Vdl ? Chain.RecordEnd : LastMark(shared.Core.Vdl)?.End ?? Chain.Base;
            return new GroupPosition(end >= shared.Core.GroupVdl ? Math.Max(end, shared.Core.Vdl) : end, end);
        }
    }

    /// <summary>Where the newest so many frames of the chain begin; 0: it has no more.</summary>
    public ulong StartOfNewest(int frames) => shared.Locked(() => Chain.Runs is var runs && runs.Count > frames ? runs[^frames].From : 0);

    /// <summary>
    /// Returns about <paramref name="bytes"/> of the runs that end above a position. Their entries are known to be durable only up to
    /// <paramref name="limit"/>.
    /// </summary>
    /// <exception cref="HorizonException">The log from there on is not kept any more.</exception>
    public List<LogRun> DurableRuns(ulong after, long bytes, out ulong limit)
    {
        lock (shared.Gate)
        {
            limit = shared.Core.ApplyLimit;
            if (after < Chain.Base)
            {
                throw new HorizonException(
                    $"{context.Name} keeps WAL from {new Lsn(Chain.Base)} on, a replica asks for {new Lsn(after)}");
            }

            return limit <= after ? [] : RunsAfter(after, limit, bytes);
        }
    }

    internal ulong StartOfRecord(ulong end)
    {
        lock (shared.Gate)
        {
            return end == Chain.Base ? Chain.BaseStart : LastMark(end) is { } mark && mark.End == end ? mark.Start : 0;
        }
    }

    internal List<LogRun> RunsAfter(ulong after, ulong before, long bytes)
    {
        var runs = new List<LogRun>();
        long taken = 0;
        for (int i = Chain.IndexAfter(after); i < Chain.Runs.Count && taken < bytes && Chain.Runs[i].From < before; i++)
        {
            runs.Add(Chain.Runs[i]);
            taken += Chain.Runs[i].At.Length;
        }

        return runs;
    }

    /// <summary>The last entry of the chain that ends at or below an LSN; null when none does above the log's beginning.</summary>
    /// <exception cref="SegmentNotReadyException">It must be exact, and a frame is corrupt: else an earlier entry is returned.</exception>
    private EntryMark? LastMark(ulong lsn, bool isExact = false)
    {
        int index = Chain.IndexAfter(lsn);
        if (index == Chain.Runs.Count || Chain.Runs[index].From >= lsn)
        {
            index--;
        }

        for (; index >= 0; index--)
        {
            var run = Chain.Runs[index];
            EntryMark? last = null;
            var marks = damage.ReadMarks(run.At);
            if (marks is null && isExact)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"the log at {new Lsn(run.From)} is corrupt");
            }

            foreach (var mark in marks ?? [])
            {
                last = mark.End > run.From && mark.End <= Math.Min(lsn, run.To) ? mark : last;
            }

            if (last is not null)
            {
                return last;
            }
        }

        return null;
    }
}
