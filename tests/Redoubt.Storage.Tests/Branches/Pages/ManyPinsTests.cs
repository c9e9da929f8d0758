using Redoubt.Storage.Pages;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Pages.PageModel;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>Pins cost where pages changed between them, and nowhere else.</summary>
public sealed class ManyPinsTests
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    [Fact]
    public void A_walk_visits_a_page_once_for_each_span_between_pins_in_which_it_changed()
    {
        using var tree = new StoreTree();
        var root = tree.Root;
        var hot = new PageKey(Table, Fork.Main, 50);
        for (uint i = 0; i < 100; i++)
        {
            root.Write(Image(hot with { Block = i / 2 }, (byte)i));
        }

        for (int i = 0; i < 1000; i++)
        {
            root.Write(Poke(hot, i, 1));
            root.Pin();
        }

        var collector = new Collector();
        collector.Slice(root.Store, TestStore.Version, root.End, [.. root.Pins.SkipLast(1).Select(p => p.At)], int.MaxValue, []);
        Assert.Equal((50 + 1000, 50 + 1000), (collector.Visits, root.Rows(StoreKeys.Page).Count));
        root.Pins.RemoveAll(p => p.At % 97 != 0);
        root.Check();
    }

    [Fact]
    public void Only_cuts_that_hide_a_pinned_version_stay()
    {
        using var tree = new StoreTree();
        var root = tree.Root;
        var key = new PageKey(Table, Fork.Main, 1);
        root.Write(ZeroCommitLog(0), Image(key, 1));
        root.Pin();
        for (uint i = 1; i <= 20; i++)
        {
            var passing = Table with { RelNumber = i };
            root.Write(Image(key with { Rel = passing }, 2), Drop(passing, 1000 + i), Truncate(Table, 1), Poke(key, (int)i, 3));
        }

        root.Collect();
        Assert.Single(root.Rows(StoreKeys.Cut));
        root.Check();
        root.Reopen();
        root.Check();
    }

    [Fact]
    public void The_cut_table_finds_the_newest_cut_that_hides_a_page()
    {
        var random = new Random(1);
        var cuts = Enumerable.Range(1, 300)
            .Select(i => new PageCut(random.Next(30) == 0 ? PageCut.AllForks : (byte)random.Next(2), (uint)random.Next(50), (ulong)i * 2))
            .ToList();
        var table = cuts.Concat(cuts).OrderBy(_ => random.Next()).Aggregate(CutTable.Empty, (t, cut) => t.With(Table, cut));
        table = table.Without(cuts.Where(c => c.Lsn % 3 == 0).Select(c => (Table, c)));
        cuts.RemoveAll(c => c.Lsn % 3 == 0);
        for (int i = 0; i < 2000; i++)
        {
            var (key, at) = (new PageKey(Table, (Fork)random.Next(3), (uint)random.Next(55)), (ulong)random.Next(620));
            var newest = cuts.FindLast(
                c => c.Lsn <= at && key.Block >= c.Blocks && (c.Fork == PageCut.AllForks || c.Fork == (byte)key.Fork));
            Assert.Equal(newest.Lsn, table.Floor(key, at));
        }
    }
}
