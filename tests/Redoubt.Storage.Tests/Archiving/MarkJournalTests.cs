using Redoubt.Storage.Pages;
using static Redoubt.Storage.Tests.Archiving.IncrementalBaseTests;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class MarkJournalTests
{
    [Fact]
    public void After_every_batch_the_store_has_the_appliers_marks_in_few_rows()
    {
        using var volume = new BasedStore();
        var (store, random) = (volume.Store, new Random(1));
        KeyRange[] stripes = [.. Enumerable.Range(0, 40).Select(i => KeyRange.From(Key(5, 100, (uint)i * 128), 128))];
        for (int i = 0; i < 200; i++)
        {
            var key = Key(5, 100, (uint)random.Next(40 * 128));
            store.WriteRecords(i % 50 == 7 ? TestRecords.Truncate(key.Rel, key.Block) : Poke(key));
            store.Commit();
            Assert.Equal(store.Marks.LastChanges(stripes), new MarkJournal(store.Store, store.End).Marks.LastChanges(stripes));
        }

        Assert.Null(store.Store.Get([.. "Maltered1"u8, .. StoreKeys.Number(100)]));
        Assert.Equal([KeyRange.All], new MarkJournal(store.Store, store.End + 8).Marks.After(store.End));
        store.Store.Put([.. "Maltered1"u8, .. StoreKeys.Number(0)], new byte[42]);
        Assert.Equal([KeyRange.All], new MarkJournal(store.Store, store.End).Marks.After(store.End - 8));
    }
}
