using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Finds each compute's newest sample, and for how long its lock waits have lasted.</summary>
/// <param name="now">In Unix seconds.</param>
internal sealed class LatestSamples(long now)
{
    private const int KeptMinutes = 5;
    private readonly List<Minute> _minutes = [];

    /// <summary>Takes minutes in the order of time.</summary>
    public void Add(Minute minute)
    {
        if (minute.HasSeconds && minute.Number >= (now / 60) - KeptMinutes)
        {
            _minutes.Add(minute);
        }
    }

    public List<LatestSample> Build() =>
    [
        .. _minutes.GroupBy(m => m.Run).GroupBy(run => run.Key.Instance).Select(runs => runs.MaxBy(run => run.Key.Began)!)
            .Where(run => run.Last().End == RunEnd.None && run.Any(m => m.Sampled != 0)).Select(Describe),
    ];

    private static LatestSample Describe(IGrouping<Run, Minute> run)
    {
        var samples = run.SelectMany(SamplesOf).Reverse().ToList();
        var (newest, reading) = (samples[0], run.SelectMany(m => m.Readings).LastOrDefault());
        long end = newest.Second + 1;
        return new LatestSample(run.Key.Instance, DateTimeOffset.FromUnixTimeSeconds(end))
        {
            Active = newest.Active,
            Waiting = newest.Waiting,
            ContendedSeconds = (int)(end - (samples.TakeWhile(s => 2 * s.Waiting > s.Active).LastOrDefault()?.Second ?? end)),
            Blocker = newest.Waits.Select(w => w.Blocker).Where(b => b != Blocker.Other).DistinctBy(b => b.Pid).Select(Follow)
                .MaxBy(b => b.WaitedSeconds),
            Connections = reading?.Connections,
            ConnectionLimit = reading?.ConnectionLimit,
        };

        LockBlocker Follow(Blocker blocker)
        {
            var series = samples.Select(s => (s.Second, Count: s.Waits.Where(w => w.Blocker.Pid == blocker.Pid).Sum(w => w.Count)))
                .TakeWhile(s => s.Count > 0).ToList();
            return BlockerSums.Describe(blocker, series.Sum(s => (long)s.Count), series is [.., var first] ? first.Second : end, end);
        }
    }

    private static IEnumerable<Sample> SamplesOf(Minute minute)
    {
        var (activities, waits) = (minute.Activities.ToLookup(a => a.Second), minute.LockWaits.ToLookup(w => w.First));
        return Enumerable.Range(0, 60).Where(second => ((minute.Sampled >> second) & 1) != 0).Select(second => new Sample(
            (minute.Number * 60) + second, activities[second].Sum(a => a.Count),
            activities[second].Where(a => a.Wait.Text.StartsWith("Lock:", StringComparison.Ordinal)).Sum(a => a.Count), waits[second]));
    }

    private sealed record Sample(long Second, int Active, int Waiting, IEnumerable<LockWait> Waits);
}
