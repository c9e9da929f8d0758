using System.Buffers.Binary;

namespace Redoubt.Wal.Redo;

/// <summary>Redo of resource manager Heap2 (<c>heap2_redo</c>): pruning and freezing, visibility, many inserts at once, locks along a chain.</summary>
internal static class Heap2Redo
{
    private const int FreezePlanLength = 12;
    private const int MultiInsertTupleLength = 7;
    private const byte FreezeXvac = 0x02;
    private const byte InvalidXvac = 0x04;

    public static void Apply(PgVersion version, in BlockChange change, Span<byte> page)
    {
        int op = change.Info & HeapRecord.OpMask;
        if (op == HeapRecord.Visible)
        {
            Visible(change, page);
            return;
        }

        if (change.Key.Fork == Fork.VisibilityMap && HeapRecord.SetBits(version, change.Info, change.MainData) is not 0 and var bits)
        {
            HeapVisibilityMap.Set(change, page, References.Get(change, 0), bits);
            return;
        }

        if (change.Key.Fork == Fork.VisibilityMap)
        {
            HeapVisibilityMap.Clear(change, page);
            return;
        }

        switch (op)
        {
            case HeapRecord.PruneOnAccess or HeapRecord.PruneVacuumScan or HeapRecord.PruneVacuumCleanup:
                Prune(version, change, page);
                break;
            case HeapRecord.MultiInsert:
                MultiInsert(version, change, page);
                break;
            case HeapRecord.LockUpdated:
                HeapRedo.Lock(change, page, isNewest: false);
                break;
            default:
                BufPage.Fail(change, "records of this kind change no page");
                break;
        }
    }

    /// <summary><c>heap_xlog_visible</c>: reference 0 is the map's page, 1 the heap's.</summary>
    private static void Visible(in BlockChange change, Span<byte> page)
    {
        if (change.BlockId == 0)
        {
            byte bits = (byte)(HeapVisibilityMap.VisibleFlags(change) & VisibilityMap.ValidBits);
            HeapVisibilityMap.Set(change, page, References.Get(change, 1), bits);
            return;
        }

        if (BufPage.IsNew(page))
        {
            BufPage.Fail(change, "the page was never initialised");
        }

        BufPage.SetFlags(page, BufPage.AllVisible);
        if ((change.Flags & BlockChangeFlags.HintsLogged) != 0)
        {
            BufPage.SetLsn(page, change.Lsn);
        }
    }

    /// <summary><c>heap_xlog_multi_insert</c>.</summary>
    private static void MultiInsert(PgVersion version, in BlockChange change, Span<byte> page)
    {
        // xl_heap_multi_insert: flags, a byte of padding, ntuples, offset numbers unless the page starts anew.
        var args = new RedoCursor(change.MainData);
        byte flags = args.Byte(change);
        args.Byte(change);
        int count = args.UInt16(change);
        bool init = (change.Info & HeapRecord.InitPage) != 0;
        if (init)
        {
            BufPage.Init(page, 0);
        }

        var data = new RedoCursor(change.BlockData);
        ushort firstInfomask = 0;
        for (int i = 0; i < count; i++)
        {
            int offset = init ? i + 1 : args.UInt16(change);

            // xl_multi_insert_tuple, aligned to 2 bytes: datalen, t_infomask2, t_infomask, t_hoff.
            data.Take(change, (change.BlockData.Length - data.Rest.Length) & 1);
            var header = data.Take(change, MultiInsertTupleLength);
            int length = BinaryPrimitives.ReadUInt16LittleEndian(header);
            ushort infomask2 = BinaryPrimitives.ReadUInt16LittleEndian(header[2..]);
            ushort infomask = BinaryPrimitives.ReadUInt16LittleEndian(header[4..]);
            firstInfomask = i == 0 ? infomask : firstInfomask;
            HeapRedo.AddInserted(change, page, offset, infomask2, infomask, header[6], data.Take(change, length));
        }

        if (!data.IsEmpty)
        {
            BufPage.Fail(change, $"{data.Rest.Length} bytes are left after the last tuple");
        }

        BufPage.SetLsn(page, change.Lsn);
        if ((flags & HeapRecord.InsertAllVisibleCleared) != 0)
        {
            BufPage.ClearFlags(page, BufPage.AllVisible);
        }

        if ((flags & HeapRecord.InsertAllFrozenSet) != 0)
        {
            BufPage.SetFlags(page, BufPage.AllVisible);
        }

        if (version >= PgVersion.Pg19 && (flags & HeapRecord.InsertAllFrozenSet) != 0)
        {
            BufPage.SetPruneXid(page, 0);
        }
        else
        {
            HeapRedo.SetPrunableByInsert(version, page, change.Xid, firstInfomask);
        }
    }

    /// <summary><c>heap_xlog_prune_freeze</c>.</summary>
    private static void Prune(PgVersion version, in BlockChange change, Span<byte> page)
    {
        int flags = HeapRecord.PruneFlags(version, new RedoCursor(change.MainData).Take(change, 2));
        var data = new RedoCursor(change.BlockData);
        ReadOnlySpan<byte> plans = default;
        if ((flags & HeapRecord.PruneHasFreezePlans) != 0)
        {
            int count = data.UInt16(change);
            data.UInt16(change);
            plans = data.Take(change, count * FreezePlanLength);
        }

        var redirected = TakeOffsets(change, ref data, flags & HeapRecord.PruneHasRedirections, 2);
        var dead = TakeOffsets(change, ref data, flags & HeapRecord.PruneHasDeadItems, 1);
        var unused = TakeOffsets(change, ref data, flags & HeapRecord.PruneHasNowUnusedItems, 1);
        if (!redirected.IsEmpty || !dead.IsEmpty || !unused.IsEmpty)
        {
            SetLinePointers(change, page, redirected, dead, unused);
            if ((flags & HeapRecord.PruneCleanupLock) != 0)
            {
                BufPage.RepairFragmentation(change, page);
            }
            else
            {
                BufPage.TruncateLinePointerArray(change, page);
            }
        }

        for (; !plans.IsEmpty; plans = plans[FreezePlanLength..])
        {
            int tuples = HeapRecord.UInt16(plans, 10);
            for (int i = 0; i < tuples; i++)
            {
                Freeze(HeapTuple.At(change, page, data.UInt16(change)), plans);
            }
        }

        if ((flags & HeapRecord.PruneAllVisible) != 0)
        {
            if (BufPage.IsNew(page))
            {
                BufPage.Fail(change, "the page was never initialised");
            }

            BufPage.SetFlags(page, BufPage.AllVisible);
            BufPage.SetPruneXid(page, 0);
        }

        if ((change.Flags & BlockChangeFlags.HintsLogged) != 0 || !HeapRecord.OnlySetsVisible(version, change.Rmgr, change.Info, change.MainData))
        {
            BufPage.SetLsn(page, change.Lsn);
        }
    }

    /// <summary>The line-pointer half of <c>heap_page_prune_execute</c> (access/heap/pruneheap.c).</summary>
    private static void SetLinePointers(
        in BlockChange change, Span<byte> page, ReadOnlySpan<byte> redirected, ReadOnlySpan<byte> dead, ReadOnlySpan<byte> unused)
    {
        for (; !redirected.IsEmpty; redirected = redirected[4..])
        {
            int from = HeapRecord.UInt16(redirected, 0);
            BufPage.CheckedItemId(change, page, from);
            BufPage.SetItemId(page, from, ItemId.Make(HeapRecord.UInt16(redirected, 2), ItemId.Redirect, 0));
        }

        for (; !dead.IsEmpty; dead = dead[2..])
        {
            int offset = BinaryPrimitives.ReadUInt16LittleEndian(dead);
            BufPage.CheckedItemId(change, page, offset);
            BufPage.SetItemId(page, offset, ItemId.Make(0, ItemId.Dead, 0));
        }

        for (; !unused.IsEmpty; unused = unused[2..])
        {
            int offset = BinaryPrimitives.ReadUInt16LittleEndian(unused);
            BufPage.CheckedItemId(change, page, offset);
            BufPage.SetItemId(page, offset, ItemId.Make(0, ItemId.Unused, 0));
        }
    }

    /// <summary><c>heap_execute_freeze_tuple</c> with an <c>xlhp_freeze_plan</c>.</summary>
    private static void Freeze(HeapTuple tuple, ReadOnlySpan<byte> plan)
    {
        tuple.Xmax = HeapRecord.UInt32(plan, 0);
        byte how = plan[8];
        if ((how & FreezeXvac) != 0)
        {
            // FrozenTransactionId
            tuple.Field3 = 2;
        }

        if ((how & InvalidXvac) != 0)
        {
            tuple.Field3 = 0;
        }

        tuple.Infomask2 = HeapRecord.UInt16(plan, 4);
        tuple.Infomask = HeapRecord.UInt16(plan, 6);
    }

    private static ReadOnlySpan<byte> TakeOffsets(in BlockChange change, ref RedoCursor data, int has, int perItem) =>
        has == 0 ? default : data.Take(change, data.UInt16(change) * 2 * perItem);
}
