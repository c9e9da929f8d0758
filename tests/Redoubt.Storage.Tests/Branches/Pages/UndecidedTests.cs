using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>The files of transactions that have not ended, which the next compute drops.</summary>
public sealed class UndecidedTests : IDisposable
{
    private static readonly RelFileLocator Table = new(1663, 5, 20_000), Other = new(1663, 5, 20_001);

    private readonly StoreTree _tree = new();

    [Fact]
    public void A_commit_decides_a_file_of_a_pin_whose_last_record_is_in_another_group()
    {
        var root = _tree.Root;
        root.WriteRecords(TestRecords.CreateRelation(700, Table));
        var pin = root.Pin();
        root.Pins.Add(new TestPin(root, pin.Pin with { At = pin.At + 64 }, pin.Pages));
        var seeded = _tree.Add(root.Pins[^1]);
        Assert.Equal([Table.RelNumber], Stored(seeded));

        seeded.WriteRecords(TestRecords.Commit(700));

        Assert.Empty(Stored(seeded));
    }

    [Fact]
    public void The_applier_names_them_only_from_their_last_change_on()
    {
        var root = _tree.Root;
        root.WriteRecords(TestRecords.CreateRelation(700, Table), TestRecords.CreateRelation(701, Other));
        Assert.Equal(2, root.UndecidedAt(root.End)?.Length);
        root.WriteRecords(TestRecords.Commit(700));
        ulong decided = root.End;
        root.WriteRecords(TestRecords.Commit(702));

        for (int opened = 0; opened < 2; opened++, root.Reopen())
        {
            Assert.Null(root.UndecidedAt(decided - 1));
            Assert.Equal(Other.RelNumber, ApplyBatch.ReadUndecided(Assert.Single(root.UndecidedAt(decided)!), new byte[5]).Rel);
        }
    }

    [Fact]
    public void A_database_that_is_created_again_keeps_no_page_of_the_attempt_that_failed()
    {
        var (root, key) = (_tree.Root, new PageKey(new RelFileLocator(1663, 30_000, 1259), Fork.Main, 3));
        root.WriteRecords(TestRecords.CreateDatabase(30_000), TestRecords.FullPage(key, TestRecords.Page(7)));
        Assert.NotNull(root.Read(key));

        root.WriteRecords(TestRecords.CreateDatabase(30_000));

        Assert.Null(root.Read(key));
        Assert.Null(root.Store.ForkSize(key.Rel, (byte)key.Fork, root.End));
    }

    [Fact]
    public void A_file_without_a_transaction_goes_only_to_a_lock_that_follows_at_once()
    {
        var (root, index) = (_tree.Root, new RelFileLocator(1663, 5, 20_002));
        root.WriteRecords(TestRecords.CreateRelation(0, index), TestRecords.Lock(700, index));
        root.WriteRecords(TestRecords.CreateRelation(0, Table), TestRecords.FullPage(new(Table, Fork.Main, 0), TestRecords.Page(7)));
        root.WriteRecords(TestRecords.Lock(701, Table), TestRecords.CreateRelation(0, Other));

        root.WriteRecords(TestRecords.NextOid(16_384), TestRecords.Lock(702, Other));

        Assert.Equal([index.RelNumber], Stored(root));
    }

    [Fact]
    public void A_new_relation_has_no_page_of_an_earlier_file_with_its_name_and_a_truncated_one_keeps_its_own()
    {
        var (root, key) = (_tree.Root, new PageKey(Table, Fork.Main, 3));
        root.WriteRecords(TestRecords.FullPage(key, TestRecords.Page(7)), TestRecords.Truncate(Table, 4));
        Assert.NotNull(root.Read(key));

        root.WriteRecords(TestRecords.CreateRelation(700, Table));
        root.Collect();

        Assert.Null(root.Read(key));
        Assert.Equal(0U, root.Store.ForkSize(Table, (byte)Fork.Main, root.End));
    }

    public void Dispose() => _tree.Dispose();

    private static List<uint> Stored(TestStore store)
    {
        List<uint> files = [];
        store.Store.ForEachNewest(StoreKeys.Undecided, [], store.End, (name, value) =>
            files.AddRange(value[0] == 1 ? [ApplyBatch.ReadUndecided(name, value).Rel] : []));
        return files;
    }
}
