using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Hosting;

namespace Redoubt.Storage.Tests;

/// <summary>Whoever knocks, however often, and whatever they say or do not say: those who are served go on being served.</summary>
/// <remarks>Alone: threads are counted over the whole process.</remarks>
[Collection(typeof(AloneCollection))]
public sealed class ConnectionLimitTests
{
    private const ulong Epoch = 1;

    /// <summary>For the rehearsal of a snapshot, in which the process connects to itself.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    [Fact]
    public async Task Two_thousand_silent_connections_keep_neither_a_stream_nor_a_newcomer_out()
    {
        await using var volume = await OpenAsync(o => o with { HelloTimeout = TimeSpan.FromMinutes(10) });
        await using var frames = new TestWriter(volume, Epoch);
        using var stream = RawStream.OpenLog(volume, Epoch);
        int threads = ThreadsNamed("stream");
        var silent = new List<Socket>();
        for (int i = 0; i < 2_000; i++)
        {
            silent.Add(RawStream.Connect(volume));
            if (i % 100 == 0)
            {
                stream.Send(RawStream.Batch(frames.Frame([1])));
                Assert.Equal(frames.End, RawStream.Acked(stream, frames.End));
            }
        }

        Assert.Equal(threads, ThreadsNamed("stream"));
        using var newcomer = RawStream.OpenLog(volume, Epoch);
        newcomer.Send(RawStream.Batch(frames.Frame([2])));
        Assert.Equal(frames.End, RawStream.Acked(newcomer, frames.End));
        Assert.Equal(frames.End, (await volume.StateAsync(0)).Scl);
        await TestVolume.Until(
            () => Task.FromResult(volume.Server(0).Metrics.RefusedFor(Refusals.Crowded) >= 2_000 - 256), "all but 256 are closed");
        silent.ForEach(s => s.Dispose());
    }

    [Fact]
    public async Task Who_does_not_say_who_it_is_in_time_is_closed()
    {
        await using var volume = await OpenAsync(o => o with { HelloTimeout = TimeSpan.FromSeconds(1), RehearseAfter = Never });
        var metrics = volume.Server(0).Metrics;
        var patience = TimeSpan.FromSeconds(10);
        double before = metrics.RefusedFor(Refusals.Silent); // the volume's own first call may have come too late
        byte[] hello = new StreamHello(LogStream.Magic, volume.Volume, 0, Epoch).Encode();
        byte[] preface = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0];
        byte[][] beginnings = [[], hello[..1], hello[..3], hello[..4], hello[..8], hello[..^1], preface[..2], preface[..10], preface];
        var sockets = beginnings.Select(bytes =>
        {
            var socket = RawStream.Connect(volume);
            socket.Send(bytes);
            return socket;
        }).ToList();

        // A byte now and then buys no time.
        using var dripping = RawStream.Connect(volume);
        var drip = Task.Run(async () =>
        {
            try
            {
                foreach (byte b in hello)
                {
                    dripping.Send([b]);
                    await Task.Delay(200);
                }
            }
            catch (SocketException)
            {
                // It was closed.
            }
        });
        foreach (var (socket, bytes) in sockets.Zip(beginnings))
        {
            Assert.True(RawStream.IsClosed(socket, patience), $"after {Convert.ToHexString(bytes)} it stayed open");
            socket.Dispose();
        }

        Assert.True(RawStream.IsClosed(dripping, patience));
        await drip;
        await TestVolume.Until(() => Task.FromResult(metrics.RefusedFor(Refusals.Silent) - before > beginnings.Length), "all are counted");
        Assert.Equal(beginnings.Length + 1, metrics.RefusedFor(Refusals.Silent) - before);
    }

    [Fact]
    public async Task Where_no_thread_can_be_started_one_connection_is_refused_and_the_others_go_on()
    {
        await using var volume = await OpenAsync();
        await using var frames = new TestWriter(volume, Epoch);
        using var stream = RawStream.OpenLog(volume, Epoch);
        var usual = volume.Server(0).Streams.StartThread;
        volume.Server(0).Streams.StartThread = _ => throw new OutOfMemoryException("Unable to start thread");
        foreach (uint magic in new[] { LogStream.Magic, PageStream.Magic })
        {
            using var refused = RawStream.Connect(volume);
            refused.Send(new StreamHello(magic, volume.Volume, 0, Epoch).Encode());
            Assert.True(RawStream.IsClosed(refused));
        }

        Assert.Equal(2, volume.Server(0).Metrics.RefusedFor(Refusals.Thread));
        stream.Send(RawStream.Batch(frames.Frame([1])));
        Assert.Equal(frames.End, RawStream.Acked(stream, frames.End));
        volume.Server(0).Streams.StartThread = usual;
        using var served = RawStream.OpenLog(volume, Epoch);
    }

    [Fact]
    public async Task No_more_connections_are_served_than_may_be_and_one_that_ends_makes_room()
    {
        await using var volume = await OpenAsync(o => o with { MaxConnections = 4, RehearseAfter = Never });
        var streams = new List<Socket>();
        while (streams.Count < 3)
        {
            streams.Add(RawStream.OpenLog(volume, Epoch)); // the volume's gRPC channel is the fourth
        }

        using var refused = RawStream.Connect(volume);
        refused.Send(new StreamHello(LogStream.Magic, volume.Volume, 0, Epoch).Encode());
        Assert.True(RawStream.IsClosed(refused));
        using var another = GrpcChannel.ForAddress(volume.Server(0).GrpcEndpoint);
        var error = await Assert.ThrowsAsync<RpcException>(async () => await new SegmentService.SegmentServiceClient(another).GetStateAsync(volume.Id()));
        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Equal(2, volume.Server(0).Metrics.RefusedFor(Refusals.Full));
        streams[0].Dispose();
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Streams.Channels.Count == 2), "the stream's thread ends");
        using var served = RawStream.OpenLog(volume, Epoch);
        streams.ForEach(s => s.Dispose());
    }

    [Fact]
    public async Task A_log_stream_that_carries_nothing_ends_and_one_with_heartbeats_does_not()
    {
        await using var volume = await OpenAsync(o => o with { LogSilence = TimeSpan.FromSeconds(2) });

        // The older one would end first. Its beats need no thread of the pool, and the kernel takes them while the server has no CPU.
        using var beating = RawStream.OpenLog(volume, Epoch);
        using var silent = RawStream.OpenLog(volume, Epoch);
        Wait.Until("one stream to end", () => beating.Send(RawStream.Batch([])) > 0 && volume.Server(0).Streams.Channels.Count == 1);
        Assert.True(RawStream.IsClosed(silent));
        await using var frames = new TestWriter(volume, Epoch);
        beating.Send(RawStream.Batch(frames.Frame([1])));
        Assert.Equal(frames.End, RawStream.Acked(beating, frames.End));
    }

    [Fact]
    public async Task A_peer_that_vanishes_without_a_word_is_found_out_by_the_kernel()
    {
        await using var volume = await OpenAsync();
        using var log = RawStream.OpenLog(volume, Epoch);
        using var page = RawStream.Connect(volume);
        page.Send(new StreamHello(PageStream.Magic, volume.Volume, 0, Epoch).Encode());
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Streams.Channels.Count == 2), "both streams are served");
        foreach (var socket in volume.Server(0).Streams.Channels.Select(c => c.Socket))
        {
            await TestVolume.Until(() => Task.FromResult(LivenessOf(socket) == (1, 10, 5, 4, TcpLiveness.DeadAfterSeconds * 1000)), "keepalive is on");
        }
    }

    [Fact]
    public async Task A_crowd_on_the_status_port_hides_no_status()
    {
        await using var volume = await OpenAsync();
        var crowd = Enumerable.Range(0, 500).Select(_ => RawStream.Connect(volume.Server(0).HttpEndpoint.Port)).ToList();
        using var http = new HttpClient();
        Assert.Contains("storage-0", await http.GetStringAsync(new Uri(volume.Server(0).HttpEndpoint, "status")), StringComparison.Ordinal);
        Assert.Contains("redoubt_storage_connections_refused_total", await http.GetStringAsync(new Uri(volume.Server(0).HttpEndpoint, "metrics")), StringComparison.Ordinal);

        // Each takes its place on a thread of the pool, so their order is only roughly that of their arrival.
        await Wait.UntilAsync(
            "an early one to be closed", () => crowd[..20].Exists(s => s.Poll(0, SelectMode.SelectRead) && RawStream.IsClosed(s)));
        crowd.ForEach(s => s.Dispose());
    }

    [Fact]
    public async Task A_read_does_not_move_the_vdl()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.OpenAsync([0]);
        await writer.SendAsync([0], writer.Frame([1]));
        await writer.UntilAcked([0], writer.End);
        using var enough = new CancellationTokenSource();
        var request = new GetPagesRequest { Segment = volume.Id(), Epoch = Epoch, ReadPoint = writer.End, CompleteAt = writer.End };
        var reading = volume.Client(0).GetPagesAsync(request, cancellationToken: enough.Token).ResponseAsync;
        var segment = volume.Server(0).Host.Segments[0];
        await Wait.UntilAsync("the read to wait", () => segment.IsApplyAwaited || reading.IsCompleted);
        segment.ApplySome();
        await enough.CancelAsync();
        await Assert.ThrowsAsync<RpcException>(() => reading);
        var state = await volume.StateAsync(0);
        Assert.Equal((0UL, 0UL), (state.Vdl, state.Applied));
        request.ReadPoint = ulong.MaxValue;
        request.CompleteAt = 0;
        await volume.Client(0).GetPagesAsync(request);
        Assert.Equal(0UL, (await volume.StateAsync(0)).Vdl);
    }

    private static int ThreadsNamed(string part) => Directory.GetDirectories("/proc/self/task").Count(thread =>
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm")).Contains(part, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false; // it has ended
        }
    });

    private static (int On, int Time, int Interval, int Count, int UserTimeoutMs) LivenessOf(Socket socket)
    {
        Span<byte> milliseconds = stackalloc byte[4];
        socket.GetRawSocketOption(6, TcpLiveness.UserTimeoutOption, milliseconds);
        return (
            (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!,
            (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime)!,
            (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval)!,
            (int)socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount)!,
            BitConverter.ToInt32(milliseconds));
    }

    private static async Task<TestVolume> OpenAsync(Func<StorageOptions, StorageOptions>? change = null)
    {
        var volume = await TestVolume.StartAsync(1, change: change);
        await using var writer = new TestWriter(volume, Epoch);
        await writer.GrantAsync(0);
        return volume;
    }
}
