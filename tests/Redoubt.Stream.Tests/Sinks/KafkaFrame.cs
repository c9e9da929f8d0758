using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>Reads and writes the fields of Kafka's requests, in the versions before tagged fields.</summary>
internal sealed class KafkaFrame(byte[] bytes)
{
    private int _at;

    public byte[] Bytes => bytes;

    /// <summary>The next frame of a connection; null at its end.</summary>
    public static async Task<KafkaFrame?> ReadAsync(Stream connection, CancellationToken cancellationToken)
    {
        byte[] length = new byte[4];
        if (await connection.ReadAtLeastAsync(length, 4, throwOnEndOfStream: false, cancellationToken) < 4
            || BinaryPrimitives.ReadUInt32BigEndian(length) > 4 << 20)
        {
            return null;
        }

        byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await connection.ReadExactlyAsync(body, cancellationToken);
        return new KafkaFrame(body);
    }

    /// <summary>Encodes each field by its type. A <see cref="KafkaFrame"/> is bytes with their length.</summary>
    public static byte[] Of(params object[] fields) => [.. fields.SelectMany(field => field switch
    {
        byte value => [value],
        short value => [(byte)(value >> 8), (byte)value],
        int value => Of((short)(value >> 16), (short)value),
        string text => Of((short)Encoding.UTF8.GetByteCount(text), Encoding.UTF8.GetBytes(text)),
        KafkaFrame frame => Of(frame.Bytes.Length, frame.Bytes),
        _ => (byte[])field,
    })];

    public short Short() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

    public int Number() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public string Text() => Encoding.UTF8.GetString(Take(Math.Max(0, (int)Short())));

    public byte[] Take(int count) => bytes[_at..(_at += count)];
}
