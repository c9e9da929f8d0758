using System.Buffers.Binary;
using Npgsql;

namespace Redoubt.Tools.Bench;

/// <summary>
/// Rows for <c>COPY load FROM STDIN (FORMAT BINARY)</c>, made as they are sent: a running number, a number that is spread evenly (its index is built by a
/// real sort) and 100 letters that compress little. Making one costs next to nothing beside what the server does with it.
/// </summary>
internal sealed class CopyRows
{
    /// <summary>The table that they fit.</summary>
    public const string Table = "CREATE TABLE load (id bigint, key bigint, pad text) WITH (autovacuum_enabled = off)";

    /// <summary>How to begin.</summary>
    public const string Copy = "COPY load FROM STDIN (FORMAT BINARY)";

    /// <summary>The index on the number that is spread.</summary>
    public const string Index = "CREATE INDEX load_key ON load (key)";

    /// <summary>Bytes of a row: number of columns; of each, length and value.</summary>
    public const int RowBytes = 2 + 4 + 8 + 4 + 8 + 4 + PadBytes;

    private const int PadBytes = 100;
    private const int RowsInBuffer = 512;
    private static readonly byte[] Signature = [.. "PGCOPY\n"u8, 0xFF, .. "\r\n\0"u8, 0, 0, 0, 0, 0, 0, 0, 0];
    private readonly byte[] _buffer = new byte[RowsInBuffer * RowBytes];
    private long _made;

    /// <summary>What comes before the first row.</summary>
    public static ReadOnlyMemory<byte> Header => Signature;

    /// <summary>What comes after the last row: -1 columns.</summary>
    public static ReadOnlyMemory<byte> Trailer { get; } = new byte[] { 0xFF, 0xFF };

    /// <summary>A statement that writes a new version of every row of such a table.</summary>
    public static string Update(string table) => $"UPDATE {table} SET id = id + 1";

    /// <summary>The next rows, until the next call.</summary>
    public ReadOnlyMemory<byte> Next()
    {
        for (int i = 0; i < RowsInBuffer; i++, _made++)
        {
            Write(_buffer.AsSpan(i * RowBytes, RowBytes), _made);
        }

        return _buffer;
    }

    private static void Write(Span<byte> row, long id)
    {
        BinaryPrimitives.WriteInt16BigEndian(row, 3);
        BinaryPrimitives.WriteInt32BigEndian(row[2..], 8);
        BinaryPrimitives.WriteInt64BigEndian(row[6..], id);
        BinaryPrimitives.WriteInt32BigEndian(row[14..], 8);
        ulong spread = Spread((ulong)id);
        BinaryPrimitives.WriteUInt64BigEndian(row[18..], spread);
        BinaryPrimitives.WriteInt32BigEndian(row[26..], PadBytes);

        // Eight of the 64 letters from '0' on at a time. No row repeats a part of another.
        for (int at = 30; at < RowBytes; at += sizeof(ulong))
        {
            spread = Spread(spread);
            BinaryPrimitives.WriteUInt64LittleEndian(
                row[Math.Min(at, RowBytes - sizeof(ulong))..], (spread & 0x3F3F3F3F3F3F3F3F) + 0x3030303030303030);
        }
    }

    /// <summary>SplitMix64's last step: every number once, in no order.</summary>
    private static ulong Spread(ulong value)
    {
        value += 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }

    /// <summary>Sends about so many bytes of rows in one COPY over a connection of its own.</summary>
    public static async Task SendAsync(string connectionString, long bytes, CancellationToken cancellation)
    {
        await using var connection = await BenchSql.ConnectAsync(connectionString, cancellation);
        await SendAsync(connection, bytes, cancellation);
    }

    /// <summary>Sends about so many bytes of rows in one COPY, and ends it.</summary>
    public static async Task SendAsync(NpgsqlConnection connection, long bytes, CancellationToken cancellation)
    {
        var rows = new CopyRows();
        await using var copy = await connection.BeginRawBinaryCopyAsync(Copy, cancellation);
        await copy.WriteAsync(Header, cancellation);
        for (long sent = 0; sent < bytes;)
        {
            var next = rows.Next();
            await copy.WriteAsync(next, cancellation);
            sent += next.Length;
        }

        await copy.WriteAsync(Trailer, cancellation);
    }
}
