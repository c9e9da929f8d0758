using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Wire;

namespace Redoubt.Local.Supervision;

/// <summary>
/// The cluster's port for reads: every connection goes to the next replica that is ready and not far behind, by way of this process. It knows of PostgreSQL's
/// protocol how a connection begins (protocol-message-formats.html), and copies the rest.
/// </summary>
internal sealed class ReadPort : IAsyncDisposable
{
    private const int MostStartup = 10_000;     // MAX_STARTUP_PACKET_LENGTH
    private const int CopyBytes = 32 << 10;
    private static readonly TimeSpan StartupPatience = TimeSpan.FromSeconds(60);
    public static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    private readonly TcpListener _listener;
    private readonly Func<Task<int[]>> _look;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;
    private readonly Lock _gate = new();

    /// <summary>The replica's port of each open session.</summary>
    private readonly ConcurrentDictionary<Socket, int> _sessions = new();
    private Task<int[]>? _replicas;
    private long _lookedAt;
    private uint _turn;

    /// <param name="wanted">The port; another one when it is in use; 0: any.</param>
    /// <param name="look">Ports of the replicas that may answer now.</param>
    public ReadPort(int wanted, Func<Task<int[]>> look)
    {
        _look = look;
        _listener = Listen(wanted);
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>Where it listens.</summary>
    public int Port { get; }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _stop.Dispose();
    }

    private static TcpListener Listen(int wanted)
    {
        while (true)
        {
            var listener = new TcpListener(IPAddress.Loopback, FreePorts.TryKeep(wanted) ? wanted : FreePorts.Take(1)[0]);
            try
            {
                listener.Start();
                return listener;
            }
            catch (SocketException)
            {
                listener.Dispose();
                wanted = 0;
            }
        }
    }

    private async Task AcceptAsync()
    {
        var served = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var client = await _listener.AcceptSocketAsync(_stop.Token);
                served.RemoveAll(s => s.IsCompleted);
                served.Add(Task.Run(() => ServeAsync(client)));
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                // The end, or the client has gone already.
            }
        }

        await Task.WhenAll(served);
    }

    private async Task ServeAsync(Socket client)
    {
        using (client)
        {
            try
            {
                client.NoDelay = true;
                if (await ReadStartupAsync(client) is not { } startup)
                {
                    return;
                }

                if (BinaryPrimitives.ReadInt32BigEndian(startup.AsSpan(4)) == RequestCodes.Cancel)
                {
                    // Whose session it is only that replica knows; their process ids differ, so it is nobody's else.
                    // It may be too far behind for new sessions by now, held back by that very statement.
                    await Task.WhenAll(_sessions.Values.Distinct().Select(port => CancelAsync(port, startup)));
                    return;
                }

                int[] replicas = await ReplicasAsync();
                uint turn = Interlocked.Increment(ref _turn);
                for (int i = 0; i < replicas.Length; i++)
                {
                    int port = replicas[(int)((turn + (uint)i) % (uint)replicas.Length)];
                    if (await ConnectAsync(port) is { } replica)
                    {
                        using (replica)
                        {
                            _sessions[client] = port;
                            await SendAsync(replica, startup);
                            await Task.WhenAll(CopyAsync(client, replica), CopyAsync(replica, client));
                            return;
                        }
                    }
                }

                // By this state libpq knows that the next host may answer.
                await SendAsync(client, Refusal("57P03", "no replica is ready and less than 10 s behind; ./redoubt replica list shows them, ./redoubt replica add adds one"));
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
            {
                // One side has gone, and the other one goes too.
            }
            finally
            {
                _sessions.TryRemove(client, out _);
            }
        }
    }

    /// <summary>The first message that is not about encryption, which there is none of here; null: the client went, or speaks something else.</summary>
    private async Task<byte[]?> ReadStartupAsync(Socket client)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        patience.CancelAfter(StartupPatience);
        while (true)
        {
            var header = new byte[8];
            if (!await ReadAsync(client, header, patience.Token) || BinaryPrimitives.ReadInt32BigEndian(header) is < 8 or > MostStartup)
            {
                return null;
            }

            if (BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(4)) is not (RequestCodes.Ssl or RequestCodes.GssEncryption))
            {
                var message = new byte[BinaryPrimitives.ReadInt32BigEndian(header)];
                header.CopyTo(message, 0);
                return await ReadAsync(client, message.AsMemory(header.Length), patience.Token) ? message : null;
            }

            await SendAsync(client, "N"u8.ToArray());
        }
    }

    /// <summary>Who may answer: asked anew when that is some time ago, once for all who connect meanwhile.</summary>
    private Task<int[]> ReplicasAsync()
    {
        lock (_gate)
        {
            if (_replicas is null || (_replicas.IsCompleted && Environment.TickCount64 - _lookedAt > LookEvery.TotalMilliseconds))
            {
                (_replicas, _lookedAt) = (_look(), Environment.TickCount64);
            }

            return _replicas;
        }
    }

    private async Task<Socket?> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port, _stop.Token);
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private async Task CancelAsync(int port, byte[] request)
    {
        if (await ConnectAsync(port) is { } replica)
        {
            using (replica)
            {
                await SendAsync(replica, request);
                _ = await ReadAsync(replica, new byte[1], _stop.Token); // it closes when it has done that
            }
        }
    }

    private async Task CopyAsync(Socket from, Socket to)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(CopyBytes);
        try
        {
            while (await from.ReceiveAsync(buffer.AsMemory(), _stop.Token) is > 0 and var count)
            {
                await SendAsync(to, buffer.AsMemory(0, count));
            }

            to.Shutdown(SocketShutdown.Send);
        }
        catch
        {
            from.Dispose();
            to.Dispose();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static async Task<bool> ReadAsync(Socket from, Memory<byte> into, CancellationToken cancellation)
    {
        while (into.Length > 0)
        {
            int count = await from.ReceiveAsync(into, cancellation);
            if (count == 0)
            {
                return false;
            }

            into = into[count..];
        }

        return true;
    }

    private async Task SendAsync(Socket to, ReadOnlyMemory<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            bytes = bytes[await to.SendAsync(bytes, _stop.Token)..];
        }
    }

    /// <summary>ErrorResponse.</summary>
    private static byte[] Refusal(string state, string message) => ErrorResponse.Fatal(state, CommandName.AsTyped(message));
}
