using Redoubt.Load.Samples;

namespace Redoubt.Compute.Sampling;

/// <summary>A snapshot of <c>pg_stat_database</c>.</summary>
/// <param name="ByOid">With each database's <c>stats_reset</c>.</param>
/// <param name="OwnCommits">The commits of the sampler's own session, which the counts include.</param>
internal sealed record DatabaseTotals(Dictionary<long, (string? Reset, DatabaseCounts Counts)> ByOid, long OwnCommits)
{
    /// <summary>The growth, without the sampler's commits. Null when counts were lost with a reset or a dropped database.</summary>
    public DatabaseCounts? Since(DatabaseTotals before)
    {
        bool isContinued = before.ByOid.All(old => ByOid.TryGetValue(old.Key, out var now) && now.Reset == old.Value.Reset
            && now.Counts - old.Value.Counts is { Commits: >= 0, Hits: >= 0, Reads: >= 0 });

        // With track_counts off, not even the sampler's commits arrive.
        return isContinued && Sum() - before.Sum() is { Commits: >= 0 } growth ? growth : null;
    }

    private DatabaseCounts Sum() => ByOid.Values.Aggregate(new DatabaseCounts(-OwnCommits, 0, 0), (sum, one) => sum + one.Counts);
}
