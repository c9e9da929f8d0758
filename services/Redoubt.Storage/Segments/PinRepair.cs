using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Repairs a corrupt page at the pins where snapshots and branches read it, with images from peers.</summary>
internal sealed class PinRepair(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Two copies with the same corrupt page ask each other. Each then waits for its own repair, and begins no other.</summary>
    private readonly ConcurrentDictionary<(PageKey Key, ulong At), Task<byte[]?>> _running = [];

    /// <summary>Fetches a page at a pin from a peer, and stores it at the pin's LSN. Never throws.</summary>
    /// <returns>The page; null when no peer has served it.</returns>
    public Task<byte[]?> Begin(PageKey key, SnapshotPin pin, string error)
    {
        var mine = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = _running.GetOrAdd((key, pin.At), mine.Task);
        if (running == mine.Task)
        {
            // The repair runs on another thread, because the caller may hold the lock that storing the page needs.
            _ = Task.Run(async () =>
            {
                byte[]? page = await RepairAsync(key, pin, error).ConfigureAwait(false);
                _running.TryRemove((key, pin.At), out _);
                mine.SetResult(page);
            });
        }

        return running;
    }

    /// <summary>Repairs a page at every pin where it cannot be made, oldest first: one image may serve the later pins too.</summary>
    public async Task RepairAtPinsAsync(PageKey key)
    {
        var reader = new PageReader(context.Options.PgVersion);
        var page = new byte[PageRedo.PageSize];
        foreach (var pin in ledger.Pins.All.Where(p => p.Holds()).DistinctBy(p => p.At).OrderBy(p => p.At))
        {
            if (CorruptionAt(pin, key, reader, page) is { } error && await Begin(key, pin, error).ConfigureAwait(false) is null)
            {
                return;
            }
        }
    }

    /// <summary>Why this store cannot make a page at a pin; null: it can, or its own rows are not the reason.</summary>
    private string? CorruptionAt(SnapshotPin pin, in PageKey key, PageReader reader, byte[] page)
    {
        using var lease = slot.Acquire();
        using var view = new PageView(lease.Store);
        try
        {
            _ = ledger.Store.Applied >= pin.GroupEnd && reader.Find(view, key, pin.At, page) == PageAnswer.Page;
            return null;
        }
        catch (StoreCorruptException e)
        {
            ledger.Store.SuspectStoreAfter(e);
            return e.IsParents || e.IsStore ? null : e.Message;
        }
    }

    private async Task<byte[]?> RepairAsync(PageKey key, SnapshotPin pin, string error)
    {
        byte[]? page = null;
        try
        {
            context.FoundCorruption();
            context.Logger.CorruptionFound(context.Group, "page store", error);

            // The holders are tried twice. The second pass waits for each channel, which fails calls for a while after its peer comes back.
            List<Peer> holders = [.. peers.AssignedAll(ledger.Members.Configuration, Partitions.Of(key))];
            foreach (var (peer, waits) in holders.Select(p => (p, false)).Concat(holders.Select(p => (p, true))))
            {
                if ((page = await AskAsync(peer, key, pin, waits).ConfigureAwait(false)) is not null)
                {
                    Store(key, pin, page, peer);
                    break;
                }
            }
        }
        catch (Exception e)
        {
            ledger.Store.SuspectStoreAfter(e);
            context.BackgroundFailed(e.Message);
        }

        return page;
    }

    private void Store(in PageKey key, SnapshotPin pin, byte[] page, Peer from)
    {
        using var lease = slot.Acquire();
        using var rewriting = lease.Store.Rewriting.EnterScope();

        // The pin must still be held. Once its versions are collected, the last row below it belongs to an older pin.
        bool isHeld = ledger.FindPin(pin.Id) is { } now && now.Holds() && now.At == pin.At && ledger.Store.Generation == lease.Generation;
        if (isHeld && lease.Store.ReadApplied() >= pin.GroupEnd && PinnedImage.Put(lease.Store, key, pin.At, page))
        {
            context.Metrics.Repaired();
            context.Logger.CorruptionRepaired(context.Group, $"{key} at {new Lsn(pin.At)} from {from.Name}");
        }
    }

    /// <returns>Null when the peer does not answer, or has no version of the page.</returns>
    private async Task<byte[]?> AskAsync(Peer peer, PageKey key, SnapshotPin pin, bool waitsForChannel)
    {
        var ask = new GetPinnedPagesRequest
        {
            Segment = peers.Id(context.Group),
            Pin = pin.Id,
            Keys = ByteString.CopyFrom(PageKeys.Encode(key)),
            OwnOnly = true,
        };
        try
        {
            var options = new CallOptions(deadline: DateTime.UtcNow + CallTimeout).WithWaitForReady(waitsForChannel);
            var reply = await peer.Snapshots.GetPinnedPagesAsync(ask, options).ConfigureAwait(false);
            return reply.Pages.Length == PageRedo.PageSize && reply.Found.Span is [1] ? reply.Pages.ToByteArray() : null;
        }
        catch (RpcException e)
        {
            context.Logger.PeerFailed(context.Group, peer.Name, e.Reason());
            return null;
        }
    }
}
