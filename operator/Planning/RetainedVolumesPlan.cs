using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Origins;

namespace Redoubt.Operator.Planning;

/// <summary>Volumes left by an earlier cluster of the same name are taken up only when they fit.</summary>
internal static class RetainedVolumesPlan
{
    /// <summary>
    /// A cluster that is deleted retains the volumes that it has refused or not adopted yet, whatever its policy. Users delete such a
    /// cluster to create it again.
    /// </summary>
    public static PlanDraft SpareRefused(PlanDraft draft)
    {
        bool isRefused = ClusterAdoption.LaterVolume(draft) is not null || (!draft.WasOpened && OfAnotherShape(draft) is not null)
            || (OriginPlan.HasOtherOrigin(draft) && draft.VolumeId != draft.Cluster.Uid());
        if (!isRefused && !IsUnadopted(draft))
        {
            return draft;
        }

        var cluster = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(draft.Cluster));
        cluster.Spec.DeletionPolicy = "Retain";
        return new PlanDraft(draft.Snapshot with { Cluster = cluster });
    }

    public static bool Refuses(PlanDraft draft)
    {
        var shape = ClaimBuilder.Shape(draft.Spec);
        if (OfAnotherShape(draft) is { } different)
        {
            if (!draft.WasOpened && ClaimBuilder.VersionOf(different) is { } version && OriginPlan.TakesVersion(draft, version))
            {
                return true;
            }

            draft.Problems.Add(new Problem(
                "RetainedVolumesDiffer",
                $"Volume {different.Metadata.Name} was left by a cluster of shape {different.Metadata.Label(Names.ShapeLabel)}, and this one is {shape}: "
                + "create a cluster of that shape to reuse the data, or delete the old volumes",
                Blocks: true));
            return true;
        }

        if (draft.Claims.Select(c => c.Metadata.Label(Names.VolumeLabel)).OfType<string>().Append(draft.VolumeId).Distinct().Count() > 1)
        {
            draft.Problems.Add(new Problem(
                "RetainedVolumesDiffer",
                "The volumes that exist belong to different databases: delete those of the one that is not wanted",
                Blocks: true));
            return true;
        }

        return false;
    }

    /// <summary>An earlier object's volume that this one has not opened: it comes from a backup, or the archive may lack its WAL.</summary>
    private static bool IsUnadopted(PlanDraft draft) =>
        !draft.WasOpened && draft.IsAdopted
        && (draft.Spec.ObjectStore is not null || ObjectRecord.On(draft.Cluster) is { IsRestored: true } or { Cluster.Epoch: > 0 });

    private static V1PersistentVolumeClaim? OfAnotherShape(PlanDraft draft) =>
        draft.Claims.FirstOrDefault(c => c.Metadata.Label(Names.ShapeLabel) is { } shape && shape != ClaimBuilder.Shape(draft.Spec));
}
