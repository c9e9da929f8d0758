using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>One archive for the volumes of two major versions.</summary>
public sealed class UpgradeArchiveTests
{
    [Fact]
    public async Task A_time_in_each_stretch_of_failover_upgrade_rollback_and_upgrade_is_restored_as_it_was()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1, "--archive", cluster.Clusters.Archive, "--replicas", "1", "--gateway");
        var stretches = new List<(string Time, string State)>();
        await MarkAsync("a", "17 a");
        await cluster.OnAsync("failover");
        await MarkAsync("b", "17 a b");
        await cluster.OnAsync("sleep");
        _ = await cluster.UpgradeAsync(exitCode: 0);
        await MarkAsync("c", "18 a b c");
        Assert.StartsWith("{", await cluster.OnAsync("upgrade", "--rollback", "--force", "-o", "json"), StringComparison.Ordinal);
        await MarkAsync("d", "17 a b d");
        Assert.Equal("before-18-2", (await cluster.UpgradeAsync(exitCode: 0)).Rollback!.Snapshot);
        await MarkAsync("e", "18 a b d e");
        await cluster.MarkAsync("f");
        await Archives.CaughtUpAsync(cluster.Paths.Folder);
        await cluster.SettledAsync();

        foreach (var (index, (time, state)) in stretches.Index().Skip(1))
        {
            await SucceedAsync(["restore", "--from", cluster.Clusters.Archive, "--to-time", time, .. cluster.Clusters.As($"at-{index}")]);
            Assert.Equal(state, await cluster.StateAsync($"at-{index}"));
            await StopAsync(cluster.Clusters.Dir($"at-{index}"));
        }

        Assert.Contains(
            "ran PostgreSQL 17 then", await cluster.OnAsync("restore", "--in-place", "--to-time", stretches[0].Time, "--detach"));
        Assert.Equal(stretches[0].State, await cluster.StateAsync());

        async Task MarkAsync(string mark, string state)
        {
            await Archives.BegunAsync(cluster.Paths.Folder);
            stretches.Add((await cluster.MarkAsync(mark), state));
            Assert.Equal(state, await cluster.StateAsync());
        }
    }
}
