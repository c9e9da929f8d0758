using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Tests;

/// <summary>The check that ends a scrub pass reads the rows that are not pages from the disk.</summary>
public sealed class StoreCheckTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-store-check-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(StoreKeys.Control)]
    [InlineData(StoreKeys.SmallFile)]
    public void Corruption_in_a_row_that_is_not_a_page_is_found_although_its_block_is_cached(byte kind)
    {
        using var cache = new RocksCache(4 << 20);
        using var store = PageStore.Open(_folder, cache, 1 << 20);
        byte[] key = StoreKeys.Versioned(kind, [], 1), value = new byte[1000];
        new Random(1).NextBytes(value);
        store.Put(key, value);
        store.Flush();
        store.CheckFiles();
        Assert.Equal(value, store.Get(key));

        string table = Assert.Single(Directory.GetFiles(_folder, "*.sst"));
        using (var file = File.OpenHandle(table, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, new byte[16], 500);
        }

        Assert.True(StoreCorruptException.SaysStore(Assert.Throws<StoreCorruptException>(store.CheckFiles)));
    }
}
