using System.Text;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Storage.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>A page store in RocksDB that holds one shard.</summary>
public sealed class PartialStoreTests : IDisposable
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private static readonly Partitions Own = Partitions.Shards[0];
    private static readonly PageKey[] Stripes =
        [.. Enumerable.Range(0, 16).Select(i => new PageKey(Table, Fork.Main, (uint)i * GroupRouter.StripeBlocks))];

    private static readonly PageKey Mine = Stripes.First(key => Own.Holds(key)), Foreign = Stripes.Last(key => !Own.Holds(key));
    private readonly StoreTree _tree = new();

    private TestStore Root => _tree.Root;

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void A_page_that_was_given_up_is_refused_on_every_path_and_after_a_restart()
    {
        Root.Write(PageModel.Image(Mine, 1), PageModel.Image(Foreign, 2), PageModel.ZeroCommitLog(0));
        ReadPacked(Foreign);
        Root.Store.Held.Narrow(Own);
        Root.Write(PageModel.Poke(Foreign, 100, 7), PageModel.Poke(Mine, 100, 7));
        for (int life = 0; life < 2; life++, Root.Reopen())
        {
            Assert.Equal(Root.Pages[Mine][PageModel.Header..], Root.Read(Mine)![PageModel.Header..]);
            Assert.NotNull(Root.Read(PageModel.CommitLog(0)));
            AssertRefused(() => Root.Read(Foreign));
            AssertRefused(() => Root.Read(Foreign with { Block = Foreign.Block + 1 }));
            AssertRefused(() => ReadPacked(Foreign));
            AssertRefused(() => ReadPacked(Foreign, Foreign with { Block = Foreign.Block + 1 }));
        }
    }

    [Fact]
    public void Rows_that_are_written_during_the_cleaning_are_cleaned_next()
    {
        Root.Add(PageModel.Image(Foreign, 2));
        Root.Store.Held.Narrow(Own);
        var held = PartitionRows.DeleteLeftovers(Root.Store, _ => { });
        Root.Commit();
        Root.Store.Held.Cleaned(held);
        Assert.True(Root.Store.Held.HasLeftovers);

        Root.Store.Held.Cleaned(PartitionRows.DeleteLeftovers(Root.Store, _ => { }));
        Root.Write(PageModel.Image(Foreign, 3));
        Assert.False(Root.Store.Held.HasLeftovers);
        Assert.Empty(Root.Rows(StoreKeys.Page));
    }

    [Fact]
    public void Sizes_do_not_depend_on_the_partitions()
    {
        using var full = new StoreTree();
        Root.Store.Held.Narrow(Partitions.None);
        foreach (var store in new[] { Root, full.Root })
        {
            store.WriteRecords([.. Stripes.Select(key => TestRecords.HeapInsert(key, 1, 64)), TestRecords.Truncate(Table, 700)]);
            store.WriteRecords(TestRecords.CopyDatabase(6, 5));
        }

        Assert.Empty(Root.Rows(StoreKeys.Page));
        Assert.Empty(Root.Rows(StoreKeys.FreeSpaceStale));
        Assert.NotEmpty(Root.Rows(StoreKeys.ForkSize));
        Assert.Equal(Sizes(full.Root), Sizes(Root));

        static IEnumerable<string> Sizes(TestStore store) =>
            store.Rows(StoreKeys.ForkSize).Select(key => Convert.ToHexString([.. key, .. store.Store.Get(key)!]));
    }

    [Fact]
    public void A_copied_database_has_the_held_pages_and_no_outdated_ones()
    {
        Root.Write(PageModel.Image(Mine, 1), PageModel.Image(Foreign, 2));
        Root.Store.Held.Narrow(Own);
        Root.Write(PageModel.CopyDatabase(6, 5));
        var copied = Root.Rows(StoreKeys.Page).Select(row => PageKey.Read(row.AsSpan(1))).Where(key => key.Rel.DbOid == 6);
        Assert.Equal([Mine.Block], copied.Select(key => key.Block));

        PartitionRows.DeleteLeftovers(Root.Store, _ => { });
        Assert.All(Root.Rows(StoreKeys.Page), row => Assert.True(Own.Covers(PartitionRows.Of(row))));
        Assert.NotNull(Root.Read(Mine));
    }

    [Fact]
    public void A_branch_neither_reads_nor_copies_through_a_parent_that_lacks_the_page()
    {
        Root.Write(PageModel.Image(Mine, 1), PageModel.Image(Foreign, 2));
        var branch = _tree.Branch(Root);
        Root.Store.Held.Narrow(Own);
        branch.Write(PageModel.Poke(Foreign, 100, 7));
        AssertRefused(() => branch.Read(Foreign));
        AssertRefused(() => branch.Write(PageModel.CopyDatabase(6, 5)));
    }

    [Fact]
    public void The_stored_files_of_a_partial_copy_are_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "segment-format-10");
        Assert.Null(FormatCheck.FindUnknown([data]));
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        Assert.Equal(Own, file.Configuration!.ToMessage().AssignedTo(0));
        Assert.StartsWith("redoubt-segment 10 ", Encoding.ASCII.GetString(file.Encode().Header), StringComparison.Ordinal);

        // Page store 2: the row as it is stored.
        Root.Store.Put("Mpartitions"u8, Convert.FromHexString("555555555555555501"));
        Root.Reopen();
        Assert.Equal((Own, true), (Root.Store.Held.Now, Root.Store.Held.HasLeftovers));
    }

    private static void AssertRefused(Action read) =>
        Assert.Equal(NotReadyReason.NotHeld, Assert.Throws<SegmentNotReadyException>(read).Reason);

    private void ReadPacked(params PageKey[] keys)
    {
        BaseMisses misses = default;
        new PackedReader(TestStore.Version, new PageHeat(1000), longChain: 1000)
            .Read(new HotPages.View(Root.Store, Root.End, Root.End), _tree.Hot, keys, new byte[PageStream.MaxReply], ref misses);
    }
}
