using k8s.Models;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Which copies get another volume, and when one may go. A copy is rebuilt from the others, so it goes only while they have everything, and never two at once through our doing.
/// </summary>
internal static class RepairPlan
{
    /// <summary>Kubernetes writes it on a claim whose volume was made for the node of its first pod.</summary>
    private const string SelectedNode = "volume.kubernetes.io/selected-node";

    /// <summary>What the scheduler says of a volume that cannot leave its node, in older and newer words.</summary>
    private static readonly string[] VolumeElsewhere =
        ["volume node affinity conflict", "didn't match PersistentVolume's node affinity", "didn't satisfy plugin(s) [VolumeBinding]", "no available volume zone"];

    /// <summary>A node that went out of the API may come back, with its disk.</summary>
    public static readonly TimeSpan NodePatience = TimeSpan.FromMinutes(5);

    /// <summary>Whether a copy may be taken away together with its volume.</summary>
    public static bool MayGo(PlanDraft draft, CopyState copy) =>
        !draft.CopyGoes && !(copy.IsReady && draft.Moves.IsUnderWayBeside(copy)) && CopyReplacement.Plan(new(
        CopyReplacement.Stage.Wanted, copy.View(draft.Groups), [.. draft.Copies.Where(c => c != copy).Select(c => c.View(draft.Groups) with { LacksBranches = draft.Inventory.Lacks(c.Index) })], draft.Shape.WriteQuorum, HasRoomBeside: false,
        ArePagesSafe: copy.Claim?.Status?.Phase == "Lost" || draft.Inventory.CanSpare(copy.Index) || IsStrandedBesideHolder(draft, copy))) switch
        {
            [CopyReplacement.Step.AwaitBranches] => !BranchHostPlan.AwaitsOthers(draft, copy),
            var steps => steps is [CopyReplacement.Step.Retire],
        };

    /// <summary>Whether the node on which a copy last ran has left the API. Its volume may have gone with it.</summary>
    public static bool HasLostNode(PlanDraft draft, CopyState copy) =>
        LastNode(copy) is [_, ..] node && draft.Snapshot.Nodes is [_, ..] nodes && nodes.All(n => n.Metadata.Name != node);

    /// <summary>Notes on a claim where its pod runs. Kubernetes does not for volumes that exist beforehand, as <c>local</c> ones do, nor when a pod moves.</summary>
    public static V1PersistentVolumeClaim WithNode(V1PersistentVolumeClaim wanted, CopyState copy)
    {
        // A pod may outlive its claim: its node says nothing of a new one that is not bound.
        string? node = copy is { Claim.Status.Phase: "Bound", Pod.Spec.NodeName: { Length: > 0 } now } ? now : LastNode(copy);
        if (node is not null && node != copy.Claim?.Metadata.Annotation(SelectedNode))
        {
            wanted.Metadata.Annotations[Names.NodeAnnotation] = node;
        }

        return wanted;
    }

    /// <summary>What to add to the scheduler's words when a copy's volume was made in another zone than the copy's; empty when that is not the cause.</summary>
    public static string BindingAdvice(PlanDraft draft, CopyState copy) =>
        copy.Zone is not null && IsHeldByVolume(copy.Pod) && LastNode(copy) is null
        && draft.Snapshot.StorageClasses.FirstOrDefault(s => s.Metadata.Name == copy.Claim?.Spec.StorageClassName) is { VolumeBindingMode: null or "Immediate" } immediate
            ? $" StorageClass {immediate.Metadata.Name} has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone ({copy.Zone}): "
                + $"recreate the class with WaitForFirstConsumer, then kubectl delete pvc {copy.Name}"
            : "";

    /// <summary>A disk whose node is gone serves nothing, so one holder is enough to replace it. Two such would wait for each other.</summary>
    private static bool IsStrandedBesideHolder(PlanDraft draft, CopyState copy) =>
        !copy.Answers && Finding(draft, copy) is not null && draft.Inventory.CanSpare(copy.Index, others: 1);

    public static bool IsHeldByVolume(V1Pod? pod) =>
        pod?.Trouble() is { Reason: "Unschedulable", Message: var said } && VolumeElsewhere.Any(w => said.Contains(w, StringComparison.Ordinal));

    /// <summary>Without a node in the copy's zone the scheduler stops at the pod's affinity, and never names the volume.</summary>
    private static bool IsHeldByLostZone(PlanDraft draft, CopyState copy) =>
        copy.Pod?.Trouble() is { Reason: "Unschedulable" } && copy.Zone is { } zone && !draft.KnownZones.Contains(zone)
        && draft.Snapshot.Nodes.All(n => n.Metadata.Label(draft.Spec.Storage.TopologyKey) != zone);

    /// <summary>The node on which a copy's pod has run last; null: it is not known.</summary>
    public static string? LastNode(CopyState copy) => copy.Claim?.Metadata.Annotation(Names.NodeAnnotation) ?? copy.Claim?.Metadata.Annotation(SelectedNode);

    /// <summary>Why the volume of a copy is of no use for good; null while it is, or may be again.</summary>
    public static string? Finding(PlanDraft draft, CopyState copy)
    {
        if (copy.Answers && copy.Report!.Storage!.Segments.Any(s => s.Quarantined))
        {
            return $"the disk of {copy.Name} repeatedly returns corrupt data";
        }

        if (copy.Pod is null || !(IsHeldByVolume(copy.Pod) || IsHeldByLostZone(draft, copy)) || LastNode(copy) is not { Length: > 0 } node || draft.Snapshot.Nodes.Count == 0 || draft.Snapshot.Nodes.Any(n => n.Metadata.Name == node))
        {
            return null;
        }

        var since = copy.Pod.Status.Conditions.First(c => c.Type == "PodScheduled").LastTransitionTime ?? copy.Pod.Metadata.CreationTimestamp ?? draft.Snapshot.Now;
        if (draft.Waits(since + NodePatience - draft.Snapshot.Now))
        {
            return null;
        }

        return $"the volume of {copy.Name} is on node {node}, which is gone";
    }
}
