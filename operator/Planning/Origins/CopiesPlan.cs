using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Operator.Planning.Origins;

/// <summary>
/// Settles a cluster's number of copies. Stored data decides it for good. Until there is any, it follows the spec, or else the pool
/// (docs/decisions/0295).
/// </summary>
internal static class CopiesPlan
{
    /// <summary>Gives the plans a cluster with a number of copies, if its spec has none. The stored spec is not changed.</summary>
    public static ClusterSnapshot WithDefault(ClusterSnapshot seen)
    {
        if (seen.Cluster.Spec.Storage.KnownCopies is not null)
        {
            return seen;
        }

        var cluster = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(seen.Cluster));
        cluster.Spec.Storage.KnownCopies ??= Default(seen);
        return seen with { Cluster = cluster, HasDefaultCopies = true };
    }

    /// <summary>Removes the claims and pods that were made for another number of copies, if none of those claims has a disk.</summary>
    /// <returns>Whether the rest of the plan waits.</returns>
    public static bool Corrects(PlanDraft draft)
    {
        var claims = draft.Snapshot.Claims;
        if (!claims.All(claim => IsUnused(draft.Cluster, claim))
            || !claims.Any(claim => ClaimBuilder.CopiesOf(claim) is { } copies && copies != draft.Shape.Copies))
        {
            return false;
        }

        // The pods go first. One that outlived its claim would start on the new claim of that name, with the old number.
        string why = $"it was made for another number of copies than {draft.Shape.Copies}";
        var pods = draft.Snapshot.Pods.Where(pod => pod.IsStorage()).ToList();
        pods.ForEach(pod => draft.DeletePod(pod, why));
        foreach (var claim in claims.Where(claim => pods.Count == 0 && claim.DeletionTimestamp() is null))
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Uid(), null, why));
        }

        draft.Activities.Add("Requesting the volumes again, for another number of copies");
        return true;
    }

    /// <summary>The value of <c>status.copies</c>: null until storage may have written to a disk.</summary>
    public static int? Fixed(PlanDraft draft)
    {
        bool wasFixed = draft.OldStatus.Copies is not null && draft.Snapshot.Claims.Count > 0;
        bool hasBegun = draft.WasOpened || draft.Copies.Any(copy => copy.Pod is not null && copy.Claim?.IsBound() == true);
        if (!wasFixed && !hasBegun)
        {
            return null;
        }

        return draft.Claims.Select(ClaimBuilder.CopiesOf).FirstOrDefault() ?? draft.OldStatus.Copies ?? draft.Shape.Copies;
    }

    private static int Default(ClusterSnapshot seen)
    {
        var cluster = seen.Cluster;
        var used = seen.Claims.Where(claim => !IsUnused(cluster, claim)).ToList();
        if (used.Count > 0 || cluster.Status?.Epoch > 0)
        {
            // A single copy is never taken by default: RetainedVolumesPlan refuses it until the spec asks for one.
            return used.Select(ClaimBuilder.CopiesOf).FirstOrDefault(copies => copies > 1) ?? StorageSpec.UsualCopies;
        }

        // No claim is made for a pool that is missing, so the choice is made again once it exists.
        var storage = cluster.Spec.Storage;
        return seen.Pools.FirstOrDefault(pool => ObjectKey.Of(pool) == cluster.WantedPool()) is { } wanted
            ? PoolDefaults.Copies(wanted.Spec.Nodes, storage.PageCopies, storage.PageShards)
            : StorageSpec.UsualCopies;
    }

    /// <summary>This very object has made the claim, and it has never had a disk. A claim from a backup is pending too.</summary>
    private static bool IsUnused(DatabaseCluster cluster, V1PersistentVolumeClaim claim) =>
        cluster.Status is null or { Epoch: null, Copies: null } && claim.GetLabel(Names.VolumeLabel) == cluster.Uid()
        && claim is { Spec.VolumeName: null or "", Status: null or { Phase: null or "Pending" } };
}
