using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class BeforeHorizonTests
{
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task The_wal_behind_a_snapshot_comes_from_the_log_files_of_all_groups()
    {
        await using var cluster = await StartAsync(3, groups: 2);
        await cluster.SnapshotAsync("s");
        await cluster.WriteAsync(2, group: 1);
        ulong commit = await cluster.CommitAsync(Noon);
        ulong three = await cluster.WriteAsync(3, group: 1);
        await cluster.WriteAsync(4);
        await cluster.CommitAsync(Noon.AddSeconds(10));
        await cluster.MoveHorizonAsync();

        var byLsn = await cluster.CreateAsync("lsn", r => r.Lsn = three + 100);
        var byTime = await cluster.CreateAsync("time", BranchPointTests.At(Noon.AddSeconds(5)));
        await cluster.Volume.Snapshots(0).DeleteAsync(new() { Volume = cluster.Root, Name = "s" });
        Assert.Equal((three, (byte)1, (byte)3), (byLsn.Lsn, await cluster.ReadAsync(byLsn), await cluster.ReadAsync(byLsn, group: 1)));
        Assert.Equal((commit, (byte)2), (byTime.Lsn, await cluster.ReadAsync(byTime, group: 1)));
    }

    [Fact]
    public async Task A_copy_that_finds_the_wal_gone_is_rebuilt_from_its_peers_without_a_writer()
    {
        await using var cluster = await StartAsync(3, change: Trimming);
        await cluster.SnapshotAsync("s");
        ulong two = await cluster.WriteAsync(2), three = await cluster.WriteAsync(3);
        await cluster.WriteAsync(4);
        await cluster.MoveHorizonAsync();
        var made = await cluster.CreateAsync("dev", r => r.Lsn = two);
        await cluster.TrimAsync(three);
        await RefusedAsync(Refusal.Horizon, "no copy keeps the WAL", () => cluster.CreateAsync("late", r => r.Lsn = three));

        await cluster.Volume.StopAsync(2);
        cluster.Volume.Wipe(2);
        await cluster.StartAsync(2);
        await TestVolume.Until(
            async () => (await cluster.Volume.StateAsync(2)).Joined && Assert.Single(await cluster.ListAsync()).Copies == 3,
            "the new disk joins the branch");
        await cluster.Volume.StopAsync(0);
        Assert.Equal(2, await cluster.ReadAsync(made, copy: 2));
    }

    [Fact]
    public async Task The_wal_behind_a_snapshot_comes_from_the_archive_unless_that_has_an_undone_history()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            var options = new ArchiveOptions($"file://{folder}", null) { Every = TimeSpan.FromMilliseconds(20) };
            await using var cluster = await StartAsync(1, change: o => Trimming(o) with { Archive = options });
            using var store = ObjectStores.Open(options.Url);
            var planner = new RestorePlanner(new VolumeArchive(store, ObjectSeal.FromFile(null), cluster.Root));
            await TestVolume.Until(async () => (await planner.CompleteBasesAsync(default)).Count > 0, "there is a base backup");
            await cluster.SnapshotAsync("s");
            await cluster.WriteAsync(2);
            var now = DateTimeOffset.UtcNow;
            ulong commit = await cluster.CommitAsync(now), three = await cluster.WriteAsync(3);
            await cluster.TrimAsync(await cluster.CommitAsync(now.AddSeconds(2)));
            await TestVolume.Until(async () => (await cluster.Volume.StateAsync(0)).Archived == cluster.End, "all is archived");

            cluster.Clocks[0].Skip(TimeSpan.FromSeconds(2));
            var byLsn = await cluster.CreateAsync("lsn", r => r.Lsn = three + 8);
            var byTime = await cluster.CreateAsync("time", BranchPointTests.At(now.AddSeconds(1)));
            Assert.Equal((three, (byte)3), (byLsn.Lsn, await cluster.ReadAsync(byLsn)));
            Assert.Equal((commit, (byte)2), (byTime.Lsn, await cluster.ReadAsync(byTime)));

            string disk = cluster.Volume.DataDir(0), saved = disk + "-saved";
            await cluster.RestartAsync(() => SharedFolders.Copy(disk, saved));
            await cluster.WriteAsync(4);
            Assert.Equal(three, (await cluster.CreateAsync("restarted", r => r.Lsn = three)).Lsn);
            await TestVolume.Until(async () => (await cluster.Volume.StateAsync(0)).Archived == cluster.End, "all is archived");
            await cluster.RestartAsync(() =>
            {
                cluster.Volume.Wipe(0);
                Directory.Move(saved, disk);
            });
            var refused = RefusedAsync(Refusal.Horizon, "has not verified", () => cluster.CreateAsync("undone", r => r.Lsn = three));
            await Until(
                () =>
                {
                    cluster.Clocks[0].Skip(TimeSpan.FromSeconds(0.2));
                    return refused.IsCompleted;
                },
                "the wait for a proof ends");
            await refused;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static StorageOptions Trimming(StorageOptions options) => options with { LogRetentionBytes = 1 << 18, LogFileBytes = 1 << 18 };
}
