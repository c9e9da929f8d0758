namespace Redoubt.Tools.Bench.Archiving;

/// <summary>What <c>bench archive</c> takes beyond <see cref="BenchOptions"/>.</summary>
/// <param name="Part">The one of <see cref="Parts"/> to run; null: all.</param>
/// <param name="Objects">Small commits after the base backup, one log object each.</param>
/// <param name="Latency">Of each request to the store.</param>
/// <param name="AfterLoad">From the end of a bulk load to the restore.</param>
internal sealed record ArchiveBenchOptions(string? Part, int Objects, TimeSpan Latency, TimeSpan AfterLoad)
{
    public const string Cost = "cost";
    public const string Commits = "commits";
    public const string Load = "load";
    public const string Requests = "requests";

    /// <summary>In the order in which they run.</summary>
    public static string[] Parts => [Cost, Commits, Load, Requests];
}
