using System.Runtime.CompilerServices;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Reads the relation pages at a pin from this copy's own page store, for base backups and restores.</summary>
internal sealed class LocalBasePages(SegmentContext context, SegmentLedger ledger, PageReads reads) : IBasePages
{
    /// <summary>Concurrent scans while no writer needs the disk and the CPUs. A single one mostly waits for the disk.</summary>
    private const int AheadAtRest = 4;
    private static readonly TimeSpan BasePoll = TimeSpan.FromMilliseconds(100);

    public IAsyncEnumerable<BasePages> ReadAsync(SnapshotPin pin, KeyRange range, CancellationToken cancellation) =>
        ReadAsync(pin.Id, range, Partitions.All, only: null, waitsForBase: true, cancellation);

    public IAsyncEnumerable<BasePages> ReadOwnAsync(string pin, KeyRange range, Partitions partitions, CancellationToken cancellation) =>
        ReadAsync(pin, range, partitions, only: null, waitsForBase: true, cancellation);

    /// <summary>The pages of some partitions that also meet a condition.</summary>
    /// <remarks>A root's base backup waits for a remote base to be copied, to save a download. Other reads fetch pages.</remarks>
    /// <exception cref="SegmentNotReadyException">The store lacks a partition, is behind the pin, or its source is away.</exception>
    public async IAsyncEnumerable<BasePages> ReadAsync(
        string id, KeyRange range, Partitions partitions, Predicate<PageKey>? only, bool waitsForBase,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pin = ledger.Horizon.BeginPinnedRead(id);
        var started = new Queue<Task<BasePages>>();
        try
        {
            await reads.AwaitAppliedAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
            var parts = waitsForBase && context.Seat is null
                ? FollowAsync(pin, range, cancellation)
                : InStore(pin, store => store.Base).ScanAsync(partitions, cancellation, range);
            await foreach (var (part, fetched) in parts.ConfigureAwait(false))
            {
                for (KeyRange? rest = part; rest is not null;)
                {
                    cancellation.ThrowIfCancellationRequested();
                    var scan = InStore(pin, store => new PageScan(store, pin.At, rest.Value, partitions, only, fetched));
                    rest = scan.Rest;

                    // The caller's thread has the priority of background work; the pool's threads do not.
                    bool isBusy = context.Budget.Slowdown > 1;
                    Task<BasePages> Start() => ReadAsync(pin, scan, cancellation);
                    started.Enqueue(isBusy ? Start() : Task.Run(Start, cancellation));
                    while (started.Count > (rest is null || isBusy ? 0 : AheadAtRest))
                    {
                        yield return await started.Dequeue().ConfigureAwait(false);
                    }
                }
            }
        }
        finally
        {
            // No read may outlast the hold on the pin's versions.
            await ((Task)Task.WhenAll(started)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ledger.Horizon.EndPinnedRead(pin.At);
        }
    }

    /// <summary>Yields a range in parts, each as soon as hydration has copied its pages from the remote base.</summary>
    private async IAsyncEnumerable<(KeyRange Range, FetchedPages? Fetched)> FollowAsync(
        SnapshotPin pin, KeyRange rest, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (InStore(pin, store => store.Base.Remote) is { LocalBelow: var copied } remote && !rest.NotBelow(copied).IsEmpty)
        {
            if (!rest.Below(copied).IsEmpty)
            {
                yield return (rest.Below(copied), null);
                rest = rest.NotBelow(copied);
            }
            else if (remote.Problem is { } problem)
            {
                throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"the restore of {context.Name} is stalled: {problem}");
            }

            await Pause.ForAsync(BasePoll, context.Time, cancellation).ConfigureAwait(false);
        }

        yield return (rest, null);
    }

    private async Task<BasePages> ReadAsync(SnapshotPin pin, PageScan scan, CancellationToken cancellation)
    {
        foreach (int damaged in InStore(pin, store => scan.Read(store, context.Options.PgVersion)))
        {
            await scan.RepairAsync(damaged, async (key, page) =>
            {
                var found = new byte[1];
                await reads.ReadPinnedAsync(pin, new[] { key }, page, found, cancellation).ConfigureAwait(false);
                return found[0] == 1;
            }).ConfigureAwait(false);
        }

        return scan.Finish();
    }

    private T InStore<T>(SnapshotPin pin, Func<PageStore, T> read)
    {
        using var lease = reads.Acquire(pin.GroupEnd);
        var result = read(lease.Store);
        ledger.Horizon.RequireHeld(pin);
        return result;
    }
}
