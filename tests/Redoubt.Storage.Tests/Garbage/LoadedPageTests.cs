using Redoubt.Storage.Pages;
using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Garbage;

public sealed class LoadedPageTests
{
    [Theory]
    [InlineData(1, 2)]
    [InlineData(40, 3)]
    public void Inside_a_window_only_the_changes_after_a_load_earn_an_image(int changes, int rows)
    {
        using var tree = new StoreTree();
        var (store, key) = (tree.Root, new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0));
        store.Write([PageModel.Image(key, 1), .. Pokes(40)]);
        store.Write([.. Pokes(changes)]);
        store.Store.Flush();
        new Collector { Settled = store.End }.Slice(store.Store, TestStore.Version, horizon: 0, [], int.MaxValue, []);
        Assert.Equal(rows, store.Rows(StoreKeys.Page).Count);
        store.Check(key);

        IEnumerable<PageModel> Pokes(int count) => Enumerable.Range(0, count).Select(i => PageModel.Poke(key, 100, (byte)i));
    }
}
