using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Decides when a pool node may stop: for a new pod, by <see cref="NodeRoll"/>, or for an eviction.</summary>
internal sealed class NodeRestartPlan(PoolDraft draft, string poolId)
{
    /// <summary>A copy that has just started believes itself complete until its writer's report says otherwise.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    public void Plan()
    {
        // A pod cannot start on a volume that is being deleted.
        var nodes = draft.Nodes.FindAll(node => node.Disk is { Metadata.DeletionTimestamp: null }
            && (node.LeavesBecause is null || node.IsUp));
        var volumes = draft.Volumes.Where(volume => volume.Runs).Select(Describe).ToList();
        bool isWhole = draft.Nodes.TrueForAll(HasSettled)
            && volumes.TrueForAll(volume => !volume.IsMoving && (volume.Copies.Count == 1 || volume.Copies.All(copy => copy.IsComplete)));
        var next = NodeRoll.Next(nodes.ConvertAll(Describe), volumes);

        // Deleting a pod bypasses the disruption budget, so evictions are refused during a rolling restart.
        bool mayEvict = isWhole && next is (null, null);
        draft.Apply(draft.Builder.Budget(draft.View.Machines.Count == 1 ? 0 : draft.Nodes.Count - (mayEvict ? 1 : 0)));
        if (draft.Node(next.Restart) is { } due)
        {
            string why = $"{due.Name} is replaced to match the spec";
            draft.Steps.Add(new PlanStep.CheckPod(draft.Builder.Pod(due, poolId), due.Pod!));
            draft.Delete(due.Pod, why, new PlannedEvent(false, "NodeUpgrading", why));
            draft.Steps[^1] = draft.Steps[^1] with { IfPreviousDone = true };
        }

        if (next is not (null, null))
        {
            draft.Activities.Add(next.WaitsFor is null ? $"Restarting {next.Restart}" : $"Upgrading nodes: waiting for {next.WaitsFor}");
        }
    }

    private bool HasSettled(PoolNode node) => node is { IsUp: true, Answer: not null } && draft.View.Now - node.Since >= Settling;

    private NodeRoll.Node Describe(PoolNode node)
    {
        bool isOutdated = node.Pod?.IsLiving() == true && !PlanDraft.IsCurrent(node.Pod, draft.Builder.Pod(node, poolId));

        // Kubernetes marks every pod of an unreachable machine as not ready, although such a node may still serve.
        bool isInDoubt = draft.View.Machines.Any(machine => machine.Name() == node.Pod?.Spec.NodeName && !machine.IsReady());

        // A node that is down is replaced even while the rollout waits, because the restart may repair it.
        if (isOutdated && draft.Rollout.HoldsStorage([node.Pod!]) && (node.IsUp || isInDoubt))
        {
            isOutdated = false;
        }

        return new(node.Name, isOutdated, isOutdated ? node.IsUp || isInDoubt : HasSettled(node));
    }

    private NodeRoll.Volume Describe(PoolVolume volume)
    {
        var copies = volume.Disks.SelectMany((disks, index) => PlacesOf(disks).Select(disk =>
        {
            var claim = draft.Claim(volume, disk);
            bool isServed = claim is null || (draft.Node(claim.Spec.Node) is { } node && HasSettled(node)
                && draft.ClaimStatuses.GetValueOrDefault(claim)?.Phase == ClaimPhases.Open);
            return new NodeRoll.Copy(index, claim?.Spec.Node, isServed && volume.Complete.Contains(disk));
        }));
        return new(ObjectKey.Of(volume.Cluster).ToString(), [.. copies], volume.IsMoving);

        string[] PlacesOf(CopyDisks disks) => volume.IsMoving && disks.Successor is { } next ? [disks.Holder, next] : [disks.Holder];
    }
}
