namespace Redoubt.Load.Samples;

/// <summary>Counters of <c>pg_stat_statements</c>, for the top-level calls of all roles.</summary>
/// <param name="Microseconds"><c>total_exec_time</c>.</param>
/// <param name="IsPartial">There may have been more calls.</param>
internal readonly record struct StatementCounts(
    string Database, long QueryId, long Calls, long Microseconds, long Rows, bool IsPartial = false)
{
    public StatementCounts Plus(StatementCounts other) =>
        new(Database, QueryId, Calls + other.Calls, Microseconds + other.Microseconds, Rows + other.Rows, IsPartial || other.IsPartial);
}
