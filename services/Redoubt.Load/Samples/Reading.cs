namespace Redoubt.Load.Samples;

/// <summary>How much PostgreSQL's counters have grown since the previous reading. Null means unknown, as after a reset.</summary>
/// <param name="Second">The second of the minute in which it was taken.</param>
/// <param name="Milliseconds">The time since the previous reading; 0 if there was none.</param>
/// <param name="Connections">Client backends at that time.</param>
/// <param name="ConnectionLimit"><c>max_connections</c> without the reserved ones.</param>
internal sealed record Reading(int Second, long Milliseconds, int Connections, int ConnectionLimit)
{
    /// <summary>A reading is taken in the last second of each such period. PostgreSQL may report a session's counts that late.</summary>
    public const int PeriodSeconds = 10;

    /// <summary>The sum over all databases.</summary>
    public DatabaseCounts? Databases { get; init; }

    public long? CpuMs { get; init; }

    /// <summary>Whether <see cref="Statements"/> has all statements that were called, some, or none, and why.</summary>
    public StatementCoverage Coverage { get; init; }

    /// <summary>The statements that were called, each once.</summary>
    public IReadOnlyList<StatementCounts> Statements { get; init; } = [];

    /// <summary>Adds up one compute's readings, given in the order of time. What is unknown in one is unknown in the sum.</summary>
    public static Reading Sum(IReadOnlyList<Reading> readings)
    {
        if (readings is [var only])
        {
            return only;
        }

        var coverage = readings.Min(r => r.Coverage);
        var statements = new StatementSums();
        foreach (var reading in coverage < StatementCoverage.Some ? [] : readings)
        {
            statements.Add(reading);
        }

        return readings[^1] with
        {
            Milliseconds = readings.Sum(r => r.Milliseconds),
            Connections = readings.Max(r => r.Connections),
            Databases = readings.Select(r => r.Databases).Aggregate((a, b) => a + b),
            CpuMs = readings.Select(r => r.CpuMs).Aggregate((a, b) => a + b),
            Coverage = coverage,
            Statements = statements.All(),
        };
    }

    /// <summary>Keeps at most this many statements: those with the most execution time.</summary>
    public Reading Trim(int most) => Statements.Count <= most ? this
        : this with { Coverage = StatementCoverage.Some, Statements = [.. Statements.OrderByDescending(s => s.Microseconds).Take(most)] };
}
