using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Shards;

/// <summary>A cluster of two shards loses disks.</summary>
public sealed class LostHolderTests : IAsyncDisposable
{
    private const string Name = "source";
    private readonly CommandClusters _clusters = new();

    private string Dir => _clusters.Dir(Name);

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact]
    public async Task No_commit_is_lost_with_a_zone_and_one_more_disk_nor_with_all_holders_of_an_archived_shard()
    {
        var status = await StartAsync();
        string uri = await UriAsync(Dir);
        var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(50) };
        await bank.CreateAsync();
        await Layouts.TrimAsync(Dir);
        string other = Layouts.Holders(status, 0).First(holder => holder.Zone != "a").Name;
        await WipeUnderLoadAsync(bank, ["zone-a", other]);

        // The archive begins only now, so its base backups are gathered from two shards.
        await StopAsync(Dir);
        await _clusters.OnAsync(Name, "up", "--archive", _clusters.Archive, "--detach");
        await Archives.BegunAsync(Dir);
        await bank.RunForAsync(2, 50);
        await Layouts.TrimAsync(Dir);
        string[] holders = [.. Layouts.Holders(status, 1).Select(holder => holder.Name)];
        await WipeUnderLoadAsync(bank, holders);
        Assert.Contains(holders, holder => Layouts.HasLogged(Dir, holder, "restoring it from the base backup"));

        await Archives.CaughtUpAsync(Dir);
        await StopAsync(Dir);
        await SucceedAsync(["restore", "--from", _clusters.Archive, .. _clusters.As("restored")]);
        string restored = await UriAsync(_clusters.Dir("restored"));
        await bank.AssertAsync(restored, DateTime.MaxValue, DateTime.MaxValue);
        await Layouts.AssertRowsAsync(restored);
    }

    [Fact]
    public async Task Without_an_archive_reads_of_a_lost_shard_fail_and_the_status_says_why()
    {
        var status = await StartAsync(spec => TestCluster.WithLongLease(spec) with
        {
            Settings = new Dictionary<string, int>(spec.Settings!) { ["REDOUBT_PAGE_TIMEOUT_MS"] = 5000, ["REDOUBT_CACHE_WARMING"] = 0 },
        });
        await Layouts.TrimAsync(Dir);
        await DrillAsync(Dir, "wipe", "primary");
        await using var session = await OpenWhenReadyAsync(await UriAsync(Dir));
        await using var count = new NpgsqlCommand($"SET max_parallel_workers_per_gather = 0; EXPLAIN {Layouts.CountRows}", session);
        await count.ExecuteNonQueryAsync();

        await Task.WhenAll(Layouts.Holders(status, 1).Select(holder => DrillAsync(Dir, "wipe", holder.Name)));
        status = await Layouts.UntilAsync(Dir, "the loss to be known", s => s.Message?.Contains("no archive is known") == true);
        Assert.Equal((ClusterPhases.Unavailable, 0), (status.Phase, status.PageLayout!.CurrentHolders));
        Assert.Contains("shard 1 has no current holder", status.Message);
        Assert.Equal(0, await Layouts.SumAsync(Dir, """redoubt_storage_shard_current{shard="1"}"""));
        Assert.Contains("so the primary stays", (await RunAsync("failover", "--dir", Dir)).Error);

        (count.CommandText, count.CommandTimeout) = (Layouts.CountRows, 0);
        var failure = await Assert.ThrowsAsync<PostgresException>(() => count.ExecuteScalarAsync());
        Assert.Equal(PostgresErrorCodes.IoError, failure.SqlState);
    }

    [Fact]
    public async Task A_branch_outlives_new_disks_that_wait_for_ready_and_is_listed_as_lost_when_all_its_holders_lose_it()
    {
        var status = await StartAsync(spec => spec with
        {
            Settings = new Dictionary<string, int>(spec.Settings!) { ["REDOUBT_REBUILD_MB_PER_S"] = 8 },
        });
        await _clusters.OnAsync(Name, "up", "--gateway-port", FreePort(), "--detach");
        await _clusters.OnAsync(Name, "branch", "create", "dev", "--start");
        string branch = (await _clusters.OnAsync(Name, "uri", "--branch", "dev")).Trim();
        await OnBranchAsync(branch, "INSERT INTO wide SELECT * FROM wide");
        await Wait.UntilAsync("every copy to trim the branch's log", async () =>
        {
            await OnBranchAsync(branch, "SELECT pg_logical_emit_message(true, 'x', repeat('y', 1000000))");
            return Enumerable.Range(0, 6).All(copy => Layouts.HasLogged(Dir, $"storage-{copy}", "'dev': group 0: removed log up to"));
        });
        await DrillAsync(Dir, "stop", "branch-dev");
        var holders = Layouts.Holders(status, 0);
        foreach (var holder in holders)
        {
            await DrillAsync(Dir, "wipe", holder.Name);
            Assert.DoesNotContain((await Layouts.ReachedAsync(Dir, 3, 2)).Processes, process => process.Branches?.Incomplete > 0);
        }

        await DrillAsync(Dir, "wipe", "branch-dev");
        await DrillAsync(Dir, "start", "branch-dev");
        Assert.Equal(2 * Layouts.Rows, await OnBranchAsync(branch, Layouts.CountRows));

        await StopAsync(Dir);
        Array.ForEach(holders, holder => Directory.Delete(Path.Combine(holder.DataDir, "volumes"), recursive: true));
        await _clusters.OnAsync(Name, "up", "--detach");
        status = await Layouts.UntilAsync(Dir, "the loss to be known", s => s.Incomplete is [{ Name: "dev", Lost: true }]);
        Assert.Equal(ClusterPhases.Degraded, status.Phase);
        Assert.Contains("branch dev is lost", await _clusters.OnAsync(Name, "branch", "list", "-o", "json"));

        await _clusters.OnAsync(Name, "branch", "reset", "dev");
        await Layouts.ReachedAsync(Dir, 3, 2);
        Assert.Equal(Layouts.Rows, await OnBranchAsync(branch, Layouts.CountRows));
    }

    private static async Task<object?> OnBranchAsync(string uri, string sql)
    {
        await using var connection = new NpgsqlConnection(LocalDatabase.Parse(uri).ToString());
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 0 };
        return await command.ExecuteScalarAsync();
    }

    private async Task<ClusterStatus> StartAsync(Func<ClusterSpec, ClusterSpec>? change = null)
    {
        await Layouts.PlaceAsync(Dir, change);
        await _clusters.OnAsync(Name, "up", "--port", FreePort(), "--page-copies", "3", "--page-shards", "2", "--detach");
        await ExecuteAsync(await UriAsync(Dir), Layouts.CreateTable);
        return await Layouts.ReachedAsync(Dir, 3, 2);
    }

    /// <summary>Afterwards a primary without a cache finds everything.</summary>
    private async Task WipeUnderLoadAsync(Bank bank, string[] targets)
    {
        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(2, stop.Token);
        try
        {
            await bank.GoOnAsync(50);
            await Task.WhenAll(targets.Select(target => DrillAsync(Dir, "wipe", target)));
            await Layouts.ReachedAsync(Dir, 3, 2);
            await bank.GoOnAsync(50);
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
        }

        await DrillAsync(Dir, "wipe", "primary");
        await Layouts.AssertRowsAsync(await UriAsync(Dir));
        await bank.AssertNothingLostAsync();
        await Layouts.ReachedAsync(Dir, 3, 2);
        await _clusters.OnAsync(Name, "verify", "cluster");
    }
}
