using System.Collections.Concurrent;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>
/// Lists the branches in the storage of each cluster that has any, once a minute, and deletes those whose object or whose
/// major upgrade is gone. A cluster without branches is never asked.
/// </summary>
internal sealed class CatalogController(BranchServices services, IBranchStorage storage, BranchCatalogs catalogs)
{
    private const int Workers = 2;
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly WorkQueue<ObjectKey> _queue = new(services.Time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
    private readonly ConcurrentDictionary<ObjectKey, bool> _listed = new();
    private readonly ObjectCaches _caches = services.Caches;

    /// <summary>Told with a branch of which storage says something new.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Lists a cluster's branches soon.</summary>
    public void Refresh(ObjectKey cluster) => _queue.AddAfter(cluster, TimeSpan.FromSeconds(1));

    public Task RunAsync(CancellationToken cancel)
    {
        _caches.Branches.Changed += (old, now) => Begin(ObjectCaches.ClusterOf((now ?? old)!));
        services.Clusters.Changed += Begin;
        _caches.Clusters.Changed += (old, now) =>
        {
            if (Root(old) != Root(now))
            {
                _queue.Add(ObjectKey.Of((now ?? old)!));
            }
        };
        foreach (var cluster in _caches.Clusters.All)
        {
            _queue.Add(ObjectKey.Of(cluster));
        }

        var worker = new QueueWorker(
            _queue, new Repeats(services.Time), ReconcileAsync, (key, e, times) => Log.BranchesFailed(services.Log, key, e, times));
        return Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel)));
    }

    private static string? Root(DatabaseCluster? cluster) =>
        cluster is { Metadata.DeletionTimestamp: null } && PlanDraft.HadDatabase(cluster.Status) ? cluster.Status!.VolumeId : null;

    private void Begin(ObjectKey cluster)
    {
        if (!_listed.ContainsKey(cluster))
        {
            _queue.Add(cluster);
        }
    }

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // Before the caches are read: a branch that comes later finds the cluster unlisted, or is seen here.
        _listed.TryRemove(key, out _);
        var cluster = _caches.Clusters.Get(key);
        if (Root(cluster) is not { } root || (_caches.Branches.OwnedBy(key).Count == 0
            && !services.Clusters.Reports(key).Values.Any(r => r.Storage?.Branches?.Count > 0)))
        {
            catalogs.Forget(key);
            return null;
        }

        _listed[key] = true;
        if (services.IsForeign(key))
        {
            catalogs.Forget(key);
            return Period;
        }

        long asked = catalogs.Stamp();
        var stored = await storage.ListAsync(cluster!, cancel);
        var changed = catalogs.Replace(key, root, stored, asked);
        var branches = _caches.Branches.OwnedBy(key);
        foreach (var branch in branches.Where(b => changed?.Contains(BranchNames.Owner(b)) != false))
        {
            Changed?.Invoke(ObjectKey.Of(branch));
        }

        if (Orphans(stored, branches) is [_, ..] suspects)
        {
            // The API server decides, never the cache. It is asked after storage, and an object is older than its volume.
            var (objects, _) = await services.Api.ListAsync<DatabaseBranch>(key.Namespace, null, cancel);
            string? upgrading = suspects.Exists(b => b.Owner == UpgradeCall.Owner)
                ? (await services.Api.GetAsync<DatabaseCluster>(key, cancel))?.Status?.Upgrade?.BranchVolumeId
                : null;
            foreach (var orphan in Orphans(suspects, objects).Where(b => b.Volume != upgrading))
            {
                await storage.CallAsync(cluster!, new StorageCall.Delete(orphan.Volume), cancel);
                Log.OrphanDeleted(services.Log, key, orphan.Name);
            }
        }

        return Period;
    }

    private static List<Branch> Orphans(IEnumerable<Branch> stored, IEnumerable<DatabaseBranch> objects) =>
    [
        .. stored.Where(b => b.Owner.StartsWith(BranchNames.OwnerPrefix, StringComparison.Ordinal))
            .ExceptBy(objects.Select(BranchNames.Owner), b => b.Owner == UpgradeCall.Owner ? b.Volume : b.Owner),
    ];
}
