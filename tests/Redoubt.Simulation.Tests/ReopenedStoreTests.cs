using Redoubt.Simulation.Machine;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Simulation.Tests;

public sealed class ReopenedStoreTests
{
    private const string Folder = "/data/store";
    private const ulong WrittenAt = 100, DroppedAt = 200, Horizon = 300;
    private readonly SimulatedDisk _disk = new(new DiskImage(), new Random(1));

    [Fact]
    public void A_dropped_page_stays_absent_when_a_reopened_store_has_lost_the_deletions_of_half_a_sweep()
    {
        var key = new PageKey(new RelFileLocator(1663, 5, 100), Fork.Main, 0);
        var (page, cut) = (new byte[PageRedo.PageSize], new byte[StoreKeys.ForkLength]);
        using (var first = Open())
        {
            first.PutImage(key, WrittenAt, page);
            first.PutImage(key with { Block = 1 }, WrittenAt, page);
            StoreKeys.WriteFork(cut, StoreKeys.Cut, key.Rel, PageCut.AllForks, DroppedAt);
            first.Put(cut, new byte[8]);
            first.Flush();
        }

        var collector = new Collector();
        using (var failed = Open())
        {
            // The sweep begins with the two ranges of free space.
            Assert.Equal(1, Enumerable.Range(0, 3).Sum(_ => collector.Slice(failed, PgVersion.Pg17, Horizon, [], 0, [], sweptRows: 1)));
        }

        using var reopened = Open();
        collector.Slice(reopened, PgVersion.Pg17, Horizon, [], int.MaxValue, []);
        Assert.Null(reopened.Get(cut));
        using var view = new PageView(reopened);
        Assert.Equal(PageAnswer.Absent, new PageReader(PgVersion.Pg17).Find(view, key, Horizon, page));
    }

    private PageStore Open() => PageStore.Open(Folder, new MemoryRows(_disk, Folder));
}
