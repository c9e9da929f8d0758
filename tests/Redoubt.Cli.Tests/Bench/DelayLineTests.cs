using System.Net;
using System.Net.Sockets;
using Redoubt.Local.Children;
using Redoubt.Local.Zones;
using Redoubt.Tools.Bench.Zones;

namespace Redoubt.Cli.Tests.Bench;

/// <summary>The link between two zones delays bytes, and otherwise behaves as a connection does.</summary>
public sealed class DelayLineTests : IDisposable
{
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _deadline = new(Wait.Patience);

    public DelayLineTests() => _server.Start();

    private int Port => ((IPEndPoint)_server.LocalEndpoint).Port;

    [Fact]
    public void No_round_trip_is_shorter_than_the_delay()
    {
        using var zones = new ZoneNetwork(TimeSpan.FromMilliseconds(30));

        Assert.True(zones.EndProbe() is { Count: > 0, MedianMs: >= 30 });
        Assert.Equal(Port, zones.Links.Route("b", "b", Port));
        Assert.NotEqual(Port, zones.Links.Route("a", "b", Port));
    }

    [Fact]
    public async Task Bytes_arrive_whole_and_in_order_and_each_direction_ends_by_itself()
    {
        byte[] sent = new byte[32 << 20];
        new Random(1).NextBytes(sent);
        using var line = new DelayLine(TimeSpan.FromMilliseconds(100));
        using var near = await ConnectAsync(line.Open(Port));
        using var far = await _server.AcceptSocketAsync(_deadline.Token);

        var received = ReadToEndAsync(far);
        await WriteAllAsync(near, sent);
        Assert.Equal(sent, await received);
        await WriteAllAsync(far, [7]);
        Assert.Equal([7], await ReadToEndAsync(near));
    }

    [Fact]
    public async Task The_line_reads_on_while_earlier_bytes_wait()
    {
        // More than the kernel buffers for a socket that is not read.
        using var line = new DelayLine(TimeSpan.FromHours(1));
        using var near = await ConnectAsync(line.Open(Port));
        using var far = await _server.AcceptSocketAsync(_deadline.Token);
        near.SendBufferSize = 64 << 10;

        await WriteAllAsync(near, new byte[7 << 20]);
        Assert.Equal(0, far.Available);
    }

    [Fact]
    public async Task A_receiver_that_does_not_read_holds_up_its_sender_and_nobody_else()
    {
        using var line = new DelayLine(TimeSpan.FromMilliseconds(1));
        int entrance = line.Open(Port);
        using var flooding = await ConnectAsync(entrance);
        using var stalled = await _server.AcceptSocketAsync(_deadline.Token);
        var flood = WriteAllAsync(flooding, new byte[64 << 20]);
        await Wait.UntilAsync("the flood has begun to arrive", () => stalled.Available > 0);

        using var near = await ConnectAsync(entrance);
        using var far = await _server.AcceptSocketAsync(_deadline.Token);
        await WriteAllAsync(near, [1, 2]);
        Assert.Equal([1, 2], await ReadToEndAsync(far));
        Assert.False(flood.IsCompleted);
        Assert.Equal(64 << 20, (await ReadToEndAsync(stalled)).Length);
        await flood;
    }

    [Fact]
    public async Task A_connection_ends_when_its_target_is_down_or_resets_it()
    {
        using var line = new DelayLine(TimeSpan.FromMilliseconds(1));
        using var refused = await ConnectAsync(line.Open(FreePorts.Take(1)[0]));
        Assert.Empty(await ReadToEndAsync(refused));

        using var near = await ConnectAsync(line.Open(Port));
        using var far = await _server.AcceptSocketAsync(_deadline.Token);
        await near.SendAsync(new byte[1], _deadline.Token);
        await far.ReceiveAsync(new byte[1], _deadline.Token);
        far.Close(timeout: 0);
        Assert.Empty(await ReadToEndAsync(near));
    }

    public void Dispose()
    {
        _server.Dispose();
        _deadline.Dispose();
    }

    private async Task<Socket> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, _deadline.Token);
        return socket;
    }

    private async Task WriteAllAsync(Socket socket, byte[] bytes)
    {
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(bytes, _deadline.Token);
        socket.Shutdown(SocketShutdown.Send);
    }

    private async Task<byte[]> ReadToEndAsync(Socket socket)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[64 << 10];
        while (await socket.ReceiveAsync(buffer, _deadline.Token) is var length and > 0)
        {
            all.Write(buffer, 0, length);
        }

        return all.ToArray();
    }
}
