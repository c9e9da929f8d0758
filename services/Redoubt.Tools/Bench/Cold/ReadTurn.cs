namespace Redoubt.Tools.Bench.Cold;

/// <summary>Reads by primary key, measured between two progress lines of pgbench while all its sessions work.</summary>
/// <param name="Transactions">The transactions in that interval.</param>
/// <param name="Seconds">The interval's length by pgbench's clock.</param>
/// <param name="Cost">What the cluster used meanwhile.</param>
internal sealed record ReadTurn(double Transactions, double Seconds, ReadCost Cost)
{
    /// <summary>The clients of a throughput measurement.</summary>
    public const int Clients = 16;

    private const int MostLeadInSeconds = 1800;

    public double Tps => Transactions / Seconds;

    /// <summary>The cache misses per transaction: the pages that PostgreSQL asked the agent for.</summary>
    public double MissesEach => Cost.Pages.Misses / Transactions;

    /// <param name="scale">How many units of pgbench's scale are read.</param>
    /// <param name="evictedFirst">The warm-up lasts at least a second, and until the agent has evicted this many pages.</param>
    public static async Task<ReadTurn> RunAsync(
        BenchCluster cluster, int clients, int scale, int seconds, long evictedFirst, CancellationToken cancellation)
    {
        using var run = new PgBench(cluster.ConnectionString).StartReading(clients, MostLeadInSeconds + seconds, scale);
        Func<Task<ReadCost>>? end = null;
        double began = 0, last = 0, transactions = 0;
        await foreach (var progress in run.ProgressAsync(cancellation))
        {
            if (end is not null)
            {
                transactions += progress.Tps * (progress.AtSeconds - last);
                if (progress.AtSeconds - began > seconds - 0.5 && transactions > 0)
                {
                    return new ReadTurn(transactions, progress.AtSeconds - began, await end());
                }
            }
            else if (evictedFirst == 0 || (await cluster.PagesAsync(cancellation)).Evicted >= evictedFirst)
            {
                end = await ReadCost.BeginAsync(cluster, cancellation);
                began = progress.AtSeconds;
            }

            last = progress.AtSeconds;
        }

        throw new CliException($"The reads reached no steady state within {MostLeadInSeconds} s", "use a smaller --mb.");
    }
}
