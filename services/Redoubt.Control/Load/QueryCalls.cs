namespace Redoubt.Control.Load;

/// <summary>The executions of one query ID that ended in a range of time, by <c>pg_stat_statements</c>.</summary>
/// <param name="PerSecond">Over the time that was measured.</param>
/// <param name="MeanMs">Execution time of one, without planning and commit.</param>
/// <param name="MeanRows">Rows that one returned or changed.</param>
/// <param name="IsPartial">Some may not be counted, so <paramref name="PerSecond"/> is a lower bound.</param>
public sealed record QueryCalls(double PerSecond, double MeanMs, double MeanRows, bool IsPartial);
