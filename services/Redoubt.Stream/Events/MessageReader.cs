using System.Buffers.Binary;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>Reads the fields of one pgoutput message in order. Anything unexpected is an <see cref="InvalidDataException"/>.</summary>
internal ref struct MessageReader
{
    /// <summary>Microseconds from 1970 to 2000, where PostgreSQL's clock begins.</summary>
    private const long EpochMicros = 946_684_800_000_000;

    private readonly ReadOnlySpan<byte> _message;

    public MessageReader(ReadOnlySpan<byte> message, PgOutputKind kind)
    {
        _message = message;
        Offset = 1;
        if (PgOutput.KindOf(message) != kind)
        {
            throw Malformed($"it is no {kind} message");
        }
    }

    public int Offset { get; private set; }

    public byte ReadByte() => Take(1)[0];

    public ushort ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public ulong ReadUInt64() => BinaryPrimitives.ReadUInt64BigEndian(Take(8));

    public long ReadUnixMicros() => (long)ReadUInt64() + EpochMicros;

    public string ReadName() => LenientUtf8.Decode(TakeName()[..^1]);

    /// <summary>Takes a name with its final NUL.</summary>
    public ReadOnlySpan<byte> TakeName()
    {
        int length = _message[Offset..].IndexOf((byte)0);
        return length < 0 ? throw Malformed("a name has no end") : Take(length + 1);
    }

    /// <summary>The protocol leaves the name empty for pg_catalog.</summary>
    public string ReadSchema() => ReadName() is { Length: > 0 } name ? name : "pg_catalog";

    public ReadOnlySpan<byte> Take(int length)
    {
        if ((uint)length > (uint)(_message.Length - Offset))
        {
            throw Malformed("it ends too early");
        }

        var taken = _message.Slice(Offset, length);
        Offset += length;
        return taken;
    }

    public readonly void End()
    {
        if (Offset != _message.Length)
        {
            throw Malformed("more bytes follow its end");
        }
    }

    public readonly InvalidDataException Malformed(string why) =>
        new($"A pgoutput {(PgOutputKind)_message[0]} message of {_message.Length} bytes is malformed at byte {Offset}: {why}.");
}
