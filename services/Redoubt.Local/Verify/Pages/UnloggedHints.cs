using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Local.Verify.Pages;

/// <summary>Hints that a running PostgreSQL writes to its pages without logging them.</summary>
public static class UnloggedHints
{
    /// <summary>Clears the hints that <see cref="PageMask"/> leaves, because <c>wal_consistency_checking</c> never meets them.</summary>
    public static void Hide(byte rmgr, Span<byte> page, uint block)
    {
        if (rmgr == RmgrId.SpGist && block == 0)
        {
            // SpGistLUPCache, after the metapage's magic number (access/spgist_private.h). Whoever writes it sets pd_lower too.
            page.Slice(BufferMask.HeaderSize + 4, 64).Clear();
            BufferMask.PutU16(page, BufferMask.LowerAt, 0);
        }
    }

    /// <summary>The transaction outcomes in hint bits that only the server's heap page has. The masked pages must be equal.</summary>
    public static HashSet<Outcome> OutcomesOnlyOnServer(ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs)
    {
        // access/htup_details.h, access/transam.h
        const int LockOnly = 0x0080, XminCommitted = 0x0100, XminInvalid = 0x0200, XmaxCommitted = 0x0400, XmaxInvalid = 0x0800;
        const int IsMulti = 0x1000, FirstNormalXid = 3;
        HashSet<Outcome> outcomes = [];
        for (int offset = 1, max = BufferMask.MaxOffset(theirs); offset <= max; offset++)
        {
            if (HeapMask.TupleAt(theirs, offset) is not (>= 0 and var tuple))
            {
                continue;
            }

            int flags = BufferMask.U16(theirs, tuple + HeapMask.InfomaskAt);
            int own = flags & ~BufferMask.U16(redone, tuple + HeapMask.InfomaskAt);
            if ((own & (XminCommitted | XminInvalid)) != 0)
            {
                outcomes.Add(new Outcome(BinaryPrimitives.ReadUInt32LittleEndian(theirs[tuple..]), (flags & XminCommitted) != 0));
            }

            // A lock's xmax is marked invalid however its transaction has ended.
            if ((own & (XmaxCommitted | XmaxInvalid)) != 0 && (flags & (LockOnly | IsMulti)) == 0)
            {
                outcomes.Add(new Outcome(BinaryPrimitives.ReadUInt32LittleEndian(theirs[(tuple + 4)..]), (flags & XmaxInvalid) == 0));
            }
        }

        outcomes.RemoveWhere(outcome => outcome.Xid < FirstNormalXid);
        return outcomes;
    }

    /// <summary>Whether only the server's page has an index entry marked dead. Valid if the masked pages are equal.</summary>
    public static bool HasDeadOnlyOnServer(byte rmgr, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs) =>
        rmgr is RmgrId.Btree or RmgrId.Hash or RmgrId.Gist && FirstOnlyInRedo(rmgr, redone: theirs, theirs: redone) < PageRedo.PageSize;

    /// <summary>
    /// Offset of the first hint that only the redone page has; 8,192 if there is none. Valid if the masked pages are equal.
    /// </summary>
    /// <remarks>
    /// Queries trust that a row is committed or aborted, or an index entry dead. Redo can have such a hint only from an image or a tuple
    /// that the server logged, so the server has it too.
    /// </remarks>
    internal static int FirstOnlyInRedo(byte rmgr, ReadOnlySpan<byte> redone, ReadOnlySpan<byte> theirs)
    {
        bool isHeap = rmgr is RmgrId.Heap or RmgrId.Heap2;
        if (!isHeap && rmgr is not (RmgrId.Btree or RmgrId.Hash or RmgrId.Gist))
        {
            return PageRedo.PageSize;
        }

        for (int offset = 1, max = BufferMask.MaxOffset(redone); offset <= max; offset++)
        {
            if ((BufferMask.LinePointer(redone, offset) & ~BufferMask.LinePointer(theirs, offset) & BufferMask.DeadBit) != 0)
            {
                return BufferMask.HeaderSize + (4 * (offset - 1)) + 2;
            }

            if (isHeap && HeapMask.TupleAt(redone, offset) is >= 0 and var tuple)
            {
                int at = tuple + HeapMask.InfomaskAt;
                if ((BufferMask.U16(redone, at) & ~BufferMask.U16(theirs, at) & HeapMask.Hints) != 0)
                {
                    return at + 1;
                }
            }
        }

        return PageRedo.PageSize;
    }

    /// <summary>A hint bit's claim that a transaction has committed, or that it never will.</summary>
    public readonly record struct Outcome(uint Xid, bool IsCommitted);
}
