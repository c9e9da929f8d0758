using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Looks at a page of a relation's main fork before it is evicted: may it go, and what of it is not in the log?</summary>
/// <remarks>
/// Redo makes the same page again but for hints, which PostgreSQL finds out anew, and three things: the command ids of tuples, which the transaction that wrote
/// them still needs to see what its earlier commands did and not what the present one does; the all-visible flag, whose record is younger than the page's LSN; and
/// the mark by which a running VACUUM knows that a B-tree page was split under it.
/// </remarks>
internal static class HeapDetails
{
    private const int HeaderLength = 24;
    private const int FlagsAt = 10;
    private const int LowerAt = 12;
    private const int SpecialAt = 16;
    private const ushort AllVisible = 4; // PD_ALL_VISIBLE, storage/bufpage.h
    private const uint FirstLsn = 16 << 20; // below are the counters that stand in for LSNs where nothing is logged
    private const ushort MaxBtreeCycle = 0xFF7F; // access/nbtree.h; other index pages have their kind there

    // Tuple headers, access/htup_details.h.
    private const int Field3At = 8;
    private const int CtidOffsetAt = 16;
    private const int InfomaskAt = 20;
    private const int TupleHeaderLength = 23;
    private const ushort SpeculativeToken = 0xFFFE;
    private const ushort ComboCid = 0x0020;
    private const ushort XmaxLockOnly = 0x0080;
    private const ushort XminKnown = 0x0300;
    private const ushort XmaxCommitted = 0x0400;
    private const ushort XmaxInvalid = 0x0800;
    private const ushort XmaxIsMulti = 0x1000;
    private const uint Normal = 1; // LP_NORMAL

    /// <summary>Whether a page may go.</summary>
    /// <param name="page">It, 8192 bytes.</param>
    /// <param name="readPoint">Storage can serve its group at this LSN from now on.</param>
    /// <param name="oldestRunning">No transaction before this one runs.</param>
    /// <param name="commands">Gets the command ids that somebody may still need.</param>
    /// <param name="isAllVisible">The page says so.</param>
    public static bool MayGo(ReadOnlySpan<byte> page, ulong readPoint, uint oldestRunning, List<CommandId> commands, out bool isAllVisible)
    {
        ulong lsn = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(page) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(page[4..]);
        int special = BinaryPrimitives.ReadUInt16LittleEndian(page[SpecialAt..]);
        isAllVisible = false;
        if (lsn < FirstLsn || lsn > readPoint || special > PageRedo.PageSize)
        {
            return false;
        }

        if (special == PageRedo.PageSize)
        {
            isAllVisible = (BinaryPrimitives.ReadUInt16LittleEndian(page[FlagsAt..]) & AllVisible) != 0;
            return FindCommands(page, oldestRunning, commands);
        }

        if (special == PageRedo.PageSize - 8)
        {
            // What a sequence has handed out since its last record is in its page only.
            return !SequencePage.Is(page);
        }

        return special != PageRedo.PageSize - 16 || BinaryPrimitives.ReadUInt16LittleEndian(page[^2..]) is 0 or > MaxBtreeCycle;
    }

    /// <summary>Puts back what <see cref="MayGo"/> found.</summary>
    public static void Restore(Span<byte> page, ReadOnlySpan<CommandId> commands, bool isAllVisible)
    {
        int lower = BinaryPrimitives.ReadUInt16LittleEndian(page[LowerAt..]);
        if (lower < HeaderLength)
        {
            return; // no page
        }

        if (isAllVisible)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(page[FlagsAt..], (ushort)(BinaryPrimitives.ReadUInt16LittleEndian(page[FlagsAt..]) | AllVisible));
        }

        foreach (var command in commands)
        {
            int at = HeaderLength + (4 * command.Item);
            if (at < lower && Tuple(page, at) is { Length: > 0 } tuple)
            {
                int infomask = BinaryPrimitives.ReadUInt16LittleEndian(tuple[InfomaskAt..]) & ~ComboCid;
                BinaryPrimitives.WriteUInt32LittleEndian(tuple[Field3At..], command.Value);
                BinaryPrimitives.WriteUInt16LittleEndian(tuple[InfomaskAt..], (ushort)(command.IsCombo ? infomask | ComboCid : infomask));
            }
        }
    }

    private static bool FindCommands(ReadOnlySpan<byte> page, uint oldestRunning, List<CommandId> commands)
    {
        int lower = Math.Min((int)BinaryPrimitives.ReadUInt16LittleEndian(page[LowerAt..]), PageRedo.PageSize);
        for (int at = HeaderLength; at + 4 <= lower; at += 4)
        {
            var tuple = Tuple(page, at);
            if (tuple.Length == 0)
            {
                continue;
            }

            if (BinaryPrimitives.ReadUInt16LittleEndian(tuple[CtidOffsetAt..]) == SpeculativeToken)
            {
                return false; // somebody waits to hear whether this insertion will stay
            }

            uint command = BinaryPrimitives.ReadUInt32LittleEndian(tuple[Field3At..]);
            ushort infomask = BinaryPrimitives.ReadUInt16LittleEndian(tuple[InfomaskAt..]);
            if ((command != 0 || (infomask & ComboCid) != 0) && MayBeRunning(tuple, infomask, oldestRunning))
            {
                commands.Add(new CommandId((ushort)((at - HeaderLength) / 4), command, (infomask & ComboCid) != 0));
            }
        }

        return true;
    }

    /// <summary>Whether the tuple's writer, or who deletes it, may still run. Who locks it does not use its command id, but a multixact hides who is in it.</summary>
    private static bool MayBeRunning(ReadOnlySpan<byte> tuple, ushort infomask, uint oldestRunning)
    {
        uint xmin = BinaryPrimitives.ReadUInt32LittleEndian(tuple), xmax = BinaryPrimitives.ReadUInt32LittleEndian(tuple[4..]);
        if ((infomask & XminKnown) == 0 && (int)(xmin - oldestRunning) >= 0)
        {
            return true;
        }

        return xmax != 0 && (infomask & (XmaxInvalid | XmaxCommitted)) == 0
            && ((infomask & XmaxIsMulti) != 0 ? (infomask & XmaxLockOnly) == 0 : (int)(xmax - oldestRunning) >= 0);
    }

    /// <summary>The tuple of a line pointer; empty when there is none.</summary>
    private static Span<byte> Tuple(Span<byte> page, int linePointer)
    {
        var (offset, length) = Place(page, linePointer);
        return length == 0 ? default : page.Slice(offset, length);
    }

    private static ReadOnlySpan<byte> Tuple(ReadOnlySpan<byte> page, int linePointer)
    {
        var (offset, length) = Place(page, linePointer);
        return length == 0 ? default : page.Slice(offset, length);
    }

    private static (int Offset, int Length) Place(ReadOnlySpan<byte> page, int linePointer)
    {
        uint pointer = BinaryPrimitives.ReadUInt32LittleEndian(page[linePointer..]);
        int offset = (int)(pointer & 0x7FFF), length = (int)(pointer >> 17);
        return ((pointer >> 15) & 3) == Normal && length >= TupleHeaderLength && offset + length <= PageRedo.PageSize ? (offset, length) : default;
    }
}
