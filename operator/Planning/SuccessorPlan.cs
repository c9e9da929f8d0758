using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>
/// The disks of a replaced volume name its successor, so objects from before the switch cannot bring it back (docs/decisions/0288).
/// A pool keeps that record for its own copies.
/// </summary>
internal static class SuccessorPlan
{
    /// <summary>Has the record stored, after the switch and before the new volume's first compute.</summary>
    /// <returns>Whether the rest of the plan waits for that.</returns>
    public static bool Waits(PlanDraft draft)
    {
        int generation = draft.StorageGeneration - 1;
        if (draft is not { WasOpened: false, Restore.Before: not null } || draft.ComputePods.Any(pod => pod.IsLiving())
            || VolumeLedger.Of(draft.Name, draft.Snapshot.Claims).Find(volume => volume.Generation == generation) is not { } replaced)
        {
            return false;
        }

        var old = new PlanDraft(draft.Snapshot with { Cluster = VolumeView.Earlier(draft.Snapshot, replaced.Id, generation) });
        if (old.Copies.Count(copy => copy.Claim is not (null or PooledClaim) && copy.Pod?.IsLiving() == true) < draft.Shape.WriteQuorum)
        {
            return false;
        }

        var call = new StorageCall.Supersede(draft.VolumeId, draft.Shape.WriteQuorum);
        var result = draft.Ask(call, old.Cluster);
        if (result is { Error: null })
        {
            return false;
        }

        string trouble = result is null ? "" : $" ({result.Error}); if its storage is lost, delete its pods";
        draft.Activities.Insert(0, $"Closing the old volume{trouble}");
        (draft.ComputeGeneration, draft.ChosenComputeImages) = (ComputePlan.Newest(draft), draft.OldComputeImages);
        return true;
    }

    /// <summary>The successor that a copy of the cluster's volume names.</summary>
    public static string? Reported(PlanDraft draft) => Witnesses(draft).FirstOrDefault()?.Report!.Storage!.Successor;

    /// <summary>Whether so many copies name no successor that no write quorum has stored one.</summary>
    public static bool IsRuledOut(PlanDraft draft) => Reported(draft) is null
        && draft.Copies.Count(copy => copy.Segment(0)?.Epoch > 0) > draft.Shape.Copies - draft.Shape.WriteQuorum;

    /// <summary>What to do about a successor that has no claims.</summary>
    public static string Choices(PlanDraft draft) =>
        $"volume {Reported(draft)} has replaced volume {draft.VolumeId}, and has the commits since. Restore its PersistentVolumeClaims. "
        + $"To give those commits up: for pod in {string.Join(' ', Witnesses(draft).Select(copy => copy.Name))}; do "
        + $"kubectl -n {draft.Cluster.Metadata.NamespaceProperty} exec $pod -- "
        + $"rm {StoragePodBuilder.DataDir}/{StorageReport.SuccessorFile}; done";

    private static IEnumerable<CopyState> Witnesses(PlanDraft draft) =>
        draft.Copies.Where(copy => copy.Answers && copy.Report!.Storage!.Successor is not null);
}
