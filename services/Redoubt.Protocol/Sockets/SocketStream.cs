using System.Net.Sockets;
using System.Threading.Tasks.Sources;
using Redoubt.Processes;

namespace Redoubt.Protocol.Sockets;

/// <summary>
/// A socket as the stream that TLS lies upon, without .NET's asynchronous engine: a synchronous read waits in the socket; an asynchronous one waits until
/// somebody who polls says that the socket is readable (<see cref="Readable"/>), and goes on on that thread. Writes wait or do not
/// (<see cref="WritesWait"/>); what the socket did not take is kept, because a TLS record cannot be left out once it is made.
/// </summary>
internal sealed class SocketStream(Socket socket) : SequentialStream, IValueTaskSource<int>
{
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _wanted;
    private bool _isReading;
    private byte[] _kept = [];
    private int _keptStart;
    private int _keptEnd;

    /// <summary>Whether writes wait until the socket has taken everything.</summary>
    public bool WritesWait { get; set; }

    /// <summary>Whether writes are only kept, for one <see cref="SendKept"/>.</summary>
    public bool Gathers { get; set; }

    /// <summary>Something that was written is not in the socket yet.</summary>
    public bool HasUnsent => _keptEnd > _keptStart;

    /// <summary>Gives what has come to the read that waits for it; the read's continuation runs here.</summary>
    public void Readable()
    {
        if (!_isReading)
        {
            return;
        }

        int n;
        try
        {
            n = NativeSocket.ReceiveNow(socket, _wanted.Span);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            _isReading = false;
            _read.SetException(e);
            return;
        }

        if (n >= 0)
        {
            _isReading = false;
            _read.SetResult(n);
        }
    }

    /// <summary>Sends what was kept, as far as the socket takes it; true: nothing is left.</summary>
    /// <exception cref="SocketException">The socket is broken.</exception>
    public bool SendKept()
    {
        while (HasUnsent)
        {
            var rest = _kept.AsSpan(_keptStart, _keptEnd - _keptStart);
            int n = WritesWait ? socket.Send(rest) : NativeSocket.SendNow(socket, rest);
            if (n == 0)
            {
                return false;
            }

            _keptStart += n;
        }

        _keptStart = _keptEnd = 0;
        return true;
    }

    /// <remarks>TLS asks for nothing first, to wait without a buffer: that is a system call and a wake-up more for each record.</remarks>
    public override int Read(Span<byte> buffer) => buffer.Length == 0 ? 0 : socket.Receive(buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length == 0)
        {
            return new ValueTask<int>(0);
        }

        _read.Reset();
        _wanted = buffer;
        _isReading = true;
        return new ValueTask<int>(this, _read.Version);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!Gathers && SendKept())
        {
            while (buffer.Length > 0)
            {
                int n = WritesWait ? socket.Send(buffer) : NativeSocket.SendNow(socket, buffer);
                if (n == 0)
                {
                    break;
                }

                buffer = buffer[n..];
            }
        }

        Keep(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        Write(buffer.AsSpan(offset, count));
        return Task.CompletedTask;
    }

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == 0)
        {
            return;
        }

        if (_kept.Length < _keptEnd + bytes.Length)
        {
            Array.Resize(ref _kept, Math.Max(_keptEnd + bytes.Length, 2 * _kept.Length));
        }

        bytes.CopyTo(_kept.AsSpan(_keptEnd));
        _keptEnd += bytes.Length;
    }
}
