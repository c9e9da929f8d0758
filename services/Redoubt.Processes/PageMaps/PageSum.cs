using System.Numerics;
using System.Runtime.InteropServices;

namespace Redoubt.Processes.PageMaps;

/// <summary>What the <see cref="PageMap"/> has of a page: one of two constants, or its checksum (pgshim's checksum.h).</summary>
public static class PageSum
{
    /// <summary>The page is in storage, whatever bytes the file has there.</summary>
    public const uint Absent = 0;

    /// <summary>The page is all zeros, whatever bytes the file has there.</summary>
    public const uint Zeros = 1;

    private const int Quarter = PageMap.PageSize / 4 / sizeof(ulong);

    public static uint Of(ReadOnlySpan<byte> page)
    {
        if (!page.ContainsAnyExcept((byte)0))
        {
            return Zeros;
        }

        var words = MemoryMarshal.Cast<byte, ulong>(page[..PageMap.PageSize]);
        uint a = 1, b = 2, c = 3, d = 4;
        for (int i = 0; i < Quarter; i++)
        {
            a = BitOperations.Crc32C(a, words[i]);
            b = BitOperations.Crc32C(b, words[i + Quarter]);
            c = BitOperations.Crc32C(c, words[i + (2 * Quarter)]);
            d = BitOperations.Crc32C(d, words[i + (3 * Quarter)]);
        }

        uint sum = BitOperations.Crc32C(BitOperations.Crc32C(0, a | ((ulong)b << 32)), c | ((ulong)d << 32));
        return sum > Zeros ? sum : ~sum;
    }
}
