using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Gives up the oldest log files. The new start of the log is stored outside the gate, so commits go on meanwhile.</summary>
internal sealed class LedgerTrimming(LedgerState shared, LedgerDamage damage, LedgerShards shards)
{
    /// <summary>Moves the log's beginning behind some files at its front, to where a record begins.</summary>
    /// <param name="finished">Log files, oldest first.</param>
    /// <param name="flushed">What the page store would come back to after a crash.</param>
    /// <param name="limit">For a file's end LSN, the bytes of log to keep. The file may go while there are more.</param>
    /// <returns>That file, and where the log begins; null when there is none.</returns>
    public (ulong File, ulong Base)? BeginLogBehind(
        IReadOnlyList<(ulong Sequence, int Size, ulong MaxEnd)> finished, ulong flushed, Func<ulong, long> limit)
    {
        using var change = shared.Changes.EnterScope();

        // The store may have been replaced since the caller read its flushed LSN.
        flushed = shards.PeekPages is null ? flushed : Math.Min(flushed, shards.Pages.Flushed);
        if (shared.Locked(() => LastRemovable(finished, flushed, limit)) is not { } last)
        {
            return null;
        }

        // The new beginning is durable before what was before it goes.
        if (last.End is { } end && end.To > shared.File.BaseEnd)
        {
            shared.Persist(shared.File with { BaseEnd = end.To, BaseStart = end.RecordStart });
        }

        lock (shared.Gate)
        {
            // Damage may have been found meanwhile: then the files stay, as after a crash at this point.
            if (LastRemovable(finished, flushed, limit) != last)
            {
                return null;
            }

            shared.Core.Chain.Trim(last.File);
            return (last.File, shared.File.BaseEnd);
        }
    }

    /// <returns>The last removable file, and the chain's new start, which is null if it does not move.</returns>
    private (ulong File, ChainEnd? End)? LastRemovable(
        IReadOnlyList<(ulong Sequence, int Size, ulong MaxEnd)> finished, ulong flushed, Func<ulong, long> limit)
    {
        long total = finished.Sum(f => (long)f.Size);
        var removable = new Stack<ulong>();
        ulong unneeded = 0;
        foreach (var (sequence, size, maxEnd) in finished)
        {
            if (total <= limit(maxEnd) || maxEnd > flushed || damage.Exists || shared.Core.Chain.Waiting.Any(w => w.At.File <= sequence))
            {
                break;
            }

            removable.Push(sequence);
            unneeded = Math.Max(unneeded, maxEnd);
            total -= size;
        }

        foreach (ulong last in removable)
        {
            if (!shared.Core.Chain.HasRunsUpTo(last))
            {
                return (last, null);
            }

            if (shared.Core.Chain.TrimPoint(last) is { } end && end.To <= unneeded)
            {
                return (last, end);
            }
        }

        return null;
    }
}
