using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Packed;

/// <summary>What the kernel reads from the disk for the pages of a store, whose images do not compress.</summary>
public sealed class ReadAheadTests : IDisposable
{
    private const int Pages = 1024, SectorBytes = 512;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-ahead-").FullName;
    private readonly PackedReader _reader = new(PgVersion.Pg17, new PageHeat(1000), longChain: 1000);
    private readonly byte[] _reply = new byte[PageStream.MaxReply];
    private readonly RocksCache _cache;
    private readonly PageStore _store;
    private readonly DiskWaits _waits;

    public ReadAheadTests()
    {
        _cache = new RocksCache(8 << 20) { ReadAhead = new ReadAhead(_folder) };
        _waits = new DiskWaits(_cache.ReadAhead);
        _store = PageStore.Open(Path.Combine(_folder, "pages"), _cache, 32 << 20);
        var random = new Random(3);
        byte[] page = new byte[PageRedo.PageSize];
        for (int block = 0; block < Pages; block++)
        {
            random.NextBytes(page);
            _store.PutImage(Key(block), 100, page);
        }

        _store.Flush();
    }

    [Fact]
    public void Scattered_reads_from_a_file_that_is_partly_cached_bring_no_other_pages()
    {
        ReadScattered();
        DropCache(_folder);

        // Behind two cached pages, the kernel takes a third for a part of a scan.
        Read(501);
        Read(500);
        Read(100);
        Assert.InRange(Read(502), 1, PageRedo.PageSize + Environment.SystemPageSize);
    }

    [Fact]
    public void A_scan_by_a_compute_reads_ahead_again()
    {
        ReadScattered();
        DropCache(_folder);
        Assert.InRange(Read(first: 0, count: 32), 36 * PageRedo.PageSize, long.MaxValue);
    }

    [Fact]
    public void So_does_the_scrub()
    {
        ReadScattered();
        new RowScrub().Slice(_store, mostBytes: 64 << 10, []);
        Assert.False(_cache.ReadAhead!.IsOff);
    }

    [Fact]
    public void Scattered_reads_beside_a_scan_leave_it_on()
    {
        for (int read = 0; read < 20 * ReadAhead.LeastScattered; read++)
        {
            _cache.ReadAhead!.NoteDiskRead();
            Assert.False(_cache.ReadAhead.IsOff);
            Read(first: read % 100 * 4, count: 4);
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Removes the images below a folder from the page cache. The test is skipped where no disk lies under them.</summary>
    internal static void DropCache(string folder)
    {
        foreach (string path in Directory.GetFiles(folder, "*.blob", SearchOption.AllDirectories))
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
            NativeIo.DropCache(file);
            long before = ThreadUsage.SectorsRead;
            RandomAccess.Read(file, new byte[1], RandomAccess.GetLength(file) - 1);
            Assert.SkipWhen(ThreadUsage.SectorsRead == before, "the temporary folder is in memory; set TMPDIR to a folder on a disk");
        }
    }

    private static PageKey Key(int block) => new(new RelFileLocator(1663, 5, 16384), Fork.Main, (uint)block);

    private void ReadScattered()
    {
        for (int read = 0; read < Pages && !_cache.ReadAhead!.IsOff; read++)
        {
            DropCache(_folder);
            Read(read * 37 % Pages);
        }

        Assert.True(_cache.ReadAhead!.IsOff);
    }

    /// <returns>Bytes from the disk.</returns>
    private long Read(int first, int count = 1)
    {
        long before = ThreadUsage.SectorsRead;
        using (_waits.Measure())
        {
            BaseMisses misses = default;
            PageKey[] keys = [.. Enumerable.Range(first, count).Select(Key)];
            _reader.Read(new HotPages.View(_store, 200, 200), hot: null, keys, _reply, ref misses);
        }

        return (ThreadUsage.SectorsRead - before) * SectorBytes;
    }
}
