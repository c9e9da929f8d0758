using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Prefetching;
using Redoubt.Compute.Pages.Shim;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>What is prefetched, and what becomes of reads that wait for it.</summary>
public sealed class PrefetchTests : IDisposable
{
    private readonly PagePath _path = new();
    private readonly TaskCompletionSource _released = new();
    private readonly PrefetchQueue _queue;

    public PrefetchTests() => _queue = NewQueue(() => { });

    [Fact]
    public async Task A_read_of_a_page_on_its_way_waits_and_then_finds_it_in_the_file()
    {
        Hold(pages: 0b0110, thenServes: true);
        var (read, process) = _path.Read(Key(1), 2);
        Assert.True(_queue.TryAwait(read));
        Assert.False(_queue.TryAwait(_path.Read(Key(3)).Request));
        Assert.False(_queue.TryAwait(_path.Read(Key(65)).Request));
        Assert.Equal(0, process.Available);
        _released.SetResult();
        Assert.Equal(ShimConnection.ReadAgain, Receive(process).Status);
        Assert.Equal([1, 2], _path.LocalBlocks());
        Assert.Single(_path.Requests);
        await Wait.UntilAsync("the pages to be counted", () => _path.Metrics.CacheHits.Value == 2);
    }

    [Fact]
    public void Reads_that_wait_are_told_when_storage_fails_and_do_not_wait_again()
    {
        Hold(pages: 0b11, thenServes: false);
        var reads = new[] { _path.Read(Key(0)), _path.Read(Key(1)) };
        Assert.All(reads, read => Assert.True(_queue.TryAwait(read.Request)));
        _released.SetResult();
        Assert.All(reads, read => Assert.Equal(ShimConnection.Unavailable, Receive(read.Process).Status));
        Assert.False(_queue.TryAwait(reads[0].Request));
    }

    [Fact]
    public void A_read_that_waits_is_answered_when_its_page_cannot_be_placed_or_another_reader_has_gone()
    {
        Hold(pages: 1, thenServes: true);
        var (gone, stays) = (_path.Read(Key(0)), _path.Read(Key(0)));
        Assert.True(_queue.TryAwait(gone.Request) && _queue.TryAwait(stays.Request));
        gone.Request.Connection.Socket.Dispose();
        _path.Files.Close();
        _released.SetResult();
        Assert.Equal(ShimConnection.ReadAgain, Receive(stays.Process).Status);
        Assert.False(_queue.TryAwait(stays.Request));
    }

    [Fact]
    public void A_read_that_waits_for_a_job_that_has_not_begun_is_answered_at_a_stop()
    {
        using var queue = NewQueue(_released.Task.Wait);
        queue.Add(Key(0), 1);
        var (read, process) = _path.Read(Key(0));
        Assert.True(queue.TryAwait(read));
        queue.Dispose();
        _released.SetResult();
        Assert.Equal(ShimConnection.Unavailable, Receive(process).Status);
        Assert.False(queue.TryAwait(read));
    }

    [Fact]
    public async Task A_read_does_not_wait_behind_other_pages_of_its_unit_and_its_page_is_not_fetched_twice()
    {
        Hold(pages: 1, thenServes: true);
        _queue.Add(Key(0), 0b1111);
        Assert.False(_queue.TryAwait(_path.Read(Key(2)).Request));
        _released.SetResult();
        await UntilLocalAsync([0, 1, 3]);
    }

    [Fact]
    public void A_read_does_not_wait_while_all_threads_wait_for_other_pages()
    {
        const int threads = 8;
        Hold(pages: 1, thenServes: true);
        for (int unit = 1; unit < threads; unit++)
        {
            _queue.Add(Key(64 * unit), 1);
            Wait.Until("the request", () => _path.Requests.Count > unit);
        }

        _queue.Add(Key(64 * threads), 1);
        Assert.False(_queue.TryAwait(_path.Read(Key(64 * threads)).Request));
    }

    [Fact]
    public void Remote_storage_is_asked_for_twice_as_many_units_at_once_and_no_more()
    {
        Assert.Equal(2 * PrefetchQueue.UnitsFor(isStorageRemote: false), PrefetchQueue.UnitsFor(isStorageRemote: true));
        const int units = 4;
        using var queue = NewQueue(() => { }, units);
        Hold(pages: 1, thenServes: true);
        for (int unit = 1; unit <= units + 1; unit++)
        {
            queue.Add(Key(64 * unit), ulong.MaxValue);
        }

        Wait.Until("the requests", () => _path.Requests.Count == 1 + units);
        Assert.True(queue.TryAwait(_path.Read(Key(64 * units)).Request));
        Assert.False(queue.TryAwait(_path.Read(Key(64 * (units + 1))).Request));
    }

    [Fact]
    public async Task Every_read_that_waits_gets_exactly_one_answer_whatever_else_is_going_on()
    {
        var outcomes = new Random(37);
        _path.Serves = _ =>
        {
            lock (outcomes)
            {
                return outcomes.Next(2) == 0;
            }
        };
        var processes = Enumerable.Range(0, 6).Select(_ => _path.Read(Key(0))).ToList();
        int[] waits = await Task.WhenAll(processes.Select((process, seed) => Task.Factory.StartNew(
            () =>
            {
                var random = new Random(seed);
                int waited = 0;
                for (int i = 0; i < 300; i++)
                {
                    int unit = 64 * random.Next(Blocks / 64), block = random.Next(64);
                    _queue.AddGuess(Key(64 * random.Next(Blocks / 64)), 0xFF);
                    _queue.Add(Key(unit), (1UL << block) | (random.Next(4) == 0 ? ulong.MaxValue : 0));
                    if (_queue.TryAwait(process.Request with { First = Key(unit + block) }))
                    {
                        Assert.True(Receive(process.Process).Status is ShimConnection.ReadAgain or ShimConnection.Unavailable);
                        waited++;
                    }
                }

                return waited;
            },
            TaskCreationOptions.LongRunning)));
        await Wait.UntilAsync("as many answers as reads", () => _path.Metrics.Seconds.Count == waits.Sum());
        Assert.All(processes, process => Assert.Equal(0, process.Process.Available));
        Assert.All(_path.LocalBlocks(), block => Assert.True(_path.Local(block).AsSpan().SequenceEqual(Stored(Key(block)))));
    }

    [Fact]
    public async Task A_scan_is_read_ahead_without_its_marker_and_announced_pages_come_with_it()
    {
        using var prefetcher = new Prefetcher(_queue, () => 1024, () => false);
        var read = _path.Read(Key(224), 16).Request;
        Assert.False(prefetcher.Takes(read));
        Assert.False(prefetcher.Takes(read with { First = Key(510), Count = 4, IsPrefetch = true }));
        await UntilLocalAsync([.. Enumerable.Range(240, 80).Where(block => block != Scans.MarkerSpacing), 510, 511, 512, 513]);
    }

    [Fact]
    public async Task The_neighbours_of_a_miss_come_only_while_there_is_spare_room()
    {
        bool hasSpareRoom = false;
        using var prefetcher = new Prefetcher(_queue, () => 1024, () => hasSpareRoom);
        Assert.False(prefetcher.Takes(_path.Read(Key(100)).Request));
        Assert.False(_queue.TryAwait(_path.Read(Key(101)).Request));
        hasSpareRoom = true;
        Assert.False(prefetcher.Takes(_path.Read(Key(500)).Request));
        await UntilLocalAsync([.. Enumerable.Range(496, 16).Where(block => block != 500)]);
        Assert.Single(_path.Requests);
    }

    public void Dispose()
    {
        _queue.Dispose();
        _released.TrySetResult();
        _path.Dispose();
    }

    private PrefetchQueue NewQueue(Action atThreadStart, int units = 2) => new(
        () =>
        {
            atThreadStart();
            return new HoleFiller(_path.Files, _path.Fetcher);
        },
        units,
        _path.Metrics,
        NullLogger.Instance);

    /// <summary>Asks for pages of the first unit, and returns when storage has the request. It answers when it is released.</summary>
    private void Hold(ulong pages, bool thenServes)
    {
        _path.Serves = _ =>
        {
            _released.Task.Wait();
            return thenServes;
        };
        _queue.Add(Key(0), pages);

        // It blocks, because a delay of the thread pool could outlast the request that is held.
        Wait.Until("the request", () => !_path.Requests.IsEmpty);
    }

    private Task UntilLocalAsync(int[] blocks) => Wait.UntilAsync("the pages", () => _path.LocalBlocks().SequenceEqual(blocks));
}
