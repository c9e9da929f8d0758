using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Health;

/// <summary>What the status says while too few copies answer, and afterwards.</summary>
public sealed class LostQuorumTests
{
    [Fact]
    public async Task A_lost_quorum_is_shown_after_the_lease_has_expired_and_after_the_agent_has_restarted()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        var durable = Lsn.Parse((await cluster.StatusAsync()).Vdl!);
        await Task.WhenAll(cluster.DrillAsync("stop", "storage-0"), cluster.DrillAsync("stop", "storage-1"));

        var status = await cluster.WaitForAsync("the agent to reopen the volume", WaitsForStorage);
        Assert.Equal((ClusterPhases.Unavailable, ProcessStates.Isolated), (status.Phase, status.Processes[0].State));
        Assert.StartsWith("no write quorum: a commit needs 2 copies; down: storage-0, storage-1", status.Message, StringComparison.Ordinal);
        Assert.True(Lsn.Parse(status.Vdl!) >= durable, status.Vdl);

        int? agent = status.Processes[0].Pid;
        await cluster.DrillAsync("kill", "compute");
        status = await cluster.WaitForAsync("the next agent to wait", s => s.Processes[0].Pid != agent && WaitsForStorage(s));
        Assert.Equal((ClusterPhases.Unavailable, null), (status.Phase, status.Vdl));

        await Task.WhenAll(cluster.DrillAsync("start", "storage-0"), cluster.DrillAsync("start", "storage-1"));
        await cluster.WaitForAsync("the cluster to serve", s => s.Phase == ClusterPhases.Ready);
        Assert.Equal(1L, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task A_commit_that_has_waited_for_its_quorum_leaves_no_lag_and_is_not_taken_for_a_freeze()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, replicas: 1, change: TestCluster.WithLongLease);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await Task.WhenAll(cluster.DrillAsync("stop", "storage-0"), cluster.DrillAsync("stop", "storage-1"));
        var insert = cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
        await Wait.ForAsync(
            "the commit to be older than a replica may lag", () => cluster.MetricsAsync("compute"),
            metrics => metrics["redoubt_quorum_wait_seconds"] > 11);

        await Task.WhenAll(cluster.DrillAsync("start", "storage-0"), cluster.DrillAsync("start", "storage-1"));
        await Wait.ForAsync("the commit", insert);
        await Wait.UntilAsync("its replay", () => cluster.QueryAsync<bool>("SELECT count(*) = 1 FROM t", process: "replica-0"));
        await cluster.WaitForAsync("the replica to have no lag", s => s.Processes[1] is { LagBytes: 0, LagMs: 0 });

        Assert.DoesNotContain("it is not ready until", cluster.LogOf("compute"), StringComparison.Ordinal);
    }

    private static bool WaitsForStorage(ClusterStatus status) =>
        status.Processes[0].Message?.StartsWith("waiting for storage", StringComparison.Ordinal) == true;
}
