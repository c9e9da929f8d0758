using Redoubt.Compute.Pages;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Which reads cost a new connection, and so a TLS handshake.</summary>
public sealed class PageConnectionsTests : IDisposable
{
    private readonly FakeSegment _segment = new(isWell: true, tls: true);
    private readonly PageConnections _connections = new();

    [Fact]
    public void A_stream_that_lost_a_race_serves_again_after_its_late_answer_which_nobody_gets()
    {
        var released = new TaskCompletionSource();
        _segment.Answer = keys =>
        {
            released.Task.Wait();
            return (PageStream.Packed, PagePath.Pack(keys.Select(PagePath.Stored)));
        };
        var late = Ask(block: 1);
        Connect(late);
        _connections.Return(_segment.Segment, late);
        using var other = Ask(block: 2);
        Assert.NotSame(late, other);

        released.SetResult();
        Wait.Until("the late answer", () => IsReady(late) && late.HasAnswer());
        using var again = Ask(block: 3);
        Assert.Same(late, again);
        Assert.Equal(PagePath.Stored(PagePath.Key(3)), Receive(again));
    }

    [Fact]
    public void A_handshake_that_lost_a_race_is_finished_by_the_next_read()
    {
        _segment.Answer = keys => (PageStream.Packed, PagePath.Pack(keys.Select(PagePath.Stored)));
        PageConnection? resumed = null;

        // On a machine that stalls for seconds, the handshake is too old, and the test tries another.
        Wait.Until("a handshake is resumed", () =>
        {
            resumed?.Dispose();
            var begun = Ask(block: 1);
            Wait.Until("the connection", () => IsReady(begun));
            Assert.False(begun.TryConnect());
            _connections.Return(_segment.Segment, begun);
            return (resumed = Ask(block: 2)) == begun;
        });
        using var connection = resumed!;
        Connect(connection);
        Assert.Equal(PagePath.Stored(PagePath.Key(2)), Receive(connection));
    }

    [Fact]
    public void The_streams_of_thirty_two_reads_at_a_time_stay_open()
    {
        using var plain = new FakeSegment(isWell: true);
        for (int round = 0; round < 2; round++)
        {
            var reads = Enumerable.Range(0, 32).Select(block => Ask(block, plain)).ToList();
            reads.ForEach(Connect);
            reads.ForEach(read => Receive(read));
            reads.ForEach(read => _connections.Return(plain.Segment, read));
        }

        Assert.Equal(32, plain.Accepted);
    }

    public void Dispose()
    {
        _connections.Dispose();
        _segment.Dispose();
    }

    private static bool IsReady(PageConnection connection) =>
        NativePoll.Wait([new PollFd { Fd = connection.Descriptor, Events = connection.Events }], timeoutMs: 100) > 0;

    private static void Connect(PageConnection connection) =>
        Wait.Until("the handshake", () => !connection.IsConnecting || (IsReady(connection) && connection.TryConnect()));

    private static byte[] Receive(PageConnection connection)
    {
        byte[] page = new byte[PageRedo.PageSize];
        Wait.Until("an answer", () => IsReady(connection) && connection.HasAnswer());
        connection.Receive(page);
        return page;
    }

    private PageConnection Ask(int block, FakeSegment? segment = null)
    {
        byte[] key = new byte[PageKey.EncodedLength];
        PagePath.Key(block).Write(key);
        var connection = _connections.Rent((segment ?? _segment).Segment, epoch: 1);
        connection.Ask(epoch: 1, new GroupPosition(8, 8), key, default);
        return connection;
    }
}
