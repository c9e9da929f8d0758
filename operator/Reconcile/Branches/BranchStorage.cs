using Grpc.Core;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Asks one ready storage pod after the other, with the cluster's own certificate, until one answers.</summary>
public sealed class BranchStorage(ObjectCaches caches) : IBranchStorage
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    public async Task<IReadOnlyList<Branch>> ListAsync(DatabaseCluster cluster, CancellationToken cancel)
    {
        var request = new ListBranchesRequest { Root = cluster.Status!.VolumeId };
        return (await AskAsync(cluster, (to, options) => Branches(to).ListAsync(request, options).ResponseAsync, cancel)).Branches;
    }

    public async Task<CallResult> CallAsync(DatabaseCluster cluster, StorageCall request, CancellationToken cancel)
    {
        try
        {
            return await AskAsync(cluster, (to, options) => SendAsync(cluster.Status!.VolumeId!, request, to, options), cancel);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && request is StorageCall.Delete or StorageCall.DropSnapshot)
        {
            return new CallResult(request.Subject);
        }
    }

    private static BranchService.BranchServiceClient Branches(ChannelBase to) => new(to);

    private static async Task<CallResult> SendAsync(string root, StorageCall call, ChannelBase to, CallOptions options)
    {
        var done = new CallResult(call.Subject);
        var snapshots = new SnapshotService.SnapshotServiceClient(to);
        switch (call)
        {
            case StorageCall.Create create:
                return done with { Branch = await Branches(to).CreateAsync(create.Request, options) };
            case StorageCall.Update update:
                return done with { Branch = await Branches(to).UpdateAsync(update.Request, options) };
            case StorageCall.Delete delete:
                await Branches(to).DeleteAsync(new DeleteBranchRequest { Root = root, Volume = delete.Volume }, options);
                return done;
            case StorageCall.TakeSnapshot take:
                var all = await snapshots.ListAsync(new ListSnapshotsRequest { Volume = take.Volume }, options);
                var request = new CreateSnapshotRequest { Volume = take.Volume, Name = take.Name, NeededBy = "a cluster that is detached" };
                var known = all.Snapshots.FirstOrDefault(s => s.Name == take.Name);
                return done with { Snapshot = known ?? await snapshots.CreateAsync(request, options) };
            case StorageCall.DropSnapshot drop:
                await snapshots.DeleteAsync(new DeleteSnapshotRequest { Volume = drop.Volume, Name = drop.Name }, options);
                return done;
            default:
                throw new InvalidOperationException($"Unknown call {call.Subject}.");
        }
    }

    private async Task<T> AskAsync<T>(DatabaseCluster cluster, Func<ChannelBase, CallOptions, Task<T>> ask, CancellationToken cancel)
    {
        using var channels = Open(cluster);
        var last = new RpcException(new Status(StatusCode.Unavailable, "no storage pod is ready"));
        foreach (var (_, channel) in channels.All)
        {
            try
            {
                return await ask(channel, new CallOptions(deadline: DateTime.UtcNow + Timeout, cancellationToken: cancel));
            }
            catch (RpcException e)
                when (e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded && !cancel.IsCancellationRequested)
            {
                last = e;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
            {
                last = new RpcException(new Status(e.StatusCode, "storage runs a release without branches; upgrade spec.images.storage"));
            }
        }

        throw last;
    }

    private StorageChannels Open(DatabaseCluster cluster)
    {
        var (key, generation) = (ObjectKey.Of(cluster), Names.StorageGeneration(cluster));
        string secret = Names.TlsSecret(key.Name, generation);
        var pods = caches.Pods.OwnedBy(key).Where(p => p.IsReady() && Names.StorageGeneration(key.Name, p.Metadata.Name) == generation);
        try
        {
            var certificates = caches.Secrets.Get(key with { Name = secret }) ?? throw new TlsFilesException("it is missing");
            return new StorageChannels(cluster.Status!.VolumeId!, pods.Where(p => p.Role() == Names.Storage), certificates);
        }
        catch (TlsFilesException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"Secret {secret} cannot be used: {e.Message}"));
        }
    }
}
