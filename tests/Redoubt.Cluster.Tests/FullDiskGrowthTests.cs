using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>A file system grows under a storage process that has filled it.</summary>
public sealed class FullDiskGrowthTests
{
    private const int MiB = 200;

    [Fact]
    public async Task Commits_that_waited_on_a_full_volume_go_on_when_it_grows_and_no_process_restarts()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t (n int, text text)");
        var before = await cluster.StatusAsync();
        var started = await cluster.QueryAsync<DateTime>("select pg_postmaster_start_time()");
        var ballast = new FileInfo(Path.Combine(Storage(before).DataDir, "ballast"));

        using var foreign = disks.Fill();
        await cluster.WaitForAsync("a full volume", s => Storage(s).Disk?.State == DiskStates.Full);
        await Wait.UntilAsync("tables to stop growing", async () => await Record.ExceptionAsync(() => InsertAsync(cluster, 1000))
            is PostgresException { SqlState: PostgresErrorCodes.DiskFull });

        // A transactional message, because a statement without a transaction ID does not wait for its WAL.
        var commit = cluster.ExecuteAsync("select pg_logical_emit_message(true, 'x', repeat('y', 1000000)) from generate_series(1, 25)");
        await Wait.UntilAsync("the commit to wait", async () => (await cluster.MetricsAsync("compute"))["redoubt_quorum_wait_seconds"] > 2);
        Assert.False(commit.IsCompleted);

        disks.Resize(5 * MiB);
        await Wait.ForAsync("the commit", commit);
        await cluster.WaitForAsync("no warning", s => s.Phase == "Ready");
        await InsertAsync(cluster, 200_000);

        // The thresholds and the ballast are those of the new size; the old one allows a ballast of a tenth of itself.
        Assert.True(Storage(await cluster.StatusAsync()).Disk!.LowBelow > Storage(before).Disk!.LowBelow);
        await Wait.UntilAsync("a larger ballast", () => new FileInfo(ballast.FullName).Length > (MiB << 20) / 10);
        Assert.Equal(before.Processes.Select(p => p.Pid), (await cluster.StatusAsync()).Processes.Select(p => p.Pid));
        Assert.Equal(started, await cluster.QueryAsync<DateTime>("select pg_postmaster_start_time()"));

        // The operator names a slot as the cause by this figure.
        await cluster.ExecuteAsync("select pg_create_physical_replication_slot('idle', true)");
        await cluster.ExecuteAsync("checkpoint");
        await cluster.WriteLogAsync(60);
        await cluster.WaitForAsync("the slot's WAL", s => Storage(s).Disk is { HeldForSlots: > 32 << 20, HeldForArchive: 0 });
        await cluster.VerifyAsync();
    }

    private static ClusterStatus.Member Storage(ClusterStatus status) => status.Processes.Single(p => p.Role == ProcessRoles.Storage);

    private static Task InsertAsync(TestCluster cluster, int rows) =>
        cluster.ExecuteAsync($"insert into t select g, md5(g::text) from generate_series(1, {rows}) g");
}
