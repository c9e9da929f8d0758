using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>The primary's WAL records so far, and the CPU time of each thread with which one copy turns them into pages.</summary>
internal sealed record ApplyProgress(double Records, Dictionary<string, double> ThreadSeconds)
{
    public static async Task<ApplyProgress> NowAsync(IBenchSide side, CancellationToken cancellation)
    {
        var pids = UsageSnapshot.Take([(await side.ProcessesAsync())[1]]).Pids.SelectMany(role => role);
        Dictionary<string, double> threads = [];
        foreach (string thread in pids.SelectMany(ProcFile.ThreadsOf))
        {
            // Receiving is left out, because its batches grow with the load.
            if (ProcFile.RunSeconds(thread) is { } seconds && ProcFile.TryRead($"{thread}/comm") != "log-stream\n"
                && ProcFile.TryRead($"{thread}/cmdline")?.Contains("walreceiver", StringComparison.Ordinal) != true)
            {
                threads[thread] = seconds;
            }
        }

        const string Sql = "SELECT wal_records::float8 FROM pg_stat_wal";
        return new(await BenchSql.QueryAsync<double>(side.ConnectionString, Sql, cancellation), threads);
    }

    /// <summary>Records a second at which the busiest thread, and all threads together, would fill a core.</summary>
    public (double Busiest, double All) RatesSince(ApplyProgress before)
    {
        double[] used = [.. ThreadSeconds.Select(thread => thread.Value - before.ThreadSeconds.GetValueOrDefault(thread.Key))];
        return ((Records - before.Records) / used.Max(), (Records - before.Records) / used.Sum());
    }
}
