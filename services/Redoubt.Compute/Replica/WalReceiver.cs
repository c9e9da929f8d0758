using System.Buffers.Binary;
using System.Net.Sockets;
using Redoubt.Control.Values;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Sockets;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>PostgreSQL's walreceiver at the other end of a socket: its messages (protocol-message-formats.html, protocol-replication.html). For one thread.</summary>
/// <remarks>Reading throws <see cref="EndOfStreamException"/> when it has gone, and <see cref="InvalidDataException"/> for what is no message.</remarks>
internal sealed class WalReceiver(StreamChannel channel)
{
    /// <summary>Bytes in one message: MAX_SEND_SIZE, walsender.c.</summary>
    public const int MostLogAtOnce = 128 << 10;

    private const int MaxMessage = 16 << 10;
    private const int HeaderLength = 1 + 4;
    private const int LogHeaderLength = HeaderLength + 25;
    private readonly byte[] _in = new byte[MaxMessage];
    private readonly byte[] _out = new byte[LogHeaderLength + MostLogAtOnce];
    private int _begin;
    private int _end;

    /// <summary>For poll(2).</summary>
    public int Descriptor => (int)channel.Socket.Handle;

    /// <summary>Takes its startup message and lets it in.</summary>
    public void Greet()
    {
        while (true)
        {
            channel.ReceiveExactly(_in.AsSpan(0, 4));
            channel.ReceiveExactly(_in.AsSpan(0, BodyLength(_in, least: 4)));
            if (BinaryPrimitives.ReadInt32BigEndian(_in) == RequestCodes.Protocol30)
            {
                break;
            }

            channel.Send("N"u8); // no TLS on this socket
        }

        var hello = new ReplicationMessages();
        hello.Add('R', 0);
        hello.AddText('S', "server_encoding", "UTF8");
        hello.AddText('S', "client_encoding", "UTF8");
        hello.Add('K', 0, 0);
        hello.AddReady();
        Send(hello);
    }

    /// <summary>The next message.</summary>
    /// <param name="type">What it must be; any other one is its way to leave.</param>
    /// <param name="waits">Whether to wait for one; without, false says that none has come.</param>
    /// <param name="body">Lasts until the next call.</param>
    public bool TryRead(char type, bool waits, out ReadOnlySpan<byte> body)
    {
        while (true)
        {
            var rest = _in.AsSpan(_begin.._end);
            if (rest.Length >= HeaderLength && BodyLength(rest[1..], least: 0) is var length && rest.Length >= HeaderLength + length)
            {
                body = rest[0] == type ? rest.Slice(HeaderLength, length) : throw new EndOfStreamException();
                _begin += HeaderLength + length;
                return true;
            }

            if (!waits && !channel.Socket.Poll(0, SelectMode.SelectRead))
            {
                body = default;
                return false;
            }

            rest.CopyTo(_in);
            int count = channel.Receive(_in.AsSpan(rest.Length));
            (_begin, _end) = count > 0 ? (0, rest.Length + count) : throw new EndOfStreamException();
        }
    }

    public void Send(ReplicationMessages messages) => channel.Send(messages.Bytes.Span);

    /// <summary>XLogData: at most <see cref="MostLogAtOnce"/> bytes, where they begin, and where the log ends.</summary>
    public void SendLog(ReadOnlySpan<byte> bytes, Lsn start, Lsn end)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_out.AsSpan(6), start.Value);
        BinaryPrimitives.WriteUInt64BigEndian(_out.AsSpan(14), end.Value);
        BinaryPrimitives.WriteInt64BigEndian(_out.AsSpan(22), PostgresClock.Now);
        bytes.CopyTo(_out.AsSpan(LogHeaderLength));
        SendCopyData('w', LogHeaderLength + bytes.Length);
    }

    /// <summary>A keepalive that says where the log ends and wants an answer.</summary>
    public void Ask(Lsn end)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_out.AsSpan(6), end.Value);
        BinaryPrimitives.WriteInt64BigEndian(_out.AsSpan(14), PostgresClock.Now);
        _out[22] = 1;
        SendCopyData('k', 23);
    }

    private void SendCopyData(char kind, int length)
    {
        _out[0] = (byte)'d';
        BinaryPrimitives.WriteInt32BigEndian(_out.AsSpan(1), length - 1);
        _out[HeaderLength] = (byte)kind;
        channel.Send(_out.AsSpan(0, length));
    }

    private static int BodyLength(ReadOnlySpan<byte> prefix, int least)
    {
        int length = BinaryPrimitives.ReadInt32BigEndian(prefix) - 4;
        return length >= least && length <= MaxMessage - HeaderLength ? length : throw new InvalidDataException($"a message of {length} bytes is not valid here");
    }
}
