using System.Buffers.Binary;

namespace Redoubt.History.Listing;

/// <summary>A page of a B-tree of <see cref="IndexKey"/>s without NULLs (access/nbtree.h, access/itup.h).</summary>
internal readonly struct IndexPage(ReadOnlyMemory<byte> page)
{
    private const int PageHeaderLength = 24, TupleHeaderLength = 8, Opaque = 8192 - 16;
    private const int Leaf = 1, Deleted = 4, HalfDead = 16, AltTid = 0x2000, CountMask = 0x0FFF, TidLength = 6;

    /// <summary>On the metapage: <c>btm_fastroot</c>, which is 0 in an empty index.</summary>
    public uint Root => UInt32(PageHeaderLength + 16);

    /// <summary>The block of the right sibling (<c>btpo_next</c>), or 0 if there is none.</summary>
    public uint Next => UInt32(Opaque + 4);

    public bool IsLeaf => (UInt16(Opaque + 12) & Leaf) != 0;

    /// <summary>Whether the page is deleted or half dead (<c>P_IGNORE</c>). Its range of keys then belongs to its right sibling.</summary>
    public bool IsRemoved => (UInt16(Opaque + 12) & (Deleted | HalfDead)) != 0;

    /// <summary>The index of the first data item. A page with a right sibling has its high key before that.</summary>
    private int First => Next == 0 ? 0 : 1;

    private int Count => (UInt16(12) - PageHeaderLength) / 4;

    /// <summary>Whether the right sibling may have entries with the key too, judging by this page's high key.</summary>
    public bool Continues(IndexKey key) => Next != 0 && Compare(0, key, isPivot: true) <= 0;

    /// <summary>On an inner page: the leftmost child that may have the key. The first tuple stands for minus infinity.</summary>
    public uint ChildFor(IndexKey key)
    {
        int item = First;
        while (item + 1 < Count && Compare(item + 1, key, isPivot: true) < 0)
        {
            item++;
        }

        return BlockAt(Offset(item));
    }

    /// <summary>On a leaf: adds the heap blocks of the tuples with the key, including those in posting lists.</summary>
    public void AddBlocks(IndexKey key, HashSet<uint> blocks)
    {
        for (int item = First; item < Count; item++)
        {
            int at = Offset(item);
            var (tids, count) = HasAltTid(at) ? (at + (int)BlockAt(at), UInt16(at + 4) & CountMask) : (at, 1);
            for (int i = 0; i < count && Compare(item, key, isPivot: false) == 0; i++)
            {
                blocks.Add(BlockAt(tids + (i * TidLength)));
            }
        }
    }

    /// <summary>A column that a pivot tuple lacks is minus infinity.</summary>
    private int Compare(int item, IndexKey key, bool isPivot)
    {
        int tuple = Offset(item), at = tuple + TupleHeaderLength, order = 0;
        int columns = isPivot && HasAltTid(tuple) ? UInt16(tuple + 4) & CountMask : int.MaxValue;
        if (key.Name is not null)
        {
            // An index stores a name as a C string. The OID after its terminating zero is aligned to 4 bytes.
            int length = page.Span[at..].IndexOf((byte)0);
            order = page.Span.Slice(at, length).SequenceCompareTo(key.Name);
            at += (length + 4) & ~3;
            columns--;
        }

        for (int i = 0; i < key.Oids.Length && order == 0; i++)
        {
            order = i < columns ? UInt32(at + (4 * i)).CompareTo(key.Oids[i]) : -1;
        }

        return order;
    }

    private bool HasAltTid(int tuple) => (UInt16(tuple + TidLength) & AltTid) != 0;

    private int Offset(int item) => (int)(UInt32(PageHeaderLength + (4 * item)) & 0x7FFF);

    private uint BlockAt(int tid) => ((uint)UInt16(tid) << 16) | UInt16(tid + 2);

    private ushort UInt16(int at) => BinaryPrimitives.ReadUInt16LittleEndian(page.Span[at..]);

    private uint UInt32(int at) => BinaryPrimitives.ReadUInt32LittleEndian(page.Span[at..]);
}
