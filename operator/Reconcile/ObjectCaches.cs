using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>The informers of everything that the planner looks at.</summary>
public sealed class ObjectCaches
{
    private const string Ours = Names.ManagedByLabel + "=" + Names.ManagedBy;

    public ObjectCaches(KubeApi api, string? watchNamespace, string? clusterSelector, ILogger log, OperatorMetrics metrics)
    {
        Clusters = new Informer<DatabaseCluster>(api, watchNamespace, clusterSelector, c => ObjectKey.Of(c), log, metrics);
        Pods = Children<V1Pod>();
        Claims = Children<V1PersistentVolumeClaim>();
        Secrets = Children<V1Secret>();
        ConfigMaps = Children<V1ConfigMap>();
        Services = Children<V1Service>();
        ServiceAccounts = Children<V1ServiceAccount>();
        DisruptionBudgets = Children<V1PodDisruptionBudget>();
        NetworkPolicies = Children<V1NetworkPolicy>();
        Snapshots = new Informer<DatabaseSnapshot>(api, watchNamespace, null, s => new ObjectKey(s.Metadata.NamespaceProperty, s.Spec.Cluster), log, metrics);
        Branches = new Informer<DatabaseBranch>(api, watchNamespace, null, b => ClusterOf(b), log, metrics);
        Streams = new Informer<ChangeStream>(api, watchNamespace, null, s => ClusterOf(s), log, metrics);
        EndpointSlices = Children<V1EndpointSlice>();
        Pools = new Informer<StoragePool>(api, watchNamespace, clusterSelector, _ => null, log, metrics);
        PoolClaims = new Informer<PoolClaim>(api, watchNamespace, null, c => c.Pool(), log, metrics);
        PoolClaims.Changing += (old, now) =>
        {
            Claims.SetStandIn(ObjectKey.Of((now ?? old)!), now is null ? null : PooledClaim.Of(now));
            Pods.SetStandIn(ObjectKey.Of((now ?? old)!), now is null ? null : TenantPod.Of(now));
        };
        Quotas = new Informer<V1ResourceQuota>(api, watchNamespace, null, q => new ObjectKey(q.Namespace(), ""), log, metrics);
        SharedGateways = new(this);
        Nodes = new Informer<V1Node>(api, null, null, _ => null, log, metrics);
        Namespaces = new Informer<V1Namespace>(api, null, null, _ => null, log, metrics);
        Volumes = new Informer<V1PersistentVolume>(api, null, null, _ => null, log, metrics);
        StorageClasses = new Informer<V1StorageClass>(api, null, null, _ => null, log, metrics);

        Informer<T> Children<T>()
            where T : class, IKubernetesObject<V1ObjectMeta> =>
            new(api, watchNamespace, Ours, KeyOf, log, metrics);

        static ObjectKey? KeyOf(IMetadata<V1ObjectMeta> part) =>
            OwnerOf(part) ?? (BranchOf(part) is { } branch ? PartsKey(branch) : StreamOf(part) is { } stream ? StreamPartsKey(stream)
                : HistoryOf(part) is { } cluster ? HistoryPartsKey(cluster) : PoolOf(part) is { } pool ? PoolPartsKey(pool) : null);
    }

    private readonly ConcurrentDictionary<ObjectKey, string> lost = new();

    /// <summary>Passwords that went out of the Secrets of a cluster while this operator looked, by name of the Secret.</summary>
    public IReadOnlyDictionary<string, string> LostPasswords(ObjectKey cluster)
    {
        var found = new Dictionary<string, string>();
        foreach (var name in (string[])[Names.SuperuserSecret(cluster.Name), Names.AppSecret(cluster.Name)])
        {
            if (lost.TryGetValue(new ObjectKey(cluster.Namespace, name), out var password))
            {
                found[name] = password;
            }
        }

        return found;
    }

    /// <summary>Drops what is remembered of the Secrets of a cluster that is gone.</summary>
    public void ForgetSecrets(ObjectKey cluster)
    {
        foreach (var name in (string[])[Names.SuperuserSecret(cluster.Name), Names.AppSecret(cluster.Name)])
        {
            lost.TryRemove(new ObjectKey(cluster.Namespace, name), out _);
        }
    }

    public Informer<DatabaseCluster> Clusters { get; }

    /// <summary>By the cluster that they are of. Not among <see cref="All"/>: an older chart has no such kind, and clusters are looked after all the same.</summary>
    public Informer<DatabaseSnapshot> Snapshots { get; }

    /// <inheritdoc cref="Snapshots"/>
    public Informer<DatabaseBranch> Branches { get; }

    /// <inheritdoc cref="Snapshots"/>
    public Informer<ChangeStream> Streams { get; }
    /// <inheritdoc cref="Volumes"/>
    internal Informer<StoragePool> Pools { get; }

    /// <summary>By their pool. Each also shows among <see cref="Claims"/>, and while it runs among <see cref="Pods"/>.</summary>
    internal Informer<PoolClaim> PoolClaims { get; }

    /// <inheritdoc cref="Volumes"/>
    public Informer<V1EndpointSlice> EndpointSlices { get; }

    public Informer<V1Pod> Pods { get; }
    public Informer<V1PersistentVolumeClaim> Claims { get; }
    public Informer<V1Secret> Secrets { get; }
    public Informer<V1ConfigMap> ConfigMaps { get; }
    public Informer<V1Service> Services { get; }
    public Informer<V1ServiceAccount> ServiceAccounts { get; }
    public Informer<V1PodDisruptionBudget> DisruptionBudgets { get; }
    public Informer<V1NetworkPolicy> NetworkPolicies { get; }
    public Informer<V1Node> Nodes { get; }
    /// <summary>Not among <see cref="All"/>: the chart of release 0.3.0 does not let the operator read them.</summary>
    public Informer<V1PersistentVolume> Volumes { get; }

    /// <summary>For their labels. Not among <see cref="All"/>: the chart of release 0.4.0 does not let the operator read them.</summary>
    public Informer<V1Namespace> Namespaces { get; }

    /// <summary>By their namespace, with an empty name. Not among <see cref="All"/>, for the same reason as <see cref="Namespaces"/>.</summary>
    public Informer<V1ResourceQuota> Quotas { get; }

    public Informer<V1StorageClass> StorageClasses { get; }

    /// <summary>What storage holds beyond these objects.</summary>
    internal OrphanReports Orphans { get; } = new();

    internal SharedGateways SharedGateways { get; }

    public IReadOnlyList<IInformer> All =>
        [Clusters, Pods, Claims, Secrets, ConfigMaps, Services, ServiceAccounts, DisruptionBudgets, NetworkPolicies, Nodes, StorageClasses];

    /// <summary>Calls back with the cluster of every object that changes.</summary>
    public void OnChange(Action<ObjectKey> clusterChanged)
    {
        // Before the cache shows it: the plan that finds the Secret missing must know what it held. A Secret of a cluster that is deleted is no loss.
        Secrets.Changing += (old, now) =>
        {
            if (SecretsPlan.PasswordIn(now) is null && SecretsPlan.PasswordIn(old) is { } password
                && OwnerOf(old!) is { } owner && Clusters.Get(owner) is { Metadata.DeletionTimestamp: null })
            {
                lost[ObjectKey.Of(old!)] = password;
            }
        };
        Orphans.Changed += clusterChanged;
        SharedGateways.Changed += clusterChanged;
        AbsentReaders.OnRelease(this, clusterChanged);
        Hook(Clusters);
        Hook(Pods);
        Hook(Claims);
        Hook(Secrets);
        Hook(ConfigMaps);
        Hook(Services);
        Hook(ServiceAccounts);
        Hook(DisruptionBudgets);
        Hook(NetworkPolicies);
        Hook(PoolClaims);
        Hook(EndpointSlices);
        Pools.Changed += (old, now) =>
        {
            if (Essence(old) != Essence(now))
            {
                Everyone();
            }

            static string Essence(StoragePool? pool) =>
                $"{pool?.Generation()} {pool?.Status?.Nodes is null} {pool?.Status?.Image} {string.Join(' ', pool?.Status?.Zones ?? [])}";
        };
        Namespaces.Changed += (old, now) =>
        {
            // A pool may admit them now. Pools themselves are planned every few seconds.
            if (now is not null && !SameLabels(old?.Metadata.Labels, now.Metadata.Labels))
            {
                Clusters.All.Where(c => c.Namespace() == now.Name() && c.Spec.Storage.Pool is not null).Select(c => ObjectKey.Of(c)).ToList().ForEach(clusterChanged);
            }
        };
        Nodes.Changed += (old, now) =>
        {
            // Kubelets report often; only what the planner asks nodes about counts.
            if (old is null || now is null || old.IsReady() != now.IsReady() || old.Spec?.Unschedulable != now.Spec?.Unschedulable
                || !SameTaints(old, now)
                || !SameLabels(old.Metadata.Labels, now.Metadata.Labels))
            {
                Everyone();
            }
        };
        StorageClasses.Changed += (_, _) => Everyone();
        Volumes.Changed += (_, now) =>
        {
            if (now?.Spec?.ClaimRef is { } user && Claims.Get(new ObjectKey(user.NamespaceProperty, user.Name)) is { } claim
                && OwnerOf(claim) is { } owner)
            {
                clusterChanged(owner);
            }
        };
        Snapshots.Changed += (old, now) =>
        {
            var snapshot = ObjectKey.Of((now ?? old)!);
            clusterChanged(new ObjectKey(snapshot.Namespace, (now ?? old)!.Spec.Cluster));
            foreach (var waiting in Clusters.All.Where(c => VolumeOrigin.Of(c) is VolumeOrigin.Snapshot from && from.Name == snapshot.Name && c.Metadata.NamespaceProperty == snapshot.Namespace && c.Status?.Restore is null))
            {
                clusterChanged(ObjectKey.Of(waiting));
            }
        };
        Branches.Changed += (old, now) =>
        {
            if (old?.TakesStorage() != now?.TakesStorage())
            {
                clusterChanged(ClusterOf((now ?? old)!));
            }

            foreach (var waiting in Clusters.All.Where(c => c.Status?.Restore is null && DetachedFrom(c) == ObjectKey.Of((now ?? old)!)))
            {
                clusterChanged(ObjectKey.Of(waiting));
            }
        };
        Streams.Changed += (old, now) =>
        {
            if (old?.HasBegun() != now?.HasBegun() || old?.Spec.Cluster != now?.Spec.Cluster || old?.Status?.Slot != now?.Status?.Slot)
            {
                foreach (var stream in new[] { old, now }.OfType<ChangeStream>())
                {
                    clusterChanged(ClusterOf(stream));
                }
            }
        };

        void Hook<T>(Informer<T> informer)
            where T : class, IKubernetesObject<V1ObjectMeta> =>
            informer.Changed += (old, now) =>
            {
                if ((now ?? old) is DatabaseCluster cluster)
                {
                    clusterChanged(ObjectKey.Of(cluster));
                    var (before, source) = (CopiesFrom(old as DatabaseCluster), CopiesFrom(now as DatabaseCluster));
                    if (before != source && (before ?? source) is { } concerned)
                    {
                        clusterChanged(concerned);
                    }
                }
                else if ((OwnerOf((now ?? old)!) ?? HistoryOf((now ?? old)!)) is { } owner)
                {
                    clusterChanged(owner);
                }
            };

        void Everyone()
        {
            foreach (var cluster in Clusters.All)
            {
                clusterChanged(ObjectKey.Of(cluster));
            }
        }
    }

    /// <summary>The other cluster from which one still copies pages of a snapshot; null: there is none.</summary>
    public static ObjectKey? CopiesFrom(DatabaseCluster? cluster) =>
        cluster?.Status?.Restore is { Copied: false, Id: null, Cluster: { } source } && DetachedFrom(cluster) is null ? new ObjectKey(cluster.Metadata.NamespaceProperty, source) : null;

    /// <summary>The branch that a cluster's volume is made from; null: there is none.</summary>
    public static ObjectKey? DetachedFrom(DatabaseCluster? cluster) =>
        cluster is { Spec.Bootstrap.Branch: { } branch } && Names.StorageGeneration(cluster) == 1 ? new ObjectKey(cluster.Metadata.NamespaceProperty, branch.Name) : null;

    public static ObjectKey ClusterOf(DatabaseBranch branch) => new(branch.Metadata.NamespaceProperty, branch.Spec.Cluster);

    /// <summary>The branch that a pod or a Secret belongs to; null: none.</summary>
    public static ObjectKey? BranchOf(IMetadata<V1ObjectMeta> value) =>
        value.Metadata.Label(BranchNames.BranchLabel) is { } branch ? new ObjectKey(value.Metadata.NamespaceProperty, branch) : null;

    /// <summary>By what <see cref="Informer{T}.OwnedBy"/> finds the pods and Secrets of a branch. No cluster has such a name.</summary>
    public static ObjectKey PartsKey(ObjectKey branch) => branch with { Name = "branch/" + branch.Name };

    public static ObjectKey ClusterOf(ChangeStream stream) => new(stream.Metadata.NamespaceProperty, stream.Spec.Cluster);

    /// <summary>The change stream that a pod or a ConfigMap belongs to; null: none.</summary>
    public static ObjectKey? StreamOf(IMetadata<V1ObjectMeta> value) =>
        value.Metadata.Label(StreamNames.StreamLabel) is { } stream ? new ObjectKey(value.Metadata.NamespaceProperty, stream) : null;

    /// <summary>The same as <see cref="PartsKey"/> for a change stream.</summary>
    public static ObjectKey StreamPartsKey(ObjectKey stream) => stream with { Name = "stream/" + stream.Name };

    /// <summary>The same as <see cref="PartsKey"/> for the pods of a cluster's history commands.</summary>
    public static ObjectKey HistoryPartsKey(ObjectKey cluster) => cluster with { Name = "history/" + cluster.Name };

    /// <summary>The pool that an object belongs to; null: none.</summary>
    public static ObjectKey? PoolOf(IMetadata<V1ObjectMeta> value) =>
        value.Metadata.Label(PoolNames.Label) is { } pool ? new ObjectKey(value.Metadata.NamespaceProperty, pool) : null;

    /// <summary>The same as <see cref="PartsKey"/> for a pool.</summary>
    public static ObjectKey PoolPartsKey(ObjectKey pool) => pool with { Name = "pool/" + pool.Name };

    /// <summary>The pool that a cluster asks for, and those that have its copies.</summary>
    internal IEnumerable<ObjectKey> PoolsOf(DatabaseCluster cluster) =>
        Claims.OwnedBy(ObjectKey.Of(cluster)).Select(c => c.InPool()).Append(cluster.WantedPool()).OfType<ObjectKey>().Distinct();

    /// <summary>What the rules of pools need to know about one namespace; null: about all.</summary>
    internal NamespaceFacts FactsAbout(string? ns)
    {
        // Before the objects are read, or a cache could fill in between and pass for empty.
        bool knowsLabels = Namespaces.Synced.IsCompletedSuccessfully, knowsQuotas = Quotas.Synced.IsCompletedSuccessfully;
        var namespaces = ns is null ? Namespaces.All : new[] { Namespaces.Get(new ObjectKey("", ns)) }.OfType<V1Namespace>();
        var quotas = ns is null ? Quotas.All : Quotas.OwnedBy(new ObjectKey(ns, ""));
        return new NamespaceFacts
        {
            Namespaces = knowsLabels ? [.. namespaces] : null,
            Quotas = knowsQuotas ? [.. quotas] : null,
            Uses = Pools.All.DistinctBy(pool => ObjectKey.Of(pool)).ToDictionary(pool => ObjectKey.Of(pool), pool => pool.Status?.Namespaces ?? []),
        };
    }

    /// <summary>The PersistentVolumes that a cluster's claims are bound to.</summary>
    public IReadOnlyList<V1PersistentVolume> VolumesOf(ObjectKey cluster) =>
        [.. Claims.OwnedBy(cluster).Select(c => Volumes.Get(new ObjectKey("", c.Spec.VolumeName ?? ""))).OfType<V1PersistentVolume>()];

    /// <summary>The cached object of a kind that the operator applies; null when there is none or the kind is not watched.</summary>
    public IKubernetesObject<V1ObjectMeta>? Find(IKubernetesObject<V1ObjectMeta> like)
    {
        var key = ObjectKey.Of(like);
        return like switch
        {
            V1Pod => Pods.Get(key),
            V1PersistentVolumeClaim => Claims.Get(key),
            V1Secret => Secrets.Get(key),
            V1ConfigMap => ConfigMaps.Get(key),
            V1Service => Services.Get(key),
            V1ServiceAccount => ServiceAccounts.Get(key),
            V1PodDisruptionBudget => DisruptionBudgets.Get(key),
            V1NetworkPolicy => NetworkPolicies.Get(key),
            V1EndpointSlice => EndpointSlices.Get(key),
            PoolClaim => PoolClaims.Get(key),
            DatabaseSnapshot => Snapshots.Get(key),
            DatabaseBranch => Branches.Get(key),
            _ => null,
        };
    }

    /// <summary>Whether changes of a kind are heard of; kinds that others define may not exist.</summary>
    public static bool Watches(ResourceType type) => type != ResourceType.PodMonitors && type != ResourceType.Certificates;

    /// <summary>Whether the cache of a kind has caught up with a version; true for kinds that are not watched.</summary>
    public bool HasSeen(ResourceType type, string? version) =>
        type == ResourceType.DatabaseClusters ? Clusters.HasSeen(version)
        : type == ResourceType.DatabaseBranches ? Branches.HasSeen(version)
        : type == ResourceType.ChangeStreams ? Streams.HasSeen(version)
        : type == ResourceType.StoragePools ? Pools.HasSeen(version)
        : type == ResourceType.PoolClaims ? PoolClaims.HasSeen(version)
        : type == ResourceType.EndpointSlices ? EndpointSlices.HasSeen(version)
        : type == ResourceType.Pods ? Pods.HasSeen(version)
        : type == ResourceType.Claims ? Claims.HasSeen(version)
        : type == ResourceType.Secrets ? Secrets.HasSeen(version)
        : type == ResourceType.ConfigMaps ? ConfigMaps.HasSeen(version)
        : type == ResourceType.Services ? Services.HasSeen(version)
        : type == ResourceType.ServiceAccounts ? ServiceAccounts.HasSeen(version)
        : type == ResourceType.DisruptionBudgets ? DisruptionBudgets.HasSeen(version)
        : type != ResourceType.NetworkPolicies || NetworkPolicies.HasSeen(version);

    private static ObjectKey? OwnerOf(IMetadata<V1ObjectMeta> value) =>
        value.Metadata.Label(Names.ClusterLabel) is { } cluster ? new ObjectKey(value.Metadata.NamespaceProperty, cluster) : null;

    private static ObjectKey? HistoryOf(IMetadata<V1ObjectMeta> value) =>
        value.Metadata.Label(Names.HistoryOfLabel) is { } cluster ? new ObjectKey(value.Metadata.NamespaceProperty, cluster) : null;

    private static bool SameTaints(V1Node a, V1Node b) =>
        (a.Spec?.Taints ?? []).Select(t => $"{t.Key}={t.Value}:{t.Effect}").ToHashSet().SetEquals((b.Spec?.Taints ?? []).Select(t => $"{t.Key}={t.Value}:{t.Effect}"));

    private static bool SameLabels(IDictionary<string, string>? a, IDictionary<string, string>? b) =>
        (a?.Count ?? 0) == (b?.Count ?? 0) && (a is null || b is null || a.All(p => b.TryGetValue(p.Key, out var v) && v == p.Value));
}
