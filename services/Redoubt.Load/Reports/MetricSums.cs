using Redoubt.Control.Load;
using Redoubt.Load.Samples;

namespace Redoubt.Load.Reports;

/// <summary>
/// Adds up readings to <see cref="LoadMetrics"/> and <see cref="QueryCalls"/>. A period counts only if the leading compute and those
/// of the period before have readings in it, and none lacks the counter: a sum of the others would pass for a drop.
/// </summary>
internal sealed class MetricSums
{
    private readonly long _from, _to, _now, _step, _period;
    private readonly Point[] _points;
    private readonly List<(Minute Minute, bool Leads)> _pending = [];
    private readonly StatementSums _statements = new();
    private HashSet<string> _expected = [];
    private double _statementSeconds;
    private StatementCoverage? _coverage;

    /// <param name="from">The range's start, in Unix seconds. The range is widened to whole periods.</param>
    /// <param name="step">The fewest seconds that a point covers.</param>
    /// <param name="hasSeconds">If false, the readings are summed by minute already, so a period is a minute.</param>
    public MetricSums(long from, long to, long now, long step, bool hasSeconds)
    {
        _now = now;
        _period = hasSeconds ? Reading.PeriodSeconds : 60;
        _from = from / _period * _period;
        _to = to;
        _step = (step + _period - 1) / _period * _period;
        _points = new Point[(_to - _from + _step - 1) / _step];
    }

    /// <param name="minute">The next minute. They must be added in the order of time.</param>
    /// <param name="leads">The minute is a primary's, or belongs to the one compute that the query names.</param>
    public void Add(Minute minute, bool leads)
    {
        if (_pending is [var first, ..] && first.Minute.Number != minute.Number)
        {
            Flush();
        }

        _pending.Add((minute, leads));
    }

    public LoadMetrics Build()
    {
        Flush();
        return new LoadMetrics
        {
            From = DateTimeOffset.FromUnixTimeSeconds(_from),
            StepSeconds = (int)_step,
            CommitsPerSecond = Array.ConvertAll(_points, p => p.Commits.Value),
            Connections = Array.ConvertAll(_points, p => p.Connections),
            CpuCores = Array.ConvertAll(_points, p => p.Cpu.Value),
            CacheHitRatio = Array.ConvertAll(_points, p => p.Hits.Value),
            CallsHint = _coverage switch
            {
                StatementCoverage.NotLoaded => "For each query's calls and latency, add pg_stat_statements to shared_preload_libraries, "
                    + "and create the extension in the database postgres.",
                StatementCoverage.NotInstalled => "For each query's calls and latency, run CREATE EXTENSION pg_stat_statements in the "
                    + "database postgres. It needs version 1.11 or later, in a schema that a superuser owns.",
                _ => null,
            },
        };
    }

    /// <summary>A statement's calls per second, mean latency in milliseconds and rows per call; null if no call was counted.</summary>
    public QueryCalls? CallsOf(Term query, QueryNames names)
    {
        Flush();
        return _statements.Find(query.Database, names.IdOf(query)) is not { Calls: > 0 } sum ? null : new QueryCalls(
            sum.Calls / _statementSeconds, sum.Microseconds / 1000.0 / sum.Calls, (double)sum.Rows / sum.Calls,
            sum.IsPartial || names.IsAmbiguous(query));
    }

    private void Flush()
    {
        var periods = _pending.OrderBy(p => p.Minute.Run.Began)
            .SelectMany(p => p.Minute.Readings, (p, reading) => (p.Minute, p.Leads, Reading: reading))
            .GroupBy(r => ((r.Minute.Number * 60) + r.Reading.Second) / _period * _period).OrderBy(period => period.Key);
        foreach (var period in periods.Where(period => period.Key >= _from && period.Key < _to && period.Any(r => r.Leads)))
        {
            _coverage = period.Last(r => r.Leads).Reading.Coverage;
            var computes = period.OrderByDescending(r => r.Leads).GroupBy(r => r.Minute.Run.Instance, r => r.Reading).ToList();
            var names = computes.Select(compute => compute.Key).ToHashSet();
            bool isWhole = names.IsSupersetOf(_expected);
            if (isWhole)
            {
                Count(ref _points[(period.Key - _from) / _step], computes.ConvertAll(readings => Reading.Sum([.. readings])));
            }

            // A missing compute stops being expected only after its reading has had the time to arrive.
            _expected = isWhole || period.Key + _period + Timeline.UnsentSeconds < _now ? names : _expected;
        }

        _pending.Clear();
    }

    /// <param name="readings">One of each compute, the leading one first.</param>
    private void Count(ref Point point, List<Reading> readings)
    {
        point.Connections = Math.Max(point.Connections ?? 0, readings.Sum(r => r.Connections));
        if (readings.Exists(r => r.Milliseconds == 0))
        {
            return;
        }

        // Each compute has its own interval, which is longer after a missed reading. So rates are added, not counts.
        double seconds = readings[0].Milliseconds / 1000.0;
        if (readings.TrueForAll(r => r.Databases is not null))
        {
            double hits = Scaled(r => r.Databases?.Hits);
            point.Commits = point.Commits.Plus(Scaled(r => r.Databases?.Commits), seconds);
            point.Hits = point.Hits.Plus(hits, hits + Scaled(r => r.Databases?.Reads));
        }

        if (readings.TrueForAll(r => r.CpuMs is not null))
        {
            point.Cpu = point.Cpu.Plus(Scaled(r => r.CpuMs) / 1000, seconds);
        }

        if (readings[0].Coverage > StatementCoverage.Unknown && readings.TrueForAll(r => r.Coverage != StatementCoverage.Unknown))
        {
            readings.ForEach(_statements.Add);
            _statementSeconds += seconds;
        }

        double Scaled(Func<Reading, long?> count) => readings.Sum(r => count(r).GetValueOrDefault() * 1000.0 * seconds / r.Milliseconds);
    }

    private record struct Point(Ratio Commits, Ratio Cpu, Ratio Hits, double? Connections);

    private readonly record struct Ratio(double Part, double Whole)
    {
        public double? Value => Whole > 0 ? Part / Whole : null;

        public Ratio Plus(double part, double whole) => new(Part + part, Whole + whole);
    }
}
