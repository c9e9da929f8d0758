using System.Numerics;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// Who gets a shipment at once: a write quorum of its group, the quickest copies. The others get what has gathered every <see cref="LateMs"/>, in one piece, so
/// that a commit costs four copies a round and not six. They are also who steps in: what the first ones have not acknowledged by then reaches the quorum by way
/// of the others (docs/decisions/0057).
/// </summary>
public sealed partial class VolumeWriter
{
    private const int LateMs = 20;

    private readonly ulong[] _prompt;       // per group: copies that get a shipment at once, as bits
    private readonly ulong[] _distant;      // per group: those of them that answer late, and so get it first
    private readonly int[] _deciders;       // per group: the one of them whose answer was awaited last
    private readonly ulong[] _lateEnds;     // per group: what the others were sent last ends here
    private long _lateAt;                   // when they were

    /// <summary>The copies that get log at once from now on: the slowest of them gives way to the quickest other one, if that is at least twice as quick.</summary>
    /// <param name="prompt">Copies as bits.</param>
    /// <param name="latencies">Of each copy, any unit; <see cref="long.MaxValue"/>: not connected.</param>
    internal static ulong ChoosePrompt(ulong prompt, ReadOnlySpan<long> latencies)
    {
        int slowest = -1, quickest = -1;
        for (int copy = 0; copy < latencies.Length; copy++)
        {
            bool isPrompt = (prompt >> copy & 1) != 0;
            if (isPrompt && (slowest < 0 || latencies[copy] > latencies[slowest]))
            {
                slowest = copy;
            }
            else if (!isPrompt && (quickest < 0 || latencies[copy] < latencies[quickest]))
            {
                quickest = copy;
            }
        }

        return slowest >= 0 && quickest >= 0 && latencies[quickest] < latencies[slowest] / 2
            ? prompt ^ (1UL << slowest) ^ (1UL << quickest)
            : prompt;
    }

    /// <summary>Of the copies that get log at once, those that are slower than their mean. The others' work then overlaps their travel.</summary>
    internal static ulong ChooseDistant(ulong prompt, ReadOnlySpan<long> latencies)
    {
        double sum = 0;
        ulong distant = 0;
        for (int copy = 0; copy < latencies.Length; copy++)
        {
            sum += (prompt >> copy & 1) != 0 ? latencies[copy] : 0;
        }

        for (int copy = 0; copy < latencies.Length; copy++)
        {
            distant |= latencies[copy] > sum / BitOperations.PopCount(prompt) ? 1UL << copy : 0;
        }

        return distant & prompt;
    }

    /// <summary>Of the copies that get log at once, the one that has acknowledged least. Among equals it is the one that was awaited
    /// last: it is likely to answer last again, and one wake-up then reads all answers.</summary>
    /// <remarks>What a copy has been sent must not count. One may have answered before the sender has come to the others.</remarks>
    internal static int ChooseDecider(ulong prompt, ReadOnlySpan<ulong> acknowledged, int former)
    {
        int decider = (prompt >> former & 1) != 0 ? former : BitOperations.Log2(prompt);
        for (int copy = acknowledged.Length - 1; copy >= 0; copy--)
        {
            decider = (prompt >> copy & 1) != 0 && acknowledged[copy] < acknowledged[decider] ? copy : decider;
        }

        return decider;
    }

    /// <summary>Sends what was shipped to the copies that get it at once; to all when fewer than a write quorum of these take it, or when nobody would soon
    /// come by to send it to the others.</summary>
    private void PumpPrompt(int g)
    {
        ulong prompt = Volatile.Read(ref _prompt[g]);
        ulong distant = Volatile.Read(ref _distant[g]) & prompt;
        int taken = PumpSome(g, distant, prompt) + PumpSome(g, ~distant, prompt);
        if (taken < _shape.WriteQuorum || Environment.TickCount64 - Volatile.Read(ref _lateAt) > 2 * LateMs)
        {
            PumpLate(g, prompt);
        }
    }

    /// <returns>How many of the copies that get log at once have taken it.</returns>
    private int PumpSome(int g, ulong some, ulong prompt)
    {
        int taken = 0;
        foreach (var stream in _streams[g])
        {
            bool isPrompt = (prompt >> stream.Segment.Copy & 1) != 0;
            taken += (some >> stream.Segment.Copy & 1) != 0 && (isPrompt || stream.IsFollowed) && stream.Pump() && isPrompt ? 1 : 0;
        }

        return taken;
    }

    /// <summary>The copy before whose answer nothing is on a write quorum. Null while nothing is shipped, or the others stand in for one
    /// that has gone.</summary>
    private SegmentStream? Decider(int g)
    {
        ulong prompt = _prompt[g];
        bool isAny = Volatile.Read(ref _lateAt) == 0 || _awaitsProof;
        Span<ulong> acknowledged = stackalloc ulong[_shape.Copies];
        for (int copy = 0; copy < acknowledged.Length; copy++)
        {
            isAny |= (prompt >> copy & 1) != 0 && !_streams[g][copy].IsConnected;
            acknowledged[copy] = _streams[g][copy].Acknowledged;
        }

        _deciders[g] = ChooseDecider(prompt, acknowledged, _deciders[g]);
        return isAny ? null : _streams[g][_deciders[g]];
    }

    /// <summary>Sends the other copies what they lack, when it is time.</summary>
    /// <returns>In how many milliseconds to call again.</returns>
    private int KeepUp(long now)
    {
        long since = now - _lateAt;
        if (since < LateMs)
        {
            return (int)(LateMs - since);
        }

        bool any = false;
        Span<long> latencies = stackalloc long[_shape.Copies];
        for (int g = 0; g < _groups.Length; g++)
        {
            ulong end = _groups[g].ShippedEnd;
            if (end == _lateEnds[g])
            {
                continue;
            }

            any = true;
            _lateEnds[g] = end;
            ulong prompt = _prompt[g];
            PumpLate(g, prompt);
            for (int copy = 0; copy < latencies.Length; copy++)
            {
                // One that a replica follows gets log at once anyway: better as one of the quorum.
                latencies[copy] = _streams[g][copy] is { IsFollowed: true, LatencyTicks: < long.MaxValue and var ticks } ? ticks / 2 : _streams[g][copy].LatencyTicks;
            }

            Volatile.Write(ref _prompt[g], ChoosePrompt(prompt, latencies));
            Volatile.Write(ref _distant[g], ChooseDistant(_prompt[g], latencies));
        }

        // While nothing is shipped nobody promises to come by soon: the next shipment goes to all.
        Volatile.Write(ref _lateAt, any ? now : 0);
        return any ? LateMs : IdleBeatMs;
    }

    private void PumpLate(int g, ulong prompt)
    {
        foreach (var stream in _streams[g])
        {
            if ((prompt >> stream.Segment.Copy & 1) == 0)
            {
                stream.Pump();
            }
        }
    }
}
