using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>The versions that pins keep are repaired like any others, by the volume that stores them.</summary>
[Full]
public sealed class ParentRepairTests
{
    [Fact]
    public async Task A_corrupt_row_that_a_branch_finds_is_repaired_by_the_ancestor_that_has_it()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await using var child = await branch.BranchAsync("b");
        await child.OpenAsync();
        await child.WriteAsync(2);
        await root.WriteAsync(0, 3);
        await root.Writer.UntilApplied([0]);
        SegmentOf(root).SpoilRow(TestBranch.Key(1), branch.End);
        SegmentOf(child).FlushNow();

        await child.AssertPagesAsync(0);
        await TestVolume.Until(() => Task.FromResult(SegmentOf(root).Metrics.CorruptionRepaired > 0), "the root repairs it");
        await volume.StopAsync(1);
        await volume.StopAsync(2);
        await child.AssertPagesAsync(0);
        await root.AssertPagesAsync(0);
        Assert.Equal((0, 0), (SegmentOf(branch).Metrics.CorruptionFound, SegmentOf(child).Metrics.CorruptionFound));
        Assert.Equal(1, OwnPages(child));
    }

    [Fact]
    public async Task The_scrubber_repairs_a_row_that_only_a_snapshot_needs()
    {
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { ScrubBytesPerSecond = 4 << 20 });
        await using var root = await TestBranch.RootAsync(volume);
        var made = await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Root, Name = "s" });
        byte[] key = new byte[PageKey.EncodedLength];
        TestBranch.Key(1).Write(key);
        var request = new GetPinnedPagesRequest { Segment = volume.Id(), Pin = made.Id, Keys = ByteString.CopyFrom(key) };
        await root.WriteAsync(0, 3);
        await root.Writer.UntilApplied([0]);
        await TestVolume.Until(async () => (await volume.StateAsync(0)).PinsHeld == 1, "the copy has the pin");
        var expected = await volume.Snapshots(0).GetPinnedPagesAsync(request);

        SegmentOf(root).SpoilRow(TestBranch.Key(1), made.Lsn);
        await TestVolume.Until(() => Task.FromResult(SegmentOf(root).Metrics.CorruptionRepaired > 0), "it is repaired");
        await volume.StopAsync(1);
        await volume.StopAsync(2);
        Assert.Equal(expected, await volume.Snapshots(0).GetPinnedPagesAsync(request));
        await root.AssertPagesAsync(0);
    }

    [Fact]
    public async Task A_rebuilt_branch_has_only_its_own_rows_and_a_read_outlasts_the_rebuild_of_its_parent()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(2);
        await branch.Writer.UntilApplied([0, 1, 2]);
        await root.WriteAsync(0, 3);
        await RebuildAsync(branch);
        Assert.Equal(1, OwnPages(branch));
        await branch.AssertPagesAsync(0);

        using (var lease = SegmentOf(branch).Store.Acquire())
        using (var view = new PageView(lease.Store))
        {
            var reader = new PageReader(PgVersion.Pg17);
            byte[] before = new byte[PageRedo.PageSize], after = new byte[PageRedo.PageSize];
            Assert.True(reader.Read(view, TestBranch.Key(1), branch.End, before));
            await RebuildAsync(root);
            Assert.True(reader.Read(view, TestBranch.Key(1), branch.End, after));
            Assert.Equal(before, after);
        }

        await branch.AssertPagesAsync(0);
    }

    [Fact]
    public async Task A_parent_that_lacks_the_versions_of_a_pin_serves_no_page_until_it_is_rebuilt()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        ulong at = root.End;
        await root.WriteAsync(0, 3);
        await root.Writer.UntilApplied([0, 1, 2]);

        // A rebuilt store answers for nothing before the LSN at which it was copied.
        await RebuildAsync(root);
        int generation = GenerationOf(root);
        await volume.StopAsync(0);
        var request = new CreateBranchRequest { Root = volume.Root, ParentVolume = volume.Root, Name = "a", Lsn = at };
        request.Volume = Guid.NewGuid().ToString("D");
        var branch = volume.Of((await volume.Branches(1).CreateAsync(request)).Volume);
        await volume.StartAsync(0);
        await TestVolume.Until(async () => await volume.StateAsync(0) is { Pins: 1, PinsHeld: 0 }, "the copy knows the pin");
        var refused = await Assert.ThrowsAsync<RpcException>(() => branch.StateAsync(0));
        Assert.Contains("lacks page versions", refused.Status.Detail, StringComparison.Ordinal);

        await TestVolume.Until(async () => (await volume.StateAsync(0)).PinsHeld == 1, "the copy holds the pin");
        Assert.True(GenerationOf(root) > generation);

        // A failed opening is remembered for a moment.
        await TestVolume.Until(async () => await Record.ExceptionAsync(() => branch.StateAsync(0)) is null, "the branch opens");
        await using var writer = new TestWriter(branch, 1);
        await writer.OpenAsync([0, 1, 2], at, at);
        var key = TestBranch.Key(1);
        Assert.Equal(await PageTests.ReadAsync(volume, 1, root.Writer, at, key), await PageTests.ReadAsync(branch, 0, writer, at, key));
    }

    [Fact]
    public async Task The_rebuild_of_a_branch_leaves_the_root_its_space()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var source = await TestBranch.RootAsync(volume);
        using var copy = new TestLedger();
        var options = copy.Context.Options with { Volume = volume.Root };
        var space = new BranchSpace(options, new DiskSpace(options, () => (10L << 30, 100 << 20)));
        using var peers = new PeerSet(volume.Root, [new Peer(0, volume.Options(0).Segments[0], null, new DrillState())]);
        var rebuild = new StoreRebuild(copy.Context with { Options = options, Space = space }, copy.Ledger, copy.Slot, peers);
        foreach (string said in new[] { "reserved for the cluster", "tried again soon" })
        {
            var failed = await Assert.ThrowsAsync<StoreCorruptException>(
                () => rebuild.RunAsync(peers.All[0], () => Task.CompletedTask, default, TestContext.Current.CancellationToken));
            Assert.Contains(said, failed.Message, StringComparison.Ordinal);
            Assert.False(Directory.Exists(StoreFolders.Rebuild(copy.Folder)));
        }
    }

    private static Segment SegmentOf(TestBranch branch) => branch.Volume.Server(0).Host is var host && branch.Id == branch.Volume.Root
        ? host.Segments[0]
        : host.Branches.Open.Find(branch.Id)!.Volume!.Segments[0];

    private static int GenerationOf(TestBranch branch)
    {
        using var lease = SegmentOf(branch).Store.Acquire();
        return lease.Generation;
    }

    private static async Task RebuildAsync(TestBranch branch)
    {
        int generation = GenerationOf(branch);
        SegmentOf(branch).AsParent("").FoundCorruption(null, new StoreCorruptException("a drill", isStore: true));
        await TestVolume.Until(() => Task.FromResult(GenerationOf(branch) > generation), "the store is rebuilt");
    }

    private static int OwnPages(TestBranch branch)
    {
        using var lease = SegmentOf(branch).Store.Acquire();
        using var scan = lease.Store.NewWalk();
        int rows = 0;
        for (scan.Seek([StoreKeys.Page]); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.Page; scan.Next())
        {
            rows++;
        }

        return rows;
    }
}
