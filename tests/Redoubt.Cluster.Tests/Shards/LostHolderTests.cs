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

        (count.CommandText, count.CommandTimeout) = (Layouts.CountRows, 0);
        var failure = await Assert.ThrowsAsync<PostgresException>(() => count.ExecuteScalarAsync());
        Assert.Equal(PostgresErrorCodes.IoError, failure.SqlState);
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
