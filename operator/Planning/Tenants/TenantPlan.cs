using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Pools;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Decides whether a cluster may use the pool that it asks for, and in which zones its copies go.</summary>
internal sealed class TenantPlan(PlanDraft draft)
{
    /// <summary>Problem reasons: the pool does not admit the cluster, or does not serve one of its copies as asked.</summary>
    public const string Refused = "PoolRefused", Unserved = "PoolCopyFailing";

    private const string AwaitsDns = "waits for a check of the DNS server";

    private Lazy<string?>? _lackOfSpace;

    public ObjectKey? Wanted => draft.Cluster.WantedPool();

    /// <summary>Where new disks go. A pool that refuses the cluster does not keep a lost copy from getting a dedicated one.</summary>
    public ObjectKey? Target => Obstacle is null || IsInside ? Wanted : null;

    /// <summary>The wanted pool's zones; null: no pool. Copy 0 archives, so the first zone differs between clusters.</summary>
    public IReadOnlyList<string>? Zones => Pool?.Status?.Zones switch
    {
        null => null,
        { Count: PoolNames.MostZones } all => [.. all.OrderBy(zone => PodParts.Hash(draft.Cluster.Uid() + zone), StringComparer.Ordinal)],
        var few => [.. few],
    };

    /// <summary>Why no copy is put into the wanted pool; null: nothing is against it.</summary>
    public Problem? Obstacle => Wanted is null || Against() is not { } why ? null
        : new Problem(Refused, $"StoragePool {Wanted} {why}", Blocks: !draft.WasOpened)
        {
            IsTransient = Pool?.Status?.Nodes is null || why is AwaitsDns or SpaceRules.AwaitsCount,
        };

    /// <summary>Whether the cluster's pools run their wanted image. A compute must not get a new release before its storage has.</summary>
    public bool AreNodesCurrent => OutdatedPool is null;

    /// <summary>A pool with copies of the cluster that does not run its wanted image.</summary>
    public StoragePool? OutdatedPool =>
        draft.Snapshot.Pools.FirstOrDefault(pool => draft.Claims.Any(claim => claim.InPool() == ObjectKey.Of(pool)) && IsOutdated(pool));

    private StoragePool? Pool => Find(Wanted);

    private bool IsInside => draft.Snapshot.Claims.Any(claim => claim.InPool() == Wanted && claim.Capacity() is not null);

    /// <summary>The pool of a disk, or of the one that is about to be made; null: it has none.</summary>
    public ObjectKey? PoolOf(CopyState disk) => disk.Claim is null ? Target : disk.Claim.InPool();

    /// <summary>Whether a copy shall move into the pool, and may.</summary>
    public bool Enters(CopyState copy) => Wanted is { } pool && copy.Claim.InPool() != pool && Obstacle is null;

    /// <summary>The zone of a copy that enters the pool: its own, unless the pool lacks that or has its share there.</summary>
    public string? ZoneFor(CopyState copy)
    {
        var (zones, own) = (Zones ?? [], draft.ZoneOf(copy));
        return own is not null && zones.Contains(own) && (zones.Count == PoolNames.MostZones || Inside(own) == 0)
            && Inside(own) * zones.Count < draft.Shape.Copies ? own : zones.MinBy(Inside);

        int Inside(string zone) => draft.Copies.Count(other => other.Claim.InPool() == Wanted && other.Zone == zone);
    }

    /// <summary>Whether the pool would restart a tenant with the present spec. If not, a serving tenant is left running.</summary>
    public bool WouldRestart(TenantPod pod) => Find(pod.Stored!.Pool()) is { } pool && AgainstStores(pool) is null;

    /// <summary>Why the cluster's pool has no space for another volume beside this one; null: it has, or there is no pool.</summary>
    public string? AgainstNewVolume() =>
        Find(Target) is { } pool && TenantSpace.AgainstVolume(draft, pool) is { } why ? $"StoragePool {Target} {why}" : null;

    /// <summary>The quota to ask for. It is not lowered so far that the copy would be short of space.</summary>
    public string QuotaOf(CopyState copy)
    {
        var storage = draft.Spec.Storage;
        decimal has = copy.Claim!.Requested(), wanted = VolumeSizes.Of(storage.Size);
        decimal? needed = copy.Claim!.IsBound() ? MovePlan.Headroom * Used(copy) : 0;
        if (wanted < has && storage.AutoGrow is null && needed > wanted)
        {
            draft.Problems.Add(new Problem(
                MovePlan.TooSmall, $"{storage.Size} would leave {copy.Name} too little free space: raise spec.storage.size"));
        }

        bool lowers = storage.AutoGrow is null && needed <= wanted && draft.Restore is not { Copied: false };
        return wanted >= has || lowers ? storage.Size : VolumeSizes.Text(has);

        static long? Used(CopyState copy) => copy.Report?.Storage?.Disk is { } disk ? disk.Total - disk.Free : null;
    }

    public void Plan()
    {
        TenantRoutes.Plan(draft);
        if (Obstacle is { } obstacle)
        {
            draft.Problems.Add(obstacle);
        }

        if (Wanted is not null && draft.OldStatus.ObservedGeneration != draft.Cluster.Generation()
            && string.Join(", ", Unused()) is [_, ..] unused)
        {
            draft.Event("NoEffectInPool", $"StoragePool {Wanted} decides this for the pods that it runs: {unused}", warning: true);
        }
    }

    private bool IsOutdated(StoragePool pool) => pool.Status?.Image != (pool.Spec.Image ?? draft.Snapshot.Options.StorageImage);

    private StoragePool? Find(ObjectKey? key) => draft.Snapshot.Pools.FirstOrDefault(pool => ObjectKey.Of(pool) == key);

    private string? Against() => Pool switch
    {
        null => "does not exist, or belongs to another operator: create it, or correct spec.storage.pool",
        var pool when !IsInside && PoolRules.AgainstNewcomer(pool, draft.Snapshot.NamespaceFacts, draft.Cluster.Namespace()) is { } why =>
            why,
        { Spec: var spec } when spec.TopologyKey != draft.Spec.Storage.TopologyKey =>
            $"has its zones in {spec.TopologyKey}: create the cluster with that as spec.storage.topologyKey",
        { Spec: var spec } when !IsInside && spec.Nodes < draft.Shape.Copies =>
            $"has {spec.Nodes} nodes for {draft.Shape.Copies} copies, which need one each: raise its spec.nodes, or "
            + (draft.OldStatus.Copies is null ? "set spec.storage.copies to 3" : "choose another pool"),
        { Status: null or { Nodes: null } } => "has no nodes yet",
        { Spec: var spec } when !IsInside && draft.Spec.Storage.StorageClassName is { } own && own != spec.StorageClassName =>
            $"does not use the StorageClass {own}: remove spec.storage.storageClassName to accept the pool's",
        { Status.Zones: { } zones } when !IsInside && draft.Spec.Storage.Zones is { } own && zones.Except(own).Any() =>
            $"has nodes in {string.Join(", ", zones.Except(own))}: add that to spec.storage.zones, or remove the field",
        var pool when AgainstStores(pool) is { } why => why,
        var pool when !IsInside && LackOfSpace(pool) is { } why => why,

        // The cluster's computes may be of a later release than the nodes.
        { Status.Rollout.Phase: RolloutStatus.Pending } pool when !IsInside && IsOutdated(pool) =>
            "takes no further cluster until its nodes have their new image: its status.rollout says how to begin that update",
        _ when IsInside || draft.Snapshot.ResolvesPooledCopies == true => null,
        _ when draft.Snapshot.ResolvesPooledCopies is null => AwaitsDns,
        _ => "cannot be used, because a test name that the operator publishes in an EndpointSlice does not resolve. kube-dns reads no "
            + "EndpointSlices: use a DNS server that does, such as CoreDNS, or remove spec.storage.pool",
    };

    /// <summary>The first answer stands. The size may grow later in the plan, and a refusal that came then would not be reported.</summary>
    private string? LackOfSpace(StoragePool pool) => (_lackOfSpace ??= new(() => TenantSpace.AgainstNewcomer(draft, pool))).Value;

    private string? AgainstStores(StoragePool pool) => new[] { draft.Spec.ObjectStore, draft.Origin.Store }
        .Select(store => store is null ? null : PoolRules.AgainstStore(pool, store.Locator(ObjectStoreParts.SourceFolder)))
        .FirstOrDefault(why => why is not null);

    private IEnumerable<string> Unused()
    {
        var (spec, storage) = (draft.Spec, draft.Spec.Storage);
        var shared = spec.Gateway is { Shared: true } ? spec.Gateway : null;
        (string Field, bool IsSet)[] fields =
        [
            ("storage.resources", storage.Resources is not null), ("storage.podTemplate", storage.PodTemplate is not null),
            ("storage.zones", storage.Zones is not null), ("storage.storageClassName", storage.StorageClassName is not null),
            ("storage.antiAffinity", storage.AntiAffinity == "Required"), ("images.storage", spec.Images.Storage is not null),
            ("scheduling", spec.Scheduling is not null), ("storage.scheduling", storage.Scheduling is not null),
            ("monitoring.podMonitor", spec.Monitoring.PodMonitor && Pool?.Spec.Monitoring.PodMonitor == false),
            ("gateway.instances", shared is { Instances: not 2 }), ("gateway.resources", shared?.Resources is not null),
            ("gateway.preferSameZone", shared?.PreferSameZone == false),
            .. TuningVariables.For(ProcessRoles.Gateway, spec.Settings).Select(setting => ($"settings.{setting.Key}", shared is not null)),
            .. TuningVariables.For(ProcessRoles.Storage, spec.Settings)
                .Select(setting => ($"settings.{setting.Key}", !TenantVariables.All.Contains(setting.Key))),
        ];
        return fields.Where(field => field.IsSet).Select(field => $"spec.{field.Field}");
    }
}
