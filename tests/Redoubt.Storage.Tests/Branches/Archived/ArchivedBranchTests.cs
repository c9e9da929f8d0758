using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Tests.Shards;
using Redoubt.Storage.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Archived;

/// <summary>Branches that start from a base backup (docs/decisions/0274).</summary>
public sealed class ArchivedBranchTests
{
    /// <summary>With this rate no page is copied during a test.</summary>
    private const long Held = 1;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_branch_starts_at_any_point_of_the_archive_and_then_needs_it_no_more()
    {
        await using var volume = await ArchivedVolume.StartAsync(3, groups: 2);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync(), three = await cluster.WriteAsync(3, group: 1);
        await cluster.WriteAsync(4);
        await volume.BaseAsync();
        await volume.ForgetAsync();

        var atBase = await cluster.CreateAsync("base", r => r.Lsn = start);
        var later = await cluster.CreateAsync("later", r => r.Lsn = three + 100);
        var child = await cluster.CreateAsync(cluster.Request("child", later));
        await Task.WhenAll(volume.UntilCopiedAsync(atBase), volume.UntilCopiedAsync(later));
        Array.ForEach([.. volume.Files("pages"), .. volume.Files("packs"), .. volume.Files("base")], File.Delete);
        await cluster.ReopenAsync(() => cluster.Volume.Wipe(2));
        await volume.UntilCopiedAsync(later);

        Assert.Equal((start, (byte)2, (byte)1), (atBase.Lsn, await cluster.ReadAsync(atBase), await cluster.ReadAsync(atBase, group: 1)));
        Assert.Equal((three, (byte)2), (later.Lsn, await cluster.ReadAsync(later, copy: 2)));
        Assert.Equal(3, await cluster.ReadAsync(child, group: 1, copy: 2));
        Assert.All(cluster.Up, copy => Assert.Empty(cluster.Volume.Server(copy).Host.Segments[0].Core.Ledger.PinIndex.Lacking));

        await cluster.DeleteAsync(later.Volume);
        await cluster.DeleteAsync(child.Volume);
        await cluster.UntilGoneAsync(later.Volume);
    }

    [Fact]
    public async Task A_temporary_branch_reads_every_version_since_its_base_and_fails_without_the_archive()
    {
        await using var volume = await ArchivedVolume.StartAsync(1);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync(), three = await cluster.WriteAsync(3), four = await cluster.WriteAsync(4);
        await volume.ForgetAsync();
        var branch = await volume.TemporaryAsync(four);
        var key = cluster.KeyOf(0);

        cluster.Volume.Server(0).Host.Segments[0].Core.Context.Drills.Archive = ArchiveFault.Torn;
        await Assert.ThrowsAnyAsync<SegmentNotReadyException>(() => ReadAsync(volume, branch, start, key));
        cluster.Volume.Server(0).Host.Segments[0].Core.Context.Drills.Archive = ArchiveFault.None;

        int[] versions = await Task.WhenAll(new[] { start, three, four }.Select(lsn => ReadAsync(volume, branch, lsn, key)));
        Assert.Equal([2, 3, 4], versions);
        await Assert.ThrowsAsync<HorizonException>(() => ReadAsync(volume, branch, start - 1, key));
        Assert.False(volume.HostOf(branch)!.Segments[0].Store.IsWhole);
    }

    [Fact]
    public async Task A_database_that_the_wal_copies_gets_its_pages_from_the_base_backup()
    {
        await using var volume = await ArchivedVolume.StartAsync(1);
        await volume.Cluster.WriteAsync(2);
        await volume.BaseAsync();
        ulong copied = await volume.Cluster.AppendAsync(TestRecords.CopyDatabase(6, source: 5), 0);
        await volume.ForgetAsync();

        var key = new PageKey(new RelFileLocator(1663, 6, 16384), Fork.Main, 0);
        Assert.Equal(2, await ReadAsync(volume, await volume.TemporaryAsync(copied), copied, key));
    }

    [Fact]
    public async Task Copying_goes_on_after_a_restart_although_nobody_uses_the_branch()
    {
        await using var volume = await ArchivedVolume.StartAsync(1, bytesPerSecond: Held);
        await volume.Cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync();
        await volume.ForgetAsync();
        var branch = await volume.Cluster.CreateAsync("dev", r => r.Lsn = start);
        Assert.Contains("copying pages", Assert.Single(await volume.Cluster.ListAsync()).Message, StringComparison.Ordinal);

        await volume.Cluster.RestartAsync(() => volume.BytesPerSecond = 0);

        await CatalogVolume.Until(() => volume.HostOf(branch)?.Segments[0].Store.IsWhole == true, "the pages are copied");
        Assert.Equal(2, await volume.Cluster.ReadAsync(branch));
    }

    [Fact]
    public async Task Stalled_copying_is_in_the_inventory_of_a_branch_and_its_child_until_the_archive_is_back()
    {
        await using var volume = await ArchivedVolume.StartAsync(1, bytesPerSecond: Held);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync();
        await volume.ForgetAsync();
        var branch = await cluster.CreateAsync("dev", r => r.Lsn = start);
        await cluster.CreateAsync(cluster.Request("child", branch));
        var packs = volume.Files("packs").ToDictionary(path => path, File.ReadAllBytes);

        volume.BytesPerSecond = 0;
        await cluster.RestartAsync(() => packs.Keys.ToList().ForEach(File.Delete));

        var stalled = await InventoryTests.UntilAsync(cluster.Volume, i => i.Incomplete.Count(h => h.Stall is not null) == 2);
        Assert.Contains("branch child has some pages only in the archive", stalled.Shortage, StringComparison.Ordinal);
        Assert.All(await cluster.ListAsync(), listed => Assert.Contains("copying pages", listed.Message, StringComparison.Ordinal));
        packs.ToList().ForEach(pack => File.WriteAllBytes(pack.Key, pack.Value));
        await InventoryTests.UntilAsync(cluster.Volume, i => i.Shortage is null);
        Assert.Equal(2, await cluster.ReadAsync(branch));
    }

    [Fact]
    [Full]
    public async Task A_copy_that_finds_the_base_backup_gone_halfway_is_rebuilt_from_a_peer()
    {
        await using var volume = await ArchivedVolume.StartAsync(3);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync();
        await volume.ForgetAsync();
        await cluster.Volume.StopAsync(2);
        var branch = await cluster.CreateAsync("dev", r => r.Lsn = start);
        await volume.UntilCopiedAsync(branch);
        volume.BytesPerSecond = Held;
        await cluster.StartAsync(2);
        await CatalogVolume.Until(() => volume.HostOf(branch, 2) is not null, "the copy that was away opens the branch");
        await cluster.Volume.StopAsync(2);

        Array.ForEach([.. volume.Files("pages"), .. volume.Files("packs")], File.Delete);
        await cluster.StartAsync(2);

        await volume.UntilCopiedAsync(branch);
        Assert.Equal(2, await cluster.ReadAsync(branch, copy: 2));
    }

    [Fact]
    [Full]
    public async Task The_branch_has_the_shards_of_its_root()
    {
        await using var volume = await ArchivedVolume.StartAsync(6);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        ulong start = await volume.BaseAsync();
        await volume.ForgetAsync();
        var before = await cluster.CreateAsync("before", r => r.Lsn = start);
        await volume.UntilCopiedAsync(before);
        await cluster.Volume.ChangeLayoutAsync(PageLayout.TwoShards);

        foreach (var branch in new[] { before, await cluster.CreateAsync("after", r => r.Lsn = start) })
        {
            await volume.UntilCopiedAsync(branch);
            await CatalogVolume.Until(
                () => cluster.Up.All(i => volume.HostOf(branch, i)?.Segments[0].Store.Peek()?.Held.ShardNumbers().Length == 1),
                "each copy holds one shard");
            Assert.Equal(2, await cluster.ReadAsync(branch));
        }
    }

    [Fact]
    public async Task What_the_archive_lacks_is_refused_and_leaves_no_branch()
    {
        await using var volume = await ArchivedVolume.StartAsync(1);
        var cluster = volume.Cluster;
        ulong early = await cluster.WriteAsync(2);
        await cluster.WriteAsync(3);
        ulong start = await volume.BaseAsync(), four = await cluster.WriteAsync(4);
        await volume.ForgetAsync();
        await volume.Archive.PutEmptyAsync(new Retirement(start, DateTimeOffset.UtcNow).Name, Token);

        Assert.Equal(start, (await RefusedAsync(Refusal.Horizon, $"a branch is {new Lsn(start)}", r => r.Lsn = early)).Earliest());
        await RefusedAsync(Refusal.Malformed, "major version", r => (r.Lsn, r.PgVersion) = (four, 18));
        Array.ForEach(volume.Files("log"), File.Delete);
        Assert.Null((await RefusedAsync(Refusal.Horizon, "the archive ends", r => r.Lsn = four)).Earliest());
        foreach (string rows in (await volume.Archive.ReadBaseAsync(start, 0, Token)).Rows)
        {
            await volume.Archive.PutPartAsync(0, rows, new byte[10], isPacked: false, Token);
        }

        await RefusedAsync(Refusal.Incomplete, "cannot be made from the archive", r => r.Lsn = start);
        Assert.Empty(await cluster.ListAsync());

        Task<RpcException> RefusedAsync(Refusal refusal, string words, Action<CreateBranchRequest> change) =>
            CatalogVolume.RefusedAsync(refusal, words, () => cluster.CreateAsync("dev", change));
    }

    [Fact]
    [Full]
    public async Task A_repeated_request_continues_a_search_of_the_archive_that_takes_longer_than_a_call()
    {
        await using var volume = await ArchivedVolume.StartAsync(1);
        var cluster = volume.Cluster;
        var request = cluster.Request("dev");
        await cluster.WriteAsync(2);
        request.Lsn = await volume.BaseAsync();
        await volume.ForgetAsync();
        cluster.Volume.Server(0).Host.Drills.Archive = ArchiveFault.Slow;

        await TestVolume.Until(
            async () =>
            {
                Task call = cluster.Client(0).CreateAsync(request, deadline: DateTime.UtcNow.AddSeconds(1)).ResponseAsync;
                await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                return cluster.Branches(0).Catalog.View.PinOf(request.Volume) is not null;
            },
            "the point is found");

        cluster.Volume.Server(0).Host.Drills.Archive = ArchiveFault.None;
        Assert.Equal(2, await cluster.ReadAsync(await cluster.CreateAsync(request)));
    }

    [Fact]
    public async Task A_pin_that_0_3_0_stored_without_its_entry_is_no_branch_until_it_learns_the_entry()
    {
        await using var volume = await ArchivedVolume.StartAsync(3);
        var cluster = volume.Cluster;
        var request = cluster.Request("dev");
        request.Lsn = await cluster.WriteAsync(2);
        await volume.ForgetAsync();
        await cluster.CreateAsync(request);
        await cluster.ListAsync();
        var entry = cluster.Branches(0).Catalog.View.Named("dev")!;
        var theirs = new PinIndex([SnapshotPin.Of(new Pin(entry.ToMessage()) { ArchivedBranch = null })]);
        Assert.Null(new CatalogView(cluster.Root, theirs).Find(entry.Id));

        var merge = new PinMerge(theirs, cluster.End, 0);
        merge.Learn(entry);
        Assert.True(new CatalogView(cluster.Root, new PinIndex(merge.Finish()!)).Find(entry.Id)!.IsFromArchive);
    }

    [Fact]
    public void The_stored_file_with_such_a_branch_is_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "archived-branch-format-12");
        Assert.Null(FormatCheck.FindUnknown([data]));
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        Assert.True(Assert.Single(file.Pins, pin => pin.IsOverArchive()).Branch!.IsFromArchive);
        Assert.StartsWith("redoubt-segment 12 ", Encoding.ASCII.GetString(file.Encode().Header), StringComparison.Ordinal);
    }

    private static async Task<int> ReadAsync(ArchivedVolume volume, Branch branch, ulong lsn, PageKey key)
    {
        var request = new ReadPastRequest { Lsn = lsn, Keys = ByteString.CopyFrom(PageKeys.Encode(key)) };
        return (await volume.HostOf(branch)!.History.ReadAsync(request, Token)).Pages[100];
    }
}
