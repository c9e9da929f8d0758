using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;

namespace Redoubt.Gateway.Relay;

/// <summary>
/// Tracks the messages of a session in both directions, from pieces of any size. It reads only types, lengths and the bodies of
/// ReadyForQuery, ParameterStatus and the unnamed Parse, so a message of any length passes without being buffered.
/// </summary>
/// <param name="maxMessageBytes">The longest message that a client may send, as its length field counts.</param>
internal sealed class MessageTracker(int maxMessageBytes)
{
    /// <summary><c>PQ_LARGE_MESSAGE_LIMIT</c> in libpq.h.</summary>
    public const int LargeMessageLimit = 0x3ffffffe;

    /// <summary>The size of a message's type and length.</summary>
    public const int HeaderBytes = 5;

    private const int SmallMessageLimit = 10000; // PQ_SMALL_MESSAGE_LIMIT
    private const int MaxParameterBytes = 4096;
    private const int TagBytes = 3;

    private Direction _client;
    private Direction _server;
    private bool _keepsParse;
    private byte[]? _parameter;
    private int _reads;

    public RequestLedger Ledger { get; private set; } = new();

    /// <summary>The bodies of the last ParameterStatus messages that the client got.</summary>
    public ReportedParameters Parameters { get; } = new();

    /// <summary>Whether everything is answered, no transaction is open, and no message has passed in part.</summary>
    public bool IsIdle => Ledger.IsIdle && IsBetweenMessages;

    /// <inheritdoc cref="RequestLedger.LacksOnlySync"/>
    public bool LacksOnlySync => Ledger.LacksOnlySync && IsBetweenMessages;

    /// <summary>Whether a message of the gateway's own can be sent to the client now.</summary>
    public bool IsServerBetweenMessages => _server.IsBetweenMessages;

    /// <summary>Whether the client's next byte begins a message.</summary>
    public bool IsClientBetweenMessages => _client.IsBetweenMessages;

    /// <summary>Whether the server has a complete request, which it will answer without a further byte from the client.</summary>
    public bool HasWholeRequest => _client.IsBetweenMessages && Ledger.CanHold && !Ledger.IsIdle;

    public bool HasTerminated { get; private set; }

    private bool IsBetweenMessages => _client.IsBetweenMessages && _server.IsBetweenMessages && !HasTerminated;

    /// <summary>The longest length that PostgreSQL accepts for a type of message (<c>SocketBackend</c> in postgres.c).</summary>
    /// <exception cref="ProtocolViolationException">A client may not send that type.</exception>
    public static int LimitOf(byte type) => (char)type switch
    {
        'Q' or 'F' or 'B' or 'P' or 'd' => LargeMessageLimit,
        'X' or 'C' or 'D' or 'E' or 'H' or 'S' or 'c' or 'f' => SmallMessageLimit,
        _ => throw new ProtocolViolationException(string.Create(CultureInfo.InvariantCulture, $"invalid frontend message type {type}")),
    };

    /// <summary>Checks the type and the length of a client's next message, without tracking it.</summary>
    public void Check(ReadOnlySpan<byte> header) =>
        CheckLength(BinaryPrimitives.ReadInt32BigEndian(header[1..]), Math.Min(LimitOf(header[0]), maxMessageBytes));

    /// <summary>How many queries the server has answered since the last call.</summary>
    public int TakeReads()
    {
        int reads = _reads;
        _reads = 0;
        return reads;
    }

    /// <summary>Forgets the unnamed statement, and what the client has sent since it was idle. None of that was answered.</summary>
    public void Rewind()
    {
        Ledger = new RequestLedger();
        _client = default;
        _keepsParse = false;
        HasTerminated = false;
    }

    /// <summary>Tracks bytes from the client.</summary>
    /// <param name="holding">Whether to stop before a message that can be held back (<see cref="RequestLedger.CanHold"/>).</param>
    /// <returns>How many bytes were tracked. The caller must send exactly those to the server.</returns>
    /// <exception cref="ProtocolViolationException">A type or a length is invalid.</exception>
    public int FromClient(ReadOnlySpan<byte> data, bool holding = false)
    {
        var rest = data;
        while (!rest.IsEmpty)
        {
            if (_client.Remaining > 0)
            {
                var body = _client.TakeBody(ref rest);
                if (_keepsParse)
                {
                    Ledger.Unnamed.Append(body);
                }

                continue;
            }

            if (holding && _client.IsBetweenMessages && Ledger.CanHold)
            {
                break;
            }

            int limit = Math.Min(LimitOf(_client.Filled > 0 ? _client.Start[0] : rest[0]), maxMessageBytes);
            if (!_client.Fill(ref rest, HeaderBytes))
            {
                break;
            }

            int length = _client.Length;
            CheckLength(length, limit);

            // Parse begins with the statement's name, and Close with 'S' and the name. A zero byte there means the unnamed statement.
            char type = _client.Type;
            int named = Math.Min(length - sizeof(int), type switch { 'P' => 1, 'C' => 2, _ => 0 });
            if (!_client.Fill(ref rest, HeaderBytes + named))
            {
                break;
            }

            type = (type, named) switch
            {
                ('P', 1) when _client.Start[5] == 0 => RequestLedger.ParseUnnamed,
                ('C', 2) when _client.Start[5] == 'S' && _client.Start[6] == 0 => RequestLedger.CloseUnnamed,
                _ => type,
            };
            HasTerminated |= type == 'X';
            _keepsParse = Ledger.Request(type) && type == RequestLedger.ParseUnnamed;
            if (_keepsParse)
            {
                Ledger.Unnamed.Begin(length - sizeof(int));
            }

            _client.BeginBody();
        }

        return data.Length - rest.Length;
    }

    /// <summary>Tracks bytes on their way to the client.</summary>
    /// <exception cref="ProtocolViolationException">A length is invalid.</exception>
    public void FromServer(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            if (_server.Remaining > 0)
            {
                var body = _server.TakeBody(ref data);
                if (_parameter is not null)
                {
                    body.CopyTo(_parameter.AsSpan(_parameter.Length - _server.Remaining - body.Length));
                    if (_server.Remaining == 0)
                    {
                        Parameters.Set(_parameter);
                        _parameter = null;
                    }
                }

                continue;
            }

            if (!_server.Fill(ref data, HeaderBytes))
            {
                return;
            }

            char type = _server.Type;
            int length = _server.Length;
            if (length < sizeof(int) || (type == 'Z' && length != sizeof(int) + 1))
            {
                throw new ProtocolViolationException("the server sent an invalid message length");
            }

            if (type == 'C' && !_server.Fill(ref data, 1 + Math.Min(length, sizeof(int) + TagBytes)))
            {
                return;
            }

            if (type != 'Z')
            {
                _reads += Frames.EndsRead(type, _server.Start[HeaderBytes.._server.Filled]) ? 1 : 0;
                Ledger.Answer(type);
                _parameter = type == 'S' && length is > sizeof(int) and <= MaxParameterBytes ? new byte[length - sizeof(int)] : null;
            }
            else if (_server.Fill(ref data, HeaderBytes + 1))
            {
                Ledger.Ready((char)_server.Start[HeaderBytes]);
            }
            else
            {
                return;
            }

            _server.BeginBody();
        }
    }

    private static void CheckLength(int length, int limit)
    {
        if (length < sizeof(int) || length > limit)
        {
            throw new ProtocolViolationException(
                string.Create(CultureInfo.InvariantCulture, $"invalid message length {(uint)length}; the limit is {limit} bytes"));
        }
    }

    [InlineArray(8)]
    private struct MessageStart
    {
        private byte _first;
    }

    private struct Direction
    {
        public MessageStart Start;
        public int Filled;
        public int Remaining;

        public readonly bool IsBetweenMessages => Filled == 0 && Remaining == 0;

        public readonly char Type => (char)Start[0];

        public readonly int Length => BinaryPrimitives.ReadInt32BigEndian(Start[1..]);

        public bool Fill(ref ReadOnlySpan<byte> data, int wanted)
        {
            int count = Math.Clamp(wanted - Filled, 0, data.Length);
            data[..count].CopyTo(Start[Filled..]);
            data = data[count..];
            Filled += count;
            return Filled >= wanted;
        }

        public void BeginBody()
        {
            Remaining = Length - (Filled - 1); // the length does not count the type
            Filled = 0;
        }

        public ReadOnlySpan<byte> TakeBody(scoped ref ReadOnlySpan<byte> data)
        {
            var body = data[..Math.Min(Remaining, data.Length)];
            data = data[body.Length..];
            Remaining -= body.Length;
            return body;
        }
    }
}
