using System.Diagnostics;
using System.Text.Json;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>The volume of the old version while disks are lost and replaced, and the rollback that depends on it.</summary>
public sealed class KeptVolumeTests
{
    private const string Digest = "SELECT md5(string_agg(body, '' ORDER BY id)) FROM wide";

    [Fact]
    public async Task An_upgrade_with_shards_is_rolled_back_after_every_disk_was_lost_or_replaced()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 6, groups: 1, "--page-copies", "3", "--page-shards", "2");
        await Wait.ForAsync(
            "two shards", cluster.StatusAsync, s => s.PageLayout is { PageShards: 2, Change: null }, s => s.PageLayout?.Message);
        await cluster.SqlAsync("CREATE TABLE wide AS SELECT id, repeat(md5(id::text), 20) body FROM generate_series(1, 20000) id");
        await cluster.MarkAsync("a");
        string? rows = await cluster.SqlAsync(Digest);
        _ = await cluster.UpgradeAsync(exitCode: 0);
        await cluster.MarkAsync("b");

        // The first one goes while the kept volume's storage may still run, the second while it does not.
        await DrillAsync(cluster.Paths.Folder, "wipe", "storage-0");
        await ReadyAsync(cluster);
        await cluster.SettledAsync();
        foreach (string copy in (string[])["storage-1", "storage-2", "storage-3", "storage-4"])
        {
            await DrillAsync(cluster.Paths.Folder, "stop", copy);
            _ = Folders.Empty(cluster.Paths.Process(copy));
            await DrillAsync(cluster.Paths.Folder, "start", copy);
            await ReadyAsync(cluster);
        }

        Assert.Contains("its disk is empty", await cluster.OnAsync("storage", "replace", "storage-5"));
        Assert.Empty(Directory.GetFileSystemEntries(cluster.Paths.Process("storage-5")));
        await ReadyAsync(cluster);
        Assert.Equal(3, (await ListedAsync(cluster, "before-18")).GetProperty("copies").GetInt32());
        Assert.Equal(("18 a b", rows), (await cluster.StateAsync(), await cluster.SqlAsync(Digest)));

        await cluster.OnAsync("upgrade", "--rollback", "--force");
        Assert.Equal(("17 a", rows), (await cluster.StateAsync(), await cluster.SqlAsync(Digest)));
        await HydratedAsync(cluster.Paths.Folder);
        await ReadyAsync(cluster);
    }

    [Fact]
    public async Task A_lost_volume_says_so_stops_no_rollback_half_way_and_can_be_deleted()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1);
        await cluster.MarkAsync("a");
        await cluster.OnAsync("snapshot", "create", "monday");
        _ = await cluster.UpgradeAsync(exitCode: 0);
        await cluster.SettledAsync();
        await ReadyAsync(cluster);
        int? postmaster = (await cluster.StatusAsync()).Processes[0].PostgresPid;

        Directory.Delete(Path.Combine(cluster.Paths.Process("storage-0"), "group-0"), recursive: true);

        Assert.Equal(ClusterPhases.Degraded, (await cluster.StatusAsync()).Phase);
        await Wait.ForAsync("the loss", cluster.StatusAsync, s => s.Incomplete?.Count(holding => holding.Lost) == 2, s => s.Message);
        var listed = await ListedAsync(cluster, "before-18");
        Assert.Equal((0, true), (listed.GetProperty("copies").GetInt32(), listed.GetProperty("lost").GetBoolean()));
        Assert.Contains("before-18 cannot be read", (await cluster.TryAsync("upgrade", "--rollback", "--force")).Error);
        Assert.Equal(postmaster, (await cluster.StatusAsync()).Processes[0].PostgresPid);

        await cluster.OnAsync("snapshot", "delete", "monday");
        await cluster.OnAsync("down");
        Assert.Contains("before-18 cannot be read", (await cluster.TryAsync("upgrade", "--rollback", "--force")).Error);
        await cluster.OnAsync("up", "--detach");
        await cluster.OnAsync("snapshot", "delete", "before-18");
        Assert.Equal(("18 a", ClusterPhases.Ready), (await cluster.StateAsync(), (await cluster.StatusAsync()).Phase));
    }

    [Fact]
    public async Task A_rollback_goes_on_after_a_kill_and_an_old_volume_is_scrubbed()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1);
        await cluster.MarkAsync("a");
        _ = await cluster.UpgradeAsync(exitCode: 0);

        // What a command leaves that is killed after the stop. A primary that has run since makes its count worthless.
        await CloseAsync();
        await cluster.OnAsync("up", "--detach");
        await cluster.OnAsync("down");
        Assert.Contains("--force", (await cluster.TryAsync("upgrade", "--rollback")).Error);
        await cluster.OnAsync("up", "--detach");
        await CloseAsync();
        await cluster.OnAsync("upgrade", "--rollback");
        Assert.Equal("17 a", await cluster.StateAsync());
        await cluster.SettledAsync();

        // What one leaves that is killed after its write, eight days ago.
        await cluster.OnAsync("down");
        var (back, now) = (cluster.Spec, DateTimeOffset.UtcNow);
        (back with { Kept = [back.Kept![0] with { ScrubbedAt = now.AddDays(-8) }, back.Kept[1]] }).Save(cluster.Paths.Spec);
        RollbackMarks.Begin(cluster.Paths, back);
        Assert.Contains("goes on", await cluster.OnAsync("upgrade", "--rollback"));
        Assert.Equal(("17 a", back.Volume), (await cluster.StateAsync(), cluster.Spec.Volume));
        Assert.Contains("no upgrade to roll back", (await cluster.TryAsync("upgrade", "--rollback")).Error);
        await Wait.UntilAsync("the scrub", () => cluster.Spec.Kept![0] is { Checked: not null } kept && kept.ScrubbedAt > now);

        async Task CloseAsync()
        {
            _ = await UpgradeClient.AskAsync(cluster.Paths, new UpgradeRequest(UpgradeVerb.CloseForRollback), default);
            await cluster.OnAsync("down");
        }
    }

    [Fact]
    public async Task A_branch_that_is_made_while_a_rollback_reads_its_snapshot_stops_it()
    {
        await using var cluster = new UpgradingCluster();
        await cluster.UpAsync(copies: 1, groups: 1);
        _ = await cluster.UpgradeAsync(exitCode: 0);
        await cluster.SettledAsync();
        string[] arguments = [RepositoryLayout.CommandLine, "upgrade", "--rollback", "--force", "--dir", cluster.Paths.Folder];
        var start = new ProcessStartInfo(RepositoryLayout.DotnetHost, arguments) { RedirectStandardOutput = true };
        Variables().ToList().ForEach(variable => start.Environment[variable.Key] = variable.Value);
        using var rollback = Process.Start(start)!;
        PauseAfterItsCount();
        try
        {
            await cluster.OnAsync("branch", "create", "dev");
        }
        finally
        {
            ProcessTree.Resume(rollback.Id);
        }

        await Wait.ForAsync("the rollback to end", rollback.WaitForExitAsync());
        Assert.Equal((1, 18), (rollback.ExitCode, cluster.Spec.Postgres));
        Assert.Contains("dev", await cluster.OnAsync("branch", "list"));

        // On one thread, which a busy thread pool cannot delay. The command has yet to start the old version's storage.
        void PauseAfterItsCount()
        {
            const int Stop = 19; // SIGSTOP, signal.h
            _ = rollback.StandardOutput.ReadLine();
            _ = ProcessTree.Signal(rollback.Id, Stop);
        }
    }

    private static Task<ClusterStatus> ReadyAsync(UpgradingCluster cluster) =>
        Wait.ForAsync(
            "every volume to be whole", cluster.StatusAsync, status => status.Phase == ClusterPhases.Ready, status => status.Message);

    private static async Task<JsonElement> ListedAsync(UpgradingCluster cluster, string name) =>
        (await JsonAsync("snapshot", "list", "-o", "json", "--dir", cluster.Paths.Folder)).GetProperty("snapshots").EnumerateArray()
            .Single(snapshot => snapshot.GetProperty("name").GetString() == name);
}
