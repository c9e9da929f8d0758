using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Storage.Shards;

namespace Redoubt.Storage.Volumes;

/// <content>Pins of snapshots.</content>
internal sealed partial class Segment
{
    /// <inheritdoc cref="LocalHolder"/>
    public LocalHolder Holder => new(BaseSource);

    private BaseSource BaseSource => new(
        _parts.Pinned,
        _parts.Pinned,
        () => _parts.Applier.Changed,
        () => (_parts.Pinned.StoredBytes(_parts.Slot.Bytes), _parts.Applier.Rows));

    /// <inheritdoc cref="PinSync.RunAsync"/>
    public Task RunPinSyncAsync(CancellationToken cancellation) => _parts.PinSync.RunAsync(cancellation);

    /// <summary>The branches of the volume whose group 0 this is.</summary>
    /// <param name="copies">All copies, this process among them.</param>
    public RootBranches NewBranches(IReadOnlyList<Peer> copies) => new(_context, _ledger, copies, _archive?.Volume);

    /// <inheritdoc cref="LedgerPins.Put"/>
    public Pin PutPin(PutPinRequest request) => PinMessages.Answer(_ledger, request);

    /// <inheritdoc cref="LedgerPins.Merge"/>
    public SyncPinsReply SyncPins(SyncPinsRequest request) => PinMessages.Answer(_ledger, request);

    /// <inheritdoc cref="LedgerPins.RehearsePut"/>
    public void RehearsePin() => _ledger.Pins.RehearsePut();

    /// <inheritdoc cref="Pages.Bases.RemoteBase.Problem"/>
    public string? RestoreProblem => _parts.Slot.Base.Remote?.Problem;

    /// <inheritdoc cref="RestoreJob.Run"/>
    public void RunRestore(RestoreSource source, CancellationToken cancellation) =>
        new RestoreJob(_context, _ledger, _parts.Slot, source).Run(cancellation);

    /// <inheritdoc cref="GatheredPages.BaseAsync"/>
    public IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, CancellationToken cancellation) =>
        _parts.Pinned.BaseAsync(request, cancellation);

    /// <inheritdoc cref="GatheredPages.PagesAsync"/>
    public Task<GetPagesReply> PinnedPagesAsync(GetPinnedPagesRequest request, CancellationToken cancellation) =>
        _parts.Pinned.PagesAsync(request, cancellation);

    /// <inheritdoc cref="GatheredPages.AllAsync"/>
    public IAsyncEnumerable<PinnedPagesChunk> AllPinnedPagesAsync(FetchPinnedPagesRequest request, CancellationToken cancellation) =>
        _parts.Pinned.AllAsync(request, cancellation);

    /// <inheritdoc cref="BootstrapReads.SystemIdentifier"/>
    public ulong ReadSystemIdentifier() => _parts.Bootstrap.SystemIdentifier();

    /// <summary>Where an LSN is in the group, and the counters there.</summary>
    public LocateLsnReply LocateLsn(LocateLsnRequest request) =>
        PinMessages.Answer(_ledger, request, _context.Group == 0 ? _parts.Counters : null);
}
