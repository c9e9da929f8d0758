using Redoubt.Load.Samples;

namespace Redoubt.Compute.Sampling;

/// <summary>A snapshot of <c>pg_stat_statements</c>.</summary>
/// <param name="Entries">By the OIDs and the query ID, with each one's <c>stats_since</c>.</param>
/// <param name="Reset"><c>stats_reset</c> of <c>pg_stat_statements_info</c>, read after the entries.</param>
/// <param name="Evictions">Its <c>dealloc</c>.</param>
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

        // An entry that is gone, or has begun again, was evicted or reset by itself.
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
