using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Protocol.Sockets;

/// <summary>A raw stream (docs/decisions/0008) on its way to a storage process: tries the addresses of its name in turn, shakes hands, never waits by itself, and
/// says hello when it is through.</summary>
/// <remarks>.NET's asynchronous engine does not see the socket: one that it has once seen wakes its threads for ever after.</remarks>
public sealed class StreamDial : IDisposable
{
    private readonly Queue<IPEndPoint> _left;
    private readonly byte[] _hello;
    private readonly int _sendTimeoutMs;
    private readonly TlsIdentity? _identity;
    private Socket? _socket;
    private StreamChannel? _channel;    // connected
    private Task? _handshake;

    /// <param name="addresses">Of the process; one at least.</param>
    /// <param name="hello">What to say.</param>
    /// <param name="sendTimeoutMs">Of the socket.</param>
    /// <param name="identity">For TLS; null: none.</param>
    /// <exception cref="SocketException">None of the addresses can be reached.</exception>
    public StreamDial(IEnumerable<IPEndPoint> addresses, StreamHello hello, int sendTimeoutMs, TlsIdentity? identity)
    {
        _left = new Queue<IPEndPoint>(addresses);
        _hello = hello.Encode();
        _sendTimeoutMs = sendTimeoutMs;
        _identity = identity;
        TryNext(new SocketException((int)SocketError.HostNotFound));
    }

    /// <summary>For poll(2), with <see cref="Events"/>: ready when <see cref="TryFinish"/> has something to do. Changes with it.</summary>
    public int Descriptor => (int)_socket!.Handle;

    /// <summary>What to poll for: room while it connects, then what the other side says in the handshake.</summary>
    public short Events => _handshake is null ? NativePoll.Writable : NativePoll.Readable;

    /// <summary>Call it when the descriptor is ready. Null: there is more to wait for. The stream is the caller's then.</summary>
    /// <exception cref="SocketException">None of the addresses could be reached, or the other side is not believed.</exception>
    public StreamChannel? TryFinish()
    {
        try
        {
            if (_channel is null)
            {
                Begin(_socket!);
            }
            else
            {
                _channel.Readable();
            }

            if (_handshake is { IsCompleted: false })
            {
                return null;
            }

            _handshake?.GetAwaiter().GetResult();
            var channel = _channel!;
            channel.Send(_hello);
            (_channel, _socket, _handshake) = (null, null, null);
            return channel;
        }
        catch (Exception e) when (e is SocketException or AuthenticationException)
        {
            Drop();
            TryNext(e as SocketException ?? new SocketException((int)SocketError.AccessDenied, e.Message));
            return null;
        }
    }

    /// <summary>Waits until it is through.</summary>
    /// <exception cref="SocketException">It is not, within the time.</exception>
    public StreamChannel Finish(int timeoutMs)
    {
        long until = Environment.TickCount64 + timeoutMs;
        Span<PollFd> polled = stackalloc PollFd[1];
        while (true)
        {
            polled[0] = new PollFd { Fd = Descriptor, Events = Events };
            NativePoll.Wait(polled, (int)Math.Max(0, until - Environment.TickCount64));
            if (polled[0].Returned != 0 && TryFinish() is { } channel)
            {
                return channel;
            }

            if (Environment.TickCount64 >= until)
            {
                throw new SocketException((int)SocketError.TimedOut);
            }
        }
    }

    public void Dispose() => Drop();

    /// <summary>The socket is connected, or it never will be.</summary>
    private void Begin(Socket socket)
    {
        NativeConnect.End(socket);
        TcpLiveness.Apply(socket);
        socket.SendTimeout = _sendTimeoutMs;
        _channel = new StreamChannel(socket);
        if (_identity is not null)
        {
            // In clear: the other side must know for whom the handshake is.
            _channel.Send(_hello.AsSpan(0, StreamHello.MagicLength));
            _handshake = _channel.AuthenticateAsClientAsync(_identity.Current);
        }
    }

    private void Drop()
    {
        _channel?.Dispose();
        _socket?.Dispose();
        (_channel, _socket, _handshake) = (null, null, null);
    }

    private void TryNext(SocketException last)
    {
        while (_left.TryDequeue(out var address))
        {
            _socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                NativeConnect.Begin(_socket, address);
                return;
            }
            catch (SocketException e)
            {
                _socket.Dispose();
                _socket = null;
                last = e;
            }
        }

        throw last;
    }
}
