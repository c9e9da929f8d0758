using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Pages.Serving;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>The requests that three copies get once they report busy disks.</summary>
public sealed class SpreadRequestTests : IDisposable
{
    private static readonly PageKey[] Keys = [.. Enumerable.Range(0, 24).Select(range => Key(range * ReadSpread.RangeBlocks))];
    private readonly ConcurrentQueue<(int Copy, PageKey[] Keys)> _requests = [];
    private readonly PagePath _path = new();
    private readonly FakeSegment[] _segments;
    private readonly PageSource _source;
    private readonly PageFetcher _fetcher;

    public SpreadRequestTests()
    {
        _segments = [.. Enumerable.Range(0, 3).Select(copy => new FakeSegment(isWell: true) { Answer = keys => Answer(copy, keys) })];

        // What the others have to apply makes a hedge wait as long as it can.
        var targets = _segments.Select((segment, copy) => segment.Target with { Copy = copy, IsWell = true, Behind = 1 << 30 });
        _source = new PageSource(new FixedTargets([.. targets]), timeoutMs: 60_000, _path.Metrics);
        _fetcher = new PageFetcher(_source, freeSpace: null, new GroupRouter(1), _path.Metrics);
    }

    [Fact]
    public void A_request_is_split_between_the_preferred_holders_and_its_pages_keep_their_order()
    {
        Read(Keys);
        Assert.Contains(_requests, request => request.Copy == 0 && request.Keys.Length == Keys.Length);

        ReportBusyDisks();
        Assert.Equal(Keys.SelectMany(Stored), Read(Keys));
        Assert.All(Enumerable.Range(0, 3), copy => Assert.Contains(
            _requests, request => request.Copy == copy && request.Keys.SequenceEqual(Keys.Where(key => HolderOf(key) == copy))));
    }

    [Fact]
    public void Misses_do_not_wait_for_the_disk_of_another_holder()
    {
        ReportBusyDisks();
        var released = new TaskCompletionSource();
        int slow = HolderOf(Keys[0]);
        Array.ForEach(_segments, segment => segment.Answer = keys =>
        {
            (keys.Contains(Keys[0]) ? released.Task : Task.CompletedTask).Wait();
            return (PageStream.Packed, Pack(keys.Select(Stored)));
        });
        var reads = Keys.Select(key => _path.Read(key)).ToList();
        var misses = new Misses(_fetcher, spilled: null, admission: null, new WorkerPool("test"), _path.Metrics, NullLogger.Instance);
        misses.Answer([.. reads.Select(read => read.Request)]);
        Assert.All(reads.Where(read => HolderOf(read.Request.First) != slow), read => AssertServed(read.Process, read.Request.First, 1));
        Assert.False(reads[0].Process.Available > 0);
        released.SetResult();
        AssertServed(reads[0].Process, Keys[0], 1);
    }

    public void Dispose()
    {
        _source.Dispose();
        Array.ForEach(_segments, segment => segment.Dispose());
        _path.Dispose();
    }

    private int HolderOf(PageKey key) => _fetcher.RouteOf(key).Holder;

    private (uint, byte[]) Answer(int copy, PageKey[] keys)
    {
        _requests.Enqueue((copy, keys));
        return (PageStream.Packed, Pack(keys.Select(Stored)));
    }

    private void ReportBusyDisks()
    {
        Array.ForEach(_segments, segment => segment.DiskMs = 20);
        for (int read = 0; read < 300; read++)
        {
            Read(Keys[0]);
        }

        _requests.Clear();
    }

    private byte[] Read(params PageKey[] keys)
    {
        byte[] pages = new byte[keys.Length * Size];
        _fetcher.Get(keys, pages, waits: true);
        return pages;
    }
}
