using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Redoubt.Wal;

/// <summary>CRC-32C (Castagnoli) as PostgreSQL computes it (port/pg_crc32c.h): of records, pg_control, state files, and of our own frames.
/// Uses the processor's instruction where there is one.</summary>
public static class Crc32C
{
    /// <summary>State before the first byte (<c>INIT_CRC32C</c>).</summary>
    public const uint Initial = 0xFFFFFFFF;

    /// <summary>Bytes of one of the three lanes in which long pieces are read: the instruction takes three cycles, and another can begin in each.</summary>
    private const int LaneLength = 512;

    /// <summary>What a state becomes by a lane of zeros, for each byte of the state: by four look-ups and exclusive-or.</summary>
    private static readonly uint[] OverLane = MakeOverLane();

    /// <summary>The checksum of one piece of bytes.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Finish(Append(Initial, bytes));

    /// <summary>State after more bytes (<c>COMP_CRC32C</c>).</summary>
    public static uint Append(uint state, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= 3 * LaneLength)
        {
            state = AppendLanes(state, bytes);
            bytes = bytes[(3 * LaneLength)..];
        }

        foreach (ulong word in MemoryMarshal.Cast<byte, ulong>(bytes))
        {
            state = BitOperations.Crc32C(state, LittleEndian(word));
        }

        bytes = bytes[(bytes.Length & ~7)..];
        if (bytes.Length >= sizeof(uint))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt32LittleEndian(bytes));
            bytes = bytes[sizeof(uint)..];
        }

        foreach (byte b in bytes)
        {
            state = BitOperations.Crc32C(state, b);
        }

        return state;
    }

    /// <summary>State after eight more bytes, little-endian.</summary>
    public static uint Append(uint state, ulong value) => BitOperations.Crc32C(state, value);

    private static uint AppendLanes(uint first, ReadOnlySpan<byte> bytes)
    {
        uint second = 0, third = 0;
        var lanes = MemoryMarshal.Cast<byte, ulong>(bytes[..(3 * LaneLength)]);
        const int Step = LaneLength / sizeof(ulong);
        for (int i = 0; i < Step; i++)
        {
            first = BitOperations.Crc32C(first, LittleEndian(lanes[i]));
            second = BitOperations.Crc32C(second, LittleEndian(lanes[i + Step]));
            third = BitOperations.Crc32C(third, LittleEndian(lanes[i + (2 * Step)]));
        }

        return Shift(Shift(first) ^ second) ^ third;
    }

    private static ulong LittleEndian(ulong value) => BitConverter.IsLittleEndian ? value : BinaryPrimitives.ReverseEndianness(value);

    private static uint Shift(uint state) =>
        OverLane[(byte)state] ^ OverLane[256 + (byte)(state >> 8)] ^ OverLane[512 + (byte)(state >> 16)] ^ OverLane[768 + (state >> 24)];

    private static uint[] MakeOverLane()
    {
        var table = new uint[4 * 256];
        for (int bit = 0; bit < 32; bit++)
        {
            uint state = 1u << bit;
            for (int i = 0; i < LaneLength; i += sizeof(ulong))
            {
                state = BitOperations.Crc32C(state, 0UL);
            }

            // Each state with this bit is the exclusive-or of one with lower bits and this one.
            int begin = bit / 8 * 256, one = 1 << (bit % 8);
            for (int lower = 0; lower < one; lower++)
            {
                table[begin + one + lower] = table[begin + lower] ^ state;
            }
        }

        return table;
    }

    /// <summary>The checksum of everything appended (<c>FIN_CRC32C</c>).</summary>
    public static uint Finish(uint state) => ~state;
}
