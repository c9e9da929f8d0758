using System.Buffers;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Finds the start of the history window. It moves forward over the commits in group 0's WAL, and stops at the first that the caller does
/// not let it pass. Not thread-safe.
/// </summary>
/// <remarks>
/// It misses a commit whose record is split into parts, and those in a corrupt frame. The window then begins at an earlier commit.
/// </remarks>
internal sealed class CommitCursor(SegmentLedger ledger)
{
    /// <summary>Where commits are dense, the cursor skips this much WAL at a time, and reads only one frame.</summary>
    private const ulong Stride = 64 << 10;
    private const long BytesPerCall = 32 << 20;
    private ulong _position;

    /// <summary>The last commit that was passed; null: there is none in the kept WAL.</summary>
    public Ending? Last { get; private set; }

    /// <summary>The commit at which the cursor waits; null: there is none yet.</summary>
    public Ending? Next { get; private set; }

    /// <summary>True if the last call used up its budget of bytes before it was done.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>Moves past the commits that meet a condition, within the applied WAL.</summary>
    public void Advance(Func<Ending, bool> passes)
    {
        ulong begins = ledger.Chain.LogStart, end = ledger.Store.Applied;
        _position = Math.Max(_position, begins);

        // Commits whose WAL has been removed are forgotten.
        Last = Last?.After < begins ? null : Last;
        Next = Next?.After < begins ? null : Next;
        bool strides = true;
        long budget = BytesPerCall;
        for (IsBehind = false; !IsBehind; IsBehind = budget <= 0)
        {
            if (Next is not { } next)
            {
                if (_position >= end || ledger.Chain.RunsBetween(_position, end, 1) is not [var run, ..])
                {
                    return;
                }

                Next = FirstIn(run, _position, end);
                _position = Next?.End ?? Math.Min(run.To, end);
                budget -= run.At.Length;
                continue;
            }

            if (!passes(next))
            {
                return;
            }

            Last = next;
            Next = null;

            // Try a stride: if a commit well ahead may be passed too, those in between need not be read.
            if (strides && _position + Stride < end && ledger.Chain.RunsBetween(_position + Stride, end, 1) is [var ahead, ..]
                && FirstIn(ahead, _position, end) is { } later)
            {
                // If that commit is dated earlier, the clock has stepped back, and it says nothing about those in between.
                strides = later.Time >= next.Time && passes(later);
                (Next, _position) = strides ? (later, later.End) : (Next, _position);
                budget -= ahead.At.Length;
            }
        }
    }

    /// <summary>Returns the first commit or abort of a run that ends in a range, or null.</summary>
    private Ending? FirstIn(LogRun run, ulong after, ulong end)
    {
        // The buffer is rented, because one that this object kept would stay in memory for every parked tenant.
        byte[] frame = ArrayPool<byte>.Shared.Rent(run.At.Length);
        try
        {
            bool isRead = ledger.Log.TryRead(run.At, ref frame, fromMemory: true);
            return isRead ? FirstIn(frame, Math.Max(after, run.From), Math.Min(end, run.To)) : null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(frame);
        }
    }

    private static Ending? FirstIn(byte[] frame, ulong after, ulong end)
    {
        foreach (var entry in LogFrame.Checked(frame).Entries)
        {
            if (entry.End.Value > after && entry.End.Value <= end && entry.Kind != LogEntryKind.Import && !entry.Kind.IsPart()
                && TimeOf(entry) is { } time)
            {
                return new Ending(entry.PrevEnd.Value, entry.End.Value, time);
            }
        }

        return null;
    }

    private static DateTimeOffset? TimeOf(in LogEntry entry)
    {
        try
        {
            return TransactionTime.TryRead(new WalRecord(entry.Start, entry.End, entry.Body), out long time)
                ? TransactionTime.ToMoment(time)
                : null;
        }
        catch (Exception e) when (e is WalFormatException or ArgumentOutOfRangeException)
        {
            // A record without a valid time must not hold the window forever.
            return null;
        }
    }

    /// <summary>A commit or an abort.</summary>
    /// <param name="After">The end of the group's previous entry.</param>
    /// <param name="Time">When it ended, by the primary's clock.</param>
    public readonly record struct Ending(ulong After, ulong End, DateTimeOffset Time);
}
