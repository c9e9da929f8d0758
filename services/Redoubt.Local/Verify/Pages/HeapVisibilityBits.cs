using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>Checks a visibility map's bits against the heap pages (access/heap/visibilitymap.c).</summary>
internal static class HeapVisibilityBits
{
    /// <summary>A map has two bits for each heap block, all-visible (1) and all-frozen (2), so a byte covers four blocks.</summary>
    private const uint HeapBlocksPerPage = (PageRedo.PageSize - BufferMask.HeaderSize) * 4;
    private const int AllFrozen = 2;
    private const uint FirstNormalXid = 3;

    /// <summary><c>PageIsAllVisible</c>.</summary>
    public static bool IsAllVisible(ReadOnlySpan<byte> heapPage) => (heapPage[BufferMask.FlagsAt] & BufferMask.AllVisible) != 0;

    /// <summary>Whether every bit of one page of a map is set in another.</summary>
    public static bool IsSubset(ReadOnlySpan<byte> map, ReadOnlySpan<byte> of)
    {
        for (int at = BufferMask.HeaderSize; at < PageRedo.PageSize; at++)
        {
            if ((map[at] & ~of[at]) != 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The heap blocks for which two versions of a map's page differ, with the bits that only one of them has.</summary>
    public static List<(uint Block, int Bits)> Differences(uint mapBlock, ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var differences = new List<(uint Block, int Bits)>();
        for (int i = 0; i < HeapBlocksPerPage; i++)
        {
            int at = BufferMask.HeaderSize + (i / 4);
            int bits = ((first[at] ^ second[at]) >> (i % 4 * 2)) & 3;
            if (bits != 0)
            {
                differences.Add(((mapBlock * HeapBlocksPerPage) + (uint)i, bits));
            }
        }

        return differences;
    }

    /// <summary>Whether these bits may be set for a heap page. A bit that is not set is never wrong.</summary>
    public static bool AreTrue(int bits, ReadOnlySpan<byte> heapPage) =>
        IsAllVisible(heapPage) && ((bits & AllFrozen) == 0 || IsAllFrozen(heapPage));

    private static bool IsAllFrozen(ReadOnlySpan<byte> page)
    {
        for (int offset = 1, max = BufferMask.MaxOffset(page); offset <= max; offset++)
        {
            int at = HeapMask.TupleAt(page, offset);
            if (at < 0)
            {
                continue;
            }

            uint xmin = BinaryPrimitives.ReadUInt32LittleEndian(page[at..]);
            uint xmax = BinaryPrimitives.ReadUInt32LittleEndian(page[(at + 4)..]);
            if (xmax != 0 || (xmin >= FirstNormalXid && !HeapMask.IsFrozen(page[at..])))
            {
                return false;
            }
        }

        return true;
    }
}
