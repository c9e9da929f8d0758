using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Protocol.Tls;

namespace Redoubt.Protocol.Sockets;

/// <summary>
/// One end of a raw stream (docs/decisions/0008), with TLS around it or without. A thread of its own may wait for what comes (<see cref="Receive"/>), or one
/// thread polls many (<see cref="Readable"/>, then <see cref="TryReceive"/> until it is false). The same for sending: <see cref="Send"/> or
/// <see cref="TrySend"/>. One reader and one writer at a time.
/// </summary>
public sealed class StreamChannel : IDisposable
{
    /// <summary><see cref="TrySend"/> takes no more at once: what the socket does not take is kept (bytes).</summary>
    private const int MostTaken = 128 << 10;

    /// <summary>Bytes that a TLS record holds at most (RFC 8446, 5.1).</summary>
    private const int RecordLength = 16 << 10;

    private readonly SocketStream _socket;
    private SslStream? _tls;
    private Stream _stream;
    private ValueTask<int> _receiving;
    private bool _isReceiving;

    /// <param name="socket">Connected, blocking; belongs to this from now on.</param>
    public StreamChannel(Socket socket)
    {
        Socket = socket;
        _stream = _socket = new SocketStream(socket);
    }

    public Socket Socket { get; }

    /// <summary>Whose certificate the other end has shown; null without TLS.</summary>
    public CertifiedIdentity? Peer => CertifiedIdentity.OfPeer(_stream);

    /// <summary>Something that was taken is not in the socket yet: when there is room, call <see cref="Flush"/>.</summary>
    public bool HasUnsent => _socket.HasUnsent;

    /// <summary>Begins the handshake of the side that was connected to; it goes on in <see cref="Readable"/>.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public Task AuthenticateAsServerAsync(TlsCredentials credentials) => Guard(credentials.AuthenticateAsServerAsync(Wrap()));

    /// <summary>The same for a server that may accept the certificates of branches, and then checks <see cref="Peer"/>.</summary>
    public Task AuthenticateAsServerAsync(TlsCredentials credentials, bool admitsBranches) =>
        Guard(credentials.AuthenticateAsServerAsync(Wrap(), admitsBranches, CancellationToken.None));

    /// <inheritdoc cref="TlsCredentials.AuthenticateByNameAsync"/>
    internal Task AuthenticateByNameAsync(Func<string, TlsCredentials> select) =>
        Guard(TlsCredentials.AuthenticateByNameAsync(Wrap(), select));

    /// <summary>Begins the handshake of the side that connects; it goes on in <see cref="Readable"/>.</summary>
    /// <exception cref="AuthenticationException">The peer is refused, or speaks no TLS.</exception>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public Task AuthenticateAsClientAsync(TlsCredentials credentials) => Guard(credentials.AuthenticateAsClientAsync(Wrap()));

    /// <summary>Waits for bytes; 0: the other side has closed the stream.</summary>
    /// <exception cref="SocketException">It is broken, or nothing came within the socket's time.</exception>
    public int Receive(Span<byte> buffer)
    {
        if (_tls is null)
        {
            return Socket.Receive(buffer);
        }

        try
        {
            return _tls.Read(buffer);
        }
        catch (IOException e)
        {
            throw Broken(e);
        }
    }

    /// <summary>Waits until a buffer is filled.</summary>
    /// <exception cref="SocketException">The stream is broken or closed, or nothing came within the socket's time.</exception>
    public void ReceiveExactly(Span<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            int n = Receive(buffer);
            buffer = n > 0 ? buffer[n..] : throw new SocketException((int)SocketError.ConnectionReset, "the other side has closed the stream");
        }
    }

    /// <summary>The next bytes, once somebody calls <see cref="Readable"/>.</summary>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await _stream.ReadAsync(buffer).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw Broken(e);
        }
    }

    /// <summary>The socket is readable: receives once, for whoever waits.</summary>
    public void Readable() => _socket.Readable();

    /// <summary>Takes what <see cref="Readable"/> received; false: nothing more, and the same buffer is to be given next time.</summary>
    /// <param name="buffer">Gets the bytes.</param>
    /// <param name="count">How many; 0: the other side has closed the stream.</param>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public bool TryReceive(Memory<byte> buffer, out int count)
    {
        count = 0;
        if (!_isReceiving)
        {
            _receiving = _stream.ReadAsync(buffer);
            _isReceiving = true;
        }

        if (!_receiving.IsCompleted)
        {
            return false;
        }

        _isReceiving = false;
        try
        {
            count = _receiving.GetAwaiter().GetResult();
            return true;
        }
        catch (IOException e)
        {
            throw Broken(e);
        }
    }

    /// <summary>Sends everything, and waits for it.</summary>
    /// <exception cref="SocketException">The stream is broken, or not everything went within the socket's time.</exception>
    public void Send(ReadOnlySpan<byte> bytes)
    {
        _socket.WritesWait = true;
        for (; bytes.Length > MostTaken; bytes = bytes[MostTaken..])
        {
            Write(bytes[..MostTaken]);
        }

        Write(bytes);
    }

    /// <summary>Sends without waiting.</summary>
    /// <returns>How many bytes it took, all of which will be sent before anything else; 0: nothing, the socket is full.</returns>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public int TrySend(ReadOnlySpan<byte> bytes)
    {
        if (!Flush())
        {
            return 0;
        }

        bytes = bytes[..Math.Min(bytes.Length, MostTaken)];
        Write(bytes);
        return bytes.Length;
    }

    /// <summary>Sends what was taken before, as far as the socket takes it; true: nothing is left.</summary>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public bool Flush()
    {
        _socket.WritesWait = false;
        return _socket.SendKept();
    }

    /// <summary>Makes the stream's thread end, whatever it waits for.</summary>
    public void Break()
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // it has ended
        }
    }

    public void Dispose()
    {
        Socket.Dispose();
        _tls?.Dispose();
    }

    private SslStream Wrap()
    {
        _tls = new SslStream(_socket, leaveInnerStreamOpen: true);
        _stream = _tls;
        return _tls;
    }

    private static async Task Guard(Task handshake)
    {
        try
        {
            await handshake.ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw Broken(e);
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            // TLS hands over record by record: each would be a system call here, and a wake-up on the other side.
            _socket.Gathers = _tls is not null && bytes.Length > RecordLength;
            _stream.Write(bytes);
            if (_socket.Gathers)
            {
                _socket.Gathers = false;
                _socket.SendKept();
            }
        }
        catch (IOException e)
        {
            throw Broken(e);
        }
    }

    private static SocketException Broken(IOException e) =>
        e.InnerException as SocketException ?? new SocketException((int)SocketError.ConnectionReset, e.InnerException?.Message ?? e.Message);
}
