using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Pages.PageModel;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>What a branch's page store shows of its parent's, and what it must not.</summary>
public sealed class ReadThroughTests : IDisposable
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private readonly StoreTree _tree = new();

    public ReadThroughTests() => Root.Write([ZeroCommitLog(0), .. Enumerable.Range(0, 4).Select(i => Image(Key((uint)i), 7))]);

    private TestStore Root => _tree.Root;

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void Seeding_and_reading_store_no_page()
    {
        Root.WriteRecords(TestRecords.HeapInsert(Key(0) with { Rel = Table with { RelNumber = 1 } }, 1, 100));
        Root.Store.FreeSpace.RefreshSome(TestStore.Version, 1000, []);
        Root.Write(Drop(Table with { RelNumber = 1 }, 1001));
        var branch = _tree.Branch(Root);
        branch.Check();
        Assert.Equal(4U, branch.Store.ForkSize(Table, 0, branch.End));
        Assert.NotEmpty(Root.Rows(StoreKeys.FreeSpace));
        Assert.Empty(branch.Rows(StoreKeys.Page).Concat(branch.Rows(StoreKeys.FreeSpace)));
    }

    [Fact]
    public void Changes_of_eight_generations_add_up_and_none_sees_a_later_one_of_its_parent()
    {
        var store = Root;
        for (int depth = 1; depth <= 8; depth++)
        {
            var child = _tree.Branch(store);
            store.Write(Poke(Key(0), 100, 0xFF), Image(Key(1), 0xFF), Image(Key(9), 0xFF));
            child.Write(Poke(Key(0), depth, (byte)(100 + depth)), Commit(1000 + (uint)depth));
            store = child;
        }

        Assert.Equal([7, 101, 102, 103, 104, 105, 106, 107, 108, 7], store.Read(Key(0))![Header..(Header + 10)]);
        _tree.Stores.ForEach(s => s.Check());
    }

    [Theory]
    [InlineData("truncate")]
    [InlineData("drop")]
    [InlineData("drop database")]
    public void Pages_that_a_branch_has_cut_off_never_show_again(string how)
    {
        var branch = _tree.Branch(Root);
        branch.Write(Poke(Key(2), 0, 1), how == "truncate" ? Truncate(Table, 1) : how == "drop" ? Drop(Table, 1001) : DropDatabase(5));
        branch.Write(Poke(Key(3), 0, 9));
        var child = _tree.Branch(branch);
        branch.Collect();
        branch.Reopen();
        foreach (var store in new[] { branch, child })
        {
            Assert.Null(store.Read(Key(2)));
            Assert.Equal([9, 0], store.Read(Key(3))![Header..(Header + 2)]);
            store.Check();
        }
    }

    [Fact]
    public void Commit_log_files_come_from_the_parent_until_the_branch_truncates_them()
    {
        Root.Write(ZeroCommitLog(40), ZeroCommitLog(70), ZeroCommitLog(100), Commit((100 * XidsPerPage) + 5));
        var branch = _tree.Branch(Root);
        Root.Write(ZeroCommitLog(130), TruncateCommitLog(100));
        Root.Collect();
        Assert.Equal([0U, 1, 2, 3], SlruFiles.At(branch.Store, Fork.SlruXact, branch.End));
        branch.Write(TruncateCommitLog(70), ZeroCommitLog(170));
        branch.Collect();
        Assert.Equal([0U, 2, 3, 5], SlruFiles.At(branch.Store, Fork.SlruXact, branch.End));
        branch.Check();
    }

    [Fact]
    public void A_database_is_copied_with_the_pages_that_only_the_parent_has()
    {
        var branch = _tree.Branch(Root);
        Root.Write(Image(Key(1), 99));
        branch.Write(Poke(Key(0), 0, 1), Truncate(Table, 3), CopyDatabase(6, 5));
        Assert.Equal(3, branch.Pages.Keys.Count(k => k.Rel.DbOid == 6));
        branch.Check();
    }

    [Fact]
    public void Without_its_parent_a_branch_refuses_inherited_pages_and_collects_nothing_of_their_chains()
    {
        var branch = _tree.Branch(Root);
        branch.Write([Image(Key(1), 8), .. Enumerable.Range(0, 40).Select(i => Poke(Key(0), i, 1))]);
        branch.Write(Poke(Key(0), 100, 1));
        branch.Origin!.IsAway = true;
        Assert.Throws<SegmentNotReadyException>(() => branch.Read(Key(0)));
        Assert.Throws<SegmentNotReadyException>(() => branch.Read(Key(2)));
        Assert.Equal(8, branch.Read(Key(1))![100]);
        branch.Collect();
        branch.Origin.IsAway = false;
        branch.Check();

        // The next walk makes an image, which needs no parent.
        branch.Write(Poke(Key(1), 0, 1));
        branch.Collect();
        branch.Origin.IsAway = true;
        Assert.Equal([1, 7], branch.Read(Key(0))![(Header + 39)..(Header + 41)]);
    }

    [Fact]
    public void Corruption_is_reported_to_the_ancestor_that_has_it()
    {
        var branch = _tree.Branch(Root);
        var child = _tree.Branch(branch);
        child.Write(Poke(Key(0), 0, 1), Poke(Key(1), 0, 1));
        Root.Spoil(Key(0), 0);
        child.Spoil(Key(1), 0);
        Assert.True(Assert.Throws<StoreCorruptException>(() => child.Read(Key(0))) is { IsParents: true, IsStore: false });
        Assert.False(Assert.Throws<StoreCorruptException>(() => child.Read(Key(1))).IsParents);
        Assert.Equal([Key(0)], branch.Origin!.Corrupt);
        Assert.Empty(child.Origin!.Corrupt);
    }

    [Fact]
    public void A_branchs_store_cannot_be_read_alone_or_at_another_pin()
    {
        var branch = _tree.Branch(Root);
        Assert.Throws<StoreCorruptException>(() => branch.Store.ReadThrough(null));
        Assert.Throws<StoreCorruptException>(() => branch.Store.ReadThrough(Root.Pin()));
        branch.Store.ReadThrough(new TestPin(Root, branch.Origin!.Pin with { At = branch.Origin.At - 8 }, []));
        Assert.Throws<SegmentNotReadyException>(() => branch.Read(Key(0)));
    }

    [Fact]
    public void A_branch_finds_free_space_on_the_pages_that_it_inherits_and_on_no_others()
    {
        RelFileLocator heap = Table with { RelNumber = 1 }, later = Table with { RelNumber = 2 };
        Root.WriteRecords([.. Enumerable.Range(0, 4).Select(i => TestRecords.HeapInsert(new PageKey(heap, Fork.Main, (uint)i), 1, 1000))]);
        var branch = _tree.Branch(_tree.Branch(Root));
        Root.WriteRecords(TestRecords.HeapInsert(new(heap, Fork.Main, 4), 1, 1000));
        Root.WriteRecords(TestRecords.HeapInsert(new(later, Fork.Main, 0), 1, 1000));
        byte free = Categories(Root, heap)[0];
        Assert.InRange(free, 200, 250);
        Assert.Equal([free, free, free, free, 0], Categories(branch, heap));
        Assert.Equal(new byte[5], Categories(branch, later));
        var slots = new byte[2];
        Assert.True(branch.Store.FreeSpace.ReadSlots(heap, FreeSpaceMap.HeapBlocksPerSlot(1), 0, slots));
        Assert.Equal([free, 0], slots);

        branch.WriteRecords(TestRecords.HeapInsert(new(heap, Fork.Main, 0), 2, 3200), TestRecords.Truncate(heap, 2));
        branch.WriteRecords(TestRecords.HeapInsert(new(heap, Fork.Main, 3), 1, 1000));
        byte[] now = Categories(branch, heap);
        Assert.InRange(now[0], free - 101, free - 100);
        Assert.Equal([free, 0, free, 0], now[1..]);
        branch.WriteRecords(TestRecords.CopyDatabase(6, 5));
        Assert.Equal(now, Categories(branch, heap with { DbOid = 6 }));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Slices_of_free_space_are_bounded_and_have_each_own_and_inherited_row_once(int rows)
    {
        var heap = Table with { RelNumber = 1 };
        Insert(Root, 1, 2, 3, 4, 5, 9);
        var branch = _tree.Branch(Root);
        Insert(branch, 0, 6, 7, 8, 10);
        List<uint> found = [];
        for (byte[]? from = [], end; from is not null; from = end)
        {
            var slice = branch.Store.FreeSpace.Rows(from, end = branch.Store.FreeSpace.SliceEnd(from, rows));
            Assert.InRange(slice.Count, 1, 2 * rows);
            found.AddRange(slice.Keys.Where(stripe => stripe.Rel == heap).Select(stripe => stripe.Number));
        }

        Assert.Equal([0U, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10], found.Order().ToArray());

        void Insert(TestStore store, params uint[] stripes)
        {
            store.WriteRecords([.. stripes.Select(n => TestRecords.HeapInsert(new(heap, Fork.Main, n * HeapStripe.Blocks), 1, 1000))]);
            store.Store.FreeSpace.RefreshSome(TestStore.Version, 10_000, []);
        }
    }

    private static PageKey Key(uint block) => new(Table, Fork.Main, block);

    private static byte[] Categories(TestStore store, RelFileLocator heap)
    {
        var categories = new byte[5];
        store.Store.FreeSpace.ReadBlocks(TestStore.Version, heap, 0, categories, new byte[5], [], TimeSpan.FromMinutes(1), default);
        return categories;
    }
}
