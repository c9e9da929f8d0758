using System.Net.Http.Json;
using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>What real copies report of their branches, snapshots and WAL, and how they get what they lack (docs/decisions/0227).</summary>
[Full]
public sealed class InventoryTests
{
    private static readonly HttpClient Http = new();
    private static readonly Partitions Shard = Partitions.Where(shard => shard.Holds(TestBranch.Key(0)));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_past_point_that_one_holder_has_is_refused()
    {
        await using var volume = await TestVolume.StartAsync(6);
        await using var root = await TestBranch.RootAsync(volume);
        var (past, model) = (root.End, root.Model());
        await root.WriteAsync(0, 3);
        await volume.ChangeLayoutAsync(PageLayout.TwoShards);
        int[] holders = HoldersIn(volume);
        await RebuildAsync(root, holders[0]);
        await RebuildAsync(root, holders[1]);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => root.BranchAtAsync("past", past, model));
        Assert.Contains("does not reach back", refusal.Message, StringComparison.Ordinal);
        Assert.Empty((await InventoryAsync(volume)).Others);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(6, false)]
    public async Task A_holder_without_the_pin_of_an_unopened_branch_is_not_current_and_regains_it(int copies, bool isNested)
    {
        await using var volume = await TestVolume.StartAsync(copies);
        await using var root = await TestBranch.RootAsync(volume);
        await using var parent = isNested ? await root.BranchAsync("parent") : root;
        await parent.OpenAsync();
        await parent.WriteAsync(0, 3);
        var (past, model) = (parent.End, parent.Model());
        await parent.WriteAsync(0, 3);
        await (copies == 6 ? volume.ChangeLayoutAsync(PageLayout.TwoShards) : Task.CompletedTask);
        int[] holders = HoldersIn(volume);
        var ledger = await RebuildAsync(parent, holders[0]);

        await ledger.Shards.RebuildFolder.WaitAsync(Cancellation);
        await using var branch = await parent.BranchAtAsync("past", past, model);
        var inventory = await UntilAsync(
            volume, i => i.Shortage == $"branch past has 2 current holders (incomplete on storage-{holders[0]})");
        Assert.False(inventory.CanSpare(holders[1]));
        Assert.Equal(copies == 6 ? 2 : null, inventory.Pages?.Describe(PageLayout.TwoShards)!.CurrentHolders);

        ledger.Shards.RebuildFolder.Release();
        inventory = await UntilAsync(volume, i => i.IsWhole);
        Assert.Equal(3, inventory.Find(branch.Id)!.Holders);
        Assert.True(inventory.CanSpare(holders[1]));
        Assert.False(Directory.Exists(branch.Folder(holders[0])));
        await branch.OpenAsync();
        await branch.AssertPagesAsync(holders[0]);
    }

    [Fact]
    public async Task A_branch_whose_pin_is_on_no_holder_is_lost_and_holds_up_no_disk()
    {
        await using var volume = await TestVolume.StartAsync(6);
        await using var root = await TestBranch.RootAsync(volume);
        var (past, model) = (root.End, root.Model());
        await root.WriteAsync(0, 3);
        await volume.ChangeLayoutAsync(PageLayout.TwoShards);
        int[] holders = HoldersIn(volume);
        var ledger = await RebuildAsync(root, holders[0]);
        await ledger.Shards.RebuildFolder.WaitAsync(Cancellation);
        await using var branch = await root.BranchAtAsync("past", past, model);
        await volume.StopAsync(holders[1]);
        await volume.StopAsync(holders[2]);
        Assert.False((await UntilAsync(volume, i => i.Find(branch.Id)?.Holders == 0)).Find(branch.Id)!.IsLost);

        // Their stores are replaced while the only source lacks the pin.
        await volume.StartAsync(holders[1]);
        var second = await RebuildAsync(root, holders[1]);
        await second.Shards.RebuildFolder.WaitAsync(Cancellation);
        await volume.StartAsync(holders[2]);
        await RebuildAsync(root, holders[2]);
        second.Shards.RebuildFolder.Release();
        ledger.Shards.RebuildFolder.Release();
        var inventory = await UntilAsync(volume, i => i.IsWhole);
        Assert.Equal("branch past is lost: no storage copy has all its pages; reset or delete it", inventory.Shortage);
        Assert.True(inventory.CanSpare(holders[0]));

        await branch.DeleteAsync();
        await UntilAsync(volume, i => i.Shortage is null);
    }

    [Fact]
    public async Task With_two_shards_a_branch_begins_between_a_snapshot_and_the_horizon()
    {
        await using var volume = await TestVolume.StartAsync(6);
        await using var root = await TestBranch.RootAsync(volume);
        await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = root.Id, Name = "old" }, null, null, Cancellation);
        await root.WriteAsync(0, 3);
        var (past, model) = (root.End, root.Model());
        await root.WriteAsync(0, 3);
        await volume.ChangeLayoutAsync(PageLayout.TwoShards);
        foreach (int holder in HoldersIn(volume))
        {
            await RebuildAsync(root, holder);
        }

        await using var branch = await root.BranchAtAsync("past", past, model);
        Assert.Equal([3, 3], (await UntilAsync(volume, i => i.IsWhole)).Others.Select(holding => holding.Holders));
    }

    [Fact]
    public async Task A_new_disk_gets_the_WAL_that_the_archive_lacks()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-archive-");
        try
        {
            var archive = new ArchiveOptions($"file://{folder.FullName}", null) { Every = TimeSpan.FromMilliseconds(50) };
            await using var volume = await TestVolume.StartAsync(3, change: o => o with { Archive = archive, LogRetentionBytes = 0 });
            await using var root = await TestBranch.RootAsync(volume, pages: 400);
            await volume.UntilTrimmedAsync([0, 1, 2], root.End);
            ulong archived = root.End;
            volume.Server(0).Host.Drills.Archive = volume.Server(1).Host.Drills.Archive = ArchiveFault.Down;
            await volume.StopAsync(2);
            await root.OpenAsync();
            await root.WriteAsync(0, 10);
            await volume.UntilTrimmedAsync([0, 1], root.End);

            volume.Wipe(2);
            await volume.StartAsync(2);
            await UntilAsync(volume, i => i.IsWhole);
            Assert.InRange((await volume.StateAsync(2)).LogStart, 1UL, archived);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static int[] HoldersIn(TestVolume volume) =>
    [
        .. Enumerable.Range(0, volume.Shape.Copies)
            .Where(i => volume.Server(i).Host.Segments[0].Core.Ledger.Shards.Assigned.Covers(Shard)),
    ];

    /// <summary>Has a copy take a peer's page store, after which it has no versions of the past but those of the peer's pins.</summary>
    private static async Task<SegmentLedger> RebuildAsync(TestBranch of, int copy)
    {
        var running = Enumerable.Range(0, of.Volume.Shape.Copies).Where(of.Volume.IsUp);
        await Task.WhenAll(running.Select(other => of.Volume.UntilAppliedAsync(other, of.End)));
        using var lease = await of.Volume.Server(copy).Host.UseAsync(of.Id, VolumeUse.Maintenance, Cancellation);
        var ledger = lease.Volume.Segments[0].Core.Ledger;
        Assert.True(ledger.Store.SuspectStore());
        await TestVolume.Until(
            () => Task.FromResult(ledger.State() is { StoreDamaged: false, State: SegmentStates.Complete }), "the store is rebuilt");
        Assert.Equal(of.End, ledger.State().Horizon);
        return ledger;
    }

    internal static Task<Inventory> UntilAsync(TestVolume volume, Func<Inventory, bool> condition) =>
        Wait.ForAsync("the inventory", () => InventoryAsync(volume), condition, inventory => (inventory.IsWhole, inventory.Shortage));

    private static async Task<Inventory> InventoryAsync(TestVolume volume)
    {
        var copies = Enumerable.Range(0, volume.Shape.Copies).Select(async i => new InventoryCopy($"storage-{i}", null, volume.IsUp(i)
            ? await Http.GetFromJsonAsync(new Uri(volume.Server(i).HttpEndpoint, "status"), StatusJson.Storage, Cancellation)
            : null));
        return new Inventory(await Task.WhenAll(copies), volume.Shape.WriteQuorum);
    }
}
