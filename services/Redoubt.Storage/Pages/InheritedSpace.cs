using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Reads the free space of the heap pages that a branch inherits from its parent.</summary>
/// <remarks>
/// Free space has no versions, so this is what the parent has now, not at the pin. It is limited to blocks that the heap had at the pin and
/// that the branch has not cut off: parent and branch give the same relation numbers to the different relations that they make later.
/// </remarks>
internal static class InheritedSpace
{
    /// <summary>As <see cref="FreeSpaceTable.ReadBlocks"/>, into spans that are all zero.</summary>
    public static bool ReadBlocks(
        PageStore branch, in RelFileLocator rel, uint first, Span<byte> categories, Span<byte> known,
        TimeSpan timeout, CancellationToken cancellation)
    {
        if (branch.Parent is not { } parent)
        {
            return false;
        }

        using var lease = parent.Acquire();
        try
        {
            int count = (int)Math.Clamp((long)Blocks(branch, lease, rel) - first, 0, categories.Length);

            // The list of damaged pages is discarded, because the parent's own scrub finds them.
            return count > 0
                && lease.Store.FreeSpace.ReadBlocks(
                    parent.Version, rel, first, categories[..count], known[..count], [], timeout, cancellation);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    /// <summary>As <see cref="FreeSpaceTable.ReadSlots"/>, into a span that is all zero.</summary>
    public static bool ReadSlots(PageStore branch, in RelFileLocator rel, ulong blocksPerSlot, ulong first, Span<byte> categories)
    {
        if (branch.Parent is not { } parent)
        {
            return false;
        }

        using var lease = parent.Acquire();
        try
        {
            ulong slots = (Blocks(branch, lease, rel) + blocksPerSlot - 1) / blocksPerSlot;
            int count = slots > first ? (int)Math.Min(slots - first, (ulong)categories.Length) : 0;
            return count > 0 && lease.Store.FreeSpace.ReadSlots(rel, blocksPerSlot, first, categories[..count]);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    /// <summary>As <see cref="FreeSpaceTable.SliceEnd"/>, for the ancestors of a store.</summary>
    public static byte[]? SliceEnd(PageStore branch, byte[] from, int rows)
    {
        if (branch.Parent is not { } parent)
        {
            return null;
        }

        using var lease = parent.Acquire();
        try
        {
            return lease.Store.FreeSpace.SliceEnd(from, rows);
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    /// <summary>Returns the ancestors' free space rows between two keys, limited to the blocks that the branch inherits.</summary>
    public static Dictionary<HeapStripe, FreeSpaceRow> Rows(PageStore branch, byte[] from, byte[]? end)
    {
        var rows = new Dictionary<HeapStripe, FreeSpaceRow>();
        if (branch.Parent is not { } parent)
        {
            return rows;
        }

        using var lease = parent.Acquire();
        try
        {
            (RelFileLocator Rel, uint Blocks) heap = default;
            foreach (var (stripe, row) in lease.Store.FreeSpace.Rows(from, end))
            {
                heap = heap.Rel == stripe.Rel ? heap : (stripe.Rel, Blocks(branch, lease, stripe.Rel));
                if (stripe.First < heap.Blocks)
                {
                    row.ForgetFrom(heap.Blocks - stripe.First);
                    rows[stripe] = row;
                }
            }

            return rows;
        }
        catch (StoreCorruptException e)
        {
            throw e.InParent(parent, null);
        }
    }

    /// <summary>How many blocks at the beginning of a heap the branch has from its parent.</summary>
    private static uint Blocks(PageStore branch, in ParentLease parent, in RelFileLocator rel)
    {
        var cuts = branch.Cuts;
        uint low = 0, high = parent.Store.ForkSize(rel, (byte)Fork.Main, parent.At) ?? 0;
        while (low < high)
        {
            uint middle = low + ((high - low) / 2);
            (low, high) = cuts.Floor(new PageKey(rel, Fork.Main, middle), ulong.MaxValue) == 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
