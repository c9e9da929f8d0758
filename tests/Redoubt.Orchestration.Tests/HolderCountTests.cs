using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Tests;

/// <summary>The inventory of six copies, of which the first three hold shard 0.</summary>
public sealed class HolderCountTests
{
    private const long Written = 64 << 20;
    private static readonly HoldingReport Branch = new(HoldingKinds.Branch, "b", "dev", "0/500");
    private static readonly HoldingReport Snapshot = new(HoldingKinds.Snapshot, "s", "monday", "0/500");

    [Fact]
    public void A_holder_that_has_missed_the_writes_of_a_closed_branch_is_not_current()
    {
        var inventory = Of(copy => Report(copy, copy == 0 ? Branch : Trimmed(copy)));
        Assert.Equal("branch dev has 2 current holders (incomplete on s0)", inventory.Shortage);
        Assert.Equal([true, false, false, true, true, true], Enumerable.Range(0, 6).Select(copy => inventory.CanSpare(copy)));
    }

    [Fact]
    public void A_child_is_lost_with_its_deleted_parent_but_only_once_every_copy_answers_and_has_looked()
    {
        var child = new HoldingReport(HoldingKinds.Branch, "c", "child", "0/500") { Parent = Branch.Id };
        var empty = Branch with { IsRepairing = true, Store = new([0], 0, 0, 0, HasWriter: false) };
        StorageReport Lost(int copy) => Report(copy, (copy < 3 ? empty : Trimmed(copy)) with { IsHidden = true }, child);

        Assert.Equal(("child", true), Of(Lost).Incomplete.Select(h => (h.Name, h.IsLost)).Single());
        Assert.False(Of(copy => copy == 0 ? null : Lost(copy)).Find("c")!.IsLost);
        Assert.False(Of(copy => copy == 0 ? Report(0, Branch with { IsRepairing = true }, child) : Lost(copy)).Find("c")!.IsLost);
    }

    [Theory]
    [InlineData("0/500", 3)]
    [InlineData("0/99", 2)]
    public void A_copy_that_has_not_heard_of_a_snapshot_holds_it_only_above_its_horizon(string lsn, int holders) =>
        Assert.Equal(holders, Of(copy => copy == 0 ? Report(0) : Report(copy, Snapshot with { Lsn = lsn })).Find("s")!.Holders);

    [Fact]
    public void A_snapshot_whose_deletion_two_copies_have_missed_does_not_count() =>
        Assert.Empty(Of(copy => copy < 2 ? Report(copy, Snapshot) : Report(copy)).Others);

    [Fact]
    public void The_last_copies_of_unarchived_WAL_cannot_be_spared()
    {
        var archive = new ArchiveReport { End = "0/200", LagMs = 60_000 };
        var inventory = Of(copy => Report(copy) with
        {
            Segments = [Report(copy).Segments[0] with { Archive = archive, LogStart = copy < 2 ? "0/200" : "0/300" }],
        });
        Assert.Equal((HoldingKinds.Wal, 2), inventory.Incomplete.Select(h => (h.Kind, h.Holders)).Single());
        Assert.Equal((false, true, false), (inventory.CanSpare(0), inventory.CanSpare(2), inventory.IsArchived()));
    }

    [Fact]
    public void The_history_window_ends_where_a_shard_has_one_holder_left()
    {
        var inventory = Of(copy => Report(copy) with { History = new() { FromLsn = copy < 2 ? "0/900" : "0/100" } });
        Assert.Equal("0/900", inventory.History(TimeSpan.FromHours(1)).Status.FromLsn);
    }

    private static HoldingReport Trimmed(int copy) => Branch with { Store = new([copy / 3], Written / 2, Written, Written, false) };

    private static Inventory Of(Func<int, StorageReport?> report) =>
        new([.. Enumerable.Range(0, 6).Select(copy => new InventoryCopy($"s{copy}", null, report(copy)))], writeQuorum: 4);

    private static StorageReport Report(int copy, params HoldingReport[] holdings) => new()
    {
        Holdings = holdings,
        Segments =
        [
            new()
            {
                State = SegmentStates.Complete,
                Horizon = "0/100",
                Shards = new([copy / 3], [copy / 3], [[0, 1, 2], [3, 4, 5]]) { IsIntact = true },
            },
        ],
    };
}
