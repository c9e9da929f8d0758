using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Gathers what the plan of a pool depends on, from Kubernetes and the clusters' processes.</summary>
internal sealed class PoolObserver(OperatorOptions options, KubeApi api, ObjectCaches caches, DataPlaneMonitor monitor, TimeProvider time)
{
    public bool IsForeign(StoragePool pool) => options.ExcludeNamespaces.Contains(pool.Namespace())
        || OperatorClaim.OfAnother(pool, options.Name, time.GetUtcNow().UtcDateTime) is not null;

    /// <summary>Builds the view, except for the answers of the nodes and gateways, which the controller adds.</summary>
    public async Task<PoolView> ObserveAsync(StoragePool pool, CancellationToken cancel)
    {
        var (parts, claims) = (ObjectCaches.PoolPartsKey(ObjectKey.Of(pool)), caches.PoolClaims.OwnedBy(ObjectKey.Of(pool)));
        var pods = caches.Pods.OwnedBy(parts).Where(pod => pod is not TenantPod).ToLookup(pod => pod.Role() == Names.Gateway);
        var services = caches.Services.OwnedBy(parts).ToLookup(service => service.GetLabel(Names.RoleLabel) == Names.Gateway);
        return new PoolView(pool, options, DateTimeOffset.FromUnixTimeSeconds(time.GetUtcNow().ToUnixTimeSeconds()).UtcDateTime)
        {
            Released = (await ReleasedAsync(claims, cancel)).Select(ObjectKey.Of).ToHashSet(),
            Pods = [.. pods[false]],
            Gateways = [.. pods[true]],
            GatewayServices = [.. services[true]],
            Sharers = [.. SharersOf(pool, claims)],
            Disks = [.. caches.Claims.OwnedBy(parts).Where(disk => disk is not PooledClaim)],
            Services = [.. services[false]],
            Secrets = caches.Secrets.OwnedBy(parts),
            Machines = [.. caches.Nodes.All],
            StorageClasses = [.. caches.StorageClasses.All],
            Claims = claims,
            NamespaceFacts = caches.FactsAbout(null),
            Volumes = [.. claims.GroupBy(claim => claim.Cluster(), claim => claim.Volume()).SelectMany(VolumesOf)],
        };
    }

    /// <summary>A run holds its claim as a pod holds a volume: the cluster stops it only when the other copies have everything.</summary>
    public async Task<List<PoolClaim>> ReleasedAsync(IEnumerable<PoolClaim> claims, CancellationToken cancel)
    {
        List<PoolClaim> released = [];
        foreach (var claim in claims.Where(claim => claim.DeletionTimestamp() is not null))
        {
            if (claim.Spec.Run is null || claim.Cluster().Name.Length == 0 || (caches.Clusters.Get(claim.Cluster()) is null
                && await api.GetMetadataAsync(ResourceType.DatabaseClusters, claim.Cluster(), cancel) is null))
            {
                released.Add(claim);
            }
        }

        return released;
    }

    /// <summary>A cluster is served from its first admitted copy until its Services lead elsewhere. A restored one has no copy.</summary>
    private IEnumerable<DatabaseCluster> SharersOf(StoragePool pool, IEnumerable<PoolClaim> claims)
    {
        var inside = claims.Where(claim => claim.Status?.QuotaBytes is not null).Select(claim => claim.Cluster()).ToHashSet();
        return from cluster in caches.SharedGateways.Users(ObjectKey.Of(pool))
               let isServed = cluster.PresentGateways() == ObjectKey.Of(pool)
                   && caches.Claims.OwnedBy(ObjectKey.Of(cluster)).Any(claim => claim.Capacity() is not null)
               where cluster is { Metadata.DeletionTimestamp: null, Status.VolumeId: not null }
               where isServed || inside.Contains(ObjectKey.Of(cluster))
               orderby inside.Contains(ObjectKey.Of(cluster)) descending, isServed descending, cluster.CreationTimestamp(), cluster.Uid()
               select cluster;
    }

    private IEnumerable<PoolVolume> VolumesOf(IGrouping<ObjectKey, string> ids) =>
        caches.Clusters.Get(ids.Key) is not { Metadata.DeletionTimestamp: null } cluster ? []
        : VolumeLedger.Of(ids.Key.Name, caches.Claims.OwnedBy(ids.Key)).Where(volume => ids.Contains(volume.Id))
            .Select(volume => PoolVolume.Of(cluster, volume, caches.Pods.OwnedBy(ids.Key), monitor.Reports(ids.Key))).OfType<PoolVolume>();
}
