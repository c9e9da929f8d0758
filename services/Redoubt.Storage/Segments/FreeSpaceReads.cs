using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Room on heap pages: answered for free-space maps, and brought up to date slowly so that answers are cheap.</summary>
internal sealed class FreeSpaceReads(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PageReads reads)
{
    private long _freeSpaceAt = Environment.TickCount64;
    private long _freeSpacePassAt;

    /// <summary>Slots of a free-space map's page, as far as this group's pages make them.</summary>
    /// <exception cref="EpochRefusedException">The compute is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">The segment is not complete or not applied far enough.</exception>
    /// <exception cref="HorizonException">The read point is too old.</exception>
    /// <exception cref="ArgumentException">There are no such slots.</exception>
    public async Task<GetFreeSpaceReply> ReadAsync(GetFreeSpaceRequest request, CancellationToken cancellation)
    {
        if (request.Level >= FreeSpaceMap.Levels || request.Count is 0 or > FreeSpaceMap.SlotsPerPage)
        {
            throw new ArgumentException($"a free-space map has no {request.Count} slots on level {request.Level}");
        }

        await reads.BeginAsync(request.Epoch, request.ReadPoint, request.CompleteAt, cancellation).ConfigureAwait(false);
        try
        {
            if (context.Drills.DelayMs is > 0 and int delay)
            {
                await Task.Delay(delay, cancellation).ConfigureAwait(false);
            }

            return Read(request, cancellation);
        }
        finally
        {
            ledger.Horizon.EndRead(request.ReadPoint);
        }
    }

    /// <summary>Brings some pages' free space up to date: a bounded number a second, and every page at most once a round.</summary>
    /// <returns>True when there is more to do at once.</returns>
    public bool RefreshSafely()
    {
        long now = Environment.TickCount64;
        long due = now - _freeSpaceAt, cost = HeapStripe.Blocks * 1_000L * context.Budget.Slowdown;
        if (due * context.Options.Node.FreeSpacePagesPerSecond < cost || now < _freeSpacePassAt || slot.IsParked)
        {
            return false;
        }

        // Time saved up beyond a second is lost.
        _freeSpaceAt = now - Math.Min(due - (cost / context.Options.Node.FreeSpacePagesPerSecond), 1_000);
        try
        {
            if (RefreshSome(HeapStripe.Blocks))
            {
                return true;
            }

            _freeSpacePassAt = now + (long)context.Options.Node.FreeSpaceEvery.TotalMilliseconds;
        }
        catch (Exception e) when (e is StoreCorruptException or RocksDbException or ObjectDisposedException or SegmentNotReadyException)
        {
            ledger.Store.SuspectStoreAfter(e);
            context.BackgroundFailed(e.Message);
        }

        return false;
    }

    /// <summary>Brings about so many pages' free space up to date; false when the end of those that are stale was reached.</summary>
    internal bool RefreshSome(int pages)
    {
        var damaged = new List<PageKey>();
        using var lease = slot.Acquire();
        var store = lease.Store;
        try
        {
            return store.FreeSpace.RefreshSome(context.Options.PgVersion, pages, damaged);
        }
        finally
        {
            reads.Repair(damaged);
        }
    }

    private GetFreeSpaceReply Read(GetFreeSpaceRequest request, CancellationToken cancellation)
    {
        var rel = new RelFileLocator(request.Spc, request.Db, request.Rel);
        var categories = new byte[request.Count];
        var known = request.Level == 0 ? new byte[request.Count] : [];
        var damaged = new List<PageKey>();
        using var lease = reads.Acquire(request.CompleteAt);
        var store = lease.Store;
        try
        {
            bool any = request.Level == 0
                ? store.FreeSpace.ReadBlocks(context.Options.PgVersion, rel, request.First, categories, known, damaged, context.Options.Node.FreeSpacePatience, cancellation)
                : store.FreeSpace.ReadSlots(rel, FreeSpaceMap.HeapBlocksPerSlot((int)request.Level), request.First, categories);
            return any
                ? new GetFreeSpaceReply { Categories = UnsafeByteOperations.UnsafeWrap(categories), Known = UnsafeByteOperations.UnsafeWrap(known) }
                : new GetFreeSpaceReply();
        }
        finally
        {
            reads.Repair(damaged);
        }
    }
}
