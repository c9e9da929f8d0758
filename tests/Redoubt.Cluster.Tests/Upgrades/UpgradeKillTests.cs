using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>SIGKILL during an upgrade, at the line of progress that announces a step, while a client commits.</summary>
public sealed class UpgradeKillTests
{
    private const string Supervisor = "supervisor";

    [Theory]
    [InlineData(Supervisor, "Rehearsing", "The rehearsal has succeeded", "Stopping", "Running pg_upgrade", "Starting")]
    [InlineData(UpgradeJob.Name, "Running pg_upgrade")]
    [InlineData("storage-0", "Running pg_upgrade")]
    [InlineData("compute", "Stopping")]
    public async Task One_version_serves_afterwards_with_all_commits(string victim, params string[] steps)
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1, "--gateway");
        var acknowledged = new List<int>();
        foreach (string step in steps.TakeWhile(_ => cluster.Spec.Postgres == 17))
        {
            var status = await cluster.StatusAsync();
            var attempt = AttemptAsync(cluster, status, victim, step);
            await WriteAsync(status.Endpoints!.Gateway!, acknowledged, attempt);
            await attempt;
            await UpAsync(cluster, victim == Supervisor ? status : null);
            await AssertWholeAsync(cluster, acknowledged);
        }

        // A command that is gone does not end the upgrade, and neither does a supervisor's death after the switch.
        if (cluster.Spec.Postgres == 17 && victim == Supervisor)
        {
            var status = await cluster.StatusAsync();
            _ = await UpgradeClient.AskAsync(cluster.Paths, await StartAsync(), default);
            await Wait.UntilAsync("the switch", () => cluster.Spec.Postgres == 18);
            Assert.True(ProcessTree.Signal(status.SupervisorPid!.Value, ProcessTree.SigKill));
            await UpAsync(cluster, status);
            await AssertWholeAsync(cluster, acknowledged);
        }

        await cluster.SettledAsync();
    }

    [Fact]
    public async Task A_new_version_that_has_never_started_is_rolled_back()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1);
        await cluster.MarkAsync("a");
        int supervisor = (await cluster.StatusAsync()).SupervisorPid!.Value;
        _ = await UpgradeClient.AskAsync(cluster.Paths, await StartAsync(), default);
        await Wait.UntilAsync("the switch", () => cluster.Spec.Postgres == 18);
        Assert.True(ProcessTree.Signal(supervisor, ProcessTree.SigKill));
        await Wait.UntilAsync("the supervisor to end", () => !ProcessTree.IsAlive(supervisor));

        Assert.Contains("unknown how many", (await cluster.TryAsync("upgrade", "--rollback")).Output);
        await cluster.OnAsync("upgrade", "--rollback", "--force");

        Assert.Equal("17 a", await cluster.StateAsync());
        await cluster.SettledAsync();
        await cluster.OnAsync("snapshot", "delete", "before-18");
        await cluster.OnAsync("snapshot", "delete", "before-rollback");
        await DrillAsync(cluster.Paths.Folder, "wipe", "compute");
        Assert.Equal(("17 a", null), (await cluster.StateAsync(), cluster.Spec.Kept));
        await cluster.SweptAsync();
    }

    private static async Task<UpgradeRequest> StartAsync() =>
        new(UpgradeVerb.Start) { Postgres = 18, Bin = await PostgresBinaries.EnsureAsync(18) };

    private static async Task AttemptAsync(UpgradingCluster cluster, ClusterStatus status, string victim, string step)
    {
        var (request, seen, isKilled) = (await StartAsync(), 0, false);
        try
        {
            for (UpgradeAnswer? answer = null; answer?.Result is null; request = new(UpgradeVerb.Follow) { Seen = seen })
            {
                answer = await UpgradeClient.AskAsync(cluster.Paths, request, default);
                seen += answer.Lines.Count;
                if (answer.Lines.Any(line => line.StartsWith(step, StringComparison.Ordinal)))
                {
                    var processes = victim == UpgradeJob.Name ? (await cluster.StatusAsync()).Upgrade!.Processes : status.Processes;
                    int? pid = victim == Supervisor ? status.SupervisorPid : processes.Single(p => p.Name == victim).Pid;
                    _ = ProcessTree.Signal(pid!.Value, ProcessTree.SigKill);
                    isKilled = true;
                }
            }
        }
        catch (CliException e) when (isKilled && victim == Supervisor)
        {
            Assert.Contains("The supervisor has ended", e.Message);
        }

        Assert.True(isKilled, $"the upgrade has ended before '{step}'");
    }

    private static async Task UpAsync(UpgradingCluster cluster, ClusterStatus? killed)
    {
        if (killed is not null)
        {
            int[] pids = [killed.SupervisorPid!.Value, .. killed.Processes.Select(p => p.Pid).OfType<int>()];
            await Wait.UntilAsync("the processes to end with their supervisor", () => !pids.Any(ProcessTree.IsAlive));
            await cluster.OnAsync("up", "--detach");
        }
    }

    private static async Task AssertWholeAsync(UpgradingCluster cluster, List<int> acknowledged)
    {
        var status = await Wait.ForAsync("the cluster to serve", cluster.StatusAsync, now => now.Phase == ClusterPhases.Ready);
        Assert.Equal($"{cluster.Spec.Postgres}", await cluster.StateAsync());
        var ids = (int[]?)(await ExecuteAsync(status.Endpoints!.Gateway!, "SELECT coalesce(array_agg(id), '{}') FROM marks"));
        Assert.Empty(acknowledged.Except(ids!));
        Assert.Distinct(acknowledged);
        await cluster.SweptAsync();
    }

    private static Task WriteAsync(string gateway, List<int> acknowledged, Task attempt) => Wait.UntilAsync(
        "the attempt to end",
        async () =>
        {
            try
            {
                acknowledged.Add((int)(await ExecuteAsync(gateway, "INSERT INTO marks DEFAULT VALUES RETURNING id"))!);
            }
            catch (NpgsqlException)
            {
                // Its outcome is open.
            }

            return attempt.IsCompleted;
        },
        () => acknowledged.Count);
}
