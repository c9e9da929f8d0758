using Redoubt.Compute.Warming;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Warming;

/// <summary>What counts as in use.</summary>
public sealed class UsageTrackerTests
{
    /// <summary>500 MiB.</summary>
    private const int HotPages = 64_000;

    private static readonly RelFileLocator Hot = new(1663, 5, 20_000), Other = new(1663, 5, 17_000);

    private readonly Random _random = new(1);

    [Fact]
    public void A_table_of_50_GiB_that_is_scanned_twice_neither_enters_the_list_nor_displaces_anything()
    {
        var tracker = new UsageTracker();
        ReadAtRandom(tracker, Hot, HotPages, reads: 4 * HotPages);
        var before = tracker.List();
        Scan(tracker, Other, 100 * HotPages);
        Scan(tracker, Other, 100 * HotPages);

        Assert.InRange(before.Pages, HotPages * 9 / 10, HotPages);
        Assert.Equal(before.Extents, tracker.List().Extents);
    }

    [Fact]
    public void A_table_that_is_scanned_again_and_again_is_listed_after_pages_read_at_random()
    {
        var tracker = new UsageTracker();
        ReadAtRandom(tracker, Hot, 640, reads: 2_000);
        for (int pass = 0; pass < 3; pass++)
        {
            Scan(tracker, Other, 640);
        }

        var order = tracker.List().HottestFirst().Select(e => e.Key.Rel);
        Assert.Equal([.. Enumerable.Repeat(Hot, 10), .. Enumerable.Repeat(Other, 10)], order);
    }

    [Fact]
    public void A_new_working_set_replaces_the_old_one()
    {
        var tracker = new UsageTracker();
        ReadAtRandom(tracker, Other, HotPages, reads: 10 * HotPages);
        ReadAtRandom(tracker, Hot, HotPages, reads: 10 * HotPages);
        Assert.All(tracker.List().HottestFirst().Take(HotPages / ExtentKey.Pages), e => Assert.Equal(Hot, e.Key.Rel));

        ReadAtRandom(tracker, Hot, HotPages, reads: 30 * HotPages);
        Assert.Equal(0, PagesOf(tracker.List(), Other));
        Assert.InRange(PagesOf(tracker.List(), Hot), HotPages * 99 / 100, HotPages);
    }

    [Fact]
    public void Pages_in_shared_buffers_are_listed_without_a_read_until_they_leave()
    {
        var tracker = new UsageTracker();
        tracker.Record(UsageKind.Buffered, Other, 60, 200);
        tracker.Record(UsageKind.SweepEnd, default, 0, 0);
        Assert.Equal(200, PagesOf(tracker.List(), Other));

        tracker.Record(UsageKind.Buffered, Hot, 0, 100);
        tracker.Record(UsageKind.SweepEnd, default, 0, 0);
        Assert.Equal((100, 0), (PagesOf(tracker.List(), Hot), PagesOf(tracker.List(), Other)));
        Assert.False(tracker.IsActive);
    }

    [Fact]
    public void Computes_that_serve_nobody_pass_the_list_on_and_those_that_serve_drop_what_nobody_reads()
    {
        var first = new UsageTracker();
        ReadAtRandom(first, Other, 640, reads: 2_000);
        var list = first.List();
        int listed = list.Pages;
        for (int run = 0; run < 100; run++)
        {
            list = Run(list, reads: 0);
        }

        Assert.Equal(first.List().Extents, list.Extents);
        list = Run(list, reads: 1_000);
        Assert.Equal(listed, PagesOf(list, Other));
        for (int run = 0; run < 12; run++)
        {
            list = Run(list, reads: 1_000);
        }

        Assert.Equal(0, PagesOf(list, Other));
        Assert.InRange(PagesOf(list, Hot), 600, 640);
    }

    [Fact]
    public void Reads_of_300000_files_take_bounded_memory_and_keep_the_hot_pages()
    {
        var tracker = new UsageTracker();
        ReadAtRandom(tracker, Hot, 64, reads: 2_000);
        for (uint file = 0; file < 300_000; file++)
        {
            tracker.Record(UsageKind.RandomRead, new RelFileLocator(1663, 6, file), 0, 1);
        }

        Assert.InRange(tracker.Count, 1, UsageTracker.MaxExtents);
        Assert.Equal(64, PagesOf(tracker.List(), Hot));
    }

    private static int PagesOf(WorkingSet list, RelFileLocator rel) => list.Extents.Where(e => e.Key.Rel == rel).Sum(e => e.Count);

    private static void Scan(UsageTracker tracker, RelFileLocator rel, int pages)
    {
        for (uint block = 0; block < pages; block += 16)
        {
            tracker.Record(UsageKind.Scan, rel, block, 16);
        }
    }

    private WorkingSet Run(WorkingSet inherited, int reads)
    {
        var tracker = new UsageTracker();
        tracker.Inherit(inherited);
        ReadAtRandom(tracker, Hot, 640, reads);
        return tracker.List();
    }

    private void ReadAtRandom(UsageTracker tracker, RelFileLocator rel, int pages, int reads)
    {
        for (int i = 0; i < reads; i++)
        {
            tracker.Record(UsageKind.RandomRead, rel, (uint)_random.Next(pages), 1);
        }
    }
}
