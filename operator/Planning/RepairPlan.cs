using k8s.Models;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Which copies get another volume, and when one may go. A copy is rebuilt from the others, so it goes only while they have everything, and never two at once through our doing.
/// </summary>
internal static class RepairPlan
{
    /// <summary>Kubernetes writes it on a claim whose volume was made for the node of its first pod.</summary>
    private const string SelectedNode = "volume.kubernetes.io/selected-node";

    /// <summary>What the scheduler says of a volume that cannot leave its node, in older and newer words.</summary>
    private static readonly string[] VolumeElsewhere = ["volume node affinity conflict", "didn't match PersistentVolume's node affinity"];

    /// <summary>A node that went out of the API may come back, with its disk.</summary>
    private static readonly TimeSpan NodePatience = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Whether a copy may be taken away together with its volume: a write quorum of the others is complete, and if it serves, all of them are. One that does not serve
    /// takes nothing with it that those have not.
    /// </summary>
    public static bool MayGo(PlanDraft draft, CopyState copy)
    {
        var others = draft.Copies.Where(c => c.Index != copy.Index).ToList();
        int complete = others.Count(c => c.IsComplete(draft.Groups));
        return !draft.CopyGoes && draft.Shape.Copies > 1 && complete >= (copy.IsReady ? others.Count : draft.Shape.WriteQuorum);
    }

    /// <summary>Why the volume of a copy is of no use for good; null while it is, or may be again.</summary>
    public static string? Finding(PlanDraft draft, CopyState copy)
    {
        if (copy.Answers && copy.Report!.Storage!.Segments.Any(s => s.Quarantined))
        {
            return $"the disk of {copy.Name} gives back other bytes than were written";
        }

        if (copy.Pod?.Trouble() is not { Reason: "Unschedulable", Message: var said } || !VolumeElsewhere.Any(w => said.Contains(w, StringComparison.Ordinal))
            || copy.Claim?.Metadata.Annotation(SelectedNode) is not { Length: > 0 } node || draft.Snapshot.Nodes.Count == 0 || draft.Snapshot.Nodes.Any(n => n.Metadata.Name == node))
        {
            return null;
        }

        var since = copy.Pod.Status.Conditions.First(c => c.Type == "PodScheduled").LastTransitionTime ?? copy.Pod.Metadata.CreationTimestamp ?? draft.Snapshot.Now;
        var left = since + NodePatience - draft.Snapshot.Now;
        if (left > TimeSpan.Zero)
        {
            draft.CheckAgain(left);
            return null;
        }

        return $"the volume of {copy.Name} is on node {node}, which is gone";
    }
}
