using System.Globalization;
using Redoubt.Control.Load;
using Redoubt.Control.Values;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>Adds up minutes to a <see cref="LoadReport"/>. An average is over the seconds that any of the computes has sampled.</summary>
internal sealed class ReportBuilder
{
    private const int UsualPoints = 120, ShownSeries = 10, ShownQueries = 25, Day = 86_400;
    private static readonly int[] Steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200];

    private static readonly (SampleLimits Limit, string Warning)[] Explanations =
    [
        (SampleLimits.Untracked, "Some sessions had track_activities off, so their statements are missing; turn it on."),
        (SampleLimits.NoQueryIds, "Query IDs are missing, because compute_query_id was off; turn it on."),
        (SampleLimits.NoSlot, "Sampling paused to leave its connection slot to clients; raise max_wal_senders."),
    ];

    private readonly LoadQuery _query;
    private readonly long _from, _to, _now, _step;
    private readonly Dictionary<Term, Tally> _series = [], _queries = [];
    private readonly Dictionary<Term, int> _waits = [];
    private readonly Dictionary<long, ulong> _sampled = [];
    private readonly SortedSet<string> _instances = new(StringComparer.Ordinal);
    private readonly Timeline _timeline = new();
    private readonly BlockerSums _blockers = new();
    private readonly QueryNames _names = new();
    private readonly MetricSums _metrics;
    private readonly LatestSamples? _latest;
    private SampleLimits _limits;

    /// <param name="from">The range's start, in Unix seconds.</param>
    /// <param name="hasSeconds">False if some minutes lack their seconds. The range is then widened to whole minutes.</param>
    public ReportBuilder(LoadQuery query, long from, long to, long now, bool hasSeconds)
    {
        int unit = hasSeconds ? 1 : 60, points = query.Points ?? UsualPoints;
        _query = query;
        _now = now;
        _from = from / unit * unit;
        _to = Math.Min(Divide(to, unit) * unit, Math.Max(to, now));
        long least = Math.Max(unit, Divide(_to - _from, points));
        _step = least <= Steps[^1] ? Array.Find(Steps, step => step >= least) : Divide(least, Day) * Day;
        _metrics = new MetricSums(_from, _to, now, _step, hasSeconds);
        _latest = query.To is null ? new LatestSamples(now) : null;
    }

    /// <summary>Takes one version of each minute, in the order of time. A minute outside the range only explains gaps.</summary>
    public void Add(Minute minute)
    {
        bool isChosen = _query.Instance is null || _query.Instance == minute.Run.Instance;
        bool leads = _query.Instance is null ? minute.Run.IsPrimary : isChosen;
        if (leads)
        {
            _timeline.Add(minute);
        }

        long start = minute.Number * 60;
        if (start + 60 <= _from || start >= _to)
        {
            return;
        }

        ulong inRange = (ulong.MaxValue << (int)Math.Max(0, _from - start)) & ~(ulong.MaxValue << (int)Math.Min(60, _to - start));
        if ((minute.Sampled & inRange) != 0)
        {
            _instances.Add(minute.Run.Instance);
        }

        if (isChosen)
        {
            _limits |= minute.Limits;
            _sampled[start] = _sampled.GetValueOrDefault(start) | (minute.Sampled & inRange);
            Count(minute, start);
            _metrics.Add(minute, leads);
            _latest?.Add(minute);
        }
    }

    public LoadReport Build(IEnumerable<string> warnings)
    {
        long[] seconds = new long[Divide(_to - _from, _step)];
        foreach (var (start, sampled) in _sampled)
        {
            for (int second = 0; second < 60; second++)
            {
                if (((sampled >> second) & 1) != 0)
                {
                    seconds[(start + second - _from) / _step]++;
                }
            }
        }

        double all = Math.Max(1, seconds.Sum());
        var series = Tally.Merge(_series.Values, _names.NameOf);
        var bands = Largest(series).Take(ShownSeries).Select(t => Band(t.Term.Text, [t])).ToList();
        var rest = Largest(series).Skip(ShownSeries).Concat(series.Where(t => t.Term.Equals(Term.Other))).ToList();
        var total = Band("", series);
        string[] waits = [.. _waits.OrderBy(w => w.Value).Select(w => w.Key.Text)];
        return new LoadReport
        {
            From = DateTimeOffset.FromUnixTimeSeconds(_from),
            To = DateTimeOffset.FromUnixTimeSeconds(_to),
            StepSeconds = (int)_step,
            By = _query.By,
            Average = total.Average,
            Total = total.Values,
            Series = rest.Count == 0 ? bands : [.. bands, Band(Term.Other.Text, rest) with { IsOther = true }],
            Queries = [.. Largest(Tally.Merge(_queries.Values, _names.NameOf)).Take(ShownQueries).Select(Statement)],
            Blockers = _blockers.Longest(_names),
            Gaps = _timeline.Gaps(_from, _to, _now),
            Instances = [.. _instances],
            Warnings = [.. warnings, .. Warnings()],
            Metrics = _metrics.Build(),
            Latest = _latest?.Build(),
        };

        LoadSeries Band(string name, List<Tally> tallies)
        {
            long[] counts = new long[seconds.Length];
            tallies.ForEach(tally => tally.Parts.ForEach(part => counts[part.Number] += part.Count));
            return new LoadSeries(
                name, counts.Sum() / all, [.. counts.Select((count, i) => seconds[i] == 0 ? null : (double?)count / seconds[i])]);
        }

        QueryLoad Statement(Tally tally) => new(
            tally.Term.Text, _names.IdOf(tally.Term) is not 0 and var id ? id.ToString(CultureInfo.InvariantCulture) : null,
            tally.Term.Database, tally.Total / all,
            tally.Parts.GroupBy(p => waits[p.Number], p => p.Count).OrderByDescending(w => w.Sum())
                .ToDictionary(w => w.Key, w => w.Sum() / all))
        {
            Calls = _metrics.CallsOf(tally.Term, _names),
        };
    }

    private static long Divide(long length, long unit) => (length + unit - 1) / unit;

    private static IEnumerable<Tally> Largest(List<Tally> tallies) =>
        tallies.Where(t => !t.Term.Equals(Term.Other)).OrderByDescending(t => t.Total);

    private void Count(Minute minute, long start)
    {
        foreach (var a in minute.Activities)
        {
            if (start + a.Second < _from || start + a.Second >= _to)
            {
                continue;
            }

            var term = _query.By switch
            {
                LoadDimension.Wait => a.Wait,
                LoadDimension.Query => a.Query,
                LoadDimension.User => a.User,
                _ => a.Application,
            };
            Tally.Of(_series, term).Add((int)((start + a.Second - _from) / _step), a.Count);
            var statement = Tally.Of(_queries, a.Query);
            statement.Add(_waits.TryGetValue(a.Wait, out int wait) ? wait : _waits[a.Wait] = _waits.Count, a.Count);
            _names.Learn(a.Query);
        }

        foreach (var wait in minute.LockWaits.Where(w => start + w.First >= _from && start + w.First < _to))
        {
            _names.Learn(wait.Blocker.Query);
            _blockers.Add(wait, start);
        }
    }

    private IEnumerable<string> Warnings()
    {
        if (_query.Instance is { } instance && !_instances.Contains(instance))
        {
            string others = _instances.Count == 0 ? "" : $"; these have some: {string.Join(", ", _instances)}";
            yield return $"Compute {UserText.Quote(instance)} has no samples in this range{others}.";
        }

        foreach (var (_, warning) in Explanations.Where(e => _limits.HasFlag(e.Limit)))
        {
            yield return warning;
        }
    }
}
