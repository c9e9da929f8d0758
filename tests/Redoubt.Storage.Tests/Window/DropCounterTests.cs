using Redoubt.Storage.Tests.Branches.Pages;
using Redoubt.Storage.Window;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Window;

public sealed class DropCounterTests
{
    private static readonly RelFileLocator Table = new(1663, 5, 100);

    [Fact]
    public void Sizes_are_read_again_only_after_a_drop_or_when_the_store_has_another_size()
    {
        using var tree = new StoreTree();
        var (root, time) = (tree.Root, new StoppedTime());
        var counter = new DropCounter(time, TimeSpan.FromSeconds(10));
        Grow(40);
        Assert.Empty(Count()!);

        // The cut is known while its batch is not written yet.
        root.Add(PageModel.Truncate(Table, 30));
        Assert.Empty(Count(applied: root.Store.ReadApplied())!);
        root.Commit();
        Assert.Equal(root.End, Assert.Single(Count()!).Lsn);

        root.Write(PageModel.Poke(new PageKey(Table, Fork.Main, 0), 0, 1));
        Assert.Null(Count());
        Grow(400);
        Assert.Single(Count()!);
        root.Reopen();
        root.Write(PageModel.Truncate(Table, 20));
        Assert.Equal(2, Count()!.Count);

        List<(ulong Lsn, long Bytes)>? Count(ulong? applied = null)
        {
            time.Skip(TimeSpan.FromSeconds(10));
            return counter.CountIfDue(root.Store, start: 0, applied ?? root.End);
        }

        void Grow(int blocks)
        {
            root.Write([.. Enumerable.Range(0, blocks).Select(block => PageModel.Image(new PageKey(Table, Fork.Main, (uint)block), 1))]);
            root.Store.Flush();
        }
    }
}
