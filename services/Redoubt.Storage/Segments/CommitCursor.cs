using System.Buffers;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Moves forward over the commits in group 0's WAL, and waits at the first that it may not pass. Not thread-safe.</summary>
/// <remarks>It overlooks a record in parts, and a corrupt frame. The window then begins at an earlier commit.</remarks>
internal sealed class CommitCursor(SegmentLedger ledger)
{
    /// <summary>Under load, one frame in so much WAL is read.</summary>
    private const ulong Stride = 64 << 10;
    private const long BytesPerCall = 32 << 20;
    private ulong _position;

    /// <summary>The last commit that was passed; null: there is none in the kept WAL.</summary>
    public Ending? Last { get; private set; }

    /// <summary>The commit at which the cursor waits; null: there is none yet.</summary>
    public Ending? Next { get; private set; }

    /// <summary>True when the last call has stopped before it was done.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>Moves past the commits that meet a condition, within the applied WAL.</summary>
    public void Advance(Func<Ending, bool> passes)
    {
        ulong begins = ledger.Chain.LogStart, end = ledger.Store.Applied;
        _position = Math.Max(_position, begins);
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
            if (strides && _position + Stride < end && ledger.Chain.RunsBetween(_position + Stride, end, 1) is [var ahead, ..]
                && FirstIn(ahead, _position, end) is { } later)
            {
                // One that is dated earlier says nothing of those between.
                strides = later.Time >= next.Time && passes(later);
                (Next, _position) = strides ? (later, later.End) : (Next, _position);
                budget -= ahead.At.Length;
            }
        }
    }

    private Ending? FirstIn(LogRun run, ulong after, ulong end)
    {
        // A buffer of its own would stay with every parked tenant.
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
    /// <param name="After">End of the group's entry before it.</param>
    /// <param name="Time">By the primary's clock.</param>
    public readonly record struct Ending(ulong After, ulong End, DateTimeOffset Time);
}
