using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Rollouts;

/// <summary>
/// Limits how many clusters and pools an operator upgrade rolls at once. The turns are counted in their statuses, so they outlast the
/// operator. Memory holds a turn only from its grant until the cache shows it in the status.
/// </summary>
public sealed class RolloutTurns(OperatorOptions options, ObjectCaches caches, TimeProvider time)
{
    /// <summary>A grant ends after this time if its status cannot be written.</summary>
    private static readonly TimeSpan GrantLife = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>When each turn was granted, by the object's uid.</summary>
    private readonly Dictionary<string, DateTime> _grants = [];

    /// <summary>Calls back with the clusters that have waited longest whenever a turn may have become free. Pools poll.</summary>
    public void OnFreeTurn(Action<ObjectKey> plan)
    {
        caches.Clusters.Changed += (old, now) => Wake(Of(old), Of(now));
        caches.Pools.Changed += (old, now) => Wake(Of(old), Of(now));

        void Wake(Entry? old, Entry? now)
        {
            if (old is not null && (old.Rollout.Phase, old.Rollout.Reason) != (now?.Rollout.Phase, now?.Rollout.Reason))
            {
                var waiting = caches.Clusters.All.Select(Of).OfType<Entry>().Where(entry => entry.Waits);
                foreach (var entry in waiting.OrderBy(entry => entry.Rollout.Since).Take(options.MaxConcurrentRollouts))
                {
                    plan(new ObjectKey(entry.Metadata.NamespaceProperty, entry.Metadata.Name));
                }
            }
        }
    }

    /// <summary>Grants a free turn to an object whose status says that it waits for one.</summary>
    internal RolloutTurn Ask(V1ObjectMeta metadata, RolloutStatus? rollout)
    {
        if (options.MaxConcurrentRollouts == 0)
        {
            return RolloutTurn.NotNeeded;
        }

        if (rollout?.Reason != RolloutReasons.AwaitingTurn)
        {
            return RolloutTurn.Waiting;
        }

        lock (_gate)
        {
            // One reading serves both counts, so a turn that moves from memory into its status is never missed.
            var all = caches.Clusters.All.Select(Of).Concat(caches.Pools.All.Select(Of)).OfType<Entry>().ToList();
            var now = time.GetUtcNow().UtcDateTime;
            foreach (var (uid, granted) in _grants.ToList())
            {
                if (now - granted > GrantLife || !all.Exists(entry => entry.Metadata.Uid == uid && entry.Waits))
                {
                    _grants.Remove(uid);
                }
            }

            var rolling = all.FindAll(entry => entry.HasTurn(now));
            if (_grants.ContainsKey(metadata.Uid) || rolling.Count + _grants.Count < options.MaxConcurrentRollouts)
            {
                _grants.TryAdd(metadata.Uid, now);
                return RolloutTurn.Granted;
            }

            return rolling.Exists(entry => entry.Rollout.Reason == RolloutReasons.Failed) ? RolloutTurn.Blocked : RolloutTurn.Waiting;
        }
    }

    private Entry? Of(DatabaseCluster? cluster) => cluster is { Spec.Paused: false, Metadata.DeletionTimestamp: null }
        ? Of(cluster, cluster.Status?.Rollout) : null;

    private Entry? Of(StoragePool? pool) => pool is null ? null : Of(pool, pool.Status?.Rollout);

    private Entry? Of(IMetadata<V1ObjectMeta> value, RolloutStatus? rollout) =>
        rollout is { OperatorUpgrade: true } && !options.ExcludeNamespaces.Contains(value.Namespace())
        && OperatorClaim.OfAnother(value, options.Name, time.GetUtcNow().UtcDateTime) is null
            ? new Entry(value.Metadata, rollout) : null;

    /// <summary>A cluster or a pool of this operator with an operator upgrade.</summary>
    private sealed record Entry(V1ObjectMeta Metadata, RolloutStatus Rollout)
    {
        public bool Waits => Rollout.Reason == RolloutReasons.AwaitingTurn;

        /// <summary>A stalled rollout gives up its turn itself. One whose status is no longer written loses it later.</summary>
        public bool HasTurn(DateTime now) => Rollout.Phase == RolloutStatus.Rolling && Rollout.Reason switch
        {
            null => now - Rollout.Since < 2 * RolloutPolicy.StallTimeout,
            var reason => reason == RolloutReasons.Failed,
        };
    }
}
