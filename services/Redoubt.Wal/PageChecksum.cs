using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Redoubt.Wal;

/// <summary>PostgreSQL's data checksums (storage/checksum_impl.h): 32 interleaved FNV-1a sums, folded with the block number.</summary>
public static class PageChecksum
{
    private const uint Prime = 16_777_619;
    private const int StoredAt = 8;

    private static ReadOnlySpan<uint> Seeds =>
    [
        0x5B1F36E9, 0xB8525960, 0x02AB50AA, 0x1DE66D2A, 0x79FF467A, 0x9BB9F8A3, 0x217E7CD2, 0x83E13D2C,
        0xF8D4474F, 0xE39EB970, 0x42C6AE16, 0x993216FA, 0x7B093B5D, 0x98DAFF3C, 0xF718902A, 0x0B1C9CDB,
        0xE58F764B, 0x187636BC, 0x5D7B3BB1, 0xE73DE7DE, 0x92BEC979, 0xCCA6C0B2, 0x304A0979, 0x85AA43D4,
        0x783125BB, 0x6CA8EAA2, 0xE407EAC6, 0x4B5CFC3E, 0x9FBF8C76, 0x15CA20BE, 0xF2CA9FD3, 0x959BD756,
    ];

    /// <summary>Whether a page of 8,192 bytes has the right <c>pd_checksum</c> for its block. One of zeros needs none.</summary>
    public static bool IsValid(ReadOnlySpan<byte> page, uint block)
    {
        if (!page.ContainsAnyExcept((byte)0))
        {
            return true;
        }

        var words = MemoryMarshal.Cast<byte, uint>(page);
        uint result = block;
        for (int lane = 0; lane < Seeds.Length; lane++)
        {
            // The stored checksum, which is the low half of word 2, counts as zero.
            uint sum = Mix(Seeds[lane], lane == StoredAt / 4 ? words[lane] & 0xFFFF_0000 : words[lane]);
            for (int at = lane + Seeds.Length; at < words.Length; at += Seeds.Length)
            {
                sum = Mix(sum, words[at]);
            }

            result ^= Mix(Mix(sum, 0), 0);
        }

        return (result % 65_535) + 1 == BinaryPrimitives.ReadUInt16LittleEndian(page[StoredAt..]);
    }

    private static uint Mix(uint sum, uint word) => ((sum ^ word) * Prime) ^ ((sum ^ word) >> 17);
}
