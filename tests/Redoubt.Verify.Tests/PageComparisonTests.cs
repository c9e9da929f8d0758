using System.Buffers.Binary;
using Redoubt.Local.Verify.Pages;
using Redoubt.Wal;

namespace Redoubt.Verify.Tests;

/// <summary>A difference between a redone page and a server's is allowed only where no query can see it.</summary>
public sealed class PageComparisonTests
{
    private const int Size = PageRedo.PageSize;
    private const int TupleAt = 8136;
    private const int InfomaskAt = TupleAt + 20;
    private const int InGap = 4000;

    [Theory]
    [InlineData(1, 33, 0, 5, 28, "Same")]
    [InlineData(-3, -97, 0, -13, 28, "Same")]
    [InlineData(1, 5, 28, 15, 18, "SequenceBehind")]
    [InlineData(-1, -5, 28, -15, 18, "SequenceBehind")]
    [InlineData(1, 5, 0, 15, 0, "Differs")]
    [InlineData(-1, 33, 0, 5, 28, "Differs")]
    [InlineData(1, 1000, 0, 5, 28, "Differs")]
    public void A_sequence_may_only_be_ahead_by_what_the_server_has_reserved(
        long increment, long last, long reserved, long serverLast, long serverReserved, string verdict)
    {
        var kind = Kind(RmgrId.Sequence) with { Increment = increment };
        Assert.Equal(verdict, Compare(kind, Sequence(last, reserved), Sequence(serverLast, serverReserved), block: 0).ToString());
    }

    [Theory]
    [InlineData(RmgrId.Heap, 0, 0x0000, 0u, "Same")]
    [InlineData(RmgrId.Btree, 16, 0x0000, 1u, "Same")]
    [InlineData(RmgrId.Btree, 16, 0x0000, 0u, "Differs")]
    [InlineData(RmgrId.Brin, 8, 0xF093, 2u, "Same")]
    [InlineData(RmgrId.Brin, 8, 0xF092, 1u, "Differs")]
    [InlineData(RmgrId.Brin, 8, 0xF091, 0u, "Differs")]
    [InlineData(RmgrId.SpGist, 8, 0xFF82, 1u, "Same")]
    [InlineData(RmgrId.SpGist, 8, 0xFF82, 0u, "Differs")]
    [InlineData(RmgrId.Gin, 8, 0x0002, 1u, "Same")]
    [InlineData(RmgrId.Gin, 8, 0x0008, 0u, "Differs")]
    [InlineData(RmgrId.Generic, 8, 0xFF83, 1u, "UnknownGap")]
    public void The_gap_is_hidden_only_where_the_page_type_keeps_nothing_in_it(byte rmgr, int special, int mark, uint block, string verdict)
    {
        byte[] page = Page(special, mark);
        Assert.Equal(verdict, Compare(Kind(rmgr), page, With(page, InGap, 1), block).ToString());
    }

    [Theory]
    [InlineData(RmgrId.Heap, 0, InfomaskAt + 1, 0x01)] // xmin has committed
    [InlineData(RmgrId.Heap, 0, InfomaskAt + 1, 0x02)] // xmin has aborted
    [InlineData(RmgrId.Heap, 0, InfomaskAt + 1, 0x04)] // xmax has committed
    [InlineData(RmgrId.Heap, 0, InfomaskAt + 1, 0x08)] // xmax has aborted
    [InlineData(RmgrId.Btree, 16, 26, 0x01)] // LP_DEAD
    public void A_hint_may_be_missing_after_redo_but_never_be_there_alone(byte rmgr, int special, int at, byte bit)
    {
        byte[] page = Page(special);
        if (rmgr == RmgrId.Btree)
        {
            page[Size - 4] = 1; // BTP_LEAF
        }

        Assert.Equal(PageVerdict.Same, Compare(Kind(rmgr), page, With(page, at, bit)));
        Assert.Equal(PageVerdict.Differs, Compare(Kind(rmgr), With(page, at, bit), page));
    }

    [Theory]
    [InlineData(RmgrId.Heap, 0, InfomaskAt, 0x80)] // xmax only locks the row
    [InlineData(RmgrId.Heap, 0, InfomaskAt + 1, 0x10)] // xmax is a multixact
    [InlineData(RmgrId.Gist, 16, Size - 16, 0x01)] // NSN
    [InlineData(RmgrId.Gist, 16, Size - 4, 0x08)] // F_FOLLOW_RIGHT
    public void Logged_bits_that_the_masks_of_PostgreSQL_hide_are_compared(byte rmgr, int special, int at, byte bit)
    {
        byte[] page = Page(special);
        Assert.Equal(PageVerdict.Differs, Compare(Kind(rmgr), page, With(page, at, bit)));
    }

    [Fact]
    public void Visibility_is_compared_in_the_heap_and_in_the_map()
    {
        byte[] page = Page(0);
        Assert.Equal(PageVerdict.AllVisibleInRedo, Compare(Kind(RmgrId.Heap), With(page, 10, 4), page));
        Assert.Equal(PageVerdict.AllVisibleOnServer, Compare(Kind(RmgrId.Heap), page, With(page, 10, 4)));
        Assert.Equal(PageVerdict.MapBitsDiffer, Compare(Kind(RmgrId.Heap), With(Map(), InGap, 1), Map(), fork: Fork.VisibilityMap));
        Assert.Equal(PageVerdict.Same, Compare(Kind(RmgrId.Heap), new byte[Size], Map(), fork: Fork.VisibilityMap));
    }

    [Fact]
    public void A_bit_of_the_map_is_true_only_if_the_heap_page_bears_it_out()
    {
        byte[] page = Page(0);
        page[TupleAt] = 100; // xmin
        Assert.False(HeapVisibilityBits.AreTrue(1, page));
        page[10] = 4;
        Assert.True(HeapVisibilityBits.AreTrue(1, page));
        Assert.False(HeapVisibilityBits.AreTrue(3, page));
        page[InfomaskAt + 1] = 3;
        Assert.True(HeapVisibilityBits.AreTrue(3, page));
        Assert.False(HeapVisibilityBits.AreTrue(2, With(page, TupleAt + 4, 100)));
    }

    [Fact]
    public void A_relation_that_no_catalog_shows_is_never_called_equal_by_a_mask()
    {
        byte[] page = Page(0);
        Assert.Equal(PageVerdict.Same, Compare(null, page, page));
        Assert.Equal(PageVerdict.UnknownRelation, Compare(null, page, With(page, InfomaskAt + 1, 1)));
        Assert.Equal(PageVerdict.Differs, Compare(null, page, With(page, TupleAt + 30, 1)));
        Assert.Equal(PageVerdict.Differs, Compare(null, Page(8, 0xF092), With(Page(8, 0xF092), InGap, 1)));
    }

    [Fact]
    public void A_page_that_the_WAL_lacks_must_be_blank()
    {
        byte[] nothing = new byte[Size];
        Assert.Equal(PageVerdict.Same, Compare(Kind(RmgrId.Heap), nothing, Map()));
        Assert.Equal(PageVerdict.Differs, Compare(Kind(RmgrId.Brin), nothing, With(Map(), InGap, 1)));
        Assert.Equal(PageVerdict.NotLoggedYet, Compare(Kind(RmgrId.Gin) with { IsBuilt = false }, nothing, Page(8)));
    }

    [Fact]
    public void A_copy_explains_only_what_is_missing_from_a_map_that_was_logged_with_a_hole()
    {
        var key = new PageKey(new RelFileLocator(1663, 5, 20000), Fork.Main, 1);
        byte[] empty = Page(8, 0xF092);
        byte[] filled = With(empty, InGap, 1);
        var maps = new CopiedMaps();
        Assert.False(maps.Explains(key, empty, filled));

        maps.Restored(Image(hole: 8160), empty);
        Assert.True(maps.Explains(key, empty, filled));
        Assert.False(maps.Explains(key, filled, empty));
        Assert.False(maps.Explains(key, With(empty, InGap, 2), filled));

        maps.Restored(Image(hole: 0), filled);
        Assert.False(maps.Explains(key, empty, filled));

        BlockChange Image(ushort hole) => new() { Key = key, Lsn = default, Rmgr = RmgrId.Xlog, Info = 0xB0, HoleLength = hole };
    }

    private static PageVerdict Compare(RelationKind? kind, byte[] redone, byte[] theirs, uint block = 1, Fork fork = Fork.Main) =>
        PageComparison.Compare(new PageKey(new RelFileLocator(1663, 5, 20000), fork, block), kind, redone, theirs, out _);

    private static RelationKind Kind(byte rmgr) => new(rmgr, Logged: true, "t") { IsBuilt = true };

    private static byte[] With(byte[] page, int at, byte bits)
    {
        byte[] changed = [.. page];
        changed[at] |= bits;
        return changed;
    }

    /// <summary>With one item of 41 bytes, and a mark in its last two bytes.</summary>
    private static byte[] Page(int special, int mark = 0)
    {
        byte[] page = Header(lower: 28, upper: TupleAt, Size - special);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(24), TupleAt | (1 << 15) | (41 << 17));
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(Size - 2), (ushort)mark);
        return page;
    }

    private static byte[] Map() => Header(lower: 24, upper: Size, Size);

    private static byte[] Sequence(long last, long reserved)
    {
        byte[] page = Page(8);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(Size - 8), 0x1717);
        BinaryPrimitives.WriteInt64LittleEndian(page.AsSpan(TupleAt + 24), last);
        BinaryPrimitives.WriteInt64LittleEndian(page.AsSpan(TupleAt + 32), reserved);
        page[TupleAt + 40] = 1;
        return page;
    }

    private static byte[] Header(int lower, int upper, int special)
    {
        byte[] page = new byte[Size];
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(12), (ushort)lower);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(14), (ushort)upper);
        BinaryPrimitives.WriteUInt16LittleEndian(page.AsSpan(16), (ushort)special);
        return page;
    }
}
