using Redoubt.Archive;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>Restores partitions that no copy has from the volume's own archive, which some copy has verified.</summary>
internal sealed class ArchiveRepair(SegmentContext context, SegmentLedger ledger, VolumeArchive archive)
{
    /// <summary>Attempts that have failed for damage: the next one begins with the base backup before.</summary>
    private int _damaged;

    /// <summary>Fills an empty store with a base backup, and with the archived WAL up to where this copy's log begins.</summary>
    /// <param name="store">Holds the partitions afterwards, and no others.</param>
    /// <param name="partitions">Which.</param>
    /// <param name="applied">By this copy; the base backup is not later.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <returns>The LSN of the base backup.</returns>
    /// <exception cref="ArchiveException">There is none, or the archive has a gap or a damaged object.</exception>
    public async Task<ulong> FillAsync(PageStore store, Partitions partitions, ulong applied, CancellationToken cancellation)
    {
        var bases = (await archive.BasesAsync(cancellation).ConfigureAwait(false)).FindAll(b => b.At <= applied);
        ulong at = bases.Count > 0
            ? bases[^(1 + (_damaged % bases.Count))].At
            : throw new ArchiveException("the archive has no base backup");
        context.Logger.RepairingFromArchive(partitions, new Lsn(at));
        using var lease = new ArchiveLease(archive, context.Time).Hold(at);
        var pages = new ArchivedPages(archive, context.Group, new ArchivePoint("", null, at, Math.Max(at, ledger.LogStart)));
        var progress = new SeedingProgress(groups: 1);
        store.Held.Narrow(partitions);
        store.Held.Record();
        try
        {
            await using var chunks = pages.BaseAsync(cancellation).GetAsyncEnumerator(cancellation);
            var pin = await chunks.MoveNextAsync().ConfigureAwait(false)
                ? SnapshotPin.Of(chunks.Current.Pin)
                : throw new ArchiveException($"the base backup at {new Lsn(at)} is empty");
            using var batch = new WriteBatch();
            await Seeding.WriteBaseAsync(store, batch, chunks).ConfigureAwait(false);
            await Task.Run(() => SeedingLog.CopyAll(store, pages, at, progress, cancellation), cancellation).ConfigureAwait(false);
            var log = new SeedingLog.Source(pages.LogEnd, pages.LogAsync, AwaitPages: () => { });
            await SeedingLog.ApplyAsync(context.Options, context.Group, store, log, pin, progress, cancellation).ConfigureAwait(false);
            _damaged = 0;
            return at;
        }
        catch (ArchiveException)
        {
            _damaged++;
            throw;
        }
    }
}
