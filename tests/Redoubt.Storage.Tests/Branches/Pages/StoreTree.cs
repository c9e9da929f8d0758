using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>The page stores of a root and its branches in one process, in RocksDB.</summary>
internal sealed class StoreTree : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-tree-").FullName;
    private int _made;

    /// <param name="source">What the root is restored from; null: it begins empty.</param>
    public StoreTree(TestSource? source = null) => (Source, Root) = (source, Add(null, source));

    public TestSource? Source { get; }

    public RocksCache Cache { get; } = new(8 << 20);

    public HotPages Hot { get; } = new(4 << 20);

    public TestStore Root { get; }

    /// <summary>Parents before their children.</summary>
    public List<TestStore> Stores { get; } = [];

    /// <summary>A branch of a store as it is now.</summary>
    public TestStore Branch(TestStore parent) => Add(parent.Pin());

    /// <summary>A branch at a pin; null: the root.</summary>
    public TestStore Add(TestPin? pin, TestSource? source = null)
    {
        Stores.Add(new TestStore(this, Path.Combine(_folder, $"store-{_made++}"), pin, source));
        return Stores[^1];
    }

    public void Dispose()
    {
        Stores.ForEach(s => s.Dispose());
        Cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
