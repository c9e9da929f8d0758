namespace Redoubt.Tools.Bench;

/// <summary>Declares a subcommand of <c>bench</c>. <c>BenchmarkCommand</c> runs it and prints its report.</summary>
/// <param name="Name">The name of the subcommand and of its report.</param>
/// <param name="RunAsync">Measures one round, and adds rows to that round's report.</param>
internal sealed record Benchmark(string Name, Func<BenchRun, Task> RunAsync)
{
    public required string Summary { get; init; }

    /// <summary>The options of the example in its help.</summary>
    public required string Example { get; init; }

    /// <summary>Its own options, in the order of its help.</summary>
    public required BenchOption[] Options { get; init; }

    /// <summary>The default of a <c>--rounds</c> that repeats the whole benchmark; null: it runs once.</summary>
    public int? Repetitions { get; init; }

    public int Copies { get; init; } = 6;

    /// <summary>Whether it starts clusters itself. If not, it has no option about the sides, such as <c>--tls</c>.</summary>
    public bool StartsSides { get; init; } = true;

    /// <summary>It chooses the copies, groups and shards itself, so there is no option for them.</summary>
    public bool HasOwnLayouts { get; init; }

    /// <summary>The fewest copies with which <c>--zone-delay</c> delays anything; null: it lacks that option.</summary>
    public int? CopiesForZoneDelay { get; init; }
}
