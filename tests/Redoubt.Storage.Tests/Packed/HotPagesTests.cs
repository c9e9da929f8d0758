using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Packed;

/// <summary>When a page in memory may be served, and how much memory such pages take.</summary>
public sealed class HotPagesTests : IDisposable
{
    private const int Budget = 2 << 20;
    private static readonly PageKey Key = new(new RelFileLocator(1663, 5, 16384), Fork.Main, 9);
    private static readonly byte[] Page = [1, 2, 3];
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-hot-").FullName;
    private readonly RocksCache _cache = new(1 << 20);
    private readonly HotPages _hot = new(Budget);
    private readonly PageStore _store;

    public HotPagesTests() => _store = Open("a");

    [Fact]
    public void A_page_is_served_from_its_version_until_it_changes()
    {
        _store.Stamps.Stamp(Key, 100);
        _hot.Add(At(200), Key, version: 100, Page);
        Assert.Equal([false, true, true], new[] { IsServed(At(99)), IsServed(At(100)), IsServed(At(900)) });
        _store.Stamps.Stamp(Key, 201);
        Assert.False(IsServed(At(900)));
    }

    [Fact]
    public void An_old_version_does_not_displace_the_newest()
    {
        _store.Stamps.Stamp(Key, 300);
        _hot.Add(At(300), Key, version: 300, Page);
        _hot.Add(At(200), Key, version: 100, [4]);
        Assert.Equal((false, true), (IsServed(At(200)), IsServed(At(300))));
    }

    [Fact]
    public void A_page_is_not_known_beyond_what_was_applied_when_it_was_read()
    {
        _hot.Add(new HotPages.View(_store, readPoint: 500, applied: 200), Key, version: 100, Page);
        Assert.True(IsServed(At(500)));
        _store.Stamps.Stamp(Key, 300);
        Assert.False(IsServed(At(500)));
    }

    [Fact]
    public void A_page_is_not_served_behind_a_cut_nor_when_that_cut_is_forgotten()
    {
        var cut = new PageCut((byte)Fork.Main, Blocks: Key.Block, Lsn: 300);
        var early = At(200);
        _hot.Add(early, Key, version: 100, Page);
        _store.Change(cuts => cuts.With(Key.Rel, cut));
        Assert.Equal((true, false), (IsServed(At(299)), IsServed(At(300))));
        _store.Forget([(Key.Rel, cut)]);
        Assert.False(IsServed(At(400)));

        // A slow read that began before the cut.
        _hot.Add(early, Key, version: 100, Page);
        Assert.False(IsServed(At(400)));
    }

    [Fact]
    public void A_page_is_not_served_from_another_store()
    {
        using var other = Open("b");
        _hot.Add(At(200), Key, version: 100, Page);
        Assert.Equal((true, false), (IsServed(At(200)), IsServed(new HotPages.View(other, 200, 200))));
    }

    [Fact]
    public void An_old_version_is_not_kept_of_a_page_that_changed_before_its_store_was_opened()
    {
        using (var written = Open("b"))
        {
            written.Put(StoreKeys.Applied, BitConverter.GetBytes(300UL));
            written.Flush();
        }

        using var reopened = Open("b");
        _hot.Add(new HotPages.View(reopened, 200, 200), Key, version: 100, Page);
        Assert.False(IsServed(new HotPages.View(reopened, 300, 300)));
    }

    [Theory]
    [InlineData(PackedPage.MostBytes)]
    [InlineData(40)]
    public void The_newest_pages_stay_whole_and_within_the_budget(int length)
    {
        const int entryBytes = 128;
        long told = 0;
        var hot = new HotPages(Budget, bytes => told = bytes);
        byte[] page = new byte[length], served = new byte[PackedPage.MostBytes];
        uint count = (uint)(5 * Budget / (length + entryBytes));
        for (uint block = 0; block < count; block++)
        {
            page.AsSpan().Fill((byte)block);
            hot.Add(At(200), Key with { Block = block }, version: 100, page);
            if (block % (count / 23) == 0)
            {
                Assert.InRange(Kept(block + 1) * (length + entryBytes), 1, Budget);
            }
        }

        Assert.InRange(Kept(count) * (length + entryBytes), Budget / 4, Budget);
        Assert.InRange(told, Budget / 2, Budget);

        int Kept(uint added)
        {
            int kept = 0;
            for (uint block = 0; block < added; block++)
            {
                int size = hot.TryGet(At(200), Key with { Block = block }, served);
                Assert.True(size == 0 ? kept == 0 : size == length && !served.AsSpan(0, size).ContainsAnyExcept((byte)block));
                kept += size > 0 ? 1 : 0;
            }

            return kept;
        }
    }

    [Fact]
    public void A_budget_too_small_for_a_ring_keeps_nothing()
    {
        var hot = new HotPages(1 << 15, _ => Assert.Fail("it took memory"));
        hot.Add(At(200), Key, version: 100, Page);
        Assert.Equal(0, hot.TryGet(At(200), Key, new byte[PackedPage.MostBytes]));
    }

    public void Dispose()
    {
        _store.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private PageStore Open(string name) => PageStore.Open(Path.Combine(_folder, name), _cache, 1 << 20);

    private HotPages.View At(ulong readPoint) => new(_store, readPoint, applied: readPoint);

    private bool IsServed(in HotPages.View view)
    {
        byte[] packed = new byte[PackedPage.MostBytes];
        int length = _hot.TryGet(view, Key, packed);
        Assert.True(length == 0 || packed.AsSpan(0, length).SequenceEqual(Page));
        return length > 0;
    }
}
