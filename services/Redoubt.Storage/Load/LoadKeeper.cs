using Grpc.Core;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Load;

/// <summary>Tidies the load histories, and fetches what other copies have and this one lacks. That also fills a rebuilt copy.</summary>
/// <param name="budget">Reports when the process is idle, or short of space.</param>
internal sealed partial class LoadKeeper(
    LoadStore store, BranchCatalog catalog, PeerSet peers, WorkBudget budget, TimeProvider time, ILogger logger)
{
    private const int RoundsPerScrub = 24;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), Every = TimeSpan.FromMinutes(10), Idle = TimeSpan.FromHours(1);
    private readonly WakeUp _changed = new(time);

    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(RepeatAsync(cancellation), RemoveGoneAsync(cancellation));

    /// <returns>False when it should be repeated soon: a peer did not answer, or has a branch that is unknown here.</returns>
    public async Task<bool> SyncAsync(bool scrubs, CancellationToken cancellation)
    {
        store.RemoveGone();
        store.Tidy(scrubs);
        bool isComplete = true;
        foreach (var peer in budget.IsUrgent ? [] : peers.All)
        {
            try
            {
                using var call = peer.Load.ListLoadVolumesAsync(new ListLoadVolumesRequest(), null, StoredLoad.Deadline, cancellation);
                foreach (var (volume, digest) in (await call.ConfigureAwait(false)).Digests)
                {
                    var folder = store.Find(volume);
                    isComplete &= folder is not null;
                    if (folder is not null && LoadStore.DigestOf(folder) != digest)
                    {
                        await FetchAsync(new StoredLoad(peer.Load, volume), folder, cancellation).ConfigureAwait(false);
                    }
                }
            }
            catch (Exception e) when (e is RpcException or IOException { InnerException: RpcException })
            {
                isComplete = false;
            }
        }

        return isComplete;
    }

    private static async Task FetchAsync(StoredLoad peer, LoadFolder folder, CancellationToken cancellation)
    {
        // Files are fetched oldest first, because a folder without samples does not accept the note that sampling is off.
        var headers = (await peer.ListAsync(cancellation).ConfigureAwait(false)).OrderBy(h => h.First);
        foreach (string[] names in headers.Where(folder.Wants).Select(h => h.Name).Chunk(ILoadCopy.MaxNames))
        {
            foreach (var file in await peer.GetAsync(names, cancellation).ConfigureAwait(false))
            {
                try
                {
                    folder.Put(file.Span);
                }
                catch (InvalidDataException)
                {
                    // The peer has lost the file since it listed it.
                }
            }
        }
    }

    [LoggerMessage(560, LogLevel.Warning, "the load history cannot be maintained now: {Error}")]
    private static partial void LoadUpkeepFailed(ILogger log, string error);

    private async Task RepeatAsync(CancellationToken cancellation)
    {
        var pause = FirstPause;
        for (int round = 1; ; round++)
        {
            await budget.PauseAsync(pause, Idle, cancellation).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            bool isComplete = true;
            try
            {
                isComplete = await SyncAsync(round % RoundsPerScrub == 0, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
            {
                LoadUpkeepFailed(logger, e.Message);
            }

            pause = isComplete || pause * 2 > Every ? Every : pause * 2;
        }
    }

    private async Task RemoveGoneAsync(CancellationToken cancellation)
    {
        catalog.Changed += _changed.Set;
        while (!cancellation.IsCancellationRequested)
        {
            await _changed.WaitAsync(Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false);
            try
            {
                await Task.Run(store.RemoveGone, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LoadUpkeepFailed(logger, e.Message);
            }
        }
    }
}
