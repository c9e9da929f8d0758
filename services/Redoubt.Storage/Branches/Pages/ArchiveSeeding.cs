using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Pages;

/// <summary>
/// Creates a segment of a branch from a base backup and the WAL after it. Relation pages are not copied: the store reads them from its
/// <see cref="RemoteBase"/>. The segment file is written last, and after a crash the next attempt continues with what the store has.
/// </summary>
/// <param name="limit">Narrows a store to this copy's shards.</param>
internal sealed class ArchiveSeeding(VolumeOptions options, int group, string folder, RocksCache cache, Action<PageStore> limit)
{
    private readonly string _path = StoreFolders.Of(folder, Seeding.FirstGeneration);

    /// <exception cref="Grpc.Core.RpcException">The source fails.</exception>
    public async Task RunAsync(RestoreSource source, BranchLog log, ulong at, CancellationToken cancellation)
    {
        SnapshotPin end;
        try
        {
            using var store = PageStore.Open(_path, cache, NodeOptions.WriteBufferBytes, isSeed: true);
            limit(store);
            store.Held.Record();
            end = await source.AskAsync(group, async pages =>
            {
                var begin = await LoadAsync(store, pages, cancellation).ConfigureAwait(false);
                var wal = new SeedingLog.Source(
                    at, (from, token) => log(group, Math.Max(from, begin.GroupEnd), at, token),
                    template => store.Base.Remote?.CopyAsync(pages, template, copied: null, cancellation).GetAwaiter().GetResult());
                var progress = new SeedingProgress(options.Shape.Groups);
                return await SeedingLog.ApplyAsync(options, group, store, wal, begin, progress, cancellation).ConfigureAwait(false);
            }, cancellation).ConfigureAwait(false);
            BranchSeeding.Finish(store, end);
        }
        catch (Exception e) when (e is StoreCorruptException or RocksDbException { IsCorruption: true })
        {
            // The store has not acknowledged anything yet, so it can be removed.
            StoreFolders.Remove(_path);
            throw;
        }

        // Copies catch up only within an epoch, and an empty one must do so before any writer comes.
        var epochs = new EpochState(1, new TruncationHistory([new(1, end.At, end.GroupEnd)]));
        (Seeding.FileAt(end, options, group).With(epochs) with { IsBranched = true }).Write(RealDisk.Instance, folder);
    }

    /// <summary>Makes a segment without WAL and pages, which is then rebuilt from a peer.</summary>
    public void LeaveEmpty()
    {
        StoreFolders.Remove(_path);
        new SegmentFile { Volume = options.Volume, Group = group, IsBranched = true }.Write(RealDisk.Instance, folder);
    }

    private static async Task<SnapshotPin> LoadAsync(PageStore store, IVolumePages pages, CancellationToken cancellation)
    {
        await using var chunks = pages.BaseAsync(cancellation).GetAsyncEnumerator(cancellation);
        if (!await chunks.MoveNextAsync().ConfigureAwait(false) || chunks.Current.Pin is not { } pin)
        {
            throw new StoreCorruptException("the base backup has no rows");
        }

        // The applied LSN is written last, so without it the rows are incomplete.
        if (store.Get(StoreKeys.Applied) is null)
        {
            using var batch = new WriteBatch();
            await Seeding.WriteBaseAsync(store, batch, chunks).ConfigureAwait(false);
        }

        return SnapshotPin.Of(pin);
    }
}
