using System.Diagnostics;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Pages whose rows do not read back, made good from peers.</summary>
internal sealed class PageRepair(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers)
{
    /// <summary>Several times the longest backoff of a peer's channel.</summary>
    private static readonly TimeSpan ReconnectPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReconnectPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>The same at pins.</summary>
    public PinRepair Pins { get; } = new(context, ledger, slot, peers);

    /// <summary>A page that cannot be made from what is stored here, from a peer that can; stored again as an image, if it is one row that is bad.</summary>
    /// <returns>False when the peer has no version of it: a zero page.</returns>
    public async Task<bool> RepairAsync(
        PageKey key, ReadAt at, bool badRow, StoreCorruptException error, Memory<byte> page, CancellationToken cancellation)
    {
        if (!error.IsParents)
        {
            if (badRow && !error.IsStore && ledger.Pins.All.FirstOrDefault(p => p.At == at.ReadPoint && p.Holds()) is { } pin)
            {
                if (await Pins.Begin(key, pin, error.Message).WaitAsync(cancellation).ConfigureAwait(false) is { } pinned)
                {
                    pinned.CopyTo(page);
                    return true;
                }
            }
            else
            {
                context.FoundCorruption();
                context.Logger.CorruptionFound(context.Group, "page store", error.Message);
            }
        }

        var (peer, found) = await FetchAsync(key, at, page, cancellation).ConfigureAwait(false)
            ?? throw new StoreCorruptException(error.Message + "; no peer could serve it");
        if (error.IsParents)
        {
            // The parent repairs its own store.
            return found;
        }

        if (badRow)
        {
            await RestoreAsync(peer, key, at, cancellation).ConfigureAwait(false);
        }
        else
        {
            // A whole block of the store is unreadable: nothing can be put beside it.
            ledger.Store.SuspectStore();
        }

        return found;
    }

    /// <summary>
    /// Asks the other holders. The channel to one that has just come back fails calls until it reconnects, so those that are
    /// unavailable are asked again before the page counts as lost.
    /// </summary>
    private async Task<(Peer Peer, bool Found)?> FetchAsync(PageKey key, ReadAt at, Memory<byte> page, CancellationToken cancellation)
    {
        List<Peer> holders = [.. peers.AssignedAll(ledger.Members.Configuration, Partitions.Of(key))];
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            List<Peer>? unavailable = Stopwatch.GetElapsedTime(began) < ReconnectPatience ? [] : null;
            foreach (var peer in holders)
            {
                if (await AskAsync(peer, key, at, page, cancellation, unavailable).ConfigureAwait(false) is { } found)
                {
                    return (peer, found);
                }
            }

            if (unavailable is null or [])
            {
                return null;
            }

            holders = unavailable;
            await Task.Delay(ReconnectPoll, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Stores a peer's image of a page at the applied LSN, where no run of changes can be in its middle.</summary>
    private async Task RestoreAsync(Peer peer, PageKey key, ReadAt at, CancellationToken cancellation)
    {
        using var lease = slot.Acquire();
        ulong applied = lease.Store.ReadApplied();
        var (readPoint, completeAt) = ledger.Chain.ReadPoint(applied);
        var page = new byte[PageRedo.PageSize];
        if (await AskAsync(peer, key, at with { ReadPoint = readPoint, CompleteAt = completeAt }, page, cancellation).ConfigureAwait(false) == true)
        {
            lease.Store.PutImage(key, applied, page);
            context.Metrics.Repaired();
            context.Logger.CorruptionRepaired(context.Group, $"{key} at {new Lsn(applied)} from {peer.Name}");
        }
    }

    /// <returns>Whether there is a version of the page; null when the peer does not say.</returns>
    private async Task<bool?> AskAsync(
        Peer peer, PageKey key, ReadAt at, Memory<byte> page, CancellationToken cancellation, List<Peer>? unavailable = null)
    {
        var ask = new GetPagesRequest
        {
            Segment = peers.Id(context.Group),
            Epoch = at.Epoch,
            ReadPoint = at.ReadPoint,
            CompleteAt = at.CompleteAt,
            Keys = Google.Protobuf.ByteString.CopyFrom(PageKeys.Encode(key)),
        };
        try
        {
            var options = new CallOptions(deadline: DateTime.UtcNow.AddSeconds(5), cancellationToken: cancellation);
            var reply = await peer.Client.GetPagesAsync(ask, options).ConfigureAwait(false);
            if (reply.Pages.Length != PageRedo.PageSize || reply.Found.Length != 1)
            {
                return null;
            }

            reply.Pages.Span.CopyTo(page.Span);
            return reply.Found[0] == 1;
        }
        catch (RpcException e) when (unavailable is not null && e.StatusCode == StatusCode.Unavailable)
        {
            unavailable.Add(peer);
            return null;
        }
        catch (RpcException e)
        {
            context.Logger.PeerFailed(context.Group, peer.Name, e.Reason());
            return null;
        }
    }
}
