using Microsoft.Extensions.Logging.Abstractions;
using Prometheus;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Replica;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Pages that come to a replica's files before the records that change them; storage has pages of 42s.</summary>
public sealed class ReplayPagesTests : IDisposable
{
    private const int Blocks = 100;
    private const int Written = 7;
    private static readonly FileId Id = FileId.Of("base/5/16384");
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-replay-").FullName;
    private readonly string _file;
    private readonly FakeSegment _storage = new(isWell: true);
    private readonly PageMetrics _metrics = new(Metrics.WithCustomRegistry(Metrics.NewCustomRegistry()));
    private readonly CachePage _cache;
    private readonly FileLocks _locks;
    private readonly PageMap _map;
    private readonly PageSource _source;
    private readonly ReplayPages _pages;

    public ReplayPagesTests()
    {
        var me = new OsAccount("me", 0, 0, MustChange: false);
        Directory.CreateDirectory(Path.Combine(_folder, "base/5"));
        _file = Path.Combine(_folder, "base/5/16384");
        NativeFile.CreateSparse(_file, Blocks * PageRedo.PageSize, me);
        using (var file = File.OpenHandle(_file, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, Page(1), Written * PageRedo.PageSize);
        }

        NativeFile.CreateZeroed(Path.Combine(_folder, "cache"), CachePage.Length, me);
        NativeFile.CreateZeroed(Path.Combine(_folder, "locks"), 4096, me);
        _cache = new CachePage(Path.Combine(_folder, "cache"));
        _locks = new FileLocks(Path.Combine(_folder, "locks"));
        _map = PageMap.Create(Path.Combine(_folder, "map"), 0, me);
        _map.Pin(Id, Written, Page(1));
        _source = new PageSource(new FixedTargets(_storage.Target), timeoutMs: 10_000, _metrics);
        var files = new CacheFiles(_folder, PgVersion.Pg17, _cache, _locks, _map);
        var fetcher = new PageFetcher(_source, freeSpace: null, new GroupRouter(1), _metrics);
        _pages = new ReplayPages(new HoleFiller(files, fetcher), NullLogger.Instance);
    }

    [Fact]
    public void Holes_are_filled_and_nothing_else_is_touched()
    {
        Fetch([.. Enumerable.Range(0, 70), 3, Blocks, Blocks + 5]);
        Assert.Equal(69, _metrics.Prefetched.Value);
        Assert.All(Enumerable.Range(0, 70), block => Assert.Equal(Page(block == Written ? (byte)1 : (byte)42), Read(block)));
        Assert.Equal(Blocks * PageRedo.PageSize, new FileInfo(_file).Length);
        Assert.Equal(PageSum.Absent, _map.SumOf(Id, 70));

        // They are known to be there, until they are evicted.
        Fetch([1, 2, 3]);
        Assert.Equal(69, _metrics.Prefetched.Value);
        Evict(block: 2);
        Fetch([1, 2, 3]);
        Assert.Equal(70, _metrics.Prefetched.Value);
        Assert.Equal(Page(42), Read(2));
    }

    [Fact]
    public void Without_room_or_a_file_the_pages_are_left_to_who_replays()
    {
        _cache.AddRoom(-_cache.Room);
        Fetch([0]);
        Assert.Equal(new byte[PageRedo.PageSize], Read(0));
        _cache.AddRoom(1 << 20);
        File.Delete(_file);
        _pages.Expect(new PageKey(Table with { RelNumber = 99 }, Fork.Main, 0));
        _pages.Expect(new PageKey(Table, Fork.Main, 1));
        _pages.Fetch();
        Assert.False(File.Exists(_file));
    }

    [Fact]
    public void More_files_than_are_kept_open_are_filled_at_once_and_one_after_the_other()
    {
        const int files = 600;
        for (uint i = 1; i <= files; i++)
        {
            NativeFile.CreateSparse(Path.Combine(_folder, $"base/5/{i}"), PageRedo.PageSize, new OsAccount("me", 0, 0, MustChange: false));
            _pages.Expect(new PageKey(Table with { RelNumber = i }, Fork.Main, 0));
            if (i > files / 2)
            {
                _pages.Fetch();
            }
        }

        Assert.All(Enumerable.Range(1, files), i => Assert.Equal(Page(42), File.ReadAllBytes(Path.Combine(_folder, $"base/5/{i}"))));
    }

    /// <summary>PostgreSQL's processes read without the file's lock.</summary>
    [Fact]
    public async Task Who_reads_a_page_while_it_is_written_has_all_of_it()
    {
        const int half = PageRedo.PageSize / 2;
        Fetch([0]);
        using var file = File.OpenHandle(_file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        _locks.Enter(Id.Low);
        RandomAccess.Write(file, Page((byte)'x').AsSpan(half), 0);
        var reading = Tool.RunAsync("head", ["-c", $"{PageRedo.PageSize}", "base/5/16384"], _folder, new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = await PgShim.EnsureAsync(TestContext.Current.CancellationToken),
            ["REDOUBT_SHIM_SOCKET"] = "nobody",
            ["REDOUBT_SHIM_LOCKS"] = Path.Combine(_folder, "locks"),
            ["REDOUBT_SHIM_MAP"] = Path.Combine(_folder, "map"),
            ["REDOUBT_SHIM_CACHE"] = Path.Combine(_folder, "cache"),
        });
        Assert.NotSame(reading, await Task.WhenAny(reading, Task.Delay(1_000)));
        RandomAccess.Write(file, Page((byte)'x').AsSpan(half), half);
        _map.Pin(Id, 0, Page((byte)'x'));
        _locks.Exit(Id.Low);
        var read = await reading;
        Assert.Equal("", read.Error);
        Assert.Equal(new string('x', PageRedo.PageSize), read.Output);
    }

    public void Dispose()
    {
        _pages.Dispose();
        _source.Dispose();
        _cache.Dispose();
        _locks.Dispose();
        _map.Dispose();
        _storage.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static byte[] Page(byte value) => [.. Enumerable.Repeat(value, PageRedo.PageSize)];

    private void Fetch(int[] blocks)
    {
        foreach (int block in blocks)
        {
            _pages.Expect(new PageKey(Table, Fork.Main, (uint)block));
        }

        _pages.Fetch();
    }

    private byte[] Read(int block)
    {
        byte[] page = new byte[PageRedo.PageSize];
        using var file = File.OpenHandle(_file);
        Assert.Equal(page.Length, RandomAccess.Read(file, page, block * (long)PageRedo.PageSize));
        return page;
    }

    private void Evict(int block)
    {
        using var hold = _map.Enter(Id, (uint)(block / PageMap.ChunkPages));
        hold.Evict((ushort)(1 << (block % PageMap.ChunkPages)));
    }
}
