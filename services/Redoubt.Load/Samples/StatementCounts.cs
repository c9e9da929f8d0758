namespace Redoubt.Load.Samples;

/// <summary>Counters of <c>pg_stat_statements</c>, for the top-level calls of all roles.</summary>
/// <param name="QueryId"><c>queryid</c>.</param>
/// <param name="Calls"><c>calls</c>.</param>
/// <param name="Microseconds"><c>total_exec_time</c>.</param>
/// <param name="Rows"><c>rows</c>.</param>
/// <param name="IsPartial">There may have been more calls.</param>
internal readonly record struct StatementCounts(
    string Database, long QueryId, long Calls, long Microseconds, long Rows, bool IsPartial = false)
{
    /// <summary>With the counts of more calls.</summary>
    public StatementCounts Plus(StatementCounts other) =>
        new(Database, QueryId, Calls + other.Calls, Microseconds + other.Microseconds, Rows + other.Rows, IsPartial || other.IsPartial);
}
