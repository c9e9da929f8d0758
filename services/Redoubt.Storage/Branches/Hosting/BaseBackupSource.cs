using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>The remote base of a branch that starts from the archive. It reads only once the root has proved the archive its own.</summary>
/// <param name="shared">Null: the cluster has no archive.</param>
internal sealed class BaseBackupSource(VolumeHost root, ParentLog log, ulong at, SharedBase? shared, PeerSet peers) : RestoreSource
{
    public override string Name => $"the base backup at {new Lsn(at)}";

    public override long Rate(VolumeOptions options) => options.Node.RestoreBytesPerSecond;

    /// <remarks><see cref="Refusal.NoSnapshot"/> says that the archive lacks something, and that this copy can be rebuilt.</remarks>
    public override async Task<T> AskAsync<T>(int group, Func<IVolumePages, Task<T>> ask, CancellationToken cancellation)
    {
        try
        {
            var backup = shared ?? throw new ArchiveException("the cluster has no archive any more; give it the same one again");
            if (root.Segments[0].Core.Ledger.Archive.Archived == 0)
            {
                await log.RequireOwnArchiveAsync(0, cancellation).ConfigureAwait(false);
            }

            return await ask(backup.Pages[group]).ConfigureAwait(false);
        }
        catch (ObjectStoreException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, e.Message));
        }
        catch (Exception e) when (e is ArchiveException or LogFrameException or WalGoneException)
        {
            bool hasPeer = await HasWholePeerAsync(group, cancellation).ConfigureAwait(false);
            throw (hasPeer ? Refusal.NoSnapshot : Refusal.Corrupt).ToException(e.Message);
        }
    }

    /// <summary>Whether another copy of the branch has all pages that this one should have.</summary>
    public async Task<bool> HasWholePeerAsync(int group, CancellationToken cancellation)
    {
        var assigned = root.Segments[group].Core.Ledger.Shards.Assigned;
        var states = await peers.StatesAsync(group, cancellation).ConfigureAwait(false);
        return states.Exists(peer => RebuildSource.Offers(peer.State) && peer.State.Pages().Covers(assigned));
    }

    public override void Dispose()
    {
        // The object store belongs to the root, which disposes it.
    }
}
