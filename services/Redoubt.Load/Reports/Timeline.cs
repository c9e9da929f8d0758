using System.Numerics;
using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Finds the times without samples, and their reasons, from the minutes of the primaries or of one compute.</summary>
internal sealed class Timeline
{
    /// <summary>Fewer missed seconds within a run are no gap, because a busy machine misses a sample now and then.</summary>
    private const int ShortestGap = 3;

    /// <summary>The agent may hold the newest samples for this long before it sends them.</summary>
    public const int UnsentSeconds = 20;

    /// <summary>A longer pause between two computes does not count as a switchover or, after a failure, as a failover.</summary>
    private const int LongestSwitchover = 120, LongestFailover = 600;

    /// <summary>Stretches of samples, and the ends of runs. An end has no length.</summary>
    private readonly List<(long From, long To, Run Run, RunEnd End)> _events = [];

    public void Add(Minute minute)
    {
        long start = minute.Number * 60;
        for (ulong left = minute.Sampled; left != 0;)
        {
            int first = BitOperations.TrailingZeroCount(left), end = first + BitOperations.TrailingZeroCount(~(left >> first));
            bool slept = minute.Limits.HasFlag(SampleLimits.Woke) && end <= minute.EndSecond;
            _events.Add((start + first, start + end, minute.Run, slept ? RunEnd.Asleep : RunEnd.None));
            left &= ulong.MaxValue << end;
        }

        if (minute.End != RunEnd.None)
        {
            _events.Add((start + minute.EndSecond, start + minute.EndSecond, minute.Run, minute.End));
        }
    }

    /// <summary>Returns the gaps within a range, each with its reason. All times are in Unix seconds.</summary>
    public List<LoadGap> Gaps(long from, long to, long now)
    {
        List<LoadGap> gaps = [];
        (long At, Run? Run, RunEnd End) last = (0, null, RunEnd.None);
        foreach (var next in _events.OrderBy(e => e.From).ThenBy(e => e.Run.Began))
        {
            if (next.Run != last.Run && last.Run is not null)
            {
                // If a run began long before its first stored sample, the time in between is a gap of its own, whose samples were lost.
                long began = next.From - next.Run.Began < UnsentSeconds ? next.From : Math.Clamp(next.Run.Began, 0, next.From);
                Note(last.At, began, Between(last.Run, last.End, next.Run, began - last.At));
                Note(Math.Max(last.At, began), next.From, LoadGapReason.NotRecorded);
            }
            else if (last.End == RunEnd.Asleep || next.From - last.At >= ShortestGap)
            {
                Note(last.At, next.From, After(last.End));
            }

            // A fenced primary's last samples may overlap its successor's.
            last = next.To >= last.At ? (next.To, next.Run, next.End) : last;
        }

        if (last.End != RunEnd.None || now - last.At > UnsentSeconds)
        {
            Note(last.At, to, After(last.End));
        }

        return gaps;

        void Note(long start, long end, LoadGapReason reason)
        {
            var (first, second) = (Time(Math.Max(start, from)), Time(Math.Min(end, to)));
            if (first < second && gaps is [.., var previous] && previous.To == first && previous.Reason == reason)
            {
                gaps[^1] = previous with { To = second };
            }
            else if (first < second)
            {
                gaps.Add(new LoadGap(first, second, reason));
            }
        }
    }

    private static DateTimeOffset Time(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);

    private static LoadGapReason After(RunEnd end) => end switch
    {
        RunEnd.Asleep => LoadGapReason.Asleep,
        RunEnd.Stopped => LoadGapReason.Stopped,
        _ => LoadGapReason.NotRecorded,
    };

    private static LoadGapReason Between(Run former, RunEnd end, Run next, long seconds) => end switch
    {
        // The same compute has come back, as after a crash or a lost quorum, so no other has taken over.
        _ when former.Instance == next.Instance => After(end),
        RunEnd.None when next.IsPrimary && seconds <= LongestFailover => LoadGapReason.Failover,
        RunEnd.Stopped when seconds <= LongestSwitchover => LoadGapReason.Failover,
        _ => After(end),
    };
}
