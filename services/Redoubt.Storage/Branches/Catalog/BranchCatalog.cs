using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>The branches that this process knows. Each is an entry: a pin of the root's group 0. Thread-safe.</summary>
internal sealed class BranchCatalog(SegmentContext context, SegmentLedger ledger, CatalogQuorum quorum)
{
    private CatalogView? _view;

    public event Action? Changed;

    /// <summary>A consistent snapshot of the catalog.</summary>
    public CatalogView View
    {
        get
        {
            var index = ledger.PinIndex;
            var view = Volatile.Read(ref _view);
            if (view is null || !ReferenceEquals(view.Index.All, index.All))
            {
                _view = view = new CatalogView(context.Options.Volume, index);
            }

            return view;
        }
    }

    public IReadOnlyList<BranchEntry> Entries => View.Entries;

    public BranchEntry? Find(string volume) => View.Find(volume);

    /// <summary>True when the branch is gone for good, so that its folder can be removed. Being unknown here is not enough.</summary>
    public bool IsGone(string volume) => ledger.FindPin(volume) is { DeletedUnixMs: not 0, Branch.IsEntry: true };

    /// <summary>As <see cref="Find"/>, but asks the other copies for a branch that is unknown here.</summary>
    public async Task<BranchEntry?> LearnAsync(string volume, CancellationToken cancellation)
    {
        if (Find(volume) is null && !IsGone(volume))
        {
            await quorum.TryReadAsync(cancellation).ConfigureAwait(false);
        }

        return Find(volume);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var changed = new WakeUp(context.Time);
        ledger.Pins.PinsChanged += changed.Set;
        IReadOnlyList<SnapshotPin> notified = [];
        try
        {
            while (true)
            {
                SnapshotPin[] pins = [.. ledger.Pins.All.Where(p => p.Branch is { IsEntry: true })];
                if (!pins.SequenceEqual(notified, ReferenceEqualityComparer.Instance))
                {
                    notified = pins;
                    Raise();
                }

                await changed.WaitAsync(Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            ledger.Pins.PinsChanged -= changed.Set;
        }
    }

    private void Raise()
    {
        foreach (var listener in Delegate.EnumerateInvocationList(Changed))
        {
            try
            {
                listener();
            }
            catch (Exception e)
            {
                context.BackgroundFailed(e.Message);
            }
        }
    }
}
