using System.Buffers.Binary;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Serving;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Reads of several processes that arrive together.</summary>
public sealed class MissesTests
{
    [Fact]
    public void They_share_one_request_and_each_gets_its_own_pages()
    {
        using var path = new PagePath();
        var reads = Answer(path, (Key(500), 1), (Key(7), 8), (Key(500), 1), (PageKey.Slru(Fork.SlruXact, 3), 1), (Key(9), 3));
        Assert.All(reads, read => AssertServed(read.Process, read.Request.First, read.Request.Count));
        Assert.Equal(14, Assert.Single(path.Requests).Length);
        Assert.Equal((5, 14), (path.Metrics.Shared.Value, path.Metrics.Pages.Value));
    }

    [Fact]
    public void A_request_is_for_one_group_and_at_most_64_pages()
    {
        using var path = new PagePath(groups: 3);
        var reads = Answer(path, [.. Enumerable.Range(0, 60).Select(i => (Key((i * 128) + 124), i == 5 ? 32 : 1 + (i % 8)))]);
        Assert.All(reads, read => AssertServed(read.Process, read.Request.First, read.Request.Count));
        Assert.All(path.Requests, keys => Assert.Single(keys.Select(key => path.Fetcher.Router.GroupOf(key)).Distinct()));
        Assert.All(path.Requests, keys => Assert.InRange(keys.Length, 1, PageStream.MaxPages));
        Assert.InRange(path.Requests.Count, 1, reads.Count / 2);
    }

    [Fact]
    public void A_page_that_cannot_be_served_fails_only_its_own_read()
    {
        using var path = new PagePath { Serves = keys => !keys.Contains(Key(21)) };
        var reads = Answer(path, (Key(10), 1), (Key(20), 2), (Key(30), 3));
        AssertServed(reads[0].Process, Key(10), 1);
        Assert.Equal(ShimConnection.Unavailable, Receive(reads[1].Process).Status);
        AssertServed(reads[2].Process, Key(30), 3);
    }

    [Fact]
    public void An_invalid_read_and_a_process_that_has_gone_harm_no_other()
    {
        using var path = new PagePath();
        var (gone, empty, unknown, good) = (path.Read(Key(1)), path.Read(Key(2), count: 0), path.Read(Key(3)), path.Read(Key(4)));
        gone.Process.Dispose();
        NewMisses(path).Answer([gone.Request, empty.Request, unknown.Request with { OtherPath = "base/pgsql_tmp/x" }, good.Request]);
        Assert.Equal(ShimConnection.Invalid, Receive(empty.Process).Status);
        Assert.Equal(ShimConnection.Invalid, Receive(unknown.Process).Status);
        AssertServed(good.Process, Key(4), 1);
    }

    [Fact]
    public void Each_reply_says_whether_a_full_cache_keeps_its_pages()
    {
        using var path = new PagePath();
        var misses = NewMisses(path, new Admission(1 << 30, () => false));
        var reads = new[] { path.Read(Key(1)), path.Read(Key(10), 2), path.Read(Key(1)), path.Read(Key(20)) };
        misses.Answer([.. reads.Select(read => read.Request)]);
        Assert.Equal([false, true, true, false], reads.Select(read => AssertServed(read.Process, read.Request.First, read.Request.Count)));
        misses.Answer([reads[3].Request]);
        Assert.True(AssertServed(reads[3].Process, Key(20), 1));
    }

    [Fact]
    public void A_page_that_a_crash_has_left_stays_in_a_full_cache()
    {
        using var path = new PagePath();
        string crashed = Path.Combine(path.Folder, "crashed"), notes = Path.Combine(path.Folder, "changed");
        byte[] page = [.. new byte[24], .. Enumerable.Repeat((byte)7, Size - 24)];
        NativeFile.CreateZeroed(notes, ChangedPages.LengthFor(128 << 20), Me);
        using var changed = new ChangedPages(notes, epoch: 1);
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), [(Key(0).Rel, Fork.Main)]);
        using var left = path.Fetcher.Left = new LeftPages([Crashed(crashed, [page, page])], PgVersion.Pg17, changed, facts);
        var misses = NewMisses(path, new Admission(1 << 30, () => false));
        var reads = new[] { path.Read(Key(10), 2), path.Read(Key(1)), path.Read(Key(20)), path.Read(Key(0)) };
        misses.Answer([.. reads[..3].Select(read => read.Request)]);
        misses.Answer([reads[3].Request]);
        Assert.Equal([true, true, false, true], reads.Select(read => Receive(read.Process).Keeps));
    }

    [Fact]
    public async Task Through_the_server_every_process_gets_its_own_pages_while_one_read_waits_for_storage()
    {
        using var path = new PagePath();
        var released = new TaskCompletionSource<bool>();
        path.Serves = keys => !keys.Contains(Key(Blocks)) || released.Task.Result;
        string socket = Path.Combine(path.Folder, "agent");
        using var server = new PageServer(socket, Me, path.Fetcher, cache: null, path.Metrics, NullLogger.Instance);
        using var slow = Connect(socket);
        Ask(slow, Blocks, 1);
        await Wait.UntilAsync("the slow read", () => !path.Requests.IsEmpty);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(seed => Task.Factory.StartNew(
            () =>
            {
                var random = new Random(seed);
                using var process = Connect(socket);
                for (int i = 0; i < 40; i++)
                {
                    var (block, count) = (random.Next(Blocks - 32), random.Next(8) == 0 ? 32 : random.Next(1, 3));
                    Ask(process, block, count);
                    AssertServed(process, Key(block), count);
                }
            },
            TaskCreationOptions.LongRunning)));
        released.SetResult(true);

        // On a slow machine the request for it has timed out.
        Assert.True(Receive(slow).Status is 0 or ShimConnection.Unavailable);
    }

    private static Misses NewMisses(PagePath path, Admission? admission = null) =>
        new(path.Fetcher, spilled: null, admission, new WorkerPool("test"), path.Metrics, NullLogger.Instance);

    private static List<(ShimRequest Request, Socket Process)> Answer(PagePath path, params (PageKey First, int Count)[] wanted)
    {
        var reads = wanted.Select(read => path.Read(read.First, read.Count)).ToList();
        NewMisses(path).Answer([.. reads.Select(read => read.Request)]);
        return reads;
    }

    private static Socket Connect(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = 60_000 };
        socket.Connect(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    private static void Ask(Socket process, int block, int count)
    {
        byte[] request = [.. "RDPG"u8, 1, 0, 12, 0, .. new byte[16], .. "base/5/16384"u8];
        BinaryPrimitives.WriteInt32LittleEndian(request.AsSpan(8), block);
        BinaryPrimitives.WriteInt32LittleEndian(request.AsSpan(12), count);
        process.Send(request);
    }
}
