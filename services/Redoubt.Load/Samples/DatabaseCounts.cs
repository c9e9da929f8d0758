namespace Redoubt.Load.Samples;

/// <summary>Counters of <c>pg_stat_database</c>.</summary>
/// <param name="Commits"><c>xact_commit</c>.</param>
/// <param name="Hits"><c>blks_hit</c>.</param>
/// <param name="Reads"><c>blks_read</c>.</param>
internal readonly record struct DatabaseCounts(long Commits, long Hits, long Reads)
{
    public static DatabaseCounts operator +(DatabaseCounts a, DatabaseCounts b) =>
        new(a.Commits + b.Commits, a.Hits + b.Hits, a.Reads + b.Reads);

    public static DatabaseCounts operator -(DatabaseCounts a, DatabaseCounts b) =>
        new(a.Commits - b.Commits, a.Hits - b.Hits, a.Reads - b.Reads);
}
