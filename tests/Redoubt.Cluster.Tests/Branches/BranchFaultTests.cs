using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Branches.BranchCluster;

namespace Redoubt.Cluster.Tests.Branches;

/// <summary>Branches while the processes around them stop, sleep and are replaced.</summary>
[Collection<SharedBranchCluster>]
public sealed class BranchFaultTests(BranchCluster cluster)
{
    [Fact]
    public async Task A_branch_is_made_and_written_with_a_zone_and_the_primary_down()
    {
        await cluster.ParentAsync("CREATE TABLE zones AS SELECT 1 AS i");
        await cluster.HealedAsync();
        await cluster.DrillAsync("stop", "zone-a");
        await cluster.DrillAsync("stop", "compute");
        string uri = await cluster.CreateAsync("zonal");
        await SqlAsync(uri, "UPDATE zones SET i = i + 1");

        await cluster.DrillAsync("stop", "zone-b");
        Assert.Contains("storage-0, storage-1 are down", await cluster.RefusedAsync(1, "branch", "delete", "zonal"));
        Assert.Equal(uri, (await cluster.OnAsync("uri", "--branch", "zonal")).Trim());

        // The copy that missed it all must serve it without one that did not.
        await cluster.DrillAsync("start", "zone-a");
        await cluster.DrillAsync("start", "compute");
        await cluster.DrillAsync("wipe", "branch-zonal");
        Assert.Equal("3", await SqlAsync(uri, "UPDATE zones SET i = i + 1 RETURNING i"));
        await cluster.DrillAsync("start", "zone-b");
        await cluster.HealedAsync();
        await cluster.DeleteAsync("zonal");
    }

    [Fact]
    public async Task A_branch_takes_no_commit_while_the_outcome_of_its_reset_is_open()
    {
        string uri = await cluster.CreateAsync("doubted");
        await SqlAsync(uri, "CREATE TABLE own AS SELECT 1 AS i");
        await cluster.HealedAsync();
        await cluster.DrillAsync("partition", "zone-a");
        await cluster.DrillAsync("partition", "zone-b");
        try
        {
            Assert.Contains("The outcome is open", await cluster.RefusedAsync(1, "branch", "reset", "doubted"));
            _ = await Wait.ForAsync(
                "the gateway to refuse the branch",
                () => Record.ExceptionAsync(() => SqlAsync(uri, "SELECT 1", settings => settings.Timeout = 2)).AsTask(),
                error => error?.Message.Contains("the outcome of its reset is open", StringComparison.Ordinal) == true);
        }
        finally
        {
            await cluster.DrillAsync("heal", "zone-a");
            await cluster.DrillAsync("heal", "zone-b");
        }

        await TestCluster.UntilAsync(async () => await Record.ExceptionAsync(() => SqlAsync(uri, "TABLE own")) is null, "its old data");
        await cluster.HealedAsync();
        await cluster.DeleteAsync("doubted");
    }

    [Fact]
    public async Task A_session_outlives_the_removal_of_its_compute_and_a_branch_outlives_gateway_and_cluster()
    {
        string uri = await cluster.CreateAsync("dozing", "--sleep-after", "1s");
        await SqlAsync(uri, "CREATE TABLE kept AS SELECT 1 AS i");
        string folder = Path.Combine(cluster.Paths.Branches, (await cluster.FindAsync("dozing"))!.Volume);
        await using (var session = new NpgsqlConnection(LocalDatabase.Parse(uri).ToString()))
        {
            await session.OpenAsync();
            await TestCluster.UntilAsync(() => Task.FromResult(!Directory.Exists(folder)), "the sleeping compute to be removed");
            await using var command = new NpgsqlCommand("UPDATE kept SET i = 2 RETURNING i", session);
            Assert.Equal(2, await command.ExecuteScalarAsync());
        }

        await cluster.DrillAsync("kill", "gateway");
        await TestCluster.UntilAsync(async () => await Record.ExceptionAsync(() => SqlAsync(uri, "TABLE kept")) is null, "the new gateway");

        await cluster.OnAsync("down");
        Assert.False(Directory.Exists(folder));
        Assert.Contains("is not running", await cluster.RefusedAsync(1, "branch", "list"));
        Assert.Contains("(dozing)", await cluster.RefusedAsync(1, "up", "--gateway", "off"));
        await cluster.OnAsync("up", "--detach");
        await cluster.OnAsync("sleep");
        Assert.Equal("2", await SqlAsync(uri, "TABLE kept"));
        _ = await cluster.CreateAsync("asleep");

        // It has no idle time, so it would not sleep again after a wake.
        await cluster.WaitForAsync("the primary to sleep on", s => s.Processes[0] is { State: ProcessStates.Sleeping, SleepingMs: > 0 });
        await cluster.DrillAsync("wake", "compute");
        await cluster.DeleteAsync("dozing", "asleep");
    }

    [Fact]
    public async Task Branches_survive_the_replacement_of_storage_processes()
    {
        await cluster.ParentAsync("CREATE TABLE carried AS SELECT 1 AS i");
        string written = await cluster.CreateAsync("written"), untouched = await cluster.CreateAsync("untouched");
        await SqlAsync(written, "UPDATE carried SET i = 2");
        await cluster.HealedAsync();

        foreach (string copy in Enumerable.Range(0, Tier.IsSoak ? 3 : 1).Select(index => $"storage-{index}"))
        {
            await cluster.OnAsync("storage", "replace", copy);
            var status = await cluster.WaitForAsync("its report", s => s.Processes.Single(p => p.Name == copy).Branches is not null);
            Assert.Equal(0, status.Processes.Single(p => p.Name == copy).Branches!.Incomplete);
        }

        await cluster.DrillAsync("wipe", "branch-written");
        Assert.Equal("2", await SqlAsync(written, "TABLE carried"));
        Assert.Equal("1", await SqlAsync(untouched, "TABLE carried"));
        await cluster.DeleteAsync("written", "untouched");
    }
}
