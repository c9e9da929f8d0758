using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>The branches that this process knows: the pins of the root's group 0 that are entries. Thread-safe.</summary>
internal sealed class BranchCatalog(SegmentContext context, SegmentLedger ledger, CatalogQuorum quorum) : IBranchCatalog
{
    private CatalogView? _view;

    /// <inheritdoc/>
    public event Action? Changed;

    /// <summary>All of it, at one moment.</summary>
    public CatalogView View
    {
        get
        {
            var (index, view) = (ledger.PinIndex, Volatile.Read(ref _view));
            return view is not null && ReferenceEquals(view.Index.All, index.All)
                ? view
                : _view = new CatalogView(context.Options.Volume, index);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<BranchEntry> Entries => View.Entries;

    /// <inheritdoc/>
    public BranchEntry? Find(string volume) => View.Find(volume);

    /// <inheritdoc/>
    public bool IsGone(string volume) => ledger.FindPin(volume) is { DeletedUnixMs: not 0, Branch.IsEntry: true };

    /// <inheritdoc/>
    public async Task<BranchEntry?> LearnAsync(string volume, CancellationToken cancellation)
    {
        if (Find(volume) is null && !IsGone(volume))
        {
            await quorum.TryReadAsync(cancellation).ConfigureAwait(false);
        }

        return Find(volume);
    }

    /// <summary>Raises <see cref="Changed"/> until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var changed = new WakeUp(context.Time);
        ledger.Pins.PinsChanged += changed.Set;
        IReadOnlyList<SnapshotPin> told = [];
        try
        {
            while (true)
            {
                SnapshotPin[] pins = [.. ledger.Pins.All.Where(p => p.Branch is { IsEntry: true })];
                if (!pins.SequenceEqual(told, ReferenceEqualityComparer.Instance))
                {
                    told = pins;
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
