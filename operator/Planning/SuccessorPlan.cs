using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Records on the disks of a replaced volume which volume succeeds it. Kubernetes objects restored from a backup made before the switch
/// then cannot put the old volume back into service (docs/decisions/0288). A pool keeps that record for its own copies.
/// </summary>
internal static class SuccessorPlan
{
    /// <summary>
    /// Whether the record is yet to be stored. Until it is, the new volume gets no pod and its claims stay reserved. A claim that is not
    /// reserved therefore tells a later operator that the record exists.
    /// </summary>
    public static bool IsDue(PlanDraft draft) => Unrecorded(draft) is not null;

    /// <summary>Stores the record after the switch. Returns whether the rest of the plan waits for that.</summary>
    public static bool Waits(PlanDraft draft)
    {
        if (Unrecorded(draft) is not { } replaced)
        {
            return false;
        }

        const string Closing = "Closing the old volume", Lost = "if a disk of it is lost, delete that PersistentVolumeClaim";
        var old = VolumeView.Earlier(draft.Snapshot, replaced.Id, replaced.Generation);
        draft.Problems.AddRange(StoragePlan.Restart(draft, old).Select(p => p with { Message = $"{Closing}: {p.Message}; {Lost}" }));
        var result = draft.Ask(CallFor(draft, replaced), old);
        draft.Activities.Insert(0, result is null ? Closing : $"{Closing} ({result.Error}); {Lost}");
        (draft.ComputeGeneration, draft.ChosenComputeImages) = (ComputePlan.Newest(draft), draft.OldComputeImages);
        return true;
    }

    /// <summary>The successor that a copy of the cluster's volume names.</summary>
    public static string? Reported(PlanDraft draft) => Witnesses(draft).FirstOrDefault()?.Report!.Storage!.Successor;

    /// <summary>Whether it is certain that no write quorum has stored a successor, because too many copies report none.</summary>
    public static bool IsRuledOut(PlanDraft draft) => Reported(draft) is null
        && draft.Copies.Count(copy => copy.Segment(0)?.Epoch > 0) > draft.Shape.Copies - draft.Shape.WriteQuorum;

    /// <summary>The advice for a cluster whose storage names a successor that has no claims.</summary>
    public static string Choices(PlanDraft draft) =>
        $"volume {Reported(draft)} has replaced volume {draft.VolumeId}, and has the commits since. Restore its PersistentVolumeClaims. "
        + $"To give those commits up: for pod in {string.Join(' ', Witnesses(draft).Select(copy => copy.Name))}; do "
        + $"kubectl -n {draft.Cluster.Metadata.NamespaceProperty} exec $pod -- "
        + $"rm {StoragePodBuilder.DataDir}/{StorageReport.SuccessorFile}; done";

    private static VolumeLedger? Unrecorded(PlanDraft draft)
    {
        if (draft is not { WasOpened: false, Restore.Before: not null }
            || draft.Claims.Any(claim => claim.Metadata.Label(Names.ReservedLabel) is null))
        {
            return null;
        }

        return VolumeLedger.Of(draft.Name, draft.Snapshot.Claims).Find(volume => volume.Generation == draft.StorageGeneration - 1
            && volume.Claims.Any(claim => claim is not PooledClaim)
            && draft.Snapshot.StorageResults.GetValueOrDefault(CallFor(draft, volume).Subject) is not { Error: null });
    }

    /// <summary>The call that stores the record on a write quorum, or on every disk if fewer are left.</summary>
    private static StorageCall.Supersede CallFor(PlanDraft draft, VolumeLedger replaced) =>
        new(draft.VolumeId, Math.Min(draft.Shape.WriteQuorum, replaced.Claims.Count));

    private static IEnumerable<CopyState> Witnesses(PlanDraft draft) =>
        draft.Copies.Where(copy => copy.Answers && copy.Report!.Storage!.Successor is not null);
}
