using Redoubt.Protocol;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Bases;

/// <summary>A store in RocksDB whose base is a snapshot of six pages, none of which is copied.</summary>
public sealed class RemoteBaseTests : IDisposable
{
    private static readonly RelFileLocator Table = new(1663, 5, 100);
    private readonly StoreTree _origin = new();
    private readonly StoreTree _tree;
    private readonly TestSource _source;

    public RemoteBaseTests()
    {
        _origin.Root.Write([PageModel.ZeroCommitLog(0), .. Enumerable.Range(0, 6).Select(i => PageModel.Image(Key(i), (byte)(i + 1)))]);
        _tree = new StoreTree(_source = new TestSource(_origin.Root.Pin()));
    }

    private TestStore Root => _tree.Root;

    public void Dispose()
    {
        _tree.Dispose();
        _origin.Dispose();
    }

    [Fact]
    public void A_reader_that_does_not_fetch_gets_an_error_and_never_zeros()
    {
        Root.Write(PageModel.Poke(Key(1), 0, 9));
        foreach (var store in new[] { Root, _tree.Branch(Root) })
        {
            using var view = new PageView(store.Store);
            var (reader, page) = (new PageReader(TestStore.Version), new byte[PageRedo.PageSize]);
            Assert.Equal(PageAnswer.NeedsBase, reader.Find(view, Key(0), store.End, page));
            Assert.False(reader.TryReadOn(view, Key(0), store.End, isThere: false, page));
            Assert.Throws<NeedsBaseException>(() => reader.Read(view, Key(1), store.End, page));
            Assert.Throws<NeedsBaseException>(() => view.HasVersion(Key(0), store.End));
            Assert.Throws<NeedsBaseException>(() => view.FirstPage(KeyRange.Of(Table), store.End, out _));
            Assert.Throws<NeedsBaseException>(() => store.Write(PageModel.CopyDatabase(6, 5)));
        }

        Assert.Throws<NeedsBaseException>(Root.Store.RequireWhole);
    }

    [Fact]
    public void Only_a_page_that_depends_on_the_source_is_refused_while_that_is_away()
    {
        Root.Hydrate(chunks: 1);
        Root.Write(PageModel.Image(Key(2), 9), PageModel.Truncate(Table, 5));
        Root.Check(Key(3));
        Root.Reopen();
        _source.IsAway = true;
        Assert.All([Key(0), Key(1), Key(2), Key(3), Key(5), PageModel.CommitLog(0), PageModel.CommitLog(7)], key => Root.Check(key));
        Assert.Contains("does not answer: away", Assert.Throws<SegmentNotReadyException>(() => Root.Read(Key(4))).Message);
        Assert.Throws<SegmentNotReadyException>(Root.CheckScans);
    }

    [Fact]
    public void Garbage_is_collected_but_a_cut_stays_until_a_whole_walk_has_followed_the_last_page()
    {
        Root.Write(PageModel.Image(Key(0), 7));
        Root.Write(PageModel.Image(Key(0), 8), PageModel.Truncate(Table, 2));
        Root.Write([.. Enumerable.Range(0, 20).Select(i => PageModel.Poke(Key(1), i, 9))]);
        Root.Write([.. Enumerable.Range(20, 20).Select(i => PageModel.Poke(Key(1), i, 9))]);
        Assert.Empty(Root.Collect());
        Assert.Single(Root.Rows(StoreKeys.Page), row => PageKey.Read(row.AsSpan(1)) == Key(0));
        Root.CheckScans();

        Root.Hydrate();
        Root.Check();
        Root.Collect();
        Assert.Empty(Root.Rows(StoreKeys.Cut));
        Root.Reopen();
        Root.Check();
    }

    [Fact]
    public async Task A_late_answer_of_the_source_does_not_bring_back_a_truncated_page()
    {
        var answer = new TaskCompletionSource();
        _source.Delay = answer.Task;
        var fetch = Root.Store.Base.Remote!.FetchAsync([Key(4)], new FetchedPages(), default);
        Root.Write(PageModel.Truncate(Table, 2));
        Root.Hydrate();
        Root.Collect();
        Assert.Empty(Root.Rows(StoreKeys.Cut));
        answer.SetResult();
        await fetch;
        Root.Check();
    }

    [Fact]
    public async Task A_database_that_was_fetched_ahead_is_copied_without_the_source_and_says_nothing_of_others()
    {
        Root.Write(PageModel.Poke(Key(1), 0, 9), PageModel.Truncate(Table, 5));
        await Root.Store.Base.Remote!.FetchAsync(new DatabaseId(1663, 4), default);
        Assert.False(Root.Store.Base.IsLocal(KeyRange.Of(Table)));
        await Root.Store.Base.Remote!.FetchAsync(Table.Database, default);
        _source.IsAway = true;
        var branch = _tree.Branch(Root);
        branch.Write(PageModel.CopyDatabase(6, 5));
        _source.IsAway = false;
        branch.Check();
    }

    [Fact]
    public void A_scan_stores_no_page_and_a_read_stores_its_own()
    {
        int rows = Root.Rows(StoreKeys.Page).Count;
        _tree.Branch(Root).CheckScans();
        Assert.Equal(rows, Root.Rows(StoreKeys.Page).Count);
        _tree.Branch(Root).Check();
        Assert.Equal(rows + 6, Root.Rows(StoreKeys.Page).Count);
    }

    [Theory]
    [InlineData(0, 0, 9)]
    [InlineData(0, 3, 4)]
    [InlineData(1, 1, 5)]
    [InlineData(1, 0, 1)]
    [InlineData(2, 5, 9)]
    public async Task A_backup_or_a_clone_reads_any_range_through_to_the_source(int copiedChunks, int first, int end)
    {
        Root.Hydrate(copiedChunks);
        Root.Write(PageModel.Poke(Key(3), 0, 9), PageModel.Truncate(Table, 5), PageModel.Image(Key(7), 1));
        var (range, keys, pages) = (new KeyRange(Key(first), Key(end)), new List<byte>(), new List<byte>());
        await foreach (var (part, fetched) in Root.Store.Base.ScanAsync(Partitions.All, default, range))
        {
            var scan = new PageScan(Root.Store, Root.End, part, Partitions.All, only: null, fetched);
            Assert.Empty(scan.Read(Root.Store, TestStore.Version));
            var read = scan.Finish();
            keys.AddRange(read.Keys.Span);
            pages.AddRange(read.Pages.Span);
        }

        PageKey[] expected = [.. Root.Pages.Keys.Where(key => range.Contains(key)).Order()];
        Assert.Equal(PageKeys.Encode(expected), keys);
        Assert.Equal(expected.SelectMany(key => Root.Read(key)!), pages);
    }

    [Fact]
    public void Free_space_is_known_before_the_pages_are_copied_and_a_changed_page_counts_as_full_until_it_is_here()
    {
        using var origin = new StoreTree();
        origin.Root.Write([.. Enumerable.Range(0, 3).Select(
            i => new PageModel(TestRecords.HeapInsert(Key(i), 1, 1000), pages => pages.SetItem(Key(i), [])))]);
        byte[] atSource = FreeSpaceOf(origin.Root);
        Assert.DoesNotContain((byte)0, atSource);

        using var restored = new StoreTree(new TestSource(origin.Root.Pin()));
        restored.Root.Write(PageModel.Truncate(Table, 2), PageModel.Image(Key(3), 1));
        restored.Root.Hydrate(chunks: 0);
        restored.Root.WriteRecords(TestRecords.HeapInsert(Key(1), 2, 1000));
        Assert.Equal([atSource[0], 0, 0], FreeSpaceOf(restored.Root));
        restored.Root.Hydrate();
        Assert.InRange(FreeSpaceOf(restored.Root)[1], 1, atSource[1] - 1);
    }

    private static byte[] FreeSpaceOf(TestStore store)
    {
        var categories = new byte[3];
        store.Store.FreeSpace.ReadBlocks(TestStore.Version, Table, 0, categories, new byte[3], [], TimeSpan.FromMinutes(1), default);
        return categories;
    }

    private static PageKey Key(int block) => new(Table, Fork.Main, (uint)block);
}
