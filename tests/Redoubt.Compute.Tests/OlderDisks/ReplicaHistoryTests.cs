using Redoubt.Compute.Tests.Sleep;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.OlderDisks;

/// <summary>Real replicas that run while the storage disks are put back.</summary>
[Full]
public sealed class ReplicaHistoryTests
{
    private const int SigCont = 18;
    private const string Table = "CREATE TABLE t AS SELECT n, 'base' AS v FROM generate_series(1, 1000) n";
    private const string Values = "SELECT string_agg(DISTINCT v, ' ' ORDER BY v) FROM t";
    private const string Forked = "The replica restarts: storage no longer has the WAL that this replica has read";

    [Fact]
    public async Task Replicas_outlive_a_restart_of_storage_and_drop_undone_data_before_any_primary_writes()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync(Table);
        var replica = await StartReplicaAsync(volume, "replica");
        await primary.ExecuteAsync("UPDATE t SET v = 'kept'");
        await WhenShownAsync(replica, "kept");
        string pid = (await replica.StatusAsync()).Text("postgresPid");

        var saved = await SavedDisks.TakeAsync(volume);
        await primary.ExecuteAsync("UPDATE t SET v = 'undone'");
        await WhenShownAsync(replica, "undone");
        Assert.Equal(pid, (await replica.StatusAsync()).Text("postgresPid"));
        var past = await StartReplicaAsync(volume, "past", await EndAsync(primary));
        Assert.Equal("undone", await past.QueryAsync(Values));

        primary.Kill();
        await saved.PutBackAsync(0);
        saved.Start(0);
        await replica.WhenLoggedAsync(Forked);
        var refusal = await past.WhenAsync("a refusal", s => s.Text("message").StartsWith("there is no ", StringComparison.Ordinal));
        Assert.Equal(ProcessStates.Failed, refusal.Text("state"));
        primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync("UPDATE t SET v = 'new' WHERE n = 1");
        await WhenShownAsync(replica, "kept new");
    }

    [Fact]
    public async Task Replicas_that_were_frozen_restart_when_other_WAL_of_the_same_epoch_has_grown_past_theirs()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1, groups: 3));
        var primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync(Table);
        primary.Kill();
        var saved = await SavedDisks.TakeAsync(volume);
        primary = await volume.StartAgentAsync("primary");
        string epoch = (await primary.StatusAsync()).Text("epoch");
        await primary.ExecuteAsync("UPDATE t SET v = 'undone'");
        var point = await EndAsync(primary);
        RealAgent[] replicas = [await StartReplicaAsync(volume, "replica"), await StartReplicaAsync(volume, "past", point)];
        await Task.WhenAll(replicas.Select(replica => WhenShownAsync(replica, "undone")));
        var end = await EndAsync(primary);

        await Task.WhenAll(replicas.Select(replica => RealVolume.FreezeAsync(replica.Process)));
        primary.Kill();
        await saved.PutBackAsync(0);
        saved.Start(0);
        primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync("CREATE TABLE filler AS SELECT generate_series(1, 30000); UPDATE t SET v = 'new' WHERE n = 1");
        Assert.Equal((epoch, true), ((await primary.StatusAsync()).Text("epoch"), await EndAsync(primary) > end));

        Array.ForEach(replicas, replica => Assert.True(ProcessTree.Signal(replica.Process.Id, SigCont)));
        await Task.WhenAll(replicas.Select(replica => replica.WhenLoggedAsync(Forked)));
        await WhenShownAsync(replicas[0], "base new");
        await WhenShownAsync(replicas[1], "base");
    }

    private static Task<RealAgent> StartReplicaAsync(RealVolume volume, string name, Lsn? asOf = null)
    {
        var settings = new Dictionary<string, string> { ["REDOUBT_ROLE"] = ProcessRoles.Replica };
        if (asOf is { } lsn)
        {
            settings["REDOUBT_AS_OF"] = lsn.ToString();
        }

        return volume.StartAgentAsync(name, settings);
    }

    private static async Task<Lsn> EndAsync(RealAgent primary) => Lsn.Parse((await primary.StatusAsync()).Text("vdl"));

    private static Task<string> WhenShownAsync(RealAgent agent, string values) => Wait.ForAsync(
        $"the values '{values}'", () => FirstAnswer.OfAsync(() => agent.QueryAsync(Values)), shown => shown == values,
        describe: () => Task.FromResult(agent.Log));
}
