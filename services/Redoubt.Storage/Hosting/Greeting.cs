using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>A connection that has not said who it is: its first four bytes, then the TLS handshake and the hello of a raw stream. It costs a socket and the
/// memory of a handshake at most, never a thread.</summary>
/// <remarks>The socket blocks, so that a stream's thread has one that .NET's asynchronous engine has never seen; nothing is received here but what has
/// come.</remarks>
internal sealed class Greeting(Socket socket, TenantTable tenants, long since)
{
    /// <summary>TLS's record type of a handshake (RFC 8446, 5.1), with which a client begins.</summary>
    private const byte HandshakeRecord = 22;
    private readonly StreamChannel _channel = new(socket);
    private Task<StreamHello?>? _hello;     // of a raw stream

    public enum Outcome
    {
        /// <summary>More must come.</summary>
        Waiting,

        /// <summary>No raw stream: HTTP/2, or somebody who has lost the way. Nothing has been taken from the socket.</summary>
        Other,

        /// <summary>A raw stream, whose hello is here.</summary>
        Stream,

        /// <summary>It is no hello.</summary>
        Malformed,

        /// <summary>It speaks without TLS.</summary>
        Plain,

        /// <summary>The handshake failed: <see cref="Problem"/>.</summary>
        Refused,

        /// <summary>The other side has gone.</summary>
        Gone,
    }

    public Socket Socket => socket;

    /// <summary>The raw stream.</summary>
    public StreamChannel Channel => _channel;

    /// <summary>The tenant whose CA has checked the caller. The stream reaches no other.</summary>
    public Tenant? Tenant { get; private set; } = tenants.Dedicated;

    /// <summary>Why the handshake failed.</summary>
    public string? Problem { get; private set; }

    /// <summary>The timestamp of <see cref="PortLimits.Time"/> when it was accepted.</summary>
    public long Since => since;

    /// <summary>Some of the first four bytes are here, left in the socket: waiting for readability would return at once.</summary>
    public bool IsHalfRead { get; private set; }

    /// <summary>Looks at what has come, without waiting.</summary>
    public Outcome Look(out StreamHello? hello)
    {
        hello = null;
        try
        {
            if (_hello is null && LookAtMagic() is var first && first != Outcome.Stream)
            {
                return first;
            }

            while (!_hello!.IsCompleted && socket.Poll(0, SelectMode.SelectRead))
            {
                _channel.Readable();
            }

            if (!_hello.IsCompleted)
            {
                return Outcome.Waiting;
            }

            hello = _hello.GetAwaiter().GetResult();
            return hello is null ? Outcome.Malformed : Outcome.Stream;
        }
        catch (AuthenticationException e)
        {
            Problem = e.InnerException is null || e.InnerException is AuthenticationException ? e.Message : e.InnerException.Message;
            return Outcome.Refused;
        }
        catch (Exception e) when (e is SocketException or EndOfStreamException or ObjectDisposedException)
        {
            return Outcome.Gone;
        }
    }

    private Outcome LookAtMagic()
    {
        if (!socket.Poll(0, SelectMode.SelectRead))
        {
            return Outcome.Waiting;
        }

        Span<byte> first = stackalloc byte[StreamHello.MagicLength];
        int seen = socket.Receive(first, SocketFlags.Peek);
        IsHalfRead = seen is > 0 and < StreamHello.MagicLength;
        if (seen < StreamHello.MagicLength)
        {
            return seen == 0 ? Outcome.Gone : Outcome.Waiting;
        }

        uint magic = BinaryPrimitives.ReadUInt32LittleEndian(first);
        if (!StreamServer.IsStream(magic))
        {
            return !tenants.UsesTls || first[0] == HandshakeRecord ? Outcome.Other : Outcome.Plain;
        }

        if (tenants.UsesTls)
        {
            socket.Receive(first);
        }

        _hello = ReadAsync(magic);
        return Outcome.Stream;
    }

    private async Task<StreamHello?> ReadAsync(uint magic)
    {
        if (tenants.UsesTls)
        {
            await _channel.AuthenticateByNameAsync(name => (Tenant = tenants.Select(name)).Options.Tls!.Current).ConfigureAwait(false);
        }

        byte[] prefix = new byte[StreamHello.PrefixLength];
        await ReadAsync(prefix).ConfigureAwait(false);

        // Inside TLS the magic number is said again: nobody on the way has changed it.
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(prefix.AsSpan(StreamHello.MagicLength));
        if (BinaryPrimitives.ReadUInt32LittleEndian(prefix) != magic || length is 0 or > StreamHello.MaxLength)
        {
            return null;
        }

        byte[] body = new byte[length];
        await ReadAsync(body).ConfigureAwait(false);
        return StreamHello.Decode(magic, body);
    }

    private async ValueTask ReadAsync(byte[] bytes)
    {
        for (int have = 0; have < bytes.Length;)
        {
            int n = await _channel.ReceiveAsync(bytes.AsMemory(have)).ConfigureAwait(false);
            have += n > 0 ? n : throw new EndOfStreamException();
        }
    }
}
