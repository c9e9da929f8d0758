using System.Buffers.Binary;
using Redoubt.Wal.Redo;

namespace Redoubt.Wal;

/// <summary>
/// The free pages of indexes, which PostgreSQL records in their free space maps without WAL (<c>RecordFreeIndexPage</c>). Every index
/// checks a page before it reuses it, so a page may count as free before its last reader has left.
/// </summary>
/// <remarks>Hash indexes need nothing here, because they keep their free pages in WAL-logged bitmaps.</remarks>
public static class IndexSpace
{
    private const int LastWord = BufPage.Size - 2;
    private const ushort MostBtreeCycleId = 0xFF7F; // MAX_BT_CYCLE_ID, access/nbtree.h

    // contrib/bloom/bloom.h
    private const ushort BloomPageId = 0xFF83;
    private const int BloomFlagsAt = BufPage.Size - 6;
    private const byte BloomDeleted = 2;

    /// <summary>The largest <c>pd_lower</c> of an emptied page: B-trees and GiST keep a transaction ID on it, and GIN a bound.</summary>
    private const int MostEmptiedLower = BufPage.HeaderSize + 8;

    public static bool MayFree(byte rmgr, byte info) => rmgr switch
    {
        RmgrId.Btree => info is BtreeRedo.UnlinkPage or BtreeRedo.UnlinkPageMeta,
        RmgrId.Gin => info is GinRedo.DeletePage or GinRedo.DeleteListPage,
        RmgrId.Gist => info == GistRedo.PageDelete,
        RmgrId.SpGist => info == SpGistRedo.VacuumRedirect,
        _ => rmgr is RmgrId.Brin or RmgrId.Generic,
    };

    /// <summary>What a change does to an index page, judged from the record alone.</summary>
    public static SpaceEffect Of(in BlockChange change)
    {
        if (change is { Rmgr: RmgrId.Xlog, Key.Fork: Fork.Main })
        {
            // A copy of a database or an index brings deleted pages that its map does not list yet.
            bool mayBeEmpty = !change.Image.IsEmpty && (change.HoleLength == 0 || change.HoleOffset <= MostEmptiedLower);
            return mayBeEmpty && IsImageOfFreePage(change) ? SpaceEffect.Freed : SpaceEffect.None;
        }

        if (change.Key.Fork != Fork.Main
            || change.Rmgr is not (RmgrId.Btree or RmgrId.Gin or RmgrId.Gist or RmgrId.SpGist or RmgrId.Brin or RmgrId.Generic))
        {
            return SpaceEffect.None;
        }

        if (MayFree(change.Rmgr, change.Info) && Frees(change))
        {
            return SpaceEffect.Freed;
        }

        return (change.Flags & (BlockChangeFlags.WillInit | BlockChangeFlags.ApplyImage)) != 0 ? SpaceEffect.Reused : SpaceEffect.None;
    }

    /// <summary>Whether a page has special space, which an index's page does and a table's does not.</summary>
    public static bool IsIndexPage(ReadOnlySpan<byte> page) => BufPage.GetSpecial(page) != BufPage.Size;

    /// <summary>A whole page for one that is deleted, and otherwise 0. BRIN alone records the free bytes of pages in use.</summary>
    /// <param name="page">8,192 bytes.</param>
    public static int FreeBytes(ReadOnlySpan<byte> page)
    {
        ushort last = WordAt(page, LastWord), before = WordAt(page, LastWord - 2);
        if (last == BrinRedo.RegularType)
        {
            return BufPage.FreeSpace(page);
        }

        bool isFree = (BufPage.Size - BufPage.GetSpecial(page), last) switch
        {
            (BtreeOpaque.Size, <= MostBtreeCycleId) => (before & BtreeOpaque.Deleted) != 0,
            (GistRedo.OpaqueSize, GistRedo.PageId) => (before & GistRedo.Deleted) != 0,
            (_, SpGistPage.PageId) => BufPage.GetLower(page) == BufPage.HeaderSize,
            (_, BloomPageId) => page[BloomFlagsAt] == BloomDeleted,
            (GinOpaque.Size, <= byte.MaxValue) => (last & GinOpaque.Deleted) != 0,
            _ => false,
        };
        return isFree ? BufPage.Size - 1 : 0;
    }

    private static bool IsImageOfFreePage(in BlockChange change)
    {
        Span<byte> page = stackalloc byte[BufPage.Size];
        PageImage.Restore(change, page);
        return IsIndexPage(page) && FreeBytes(page) > 0;
    }

    /// <summary>Whether this block is one that the record frees. That is block 0, except in the cases listed.</summary>
    private static bool Frees(in BlockChange change) => change.Rmgr switch
    {
        RmgrId.Gin when change.Info == GinRedo.DeleteListPage => change.BlockId != 0,
        RmgrId.Brin => true,
        RmgrId.Generic => DeletesBloomPage(change.BlockData),
        _ => change.BlockId == 0,
    };

    /// <summary>The fragments are as <see cref="GenericRedo"/> reads them.</summary>
    private static bool DeletesBloomPage(ReadOnlySpan<byte> fragments)
    {
        const int Header = 4;
        while (fragments.Length >= Header)
        {
            int length = Math.Min(WordAt(fragments, 2), fragments.Length - Header);
            int flags = BloomFlagsAt - WordAt(fragments, 0);
            if (flags >= 0 && flags < length)
            {
                return fragments[Header + flags] == BloomDeleted;
            }

            fragments = fragments[(Header + length)..];
        }

        return false;
    }

    private static ushort WordAt(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt16LittleEndian(bytes[at..]);
}
