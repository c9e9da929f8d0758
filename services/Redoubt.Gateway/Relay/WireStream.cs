using System.Net;
using System.Net.Sockets;
using Redoubt.Processes;

namespace Redoubt.Gateway.Relay;

/// <summary>
/// A TCP stream that stays out of .NET's socket engine. That engine never lets go of a socket, and its thread would wake for every packet
/// that the relay handles later. One read and one write may be pending at a time.
/// </summary>
internal sealed class WireStream : SequentialStream
{
    private readonly Lock _closing = new();
    private TaskCompletionSource? _reader;
    private TaskCompletionSource? _writer;
    private RelaySocket? _tap;
    private bool _closed;

    /// <summary>Takes ownership of a socket on which no asynchronous operation has been started.</summary>
    public WireStream(Socket socket)
    {
        Socket = socket;
        socket.NoDelay = true;
        Descriptor = (int)socket.SafeHandle.DangerousGetHandle();
    }

    /// <summary>For options and addresses only.</summary>
    public Socket Socket { get; }

    public int Descriptor { get; }

    /// <summary>Sees all bytes that are read, to track the boundaries of TLS records; null before TLS begins.</summary>
    public TlsFraming? Framing { get; set; }

    /// <exception cref="SocketException">Nobody accepts the connection.</exception>
    public static async Task<WireStream> ConnectAsync(IPEndPoint endPoint, CancellationToken cancellation)
    {
        var address = endPoint.Address.IsIPv4MappedToIPv6 ? endPoint.Address.MapToIPv4() : endPoint.Address;
        var stream = new WireStream(new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false });
        try
        {
            try
            {
                stream.Socket.Connect(new IPEndPoint(address, endPoint.Port));
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                await stream.WaitAsync(writing: true, cancellation).ConfigureAwait(false);
                if (stream.Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
                {
                    throw new SocketException(error);
                }
            }

            return stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Hands the socket to the relay: from now on reads and writes go through <paramref name="tap"/>.</summary>
    public void Divert(RelaySocket? tap)
    {
        Readiness.Release(Descriptor);
        _tap = tap;
    }

    /// <summary>Waits for the next byte and leaves it unread; -1 at the end of the stream.</summary>
    public async ValueTask<int> PeekAsync(CancellationToken cancellation)
    {
        byte[] first = new byte[1];
        return await ReceiveAsync(first, peek: true, cancellation).ConfigureAwait(false) == 0 ? -1 : first[0];
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _tap?.ReadAsync(buffer) ?? (buffer.IsEmpty ? ReadNothingAsync(cancellationToken) : ReceiveAsync(buffer, false, cancellationToken));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_tap is not null)
        {
            _tap.Write(buffer.Span);
            return;
        }

        while (!buffer.IsEmpty)
        {
            int sent;
            lock (_closing)
            {
                ObjectDisposedException.ThrowIf(_closed, this);
                sent = Native.Send(Descriptor, buffer.Span);
            }

            if (sent == Native.WouldBlock)
            {
                await WaitAsync(writing: true, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                buffer = buffer[Native.Check(sent)..];
            }
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(ReadOnlySpan<byte> buffer) => (_tap ?? throw new NotSupportedException("use WriteAsync")).Write(buffer);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("use ReadAsync");

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            lock (_closing)
            {
                _closed = true;
                Socket.Dispose();
                _reader?.TrySetResult();
                _writer?.TrySetResult();
            }
        }

        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadNothingAsync(CancellationToken cancellation)
    {
        await PeekAsync(cancellation).ConfigureAwait(false);
        return 0;
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool peek, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            int received;
            lock (_closing)
            {
                ObjectDisposedException.ThrowIf(_closed, this);
                received = Native.Receive(Descriptor, buffer.Span, peek);
            }

            if (received != Native.WouldBlock)
            {
                Framing?.Note(buffer.Span[..(peek ? 0 : Math.Max(received, 0))]);
                return Native.Check(received);
            }

            await WaitAsync(writing: false, cancellation).ConfigureAwait(false);
        }
    }

    private async Task WaitAsync(bool writing, CancellationToken cancellation)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        long token;
        lock (_closing)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            (writing ? ref _writer : ref _reader) = waiter;
            token = Readiness.Notify(Descriptor, writing, waiter);
        }

        try
        {
            await waiter.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            Readiness.Forget(token);
        }
    }
}
