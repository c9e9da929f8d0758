using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Gives a branch's segment the pages of its parent's segment. The parent must stay open as long as the branch is.</summary>
/// <param name="context">The parent's context. The ledger, slot and applier are the parent's too.</param>
/// <param name="repair">Repairs the parent's pages at the pin. If it is null, corruption is only reported to the reader.</param>
internal sealed class ParentSegment(
    string pinId, SegmentContext context, SegmentLedger ledger, StoreSlot slot, Applier applier, PinRepair? repair = null) : IParentPages
{
    /// <summary>How long to wait for the pin and its WAL to come from peers. It is short, because another copy may have both.</summary>
    private static readonly TimeSpan PinTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(200);

    public string PinId => pinId;

    public PgVersion Version => context.Options.PgVersion;

    public ulong LogEnd { get; init; }

    public Partitions Held => slot.Peek()?.Held ?? Partitions.All;

    public IPageBase Base => slot.Base;

    private SnapshotPin? Pin => ledger.FindPin(pinId);

    /// <summary>Returns the branch's pin in the parent.</summary>
    /// <exception cref="SegmentNotReadyException">This copy does not know the pin, or lacks its versions.</exception>
    public SnapshotPin RequirePin()
    {
        var pin = Pin;
        if (pin?.Holds() == true)
        {
            return pin;
        }

        throw Refusal(pin switch
        {
            null => "does not know the pin",
            _ when pin.IsInForce() => "lacks page versions at the pin",
            _ => "has deleted the pin",
        });
    }

    /// <summary>Waits until this segment and its ancestors can be read at their pins.</summary>
    /// <exception cref="SegmentNotReadyException">That will not happen soon, so another copy should be asked.</exception>
    public async ValueTask AwaitReadableAsync(CancellationToken cancellation)
    {
        if (Pin is not { IsHeld: true } pin || ledger.Store.Applied < pin.GroupEnd)
        {
            await AwaitPinAsync(cancellation).ConfigureAwait(false);
        }

        if (context.Parent is { } next)
        {
            await next.AwaitReadableAsync(cancellation).ConfigureAwait(false);
        }
    }

    public ParentLease Acquire()
    {
        StoreLease lease;
        try
        {
            lease = slot.Acquire();
        }
        catch (Exception e) when (e is ObjectDisposedException or StoreCorruptException)
        {
            // The parent's own background work reports a store that does not open.
            throw Refusal("has no open page store for the pin");
        }

        try
        {
            ledger.Store.Unpark(lease.Store);

            // After the store is taken: what an earlier one had applied is withdrawn before the next can be.
            var pin = RequirePin();
            var taken = new ParentLease(lease.Store, lease.Generation, pin.At);
            if (ledger.Store.Applied < pin.GroupEnd)
            {
                throw Refusal($"has applied {new Lsn(ledger.Store.Applied)}, not {new Lsn(pin.GroupEnd)} for the pin");
            }

            RequireHeld(taken);
            return taken;
        }
        catch
        {
            lease.Dispose();
            throw;
        }
    }

    public void RequireHeld(in ParentLease lease)
    {
        // Check the generation last: it only grows, so everything read before it was about this store.
        RequirePin();
        if (ledger.Store.Generation != lease.Generation)
        {
            throw Refusal("has replaced its page store during a read at the pin");
        }
    }

    public void Limit(PageStore branch) => ledger.Shards.WithAssignment((_, assigned) => branch.Held.Narrow(Held | assigned));

    public void FoundCorruption(PageKey? key, StoreCorruptException error)
    {
        ledger.Store.SuspectStoreAfter(error);
        if (!error.IsStore && key is { } page && Pin is { IsHeld: true } pin)
        {
            repair?.Begin(page, pin, error.Message);
        }
    }

    private async Task AwaitPinAsync(CancellationToken cancellation)
    {
        var asked = -AskEvery;
        long began = context.Time.GetTimestamp();
        while (true)
        {
            var waited = context.Time.GetElapsedTime(began);
            var pin = Pin is null && waited < PinTimeout ? null : RequirePin();
            if (pin is not null && ledger.Store.Applied + ledger.Store.ApplyLag >= pin.GroupEnd)
            {
                await applier.WaitAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
                return;
            }

            if (pin is not null && waited >= PinTimeout)
            {
                throw Refusal($"has no durable WAL up to {new Lsn(pin.GroupEnd)} for the pin");
            }

            if (waited - asked >= AskEvery)
            {
                asked = waited;
                context.Budget.Wake();
                (pin is null ? ledger.PinsWanted : ledger.PeersWanted).Set();
            }

            await Pause.ForAsync(LookEvery, context.Time, cancellation).ConfigureAwait(false);
        }
    }

    private SegmentNotReadyException Refusal(string what) =>
        new(NotReadyReason.NotApplied, $"{context.Name} {what} of branch {pinId}; ask another copy");
}
