using Redoubt.Cluster.Tests.StoragePools;
using Redoubt.Control.Peers;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Peers;

/// <summary>Planned and unplanned changes of the primary between two peers.</summary>
public sealed class RegionSwitchTests : IAsyncDisposable
{
    private const string East = TestPair.East, West = TestPair.West;

    private readonly TestPair _pair = new();

    private CommandClusters Clusters => _pair.Clusters;

    public ValueTask DisposeAsync() => _pair.DisposeAsync();

    [Full]
    [Fact]
    public async Task A_round_trip_loses_no_commit_and_each_archive_restores_the_other_ones_term()
    {
        await _pair.StartAsync("--copies", "1", "--groups", "2", "--gateway");
        await using var load = await BankLoad.StartAsync(_pair.ConnectAsync);
        List<(string Standby, DateTime Time)> targets = [];
        foreach (var (from, to, term) in new[] { (East, West, 2), (West, East, 3) })
        {
            await load.Bank.GoOnAsync(10);
            targets.Add((to, DateTime.UtcNow));
            Assert.Contains($"{from} is demoted", await Clusters.OnAsync(from, "demote"), StringComparison.Ordinal);
            Assert.Null((await _pair.IsAsync(to, PeerRoles.Primary, term)).Peer!.Record!.CopyId);
            await _pair.AssertReadOnlyAsync(from);
        }

        _ = await load.FinishAsync();
        await _pair.UntilAsync(East, peer => peer is { LagSeconds: 0, AtRiskSeconds: 0, PeerRole: PeerRoles.Standby });
        foreach (var (standby, time) in targets)
        {
            await SucceedAsync(["restore", "--from", _pair.ArchiveOf(standby), "--to-time", $"{time:O}", .. Clusters.As($"of-{standby}")]);
            await load.Bank.AssertAsync(await UriAsync(Clusters.Dir($"of-{standby}")), time, time);
            await Clusters.SqlAsync($"of-{standby}", "CREATE TABLE a_clone_takes_writes ()");
        }
    }

    [Full]
    [Fact]
    public async Task A_refusal_changes_nothing_and_old_files_start_no_demoted_primary()
    {
        await _pair.StartAsync("--copies", "1");
        var (east, west) = (new ClusterPaths(Clusters.Dir(East)), new SecretFolder(new ClusterPaths(Clusters.Dir(West))));
        ulong epoch = (await Clusters.StatusAsync(East)).Epoch;
        await Clusters.SqlAsync(East, "CREATE UNLOGGED TABLE cache (n int); CREATE TABLE marks (n int)");
        _ = west.Write(west.SuperuserPassword, "another");
        Assert.Contains("other passwords for postgres", await _pair.RefusedAsync(East, "demote", "--force"), StringComparison.Ordinal);
        _ = west.Write(west.SuperuserPassword, "");
        Assert.Contains("unlogged tables", await _pair.RefusedAsync(East, "demote"), StringComparison.Ordinal);
        Assert.Equal(epoch, (await Clusters.StatusAsync(East)).Epoch);

        var stale = ClusterSpec.Load(east.Spec)! with { Peer = null };
        await Clusters.OnAsync(East, "demote", "--force");
        await _pair.IsAsync(West, PeerRoles.Primary, 2);
        await StopAsync(east.Folder);
        await Clusters.SqlAsync(West, "INSERT INTO marks VALUES (1)");
        var missed = DateTime.UtcNow;
        stale.Save(east.Spec);
        await Clusters.OnAsync(East, "up", "--replicas", "1", "--detach");
        await _pair.AssertReadOnlyAsync(East);

        // Its archive must not claim to be complete up to a time whose commits it lacks.
        string[] restore = ["restore", "--from", _pair.ArchiveOf(East), "--to-time", $"{missed:O}", .. Clusters.As("past")];
        Assert.Contains("may be missing", await TestPool.FailAsync(restore), StringComparison.Ordinal);

        await Clusters.OnAsync(East, "up", "--peer", _pair.ArchiveOf(West), "--detach");
        await Clusters.UntilAsync(East, "SELECT count(*) FROM marks", "1");
        await StopAsync(Clusters.Dir(West));
        string[] moving = ["up", "--peer", "none", "--archive", _pair.ArchiveOf("other"), "--detach"];
        Assert.Contains("cannot move", await _pair.RefusedAsync(West, moving), StringComparison.Ordinal);
        await Clusters.OnAsync(West, "up", "--peer", "none", "--detach");
        await _pair.UntilAsync(East, peer => peer.Problem?.Contains("has left", StringComparison.Ordinal) == true);
        Assert.Contains("both would take writes", await _pair.RefusedAsync(East, "promote"), StringComparison.Ordinal);
    }

    [Full]
    [Fact]
    public async Task A_superseded_primary_stops_counts_what_never_arrived_and_rejoins()
    {
        await _pair.StartAsync("--copies", "1");
        await Clusters.SqlAsync(East, "SELECT pg_create_physical_replication_slot('consumer')");
        await Clusters.SqlAsync(East, "CREATE TABLE marks AS SELECT 0 AS n");
        await Clusters.UntilAsync(West, "SELECT count(*) FROM marks", "1");
        await DrillAsync(Clusters.Dir(East), "archive", "down");
        foreach (int number in Enumerable.Range(1, 3))
        {
            await Clusters.SqlAsync(East, $"INSERT INTO marks VALUES ({number})");
        }

        await Clusters.OnAsync(West, "promote");
        await Clusters.SqlAsync(West, "INSERT INTO marks VALUES (100)");
        Assert.Equal("0", await Clusters.SqlAsync(West, "SELECT count(*) FROM pg_replication_slots"));

        // Autovacuum commits too.
        Assert.InRange((await _pair.IsAsync(East, PeerRoles.Diverged, 2)).Peer!.UnarrivedCommits!.Value, 3, 10);
        await _pair.AssertReadOnlyAsync(East);
        await DrillAsync(Clusters.Dir(East), "archive", "none");
        await Clusters.OnAsync(East, "rejoin", "--detach");
        await Clusters.UntilAsync(East, "SELECT sum(n) FROM marks", "100");
        await _pair.UntilAsync(West, peer => peer.Problem is null);
        await _pair.DemoteAsync(West);
        await _pair.IsAsync(East, PeerRoles.Primary, 3);

        string kept = Path.GetFileName(Directory.GetDirectories(Clusters.Dir(""), "east-until-*").Single());
        await Clusters.OnAsync(kept, "up", "--detach");
        Assert.Equal("6", await Clusters.SqlAsync(kept, "SELECT sum(n) FROM marks"));
        Assert.Contains("before-term-2", await Clusters.OnAsync(kept, "snapshot", "list"), StringComparison.Ordinal);
    }

    [Soak]
    [Fact]
    public async Task A_fault_at_each_step_ends_with_one_primary()
    {
        await _pair.StartAsync("--copies", "3");
        await using var load = await BankLoad.StartAsync(_pair.ConnectAsync);
        var (from, to, term) = (East, West, 1L);
        Func<ClusterStatus, ClusterStatus, bool>[] steps =
        [
            (_, _) => true,
            (old, _) => old.Processes[0].State != "ready" || old.Peer?.Term > term,
            (old, _) => old.Peer?.Term > term,
            (_, next) => next.Peer?.Role == PeerRoles.Primary,
        ];
        string[] targets = ["primary", "storage-0", "archive"];
        foreach (var (step, target, hitsOld) in steps.SelectMany(s => targets.SelectMany(t => new[] { (s, t, true), (s, t, false) })))
        {
            var demoting = _pair.DemoteAsync(from);
            while (!demoting.IsFaulted && !step(await Clusters.StatusAsync(from), await Clusters.StatusAsync(to)))
            {
                await Task.Delay(20);
            }

            await FailAsync(Clusters.Dir(hitsOld ? from : to), target);
            await demoting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            TestContext.Current.SendDiagnosticMessage($"term {term}, {target}: {demoting.Exception?.Message ?? "demoted"}");
            (from, to, term) = demoting.IsCompletedSuccessfully ? (to, from, term + 1) : (from, to, term);
            await Task.WhenAll(_pair.IsAsync(from, PeerRoles.Primary, term), _pair.IsAsync(to, PeerRoles.Standby, term));
            await _pair.AssertReadOnlyAsync(to);
            await load.Bank.GoOnAsync(10);
        }

        _ = await load.FinishAsync();
        Assert.InRange(term, 15, 25);
    }

    private static async Task FailAsync(string dir, string target)
    {
        if (target != "archive")
        {
            await DrillAsync(dir, "kill", target);
            return;
        }

        await DrillAsync(dir, target, "down");
        await Task.Delay(TimeSpan.FromSeconds(4));
        await DrillAsync(dir, target, "none");
    }
}
