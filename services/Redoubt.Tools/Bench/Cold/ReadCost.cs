using System.Diagnostics;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>The CPU time and the page counters of a cluster over an interval.</summary>
/// <param name="StorageUs">CPU time of all storage processes.</param>
/// <param name="PostgresUs">CPU time of all of PostgreSQL's processes.</param>
/// <param name="Pages">The agent's counters.</param>
internal sealed record ReadCost(double Seconds, double StorageUs, double AgentUs, double PostgresUs, PageCounters Pages)
{
    public double TotalUs => StorageUs + AgentUs + PostgresUs;

    /// <summary>Begins an interval, and returns the function that ends it.</summary>
    public static async Task<Func<Task<ReadCost>>> BeginAsync(BenchCluster cluster, CancellationToken cancellation)
    {
        var roots = await cluster.ProcessesAsync();
        var pages = await cluster.PagesAsync(cancellation);
        var usage = UsageSnapshot.Take(roots);
        long began = Stopwatch.GetTimestamp();
        return async () =>
        {
            // In the same order as above, so that counters and CPU times cover equally long intervals under load.
            double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            var counted = await cluster.PagesAsync(cancellation) - pages;
            var used = UsageSnapshot.Between(usage, UsageSnapshot.Take(roots));
            double Us(string role) => used.GetValueOrDefault(role).CpuSeconds * 1e6;
            return new ReadCost(seconds, Us(Roles.Storage), Us(Roles.Agent), Us(Roles.Backends) + Us(Roles.OtherPostgres), counted);
        };
    }
}
