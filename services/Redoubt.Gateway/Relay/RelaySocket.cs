using System.Security.Authentication;
using System.Threading.Tasks.Sources;

namespace Redoubt.Gateway.Relay;

/// <summary>
/// A connection on the <see cref="EventLoop"/>: one <c>recv</c> for each event, and one <c>send</c> for each write. With TLS, the stream
/// always has a read pending on this object, which the loop completes in place with what it has received. At the first record
/// boundary <see cref="TlsRecords"/> takes over from the stream, if it can.
/// </summary>
internal sealed class RelaySocket : IValueTaskSource<int>, IDisposable
{
    private readonly EventLoop _loop;
    private readonly Connection _connection;
    private readonly int _descriptor;
    private readonly ByteQueue _unsent = new();
    private ManualResetValueTaskSourceCore<int> _tapRead;
    private Memory<byte>? _tapBuffer;
    private ReadOnlyMemory<byte> _encrypted;
    private ValueTask<int>? _decryption;
    private TlsRecords? _records;
    private uint _watched;
    private uint _wanted = Native.Readable;
    private bool _closed;

    /// <summary>Takes over a connection; only in work that was posted to the loop. Nothing arrives before <see cref="Start"/>.</summary>
    public RelaySocket(EventLoop loop, Connection connection, ISocketOwner owner)
    {
        _loop = loop;
        _connection = connection;
        _descriptor = connection.Transport.Descriptor;
        Owner = owner;
        connection.Transport.Divert(this);
    }

    public ISocketOwner Owner { get; set; }

    /// <summary>Whether bytes wait for the socket. Their source should pause until <see cref="ISocketOwner.OnFlushed"/>.</summary>
    public bool IsCongested => !_unsent.IsEmpty;

    /// <summary>Whether nothing more can be sent, because a write has failed or sending was ended. Input is still delivered.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Whether the input has ended.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether TLS records bypass the TLS stream.</summary>
    public bool HasOwnRecords => _records is not null;

    /// <summary>Whether received bytes wait in the socket.</summary>
    public bool HasInput => !_closed && Native.Receive(_descriptor, stackalloc byte[1], peek: true) > 0;

    /// <summary>Begins to read. What the TLS stream has already read ahead is delivered first.</summary>
    public void Start()
    {
        Watch();
        if (_connection.Tls is not null)
        {
            Decrypt();
        }
    }

    /// <summary>Stops or resumes reading.</summary>
    /// <param name="untilPeerCloses">Whether to read on once the peer has closed. The rest is at most the socket's buffer.</param>
    public void Pause(bool paused, bool untilPeerCloses = false)
    {
        uint whilePaused = untilPeerCloses ? Native.PeerClosed : 0;
        uint wanted = paused ? whilePaused : Native.Readable;
        if (_wanted != wanted)
        {
            _wanted = wanted;
            Watch();
        }
    }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        if (_closed || IsBroken || bytes.IsEmpty)
        {
            return;
        }

        if (_connection.Tls is not { } tls)
        {
            Write(bytes);
            return;
        }

        if (_records is { } records)
        {
            Encrypt(records, bytes);
            return;
        }

        try
        {
            tls.Write(bytes);
        }
        catch (Exception e) when (e is IOException or AuthenticationException or InvalidOperationException)
        {
            IsBroken = true;
        }
    }

    /// <summary>Tells the peer that nothing follows. Call it when the socket is not congested.</summary>
    public void EndSending()
    {
        if (_closed || IsBroken)
        {
            return;
        }

        if (_records is { } records)
        {
            Write(_loop.Encrypted.AsSpan(0, records.Close(_loop.Encrypted)));
        }
        else
        {
            // The stream writes close_notify synchronously to this object. A stream that has failed cannot, so the error is ignored.
            _ = _connection.Tls?.ShutdownAsync().Exception;
        }

        IsBroken = true;
        Native.EndSending(_descriptor);
    }

    public void Dispose()
    {
        if (!_closed)
        {
            _closed = true;
            _unsent.Clear();
            Watch();
            _connection.Dispose();
        }
    }

    /// <summary>Handles the events of one wait.</summary>
    public void Handle(uint events)
    {
        try
        {
            if (IsCongested && (events & (Native.Writable | Native.Broken)) != 0)
            {
                Flush();
            }

            if ((_watched & ~Native.Writable) != 0 && (events & (_wanted | Native.Broken)) != 0)
            {
                Receive();
            }
        }
        catch (Exception e)
        {
            Owner.OnFault(e);
        }
    }

    /// <summary>Writes to the socket below TLS, and queues what the socket does not take.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        int sent = IsCongested || _closed ? 0 : Native.Send(_descriptor, bytes);
        if (sent < 0 && sent != Native.WouldBlock)
        {
            IsBroken = true;
        }
        else if (sent < bytes.Length && !_closed)
        {
            _unsent.Append(bytes[Math.Max(sent, 0)..]);
            Watch();
        }
    }

    /// <summary>The TLS stream's read, which the loop completes with the next received bytes.</summary>
    public ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        if (!_encrypted.IsEmpty)
        {
            return new ValueTask<int>(TakeEncrypted(buffer));
        }

        _tapRead.Reset();
        _tapBuffer = buffer;
        return new ValueTask<int>(this, _tapRead.Version);
    }

    int IValueTaskSource<int>.GetResult(short token) => _tapRead.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _tapRead.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        _tapRead.OnCompleted(continuation, state, token, ValueTaskSourceOnCompletedFlags.None);
    }

    private void Flush()
    {
        int sent = Native.Send(_descriptor, _unsent.Span);
        if (sent == Native.WouldBlock)
        {
            return;
        }

        IsBroken |= sent < 0;
        _unsent.Consume(sent < 0 ? _unsent.Length : sent);
        if (!IsCongested)
        {
            Watch();
            Owner.OnFlushed(this);
        }
    }

    private void Receive()
    {
        int count = Native.Receive(_descriptor, _loop.Received);
        if (count <= 0)
        {
            if (count != Native.WouldBlock)
            {
                End();
            }
        }
        else if (_connection.Tls is null)
        {
            Owner.OnData(this, _loop.Received.AsSpan(0, count));
        }
        else if (_records is { } records)
        {
            Decrypt(records, _loop.Received.AsSpan(0, count));
        }
        else
        {
            _encrypted = _loop.Received.AsMemory(0, count);
            if (_tapBuffer is { } buffer)
            {
                _tapBuffer = null;
                _tapRead.SetResult(TakeEncrypted(buffer));
            }

            Decrypt();
        }
    }

    // Ends with all input consumed and a read pending, so nothing of this connection stays in the loop's buffers.
    private void Decrypt()
    {
        while (!_closed && !HasEnded)
        {
            int count;
            try
            {
#pragma warning disable CA2012 // The task is polled until it is complete, and its result is taken once.
                var read = _decryption ?? _connection.Tls!.ReadAsync(_loop.Decrypted);
#pragma warning restore CA2012
                _decryption = read.IsCompleted ? null : read;
                if (_decryption is not null)
                {
                    TakeRecords();
                    return;
                }

                count = read.Result;
            }
            catch (Exception e) when (e is IOException or AuthenticationException or InvalidOperationException)
            {
                count = 0;
            }

            if (count == 0)
            {
                End();
                return;
            }

            Owner.OnData(this, _loop.Decrypted.AsSpan(0, count));
        }
    }

    // Switches to TlsRecords if the TLS stream holds no part of a record. After a switch, the stream's pending read is never completed.
    private void TakeRecords()
    {
        if (_tapBuffer is not null && _encrypted.IsEmpty && _connection.Transport.Framing is { IsAtBoundary: true })
        {
            _connection.Transport.Framing = null;
            _records = TlsRecords.TryTake(_connection.Tls!);
        }
    }

    // The owner gets the records of one receive together, so that it passes them on with one send.
    private void Decrypt(TlsRecords records, ReadOnlySpan<byte> encrypted)
    {
        int filled = 0, count = 0;
        while (count >= 0 && !_closed && !encrypted.IsEmpty)
        {
            int piece = Math.Min(encrypted.Length, TlsRecords.MaxPlaintext);
            count = records.Feed(encrypted[..piece]) ? 0 : -1;
            encrypted = encrypted[piece..];
            bool hasInput = count == 0;
            while (hasInput && !_closed)
            {
                count = records.Decrypt(_loop.Decrypted.AsSpan(filled));
                filled += Math.Max(count, 0);
                bool isFull = filled == _loop.Decrypted.Length;
                hasInput = count >= 0 && (isFull || records.HasInput);
                if (isFull)
                {
                    filled = 0;
                    Owner.OnData(this, _loop.Decrypted);
                }
            }
        }

        if (filled > 0 && !_closed)
        {
            Owner.OnData(this, _loop.Decrypted.AsSpan(0, filled));
        }

        if (count < 0 && !_closed)
        {
            End();
        }
    }

    private void Encrypt(TlsRecords records, ReadOnlySpan<byte> bytes)
    {
        int filled = 0;
        while (!bytes.IsEmpty && !IsBroken)
        {
            int piece = Math.Min(bytes.Length, TlsRecords.MaxPlaintext);
            int count = records.Encrypt(bytes[..piece], _loop.Encrypted.AsSpan(filled));
            IsBroken = count < 0;
            filled += count;
            bytes = bytes[piece..];
            if (!IsBroken && (bytes.IsEmpty || _loop.Encrypted.Length - filled < TlsRecords.MaxEncrypted))
            {
                Write(_loop.Encrypted.AsSpan(0, filled));
                filled = 0;
            }
        }
    }

    private int TakeEncrypted(Memory<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _encrypted.Length);
        _connection.Transport.Framing?.Note(_encrypted.Span[..count]);
        _encrypted[..count].CopyTo(buffer);
        _encrypted = _encrypted[count..];
        return count;
    }

    private void End()
    {
        HasEnded = true;
        Watch();
        Owner.OnEnd(this);
    }

    private void Watch()
    {
        uint input = HasEnded ? 0 : _wanted;
        uint output = IsCongested ? Native.Writable : 0;
        uint events = _closed ? 0 : input | output;
        if (events != _watched)
        {
            _watched = events;
            _loop.Watch(_descriptor, this, events);
        }
    }
}
