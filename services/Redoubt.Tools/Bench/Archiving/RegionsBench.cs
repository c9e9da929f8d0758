using System.Diagnostics;
using Npgsql;
using Redoubt.Archive;
using Redoubt.Local;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>Two peers switch roles under pgbench. A client that knows both measures the pause, and counts its commits.</summary>
internal sealed class RegionsBench(BenchOptions options, CancellationToken cancellation)
{
    private const int Scale = 4, Clients = 4, Rate = 200, LongestSeconds = 600;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20), Settle = TimeSpan.FromSeconds(3);

    private readonly List<long> _acknowledged = [];
    private long _sent;

    public async Task<BenchReport> RunAsync(int roundTrips, TimeSpan latency)
    {
        await using var store = new DelayedS3(latency);
        var paired = options with { SharedArchive = store.UrlFor("peers") };
        await using var east = await BenchCluster.StartAsync(paired, cancellation, archive: paired.SharedArchive);
        await new PgBench(east.ConnectionString).InitializeAsync(Scale, cancellation);
        await BenchSql.ExecuteAsync(east.ConnectionString, "CREATE TABLE marks (n bigint PRIMARY KEY)", cancellation);
        await BenchSql.ExecuteAsync(east.ConnectionString, "CHECKPOINT", cancellation);
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), $"{east.Volume}");
        await ArchiveBench.CaughtUpAsync(archive, east, cancellation);
        var checkpoint = await new RestorePlanner(archive).AtCheckpointAsync(cancellation);
        await using var west = await BenchCluster.RestoreAsync(paired, paired.SharedArchive, cancellation, checkpoint, follows: true);
        await west.WholeAsync(cancellation);

        List<double?> pauses = [];
        while (pauses.Count < 2 * roundTrips)
        {
            options.Say($"round trip {(pauses.Count / 2) + 1} of {roundTrips}");
            pauses.AddRange(await SwitchAsync(east, west), await SwitchAsync(west, east));
        }

        long[] stored = await BenchSql.QueryAsync<long[]>(east.ConnectionString, "SELECT array_agg(n) FROM marks", cancellation);
        var report = new BenchReport("regions");
        report.Add("pause of writes, median", "s", BenchReport.Median(pauses)!.Value);
        report.Add("pause of writes, longest", "s", pauses.Max()!.Value);
        report.Add("acknowledged commits that are lost", "commits", _acknowledged.Except(stored).Count());
        report.Notes.Add($"The client counted {_acknowledged.Count} commits, beside {Rate} transactions a second of pgbench.");
        return report;
    }

    /// <returns>Seconds from the last commit on one to the first on the other.</returns>
    private async Task<double> SwitchAsync(BenchCluster from, BenchCluster to)
    {
        using var load = new PgBench(from.ConnectionString).StartAtRate(Clients, LongestSeconds, Rate);
        await Task.Delay(Settle, cancellation);
        var (demoting, pause) = (from.Supervisor.Peer.DemoteAsync(isForced: false), Stopwatch.StartNew());
        while (!demoting.IsFaulted && await TryCommitAsync(from))
        {
            pause.Restart();
            await Task.Delay(Poll, cancellation);
        }

        while (!demoting.IsFaulted && !await TryCommitAsync(to))
        {
            await Task.Delay(Poll, cancellation);
        }

        pause.Stop();
        _ = await demoting;
        return await TryCommitAsync(from) ? throw new CliException("Both clusters take writes.") : pause.Elapsed.TotalSeconds;
    }

    private async Task<bool> TryCommitAsync(BenchCluster cluster)
    {
        try
        {
            await BenchSql.ExecuteAsync(cluster.ConnectionString, $"INSERT INTO marks VALUES ({++_sent})", cancellation);
            _acknowledged.Add(_sent);
            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
