using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Postgres.Wire;

/// <summary>Builds one message of PostgreSQL's protocol.</summary>
/// <param name="type">Null for a connection's first packets, which have no type.</param>
internal sealed class MessageBuilder(char? type = null)
{
    private readonly ArrayBufferWriter<byte> _body = new();

    public MessageBuilder Byte(char value) => Bytes([(byte)value]);

    public MessageBuilder Int16(short value)
    {
        BinaryPrimitives.WriteInt16BigEndian(_body.GetSpan(sizeof(short)), value);
        _body.Advance(sizeof(short));
        return this;
    }

    public MessageBuilder Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_body.GetSpan(sizeof(int)), value);
        _body.Advance(sizeof(int));
        return this;
    }

    public MessageBuilder Int64(long value) => Int32((int)(value >> 32)).Int32((int)value);

    public MessageBuilder Bytes(ReadOnlySpan<byte> value)
    {
        _body.Write(value);
        return this;
    }

    /// <summary>Appends UTF-8 and a zero byte.</summary>
    public MessageBuilder Text(string value) => Text(Encoding.UTF8.GetBytes(value));

    /// <summary>Appends the bytes and a zero byte.</summary>
    public MessageBuilder Text(ReadOnlySpan<byte> value) => Bytes(value).Byte('\0');

    public byte[] ToArray()
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, sizeof(int) + _body.WrittenCount);
        return type is { } letter ? [(byte)letter, .. length, .. _body.WrittenSpan] : [.. length, .. _body.WrittenSpan];
    }
}
