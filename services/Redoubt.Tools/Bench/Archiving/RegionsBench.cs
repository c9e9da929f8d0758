using System.Diagnostics;
using Npgsql;
using Redoubt.Archive;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>Two peers switch roles under pgbench. A client that knows both measures the pause, and counts its commits.</summary>
internal sealed class RegionsBench(BenchRun run) : Measurement(run)
{
    private const int Scale = 4, Clients = 4, Rate = 200, LongestSeconds = 600;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20), Settle = TimeSpan.FromSeconds(3);

    private static readonly NumberOption RoundTrips = new("--round-trips", "Switchovers there and back.", 10, Most: 100);
    private static readonly NumberOption StoreMs = new("--store-ms", "Delay of each request to the store.", 50, Most: 1000, Least: 0);

    private readonly List<long> _acknowledged = [];
    private long _sent;

    public static Benchmark Declaration => new("regions", run => new RegionsBench(run).RunAsync())
    {
        Summary = "Measure the pause of writes when two peer clusters switch roles.",
        Example = "--copies 3",
        Options = [RoundTrips, StoreMs],
    };

    public async Task RunAsync()
    {
        int roundTrips = Value(RoundTrips);
        await using var store = new DelayedS3(TimeSpan.FromMilliseconds(Value(StoreMs)));
        var paired = Options with { SharedArchive = store.UrlFor("peers") };
        await using var east = await StartRedoubtAsync(paired, archive: paired.SharedArchive);
        await new PgBench(east.ConnectionString).InitializeAsync(Scale, Cancellation);
        await ExecuteAsync(east, "CREATE TABLE marks (n bigint PRIMARY KEY)");
        await ExecuteAsync(east, "CHECKPOINT");
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), $"{east.Volume}");
        await ArchiveBench.CaughtUpAsync(archive, east, Cancellation);
        var checkpoint = await new RestorePlanner(archive).AtCheckpointAsync(Cancellation);
        await using var west = await BenchCluster.RestoreAsync(paired, paired.SharedArchive, Cancellation, checkpoint, follows: true);
        await west.WholeAsync(Cancellation);

        List<double> pauses = [];
        while (pauses.Count < 2 * roundTrips)
        {
            Say($"round trip {(pauses.Count / 2) + 1} of {roundTrips}");
            pauses.AddRange(await SwitchAsync(east, west), await SwitchAsync(west, east));
        }

        long[] stored = await QueryAsync<long[]>(east, "SELECT array_agg(n) FROM marks");
        Report.Add("pause of writes, median", "s", Median(pauses));
        Report.Add("pause of writes, longest", "s", pauses.Max());
        Report.Add("acknowledged commits that are lost", "commits", _acknowledged.Except(stored).Count());
        Report.Notes.Add($"The client counted {_acknowledged.Count} commits, beside {Rate} transactions a second of pgbench.");
    }

    /// <returns>Seconds from the last commit on one to the first on the other.</returns>
    private async Task<double> SwitchAsync(BenchCluster from, BenchCluster to)
    {
        using var load = new PgBench(from.ConnectionString).StartAtRate(Clients, LongestSeconds, Rate);
        await Task.Delay(Settle, Cancellation);
        var demoting = from.Supervisor.Host.Peer.DemoteAsync(isForced: false);
        var pause = Stopwatch.StartNew();
        while (!demoting.IsFaulted && await TryCommitAsync(from))
        {
            pause.Restart();
            await Task.Delay(Poll, Cancellation);
        }

        while (!demoting.IsFaulted && !await TryCommitAsync(to))
        {
            await Task.Delay(Poll, Cancellation);
        }

        pause.Stop();
        _ = await demoting;
        return await TryCommitAsync(from) ? throw new CliException("Both clusters take writes.") : pause.Elapsed.TotalSeconds;
    }

    private async Task<bool> TryCommitAsync(BenchCluster cluster)
    {
        try
        {
            await ExecuteAsync(cluster, $"INSERT INTO marks VALUES ({++_sent})");
            _acknowledged.Add(_sent);
            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
