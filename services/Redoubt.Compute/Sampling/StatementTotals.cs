using Redoubt.Load.Samples;

namespace Redoubt.Compute.Sampling;

/// <summary>A snapshot of <c>pg_stat_statements</c>.</summary>
/// <param name="Entries">The entries by role, database and query ID, each with its <c>stats_since</c>.</param>
/// <param name="Reset"><c>stats_reset</c> of <c>pg_stat_statements_info</c>, read after the entries.</param>
/// <param name="Evictions">The column <c>dealloc</c> of that view: how often entries were evicted.</param>
internal sealed record StatementTotals(
    Dictionary<(long Role, long Database, long QueryId), (long Since, StatementCounts Counts)> Entries, string? Reset, long Evictions)
{
    /// <summary>The statements that were called since an earlier snapshot.</summary>
    public (StatementCoverage Coverage, List<StatementCounts> Statements) Since(StatementTotals? before)
    {
        if (before is null || before.Reset != Reset)
        {
            return (StatementCoverage.Unknown, []);
        }

        // Without an eviction, an entry that is gone or has a new stats_since was reset individually. Its growth is then unknown.
        bool hasEvicted = Evictions != before.Evictions;
        if (!hasEvicted && before.Entries.Any(old => Entries.GetValueOrDefault(old.Key).Since != old.Value.Since))
        {
            return (StatementCoverage.Unknown, []);
        }

        Dictionary<(long, long), StatementCounts> called = [];
        foreach (var (key, (since, now)) in Entries)
        {
            var growth = before.Entries.GetValueOrDefault(key) is var (began, old) && began == since
                ? now with { Calls = now.Calls - old.Calls, Microseconds = now.Microseconds - old.Microseconds, Rows = now.Rows - old.Rows }
                : now with { IsPartial = hasEvicted };
            if (growth is { Calls: > 0, Microseconds: >= 0, Rows: >= 0 })
            {
                called[(key.Database, key.QueryId)] = growth.Plus(called.GetValueOrDefault((key.Database, key.QueryId)));
            }
        }

        return (hasEvicted ? StatementCoverage.Some : StatementCoverage.All, [.. called.Values]);
    }
}
