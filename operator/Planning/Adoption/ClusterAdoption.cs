using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// Rebuilds the status of a DatabaseCluster that was restored from a backup of Kubernetes objects, such as Velero's. The status comes from
/// the object's <see cref="ObjectRecord"/>, once the cluster's claims and Secrets have been restored too. Nothing is created before that:
/// an empty claim or a new password would take the name, and the restore would skip the real object.
/// </summary>
public static class ClusterAdoption
{
    public const string Adopting = "Adopting";

    /// <summary>How long to wait for a replaceable part, counted from the arrival of the newest claim.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>Without a record the latest volume is unknown, so adoption waits until no claim has arrived for this long.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromSeconds(30);

    /// <summary>Whether a cluster comes from a backup and has not got its volume yet.</summary>
    public static bool IsPending(DatabaseCluster cluster) =>
        cluster is { Metadata.DeletionTimestamp: null } && cluster.Status?.VolumeId is null && ObjectRecord.For(cluster).HasPast;

    /// <returns>The whole plan, or null if the cluster is to be planned as usual.</returns>
    public static ClusterPlan? Plan(ClusterSnapshot seen)
    {
        var cluster = seen.Cluster;
        if (!IsPending(cluster) || ObjectRecord.On(cluster) is not { HasPast: true } record || OriginRecord.Contradicts(seen))
        {
            return null;
        }

        // The record is ignored if the claims show a newer volume than the one that it names.
        var volumes = VolumeLedger.Of(cluster.Name(), seen.Claims);
        var newest = volumes.LastOrDefault(v => !v.IsReserved());
        var saved = newest?.Generation > (record.Cluster?.StorageGeneration ?? 1) ? null : record.Cluster;
        var present = saved is null ? newest : volumes.Find(v => v.Id == saved.VolumeId);
        if (MissingVolume(seen, saved, present, volumes) is { } volume)
        {
            string anew = ObjectRecord.MarkNewCommand("dbc", cluster.Name());
            return Wait(seen, $"{volume}: restore them. To go on with the claims that exist, or else with a new database: {anew}", null);
        }

        // A pool that does not serve the claims may still run the original cluster, whose volume these certificates would open.
        if (present?.Claims.OfType<PooledClaim>().ToList() is [var pooled, ..] all && all.TrueForAll(claim => claim.Capacity() is null))
        {
            string why = pooled.Stored?.Status?.Message ?? "it has not answered";
            return Wait(seen, $"StoragePool {pooled.Pool} to serve {pooled.Name()}: {why}", null);
        }

        var arrived = seen.Claims.Select(c => c.CreationTimestamp()).Append(cluster.CreationTimestamp()).Max();
        string? part = present is null ? "its PersistentVolumeClaims" : MissingPart(seen, present, volumes);
        var left = arrived + (part is null ? Quiet : Grace) - seen.Now;
        if ((part is not null || saved is null) && left is { Ticks: > 0 })
        {
            return Wait(seen, $"{part ?? "further PersistentVolumeClaims"}; it goes on by itself if nothing arrives", left);
        }

        // A standby may have been promoted since the backup, and RestorePlan lets the user decide that case. A standby that has a peer is
        // adopted here, because its WAL shows its role.
        if (saved is { Restore.Follows: true, Peer: null } || (saved ?? Detached(cluster, present!)) is not { } status)
        {
            return null;
        }

        // The annotation may still name the target of a finished switchover. Generations continue after it, so that no new replica gets
        // that name.
        long named = Names.ComputeGeneration(cluster.Name(), cluster.Metadata.Annotation(Names.PrimaryAnnotation) ?? "");
        status.ComputeGeneration = named > 0 ? named : null;
        string message = $"The cluster comes from a backup, and has adopted volume {status.VolumeId}";
        return new ClusterPlan([], MarkAdopting(seen, status, message), [new PlannedEvent(false, "Adopted", message)], TimeSpan.Zero);
    }

    /// <summary>Stops a cluster whose status is older than its claims: it would serve the rows of an earlier volume.</summary>
    public static bool IsOvertaken(PlanDraft draft)
    {
        string? inPool = draft.Snapshot.Claims.OfType<PooledClaim>().Select(claim => claim.Stored?.Status?.LaterVolume)
            .FirstOrDefault(volume => volume is not null && volume != draft.VolumeId);
        string? named = inPool ?? SuccessorPlan.Reported(draft);
        var later = LaterVolume(draft) ?? VolumeLedger.Of(draft.Name, draft.Snapshot.Claims).Find(volume => volume.Id == named);
        if (later is null && named is null)
        {
            return false;
        }

        VolumeChange.StopComputes(draft, "The cluster has a later volume");
        draft.ComputeGeneration = ComputePlan.Newest(draft);
        string message = later is not null ? Choices(draft, later)
            : $"The cluster does not run: {(inPool is null ? SuccessorPlan.Choices(draft) : PoolRules.Overtaken(inPool))}";
        draft.Problems.Add(new Problem("RetainedVolumesDiffer", message, Blocks: true));
        return true;
    }

    /// <summary>Sets the owner of restored pods and ConfigMaps that no plan applies. A node drain refuses a pod without one.</summary>
    public static IEnumerable<PlanStep> Own(ClusterSnapshot seen, IEnumerable<V1ConfigMap> maps)
    {
        if (seen.Cluster is not { Metadata.DeletionTimestamp: null, Spec.Paused: false, Status.VolumeId: not null } cluster)
        {
            return [];
        }

        var names = Enumerable.Range(1, Names.StorageGeneration(cluster))
            .SelectMany(g => new[] { Names.Membership(cluster.Name(), g), Names.RestoreObject(cluster.Name(), g) });
        return seen.Pods.Where(p => p.Role() is not null).Select(p => new PlanStep.Own(ResourceType.Pods, p.Metadata))
            .Concat(maps.IntersectBy(names, m => m.Name()).Select(m => new PlanStep.Own(ResourceType.ConfigMaps, m.Metadata)))
            .Where(step => step.Read is { DeletionTimestamp: null, OwnerReferences: null or [] });
    }

    /// <summary>
    /// Finds a volume that is newer than the one in the status. A volume that an earlier cluster object reserved for an upgrade counts too,
    /// because the restored label may be older than the disks.
    /// </summary>
    internal static VolumeLedger? LaterVolume(PlanDraft draft) => VolumeLedger.Of(draft.Name, draft.Snapshot.Claims)
        .FindLast(v => v.Generation > draft.StorageGeneration && (!v.IsReserved() || v.Id != VolumeChange.NextVolumeId(draft)));

    private static string Choices(PlanDraft draft, VolumeLedger later)
    {
        string finding = later.IsReserved()
            ? $"Volume {later.Id} was reserved for a major upgrade, and has the cluster's data if that upgrade has switched since. "
                + $"To go on with it: kubectl label {later.Claims.Kinds()} -l {Names.VolumeLabel}={later.Id} {Names.ReservedLabel}- && "
            : $"Volume {later.Id} has replaced volume {draft.VolumeId}, which the status names. To go on with the later one: ";
        return $"{finding}kubectl patch dbc {draft.Name} --subresource status --type merge -p 'status: null'. "
            + $"To delete it with its data: kubectl delete {later.Claims.Kinds()} -l {Names.VolumeLabel}={later.Id}";
    }

    /// <summary>Describes the missing claims that adoption cannot do without, or returns null if there are none.</summary>
    private static string? MissingVolume(
        ClusterSnapshot seen, DatabaseClusterStatus? saved, VolumeLedger? present, List<VolumeLedger> volumes)
    {
        const string Claims = "the PersistentVolumeClaims of";
        if (present?.HasQuorum(seen.Cluster) != true && saved is null or { Epoch: > 0 })
        {
            return saved is null ? $"{Claims} its volume" : $"{Claims} volume {saved.VolumeId}";
        }

        if (saved?.Restore is { Id: not null, ObjectStore: null, Copied: false } restore)
        {
            string? source = restore.RootVolumeId ?? restore.VolumeId;
            if (!volumes.Exists(v => v.Id == source && v.HasQuorum(seen.Cluster)))
            {
                return $"{Claims} volume {source}, from which it copies pages";
            }
        }

        if (saved is null && present!.Generation == 1 && seen.Cluster.Spec.RestoreTo is not null)
        {
            return $"{Claims} the volume that spec.restoreTo has made";
        }

        string? next = saved is null ? Names.TlsSecret(seen.Cluster.Name(), present!.Generation + 1) : null;
        return seen.Secrets.Any(s => s.Name() == next) ? $"{Claims} the later volume that Secret {next} belongs to" : null;
    }

    /// <summary>Describes a missing claim or Secret that can be replaced after <see cref="Grace"/>, or returns null.</summary>
    private static string? MissingPart(ClusterSnapshot seen, VolumeLedger present, List<VolumeLedger> volumes)
    {
        var (name, spec) = (seen.Cluster.Name(), seen.Cluster.Spec);
        if (volumes.Find(v => !v.IsReserved() && v.Claims.Count < spec.Storage.Copies) is { } partial)
        {
            return $"the other PersistentVolumeClaims of volume {partial.Id}";
        }

        List<string> secrets =
        [
            Names.AuthoritySecret(name), Names.TlsSecret(name, present.Generation),
            seen.Cluster.SuperuserSecret(), seen.Cluster.AppSecret(),
        ];
        if (spec.Roles?.Any(r => r.HasPassword() && r.Name != spec.Database.Owner) == true)
        {
            secrets.Add(seen.Cluster.RolesSecret());
        }

        return secrets.Except(seen.Secrets.Select(s => s.Name())).Select(secret => $"Secret {secret}").FirstOrDefault();
    }

    /// <summary>
    /// Builds the status of a cluster that was detached from a branch, or returns null for any other cluster. The claims already hold the
    /// data, so the branch is not copied again.
    /// </summary>
    private static DatabaseClusterStatus? Detached(DatabaseCluster cluster, VolumeLedger present) =>
        cluster.Spec.Bootstrap.Branch is null ? null : new()
        {
            VolumeId = present.Id,
            StorageGeneration = present.Generation > 1 ? present.Generation : null,
            Restore = new RestoreStatus { VolumeId = present.Id, Copied = true },
            RestoredTo = cluster.Spec.RestoreTo?.Id,
        };

    private static ClusterPlan Wait(ClusterSnapshot seen, string what, TimeSpan? left) => new(
        [.. RestoredHosts.Correct(seen.Secrets)], MarkAdopting(seen, new(), $"The cluster comes from a backup, and waits for {what}"), [],
        left);

    private static DatabaseClusterStatus MarkAdopting(ClusterSnapshot seen, DatabaseClusterStatus status, string message)
    {
        var conditions = new ConditionBuilder(seen.Cluster.Status?.Conditions, seen.Cluster.Generation(), seen.Now);
        status.Phase = Adopting;
        status.Message = message;
        status.ObservedGeneration = seen.Cluster.Generation();
        var ready = conditions.Build(ConditionTypes.Ready, false, Adopting, message);
        status.Conditions = [ready, .. conditions.Build(Shortfall.Reconciling(Adopting, message))];
        return status;
    }
}
