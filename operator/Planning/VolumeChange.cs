using System.Security.Cryptography;
using System.Text;
using k8s;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning;

/// <summary>The steps by which a running cluster gets another volume, in an in-place restore and in a major upgrade.</summary>
internal static class VolumeChange
{
    /// <summary>Why the copies of two volumes cannot run side by side; null: they can.</summary>
    public static string? TooFewNodes(PlanDraft draft) => draft.Spec.Storage.AntiAffinity == "Required"
        && draft.Snapshot.Nodes.Count(n => Zones.Admits(draft.Spec.SchedulingOf(Names.Storage), n)) is > 0 and var nodes
        && nodes < 2 * draft.Shape.Copies
            ? $"the old and the new copies run side by side until all pages are copied, which makes {2 * draft.Shape.Copies} pods "
                + $"on {Plural.Of(nodes, "node")}: set spec.storage.antiAffinity to Preferred"
            : null;

    /// <summary>Deletes the primary and the replicas. Returns whether any of them still runs.</summary>
    public static bool StopComputes(PlanDraft draft, string what)
    {
        foreach (var pod in draft.Snapshot.Pods.Where(p => p.Role() is Names.Compute or Names.Replica or Names.Restore))
        {
            if (pod.Role() == Names.Replica && !pod.IsTerminating())
            {
                // Its drain would prolong the outage, and it has nothing to save.
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, 1, what));
                continue;
            }

            draft.DeletePod(pod, what);
        }

        var running = draft.ComputePods.Concat(draft.Replicas).Where(p => !p.IsTerminal()).ToList();
        if (running.Count > 0)
        {
            draft.Activities.Insert(0, $"{what}: stopping PostgreSQL");
        }

        foreach (var pod in running.Where(p => draft.NodeTrouble(p) is not null))
        {
            draft.Problems.Add(new Problem(
                "NodeLost",
                $"{pod.Metadata.Name} must terminate before the cluster switches to another volume, and {draft.NodeTrouble(pod)}: "
                + "bring the node back, or delete it when it is off",
                Blocks: true));
        }

        return running.Count > 0;
    }

    public static string NextVolumeId(PlanDraft draft) => VolumeIdOf(draft, draft.StorageGeneration + 1);

    /// <summary>Id that this object gives to a volume that it makes.</summary>
    public static string VolumeIdOf(PlanDraft draft, int generation)
    {
        if (generation == 1)
        {
            return draft.Cluster.Metadata.Uid;
        }

        string seed = $"{draft.Cluster.Metadata.Uid} {generation}";
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(seed)).AsSpan(0, 16)).ToString("D");
    }

    /// <summary>The status that switches the cluster to its next volume, which has no pod yet.</summary>
    public static DatabaseClusterStatus NextStatus(PlanDraft draft, RestoreStatus decided)
    {
        var status = KubernetesJson.Deserialize<DatabaseClusterStatus>(KubernetesJson.Serialize(draft.OldStatus));
        status.StorageGeneration = draft.StorageGeneration + 1;
        status.VolumeId = NextVolumeId(draft);
        status.Restore = decided;
        status.Restoring = null;
        status.Peer = decided.Follows == true ? status.Peer!.Rejoined(draft.VolumeId, status.VolumeId) : null;
        (status.Epoch, status.Vdl, status.Archive, status.History) = (null, null, null, null);
        (status.Segments, status.SegmentsReady, status.StorageSize) = (null, null, null);

        // The storage conditions start afresh, so that new storage which is not up yet is not reported as lost.
        status.Conditions = status.Conditions?.Where(c => c.Type is not (ConditionTypes.WriteQuorum or ConditionTypes.StorageHealthy))
            .ToList();
        status.PostgresVersion = decided.PostgresVersion ?? draft.Spec.Postgres.Version;
        if (decided.PostgresVersion is not null)
        {
            // The last good images are replaced too, so that a failed start cannot fall back to the other major version.
            var images = ComputeImages.Wanted(draft.Snapshot.WantedSpec!, draft.Snapshot.Options);
            (status.ComputeImage, status.AgentImage, status.FailedComputeImage) = (images.Postgres, images.Agent, null);
            (status.LastGoodComputeImage, status.LastGoodAgentImage) = (images.Postgres, images.Agent);
            status.Extensions = images.Extensions;
            status.LastGoodExtensions = images.Extensions;
        }

        return status;
    }
}
