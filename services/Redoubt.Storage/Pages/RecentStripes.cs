using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Buffers the change marks of the most recently changed stripes, in a small direct-mapped cache. A bulk change stays in a few stripes for
/// thousands of records, and so avoids the lock and the hashing of <see cref="ChangeMarks"/> for each. For one thread.
/// </summary>
internal sealed class RecentStripes(ChangeMarks marks)
{
    private const uint Slots = 8;

    private readonly (PageKey Stripe, ulong Lsn)[] _recent = new (PageKey, ulong)[Slots];

    /// <summary>As <see cref="ChangeMarks.MarkPage"/>, at the latest with <see cref="Flush"/>.</summary>
    public void Mark(in PageKey key, ulong lsn)
    {
        uint number = key.Block / GroupRouter.StripeBlocks;
        ref var slot = ref _recent[(number + key.Rel.RelNumber) % Slots];
        if (slot.Stripe.Block / GroupRouter.StripeBlocks != number || slot.Stripe.Fork != key.Fork || slot.Stripe.Rel != key.Rel)
        {
            if (slot.Lsn != 0)
            {
                marks.MarkPage(slot.Stripe, slot.Lsn);
            }

            slot.Stripe = key with { Block = number * GroupRouter.StripeBlocks };
        }

        slot.Lsn = lsn;
    }

    public void Flush()
    {
        foreach (var (stripe, lsn) in _recent)
        {
            if (lsn != 0)
            {
                marks.MarkPage(stripe, lsn);
            }
        }

        Array.Clear(_recent);
    }
}
