using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Shards;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Archiving;
using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>The parts of a repair from the archive.</summary>
public sealed class ShardRepairTests
{
    [Theory]
    [InlineData(new ulong[0], 950, 900, "800-900")]
    [InlineData(new ulong[0], 600, 900, "500-900")]
    [InlineData(new ulong[0], 150, 900, "500-900")]
    [InlineData(new ulong[] { 790 }, 950, 900, "500-900")]
    [InlineData(new ulong[] { 50, 110, 120, 250, 400, 510 }, 950, 900, "100-120 200-250 500-510 800-900")]
    [InlineData(new ulong[] { 700 }, 950, 600, "500-600")]
    [InlineData(new ulong[] { 110 }, 950, 1100, "")]
    public void A_plan_has_every_pin_and_the_window_as_far_as_the_archive_does(ulong[] pins, ulong horizon, ulong logStart, string plan)
    {
        // The WAL from 300 to 500 is missing.
        List<RepairPlan.Start> starts = [new(100, 300, 20), new(200, 300, 20), new(500, 1000, 20), new(800, 1000, 20)];
        Assert.Equal(plan, string.Join(' ', RepairPlan.Make(starts, pins, horizon, logStart).Select(s => $"{s.From.At}-{s.To}")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_store_reads_as_each_base_backup_that_was_laid_over_it(bool hasCuts)
    {
        using var source = new BasedStore();
        using var tree = new StoreTree();
        var (from, into) = (source.Store, tree.Root.Store);
        Action[] changes =
        [
            () => Array.ForEach([Key(5, 100), Key(5, 200), Key(5, 300), Key(7, 100)], key => source.Import(key, 10)),
            () => from.WriteRecords(TestRecords.Truncate(Key(5, 100).Rel, 4), TestRecords.CommitDrop(2001, Key(5, 200).Rel)),
            () => from.WriteRecords(TestRecords.Truncate(Key(5, 300).Rel, 2), TestRecords.FullPage(Key(5, 300, 9), source.NewPage())),
            () => from.WriteRecords(TestRecords.CopyDatabase(8, 7)),
            () => from.WriteRecords(TestRecords.DropDatabase(8), TestRecords.CopyDatabase(8, 7)),
            () => from.WriteRecords(TestRecords.DropDatabase(7), TestRecords.FullPage(Key(5, 200, 5), source.NewPage())),
        ];
        var (overlay, pins) = (new BaseOverlay(into, TestStore.Version), new List<SnapshotPin>());
        foreach (var change in changes)
        {
            change();
            await source.WriteAsync();
            pins.Add(new SnapshotPin { Id = "", Name = "", At = from.End, GroupEnd = from.End, CreatedUnixMs = 0 });
            overlay.TakeCuts(from.Store, hasCuts ? from.End : 0);
            overlay.Apply(source.Archived, pins[^1], TestContext.Current.CancellationToken);
        }

        Assert.All(pins, pin => Assert.Equal(Contents(from.Store, pin), Contents(into, pin)));
    }

    private static PageKey Key(uint database, uint relation, uint block = 0) => new(new(1663, database, relation), Fork.Main, block);

    /// <summary>The small rows, and the relation pages that are not zero.</summary>
    private static List<string> Contents(PageStore store, SnapshotPin pin)
    {
        var (found, page) = (new List<string>(), new byte[PageRedo.PageSize]);
        PinnedRows.Read(store, pin, (key, value) => found.Add($"{Convert.ToHexString(key)} {Convert.ToHexString(value)}"));
        using var view = new PageView(store);
        for (PageKey? last = null; (last = view.NextPage(last, pin.At, out _)) is { } key;)
        {
            if (!key.IsSlru && new PageReader(TestStore.Version).Read(view, key, pin.At, page) && page.Any(b => b != 0))
            {
                found.Add($"{key} {Crc32C.Compute(page)}");
            }
        }

        return found;
    }
}
