using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Tests;

public sealed class IdleIteratorsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-rocks-").FullName;
    private readonly RocksCache _cache = new(1 << 20);

    public void Dispose()
    {
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void A_read_sees_all_that_was_written_or_taken_over_before_it()
    {
        using var database = new RocksDb(Path.Combine(_folder, "store"), _cache, 1 << 20, takesFiles: true);
        database.Put([1], [0]);
        Assert.Equal(1, LastKey(database));
        using (var during = database.NewIterator(fillCache: true))
        {
            during.SeekToFirst();
            database.Put([2], [0]);
        }

        Assert.Equal(2, LastKey(database));
        using var file = new SortedFile(Path.Combine(_folder, "rows"), arePacked: false);
        file.Put([3], [0]);
        file.Finish();
        database.Take(file);
        Assert.Equal(3, LastKey(database));
    }

    [Fact]
    public void What_finished_reads_hold_is_let_go()
    {
        const string Versions = "rocksdb.num-live-versions";
        using var database = new RocksDb(_folder, _cache, 1 << 20);
        database.Put([1], [0]);
        Assert.Equal(1, LastKey(database));
        database.Flush();
        Assert.Equal(2, database.GetNumber(Versions));
        database.EndIdleReads();
        Wait.Until("the old version to go", () => database.GetNumber(Versions) == 1);
    }

    private static int LastKey(RocksDb database)
    {
        using var rows = database.NewIterator(fillCache: true);
        rows.SeekForPrev([255]);
        return rows.GetKeySpan()[0];
    }
}
