namespace Redoubt.Local.Verify.Pages;

/// <summary>The masks of the index access methods: <c>btree_mask</c>, <c>hash_mask</c>, <c>gin_mask</c>, <c>gist_mask</c>,
/// <c>spg_mask</c>, <c>brin_mask</c> (access/nbtree/nbtxlog.c and its like).</summary>
internal static class IndexMasks
{
    private const int GinMeta = 8;
    private const int BrinRangeMap = 0xF092;
    private const int BrinRegular = 0xF093;

    /// <summary>False for a metapage and a bitmap page.</summary>
    public static bool IsHashDataPage(ReadOnlySpan<byte> page) => (BufferMask.U16(page, page.Length - 4) & 0x0C) == 0;

    /// <summary>False for a metapage, and for a data page from before PostgreSQL 9.4, which leaves <c>pd_lower</c> at the header.</summary>
    public static bool IsStandardGinPage(ReadOnlySpan<byte> page) =>
        (BufferMask.U16(page, page.Length - 2) & GinMeta) == 0 && BufferMask.Lower(page) > BufferMask.HeaderSize;

    public static bool IsBrinRegular(ReadOnlySpan<byte> page) => BufferMask.U16(page, page.Length - 2) == BrinRegular;

    public static bool IsBrinRangeMap(ReadOnlySpan<byte> page) =>
        BufferMask.Special(page, 8) == page.Length - 8 && BufferMask.U16(page, page.Length - 2) == BrinRangeMap;

    /// <summary>
    /// Compares the NSN and <c>F_FOLLOW_RIGHT</c>, by which a scan finds the right half of a split page; 8,192 if they are equal.
    /// <see cref="Gist"/> hides them, because the image in a record is taken before they are set.
    /// </summary>
    public static int FirstGistSplitDifference(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        const int nsnLength = 8, followRight = 0x08;
        int opaque = first.Length - 16;
        if (!first.Slice(opaque, nsnLength).SequenceEqual(second.Slice(opaque, nsnLength)))
        {
            return opaque;
        }

        return ((first[opaque + 12] ^ second[opaque + 12]) & followRight) != 0 ? opaque + 12 : first.Length;
    }

    public static void Btree(Span<byte> page)
    {
        const int leaf = 0x01, splitEnd = 0x20, hasGarbage = 0x40;
        BufferMask.LsnAndChecksum(page);
        BufferMask.HintBits(page);
        int opaque = Opaque(page, 16);
        int flags = BufferMask.U16(page, opaque + 12);
        if ((flags & leaf) != 0)
        {
            BufferMask.LinePointerFlags(page);
        }

        BufferMask.PutU16(page, opaque + 12, flags & ~(hasGarbage | splitEnd));
        BufferMask.PutU16(page, opaque + 14, 0);
    }

    public static void Hash(Span<byte> page)
    {
        const int pageType = 0x0F, overflow = 1, bucket = 2, hasDeadTuples = 0x80;
        BufferMask.LsnAndChecksum(page);
        BufferMask.HintBits(page);
        int opaque = Opaque(page, 16);
        switch (BufferMask.U16(page, opaque + 12) & pageType)
        {
            case 0:
                BufferMask.Content(page);
                break;
            case bucket or overflow:
                BufferMask.LinePointerFlags(page);
                break;
        }

        BufferMask.PutU16(page, opaque + 12, BufferMask.U16(page, opaque + 12) & ~hasDeadTuples);
    }

    public static void Gin(Span<byte> page)
    {
        const int deleted = 4;
        BufferMask.LsnAndChecksum(page);
        int opaque = Opaque(page, 8);
        BufferMask.HintBits(page);

        // A page that has left the pending list, which nothing reads. A deleted page of a posting tree has further flags.
        if (BufferMask.U16(page, opaque + 6) == deleted)
        {
            BufferMask.Content(page);
        }
    }

    public static void Gist(Span<byte> page)
    {
        // F_TUPLES_DELETED is no part of gist_mask: releases up to 17.11 and 18.6 set it, 17.12 no longer does, and the log does not tell
        // which of them wrote it. No code of PostgreSQL's reads it.
        const int leaf = 0x01, tuplesDeleted = 0x04, followRight = 0x08, hasGarbage = 0x10;
        BufferMask.LsnAndChecksum(page);
        BufferMask.HintBits(page);
        int opaque = Opaque(page, 16);
        page.Slice(opaque, 8).Clear();
        int flags = BufferMask.U16(page, opaque + 12) | followRight;
        if ((flags & leaf) != 0)
        {
            BufferMask.LinePointerFlags(page);
        }

        BufferMask.PutU16(page, opaque + 12, flags & ~(hasGarbage | tuplesDeleted));
    }

    public static void SpGist(Span<byte> page)
    {
        BufferMask.LsnAndChecksum(page);
        BufferMask.HintBits(page);
    }

    public static void Brin(Span<byte> page)
    {
        const int evacuate = 1;
        BufferMask.LsnAndChecksum(page);
        BufferMask.HintBits(page);
        int opaque = Opaque(page, 8);
        BufferMask.PutU16(page, opaque + 4, BufferMask.U16(page, opaque + 4) & ~evacuate);
    }

    private static int Opaque(ReadOnlySpan<byte> page, int size)
    {
        int at = BufferMask.Special(page, size);
        return at >= 0 ? at : throw new InvalidPageException("The page has no special space of its access method.");
    }
}
