using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Prometheus;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>Page reads while segments are silent, refuse, or are on machines that have gone.</summary>
/// <remarks>Upper limits count on the <see cref="FairClock"/>. Beside other tests it would run too slowly to show a timeout that was waited for.</remarks>
public sealed class PageSourceTests
{
    [Theory, Exclusive]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_segments_that_died_together_cost_a_read_seconds_at_most(bool gone)
    {
        using var first = new FakeSegment(hasGone: gone);
        using var second = new FakeSegment(hasGone: gone);
        using var well = new FakeSegment(isWell: true);
        var began = FairClock.Now;
        Assert.True(Read(30_000, first, second, well).All(b => b == 42));
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 5);
    }

    [Fact, Exclusive]
    public void One_segment_whose_machine_has_gone_costs_a_read_no_second()
    {
        using var gone = new FakeSegment(hasGone: true);
        using var well = new FakeSegment(isWell: true);
        var began = FairClock.Now;
        Assert.True(Read(30_000, gone, well).All(b => b == 42));
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 0.9);
    }

    /// <summary>After a handshake the server sends session tickets: they make the socket readable and are no answer.</summary>
    [Fact, Exclusive]
    public void One_segment_that_is_silent_after_the_handshake_costs_a_read_no_second()
    {
        using var silent = new FakeSegment(tls: true);
        using var well = new FakeSegment(isWell: true, tls: true);
        Read(30_000, well);
        var began = FairClock.Now;
        Assert.True(Read(30_000, silent, well).All(b => b == 42));
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 1.5);
    }

    [Fact]
    public void Segments_that_refuse_are_passed_over_and_without_any_the_read_ends_in_time()
    {
        var refusing = new FakeSegment();
        refusing.Dispose();
        using var well = new FakeSegment(isWell: true);
        Assert.True(Read(30_000, refusing, well).All(b => b == 42));
        using var gone = new FakeSegment(hasGone: true);
        var (began, clock) = (FairClock.Now, Stopwatch.StartNew());
        var failed = Assert.Throws<PageUnavailableException>(() => Read(1_500, refusing, gone));
        Assert.Contains("no connection within", failed.Message, StringComparison.Ordinal);
        Assert.InRange(clock.Elapsed.TotalSeconds, 1, double.MaxValue);
        Assert.InRange((FairClock.Now - began).TotalSeconds, 0, 10);
    }

    [Fact, Exclusive]
    public void A_dial_tries_the_next_address_and_gives_up_in_time()
    {
        using var well = new FakeSegment(isWell: true);
        using var gone = new FakeSegment(hasGone: true);
        var refused = new IPEndPoint(IPAddress.IPv6Loopback, well.EndPoint.Port);
        var hello = new StreamHello(PageStream.Magic, "volume", 0, 1);
        using (var dial = new StreamDial([refused, well.EndPoint], hello, 1_000, null))
        {
            using var channel = dial.Finish(5_000);
            var socket = channel.Socket;
            Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
            Assert.Equal(TcpLiveness.IdleSeconds, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
            Span<byte> milliseconds = stackalloc byte[4];
            socket.GetRawSocketOption(6, TcpLiveness.UserTimeoutOption, milliseconds);
            Assert.Equal(TcpLiveness.DeadAfterSeconds * 1000, BitConverter.ToInt32(milliseconds));
        }

        using (var dial = new StreamDial([gone.EndPoint], hello, 1_000, null))
        {
            var (began, clock) = (FairClock.Now, Stopwatch.StartNew());
            Assert.Equal(SocketError.TimedOut, Assert.Throws<SocketException>(() => dial.Finish(300)).SocketErrorCode);
            Assert.InRange(clock.ElapsedMilliseconds, 250, long.MaxValue);
            Assert.InRange((FairClock.Now - began).TotalMilliseconds, 0, 2_000);
        }

        Assert.Throws<SocketException>(() =>
        {
            using var dial = new StreamDial([refused], hello, 1_000, null);
            dial.Finish(5_000);
        });
    }

    [Fact]
    public async Task Streams_that_were_opened_ahead_serve_the_next_source_but_only_for_the_same_run_of_storage()
    {
        using FakeSegment well = new(isWell: true, tls: true), behind = new(isWell: true);
        var metrics = new PageMetrics(Metrics.WithCustomRegistry(Metrics.NewCustomRegistry()));
        PageConnections connections;
        using (var replica = new PageSource(new FixedTargets(behind.Target with { Behind = 1 }, well.Target), 30_000, metrics))
        {
            await replica.ConnectAsync(TimeSpan.Zero);
            connections = replica.TakeConnections();
        }

        Assert.Equal((1, 0), (well.Accepted, behind.Accepted));
        var segment = new GrpcSegment(well.Segment.Process, well.Segment.Id.Volume, 0, VolumeShape.ForCopies(1), PgVersion.Pg17, "primary");
        using var primary = new PageSource(new FixedTargets(well.Target with { Segment = segment }), 30_000, metrics, connections);
        byte[] keys = new byte[PageKey.EncodedLength], page = new byte[PageRedo.PageSize];
        new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0).Write(keys);
        primary.Get(0, keys, page);
        Assert.Equal((42, 1), (page[0], well.Accepted));

        segment.Run = 7;
        primary.Get(0, keys, page);
        Assert.Equal(2, well.Accepted);
    }

    private static byte[] Read(int timeoutMs, params FakeSegment[] segments)
    {
        using var source = new PageSource(
            new FixedTargets([.. segments.Select(s => s.Target)]), timeoutMs, new PageMetrics(Metrics.WithCustomRegistry(Metrics.NewCustomRegistry())));
        byte[] keys = new byte[PageKey.EncodedLength], page = new byte[PageRedo.PageSize];
        new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0).Write(keys);
        source.Get(0, keys, page);
        return page;
    }
}
