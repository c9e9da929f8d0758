using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The resident memory that a client costs who has logged in and sends nothing, in the gateway and in PgBouncer.</summary>
internal static class IdleConnections
{
    private const int LoginsAtOnce = 8;

    public static async Task RunAsync(
        BenchReport report, BenchCluster cluster, BenchOptions options, int count, CancellationToken cancellation)
    {
        foreach (bool usesTls in options.WithoutTls ? [false] : new[] { false, true })
        {
            options.Say($"connections: opening {count}{(usesTls ? " with TLS" : "")}");

            // A new process: one that has served before would fill memory that it has already.
            await cluster.KillAsync(ClusterPaths.GatewayRole);
            string gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls);
            await BenchSql.UntilDoneAsync(gateway, "SELECT 1", TimeSpan.FromMinutes(1), cancellation);
            int pid = (await cluster.StatusAsync()).Processes.Single(p => p.Name == ClusterPaths.GatewayRole).Pid!.Value;
            double own = await MeasureAsync(gateway, pid, count, cancellation);

            await using var bouncer = await PgBouncer.StartAsync(cluster, usesTls, cancellation);
            double? peer = bouncer is null ? null
                : await MeasureAsync(GatewayBench.ConnectionString(bouncer.Port, usesTls), bouncer.Pid, count, cancellation);
            string name = $"memory per idle connection{(usesTls ? ", TLS" : "")}";
            report.Add(name, "KiB", own, peer, bouncer is null ? null : PgBouncer.Name, label: $"{name} ({count} of them)");
        }
    }

    /// <returns>KiB for each connection.</returns>
    private static async Task<double> MeasureAsync(string connectionString, int pid, int count, CancellationToken cancellation)
    {
        await using var source = new NpgsqlDataSourceBuilder(connectionString)
            .ConfigureTypeLoading(loading => loading.EnableTypeLoading(false)).Build();
        var open = new ConcurrentBag<NpgsqlConnection>();
        double before = ProcFile.MemoryMiB(pid, "VmRSS");
        try
        {
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = LoginsAtOnce, CancellationToken = cancellation };
            await Parallel.ForAsync(0, count, parallel, async (_, token) => open.Add(await source.OpenConnectionAsync(token)));
            return (ProcFile.MemoryMiB(pid, "VmRSS") - before) * 1024 / count;
        }
        catch (NpgsqlException e)
        {
            throw new CliException(
                $"Only {open.Count} of {count} connections could be opened ({e.Message}); raise ulimit -Hn, or lower --connections.");
        }
        finally
        {
            foreach (var connection in open)
            {
                await connection.DisposeAsync();
            }
        }
    }
}
