using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Postgres.Wire;

/// <summary>Writes and reads the message DataRow, whose columns are text or NULL.</summary>
internal static class DataRow
{
    private const int NullLength = -1;

    /// <summary>A whole message, in UTF-8.</summary>
    public static byte[] Build(string?[] values)
    {
        var row = new MessageBuilder('D').Int16((short)values.Length);
        foreach (string? value in values)
        {
            byte[] bytes = Encoding.UTF8.GetBytes(value ?? "");
            row.Int32(value is null ? NullLength : bytes.Length).Bytes(bytes);
        }

        return row.ToArray();
    }

    /// <summary>The columns in a message's body, by default as UTF-8.</summary>
    public static string?[] Read(ReadOnlySpan<byte> body, Encoding? encoding = null)
    {
        string?[] row = new string?[BinaryPrimitives.ReadInt16BigEndian(body)];
        body = body[2..];
        for (int i = 0; i < row.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(body);
            row[i] = length < 0 ? null : (encoding ?? Encoding.UTF8).GetString(body.Slice(4, length));
            body = body[(4 + Math.Max(0, length))..];
        }

        return row;
    }
}
