using Prometheus;
using Redoubt.Control.Values;

namespace Redoubt.Compute.CustomMetrics;

/// <summary>The last result of each custom query. A scrape reads only this, so it never waits for SQL. Thread-safe.</summary>
internal sealed class QueryResults
{
    private const int MaxShownProblems = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, IReadOnlyList<Series>> _series = [];

    // Replaced, never changed: the status reads it without the gate. A null value is a query that works.
    private volatile SortedDictionary<string, string?> _problems = [];
    private CollectorRegistry? _registry;

    /// <summary>For each query that has run, and each query or file that is refused: whether it has failed.</summary>
    public IEnumerable<(string Name, bool HasFailed)> Outcomes => _problems.Select(entry => (entry.Key, entry.Value is not null));

    /// <summary>What has failed, for the status; null: nothing.</summary>
    public string? Problem
    {
        get
        {
            var all = _problems.Values.OfType<string>().ToList();
            string more = all.Count > MaxShownProblems ? FormattableString.Invariant($". And {all.Count - MaxShownProblems} more") : "";
            return all is [] ? null : $"Custom metrics fail: {string.Join(". ", all.Take(MaxShownProblems))}{more}";
        }
    }

    /// <summary>Forgets all results.</summary>
    /// <param name="refused">See <see cref="QueryFolder.Problems"/>.</param>
    public void Reset(IReadOnlyDictionary<string, string> refused)
    {
        lock (_gate)
        {
            _series.Clear();
            _registry = null;
            _problems = new(refused.ToDictionary(entry => entry.Key, string? (entry) => entry.Value), StringComparer.Ordinal);
        }
    }

    /// <summary>Replaces a query's result. If that does not fit beside the others, the query has failed and has none.</summary>
    public void Set(string query, IReadOnlyList<Series> series, string? error)
    {
        lock (_gate)
        {
            _ = _series.Remove(query);
            _registry = null;
            try
            {
                new SeriesSet().AddRange([.. _series.Values.SelectMany(others => others), .. series]);
                _series[query] = series;
            }
            catch (QueryException e)
            {
                error = e.Message;
            }

            string? problem = error is null ? null : $"query {UserText.Quote(query)}: {error}";
            _problems = new(_problems, StringComparer.Ordinal) { [query] = problem };
        }
    }

    /// <summary>Null without series. It is built anew, because a registry cannot forget a metric, change its type or lower it.</summary>
    public CollectorRegistry? ToRegistry()
    {
        lock (_gate)
        {
            return _series.Values.Any(series => series.Count > 0) ? _registry ??= Build() : null;
        }
    }

    private CollectorRegistry Build()
    {
        var registry = Metrics.NewCustomRegistry();
        var factory = Metrics.WithCustomRegistry(registry);
        foreach (var family in _series.Values.SelectMany(series => series).GroupBy(series => series.Name))
        {
            // prometheus-net writes the help as it is.
            var first = family.First();
            string help = first.Help.ReplaceLineEndings(" ").Trim().Replace(@"\", @"\\", StringComparison.Ordinal);
            var counter = first.IsCounter ? factory.CreateCounter(first.Name, help, first.LabelNames) : null;
            var gauge = first.IsCounter ? null : factory.CreateGauge(first.Name, help, first.LabelNames);
            foreach (var series in family)
            {
                counter?.WithLabels(series.Labels).Inc(series.Value);
                gauge?.WithLabels(series.Labels).Set(series.Value);
            }
        }

        return registry;
    }
}
