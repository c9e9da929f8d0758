using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Garbage;

/// <summary>A page store in RocksDB whose rows are written directly, so that it is large at little cost.</summary>
internal sealed class SparseStore : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-garbage-").FullName;
    private readonly RocksCache _cache = new(8 << 20);
    private readonly Collector _collector = new();

    public SparseStore() => Store = PageStore.Open(_folder, _cache, 4 << 20);

    public PageStore Store { get; private set; }

    public ulong End { get; private set; }

    public bool IsAtEnd => _collector.IsAtEnd;

    public double LeastYield { set => _collector.LeastYield = value; }

    public static RelFileLocator Table(uint number) => new(1663, 5, number);

    /// <summary>Bytes that do not compress, and differ for each page.</summary>
    public static byte[] Contents(uint table, int block, int length)
    {
        var bytes = new byte[length];
        new Random(((int)table << 20) + block).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Writes a new image of some pages. A short one cannot be read as a page.</summary>
    public void Write(uint table, int first, int pages, int length = 1)
    {
        using var batch = new WriteBatch();
        byte[] key = new byte[StoreKeys.PageLength], value = new byte[RowValue.ImageLength];
        for (int block = first; block < first + pages; block++)
        {
            StoreKeys.WritePage(key, new PageKey(Table(table), Fork.Main, (uint)block), ++End, 0);
            batch.Put(key, value.AsSpan(0, RowValue.WriteImage(value, length == 1 ? [0] : Contents(table, block, length))));
        }

        batch.Put(StoreKeys.Applied, BitConverter.GetBytes(End));
        Store.Write(batch);
    }

    public void Cut(uint table, byte fork = PageCut.AllForks, uint blocks = 0)
    {
        var key = new byte[StoreKeys.ForkLength];
        StoreKeys.WriteFork(key, StoreKeys.Cut, Table(table), fork, ++End);
        Store.Change(cuts => cuts.With(Table(table), new PageCut(fork, blocks, End)));
        Store.Put(key, BitConverter.GetBytes(blocks));
        Store.Put(StoreKeys.Applied, BitConverter.GetBytes(End));
    }

    /// <summary>By default it goes on until nothing is due below the end.</summary>
    public (long Seen, long Removed) Collect(ulong? horizon = null, ulong[]? pins = null, int rows = int.MaxValue)
    {
        long seen = 0;
        _collector.Observer = (pruned, _) =>
        {
            seen += pruned.Seen;
            Store.Reclaimer!.Note(pruned);
        };
        long removed = _collector.Slice(Store, PgVersion.Pg17, horizon ?? End, pins ?? [], rows, []);
        return (seen, removed);
    }

    public void Reopen()
    {
        Store.Flush();
        Store.Dispose();
        Store = PageStore.Open(_folder, _cache, 4 << 20);
    }

    public void Dispose()
    {
        Store.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
