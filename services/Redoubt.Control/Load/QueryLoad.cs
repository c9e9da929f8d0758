namespace Redoubt.Control.Load;

/// <summary>The load of one statement.</summary>
/// <param name="Text">Without its literals.</param>
/// <param name="QueryId">As in <c>pg_stat_statements</c>, as text because JavaScript would round it; null when there is none.</param>
/// <param name="Average">Average active sessions over the range.</param>
/// <param name="Waits">Their split by the waits' plain names.</param>
public sealed record QueryLoad(string Text, string? QueryId, string Database, double Average, IReadOnlyDictionary<string, double> Waits)
{
    /// <summary>Null when <c>pg_stat_statements</c> has counted none.</summary>
    public QueryCalls? Calls { get; init; }
}
