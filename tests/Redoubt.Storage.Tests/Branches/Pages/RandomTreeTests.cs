using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>Trees of page stores under writes, truncations, drops, copies, collection and reopening equal a map of pages.</summary>
public sealed class RandomTreeTests
{
    private const int MostStores = 7;

    [Theory]
    [Full]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Every_store_of_a_tree_equals_its_model(int seed) => Run(seed, steps: 250);

    [Theory]
    [Full]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Every_store_over_a_remote_base_equals_its_model(int seed) => RunRestored(seed);

    [Fact]
    [Soak]
    public void Every_store_of_many_trees_equals_its_model()
    {
        int first = TestSeed.Take();
        for (int seed = first; seed < first + 30; seed++)
        {
            Run(seed, steps: 400);
            RunRestored(seed);
        }
    }

    private static void Run(int seed, int steps)
    {
        using var tree = new StoreTree();
        tree.Root.Write(PageModel.ZeroCommitLog(0));
        Run(tree, seed, steps);
    }

    private static void RunRestored(int seed)
    {
        using var origin = new StoreTree();
        var random = new Random(~seed);
        origin.Root.Write(PageModel.ZeroCommitLog(0));
        origin.Root.Write([.. Enumerable.Range(1, 60).Select(fill => PageModel.Image(AnyKey(random), (byte)fill))]);
        using var tree = new StoreTree(new TestSource(origin.Root.Pin()));
        Run(tree, seed, steps: 120);
    }

    private static PageKey AnyKey(Random random) =>
        new(new RelFileLocator(1663, (uint)random.Next(5, 7), (uint)random.Next(100, 102)), Fork.Main, (uint)random.Next(8));

    private static void Run(StoreTree tree, int seed, int steps)
    {
        var random = new Random(seed);
        int step = 0;
        try
        {
            for (; step < steps; step++)
            {
                Step(tree, tree.Stores[random.Next(tree.Stores.Count)], random);
            }

            tree.Stores.ForEach(store => Assert.Empty(store.Collect()));
            tree.Stores.ForEach(store => store.Check());
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}, step {step}: {e.Message}", e);
        }

        // Without pins the root keeps no cut.
        tree.Root.Hydrate();
        tree.Root.Pins.Clear();
        tree.Root.Write(PageModel.Poke(new PageKey(new RelFileLocator(1663, 5, 1), Fork.Main, 0), 0, 0));
        tree.Root.Collect();
        Assert.Empty(tree.Root.Rows(StoreKeys.Cut));
        tree.Root.Check();
    }

    private static void Step(StoreTree tree, TestStore store, Random random)
    {
        var unused = store.Pins.FindAll(pin => !tree.Stores.Exists(s => s.Origin == pin));
        switch (random.Next(20))
        {
            case < 2 when tree.Stores.Count < MostStores:
                // Often of the newest, so that trees get deep.
                tree.Add(unused.Count > 0 && random.Next(2) == 0 ? unused[0] : (random.Next(2) == 0 ? store : tree.Stores[^1]).Pin());
                break;
            case < 2 when store.Origin is { } origin && !tree.Stores.Exists(s => s.Origin?.Owner == store):
                store.Dispose();
                tree.Stores.Remove(store);
                origin.Owner.Pins.Remove(origin);
                break;
            case < 4 when unused.Count > 0:
                store.Pins.Remove(unused[random.Next(unused.Count)]);
                break;
            case < 8:
                Assert.Empty(store.Collect(random.Next(2) == 0 ? null : random.Next(1, 60)));
                break;
            case 8 when random.Next(3) == 0:
                store.Reopen();
                break;
            case < 12 when store.Store.Base.Remote is not null:
                // A full check would fetch every page.
                store.CheckScans();
                store.Check(AnyKey(random));
                store.Hydrate(random.Next(3), fileBytes: random.Next(1, 3 * PageRedo.PageSize));
                break;
            case < 11:
                store.Check();
                break;
            default:
                for (int i = random.Next(1, 25); i > 0; i--)
                {
                    Change(store, random);
                    if (i % 7 == 0)
                    {
                        store.BeginCommit();
                    }

                    if (store.Pins.Count < 4 && random.Next(40) == 0)
                    {
                        store.Pin();
                    }
                }

                store.Commit();
                break;
        }
    }

    private static void Change(TestStore store, Random random)
    {
        var key = AnyKey(random);
        var rel = key.Rel;
        uint clog = store.Pages.Keys.Where(k => k.IsSlru).Max(k => k.Block);
        uint xid = (clog * PageModel.XidsPerPage) + (uint)random.Next(1001, 30_000);
        switch (random.Next(100))
        {
            case < 20:
                store.Add(PageModel.Image(key, (byte)random.Next(1, 255)));
                break;
            case < 24:
                store.Add(PageModel.Truncate(rel, key.Block));
                break;
            case < 26:
                store.Add(PageModel.Drop(rel, xid));
                break;
            case < 28:
                // A copy that has failed is repeated without a drop.
                if (random.Next(3) > 0)
                {
                    store.Add(PageModel.DropDatabase(6));
                }

                if (random.Next(3) > 0 && (store.Store.Base.Remote is null || random.Next(6) == 0))
                {
                    store.Store.Base.Remote?.FetchAsync(new DatabaseId(1663, 5), default).GetAwaiter().GetResult();
                    store.Add(PageModel.CopyDatabase(6, 5));
                }

                break;
            case < 30:
                store.Add(PageModel.ZeroCommitLog(clog + 13));
                break;
            case 30:
                // The counters reach the newest page, or the truncation would look like a wraparound.
                store.Add(PageModel.Commit(xid));
                store.Add(PageModel.TruncateCommitLog(clog));
                break;
            case < 45:
                store.Add(PageModel.Commit(xid));
                break;
            default:
                // Now and then enough for the collector to make an image.
                for (int i = random.Next(15) == 0 ? 35 : 1; i > 0; i--)
                {
                    store.Add(PageModel.Poke(key, random.Next(200), (byte)random.Next(256)));
                }

                break;
        }
    }
}
