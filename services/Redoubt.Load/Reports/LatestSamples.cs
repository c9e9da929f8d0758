using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Finds each compute's newest sample, and for how long its lock waits have lasted.</summary>
/// <param name="now">The current time in Unix seconds.</param>
internal sealed class LatestSamples(long now)
{
    private const int KeptMinutes = 5;

    /// <summary>A client that gives up at its <c>lock_timeout</c> is assumed to retry within this many seconds.</summary>
    private const int LongestPause = 15;

    /// <summary>
    /// A blocker that appears with pauses counts as one long wait only with this many samples. Fewer may be a coincidence.
    /// </summary>
    private const int FewestRetrySamples = 5;

    private readonly List<Minute> _minutes = [];

    /// <summary>Keeps a minute if it is recent and has its seconds. Minutes must be added in the order of time.</summary>
    public void Add(Minute minute)
    {
        if (minute.HasSeconds && minute.Number >= (now / 60) - KeptMinutes)
        {
            _minutes.Add(minute);
        }
    }

    /// <summary>Returns one sample for each compute whose newest run has samples and has not ended.</summary>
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
            // For how long, without a break up to now, more than half of the active sessions have waited for locks.
            ContendedSeconds = (int)(end - (samples.TakeWhile(s => 2 * s.Waiting > s.Active).LastOrDefault()?.Second ?? end)),
            // Of the blockers of the last few seconds, the one that has caused the most waiting.
            Blocker = samples.TakeWhile(s => newest.Second - s.Second <= LongestPause).SelectMany(s => s.Waits).Select(w => w.Blocker)
                .Where(b => b != Blocker.Other).DistinctBy(b => b.Pid).Select(b => Follow(b, samples)).MaxBy(b => b?.WaitedSeconds ?? -1),
            Connections = reading?.Connections,
            ConnectionLimit = reading?.ConnectionLimit,
        };
    }

    /// <summary>
    /// Follows a blocker back through the samples, which are newest first. If its victims time out and retry, the series may have pauses.
    /// Otherwise only the unbroken series up to the newest sample counts. Returns null if that is empty, because the blocker has released
    /// its lock.
    /// </summary>
    private static LockBlocker? Follow(Blocker blocker, List<Sample> samples)
    {
        List<Sample> series = [];
        foreach (var sample in samples.Where(Shows))
        {
            if (series is [.., var later] && later.Second - sample.Second > LongestPause)
            {
                break;
            }

            series.Add(sample);
        }

        // Sessions that merely take turns at a lock show pauses too. So the pauses count as retries only if this blocker is in more than
        // half of the samples in which the blocked statement waited.
        var during = samples.FindAll(s => s.Second >= series[^1].Second && s.Second <= series[0].Second);
        bool isRetried = series.Count >= FewestRetrySamples && during.Count > series.Count
            && 2 * series.Count > during.Count(s => s.Waits.Any(w => w.Blocker.Blocked == blocker.Blocked));
        if (!isRetried)
        {
            series = [.. samples.TakeWhile(Shows)];
        }

        long waited = series.SelectMany(s => s.Waits).Where(w => w.Blocker.Pid == blocker.Pid).Sum(w => (long)w.Count);
        return series is [] ? null : BlockerSums.Describe(blocker, waited, series[^1].Second, series[0].Second + 1);

        bool Shows(Sample sample) => sample.Waits.Any(w => w.Blocker.Pid == blocker.Pid);
    }

    private static IEnumerable<Sample> SamplesOf(Minute minute)
    {
        var (activities, waits) = (minute.Activities.ToLookup(a => a.Second), minute.LockWaits.ToLookup(w => w.First));
        return Enumerable.Range(0, 60).Where(second => ((minute.Sampled >> second) & 1) != 0).Select(second => new Sample(
            (minute.Number * 60) + second, activities[second].Sum(a => a.Count),
            activities[second].Where(a => a.Wait.Text.StartsWith("Lock:", StringComparison.Ordinal)).Sum(a => a.Count), waits[second]));
    }

    /// <summary>
    /// One sampled second, in Unix time: how many sessions were active, how many of them waited for a lock, and for whom.
    /// </summary>
    private sealed record Sample(long Second, int Active, int Waiting, IEnumerable<LockWait> Waits);
}
