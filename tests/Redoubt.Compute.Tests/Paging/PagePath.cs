using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using Prometheus;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>The agent's page path without PostgreSQL: a table of holes, and a segment whose pages name themselves.</summary>
internal sealed class PagePath : IDisposable
{
    public const int Blocks = 1024;
    public const string TableName = "base/5/16384";
    public const int Size = PageRedo.PageSize;
    public static readonly FileId Table = FileId.Of(TableName);
    public static readonly OsAccount Me = new("me", 0, 0, MustChange: false);
    private readonly FakeSegment _segment = new(isWell: true);
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly List<Socket> _sockets = [];
    private readonly PageSource _source;

    public PagePath(int groups = 1)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(TableFile)!);
        NativeFile.CreateSparse(TableFile, Blocks * Size, Me);
        NativeFile.CreateZeroed(Path.Combine(Folder, "cache"), CachePage.Length, Me);
        NativeFile.CreateZeroed(Path.Combine(Folder, "locks"), 4096, Me);
        var (page, locks) = (new CachePage(Path.Combine(Folder, "cache")), new FileLocks(Path.Combine(Folder, "locks")));
        Files = new CacheFiles(Folder, PgVersion.Pg17, page, locks, PageMap.Create(Path.Combine(Folder, "map"), 1 << 30, Me));
        Files.Map.SetLength(TableName, Blocks * Size);
        _segment.Answer = keys =>
        {
            Requests.Enqueue(keys);
            return Serves(keys) ? (PageStream.Packed, Pack(keys.Select(Stored))) : (PageStream.Refused, "damaged"u8.ToArray());
        };
        _source = new PageSource(new FixedTargets(_segment.Target), timeoutMs: 1, Metrics);
        Fetcher = new PageFetcher(_source, freeSpace: null, new GroupRouter(groups), Metrics);
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(Folder, "pairs")));
        _listener.Listen();
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("redoubt-paging-").FullName;

    public string TableFile => Path.Combine(Folder, TableName);

    public PageMetrics Metrics { get; } = NewMetrics();

    public CacheFiles Files { get; }

    public PageFetcher Fetcher { get; }

    /// <summary>What the segment was asked.</summary>
    public ConcurrentQueue<PageKey[]> Requests { get; } = new();

    /// <summary>Runs while a request is under way; false refuses it.</summary>
    public Func<PageKey[], bool> Serves { get; set; } = _ => true;

    public static PageMetrics NewMetrics() => new(Prometheus.Metrics.WithCustomRegistry(Prometheus.Metrics.NewCustomRegistry()));

    public static PageKey Key(long block) => new(new RelFileLocator(1663, 5, 16384), Fork.Main, (uint)block);

    /// <summary>An empty heap page that holds its key.</summary>
    public static byte[] Stored(PageKey key)
    {
        byte[] page = new byte[Size];
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(12), 24); // pd_lower
        key.Write(page.AsSpan(100));
        return page;
    }

    /// <summary>The body of a packed reply.</summary>
    public static byte[] Pack(IEnumerable<byte[]> pages) => [.. pages.SelectMany(page =>
    {
        byte[] packed = new byte[PageStream.MostPackedBytes];
        return packed[..PageStream.WritePackedPrefix(packed, PackedPage.Pack(page, packed.AsSpan(PageStream.PackedPrefixLength)))];
    })];

    /// <summary>Blocks until there is something to read, or the agent has closed the connection.</summary>
    public static void AwaitReply(Socket process) => Wait.Until("a reply", () => process.Poll(100_000, SelectMode.SelectRead));

    /// <summary>Takes a reply as pgshim does.</summary>
    public static (uint Status, bool Keeps, byte[] Pages) Receive(Socket process)
    {
        AwaitReply(process);
        using var stream = new NetworkStream(process);
        byte[] header = new byte[ShimConnection.ReplyLength];
        stream.ReadExactly(header);
        byte[] pages = new byte[BinaryPrimitives.ReadUInt16LittleEndian(header.AsSpan(4)) * Size];
        stream.ReadExactly(pages);
        return (BinaryPrimitives.ReadUInt32LittleEndian(header), header[6] == 0, pages);
    }

    /// <summary>Asserts that a process gets these pages, and returns whether it is to keep them.</summary>
    public static bool AssertServed(Socket process, PageKey first, int count)
    {
        var (status, keeps, pages) = Receive(process);
        Assert.Equal(0u, status);
        Assert.Equal(count * Size, pages.Length);
        Assert.All(
            Enumerable.Range(0, count),
            i => Assert.True(pages.AsSpan(i * Size, Size).SequenceEqual(Stored(first with { Block = first.Block + (uint)i }))));
        return keeps;
    }

    /// <summary>A read by a new process, and that process's end of its connection.</summary>
    public (ShimRequest Request, Socket Process) Read(PageKey first, int count = 1)
    {
        var process = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = 60_000 };
        process.Connect(_listener.LocalEndPoint!);
        var agent = _listener.Accept();
        _sockets.AddRange(process, agent);
        return (new ShimRequest(new ShimConnection(agent), IsPrefetch: false, first, count, null, Stopwatch.GetTimestamp()), process);
    }

    /// <summary>A directory of a crashed run, in which these pages of the table were local.</summary>
    public static LeftFolder Crashed(string folder, IEnumerable<byte[]> pages, ulong written = 1_000)
    {
        byte[] all = [.. pages.SelectMany(page => page)];
        Directory.CreateDirectory(Path.Combine(folder, "base/5"));
        File.WriteAllBytes(Path.Combine(folder, TableName), all);
        using var map = PageMap.Create(Path.Combine(folder, "map"), 0, Me);
        map.Pin(Table, 0, all);
        var left = new LeftFolder(folder, End: 1_000, written);
        left.Save(SavedMap.Of(map, withFiles: false));
        return left;
    }

    public List<int> LocalBlocks() => [.. Enumerable.Range(0, Blocks).Where(block => Files.Map.SumOf(Table, block) != PageSum.Absent)];

    /// <summary>Keeps pages as pgshim does.</summary>
    public void Write(int block, ReadOnlySpan<byte> pages)
    {
        using var file = File.OpenHandle(TableFile, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, pages, block * (long)Size);
        Files.Map.Pin(Table, block, pages);
    }

    /// <summary>Drops a written page as pgshim does.</summary>
    public void Drop(int block, ulong lsn = 0, bool isVisible = false)
    {
        using var hold = Files.Map.Enter(Table, (uint)(block / PageMap.ChunkPages));
        hold.Create().Dropped = lsn;
        hold.Entry.Visible = (ushort)(isVisible ? 1 << (block % PageMap.ChunkPages) : 0);
        hold.Evict((ushort)(1 << (block % PageMap.ChunkPages)));
    }

    public byte[] Local(int block)
    {
        byte[] page = new byte[Size];
        using var file = File.OpenHandle(TableFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        Assert.True(Files.Map.TryRead(file, Table, block, page));
        return page;
    }

    public void Dispose()
    {
        Files.Close();
        _source.Dispose();
        _segment.Dispose();
        _sockets.ForEach(socket => socket.Dispose());
        _listener.Dispose();
        Files.Page.Dispose();
        Files.Locks.Dispose();
        Files.Map.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
