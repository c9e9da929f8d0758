using k8s.Models;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Keeps the objects of a pool's nodes, and removes a leaving node once it is known to be empty.</summary>
internal sealed class NodePlan(PoolDraft draft, string poolId)
{
    public void Plan()
    {
        foreach (var node in draft.Nodes)
        {
            bool isSpare = !node.IsUp || node.Disk?.DeletionTimestamp() is not null || IsReplaced();
            if (node.LeavesBecause is { } why && IsEmpty(node) && isSpare)
            {
                Remove(node, why);
            }
            else
            {
                Keep(node);
            }
        }
    }

    private bool IsReplaced() => draft.Nodes.TrueForAll(node => node.LeavesBecause is not null || node.IsUp);

    /// <summary>A silent node may have copies that no claim names, so only a person or the loss of its disk gives it up.</summary>
    private bool IsEmpty(PoolNode node) => IsUnused(node) && (node.Answer is { } answer ? answer.Tenants.Count == 0
        : node.IsStranded || node.Disk is null or { Metadata.DeletionTimestamp: not null } || IsNew(node.Disk));

    /// <summary>Whether a disk was never used. A claim restored from a backup is unbound too, but names its last machine.</summary>
    private static bool IsNew(V1PersistentVolumeClaim disk) =>
        disk.Spec.VolumeName is null or "" && disk.Metadata.Annotation(Names.NodeAnnotation) is null;

    private bool IsUnused(PoolNode node) => draft.ClaimsOn[node.Name].All(claim => draft.View.Released.Contains(ObjectKey.Of(claim)));

    /// <summary>The volume's deletion is the record of the decision, and its finalizer goes last.</summary>
    private void Remove(PoolNode node, string why)
    {
        draft.Activities.Add($"Removing {node.Name}");
        if (node.Disk is { Metadata.DeletionTimestamp: null })
        {
            draft.Delete(node.Disk, why, new PlannedEvent(false, "NodeRemoved", $"{node.Name} is removed, because {why}"));
            return;
        }

        draft.Delete(node.Pod, why);
        draft.Delete(node.Service, why);
        if (node is { Disk: { } disk, Service: null, Pod: null or { Metadata.DeletionTimestamp: not null } })
        {
            draft.Steps.Add(PoolDraft.Release(disk, why));
        }
    }

    private void Keep(PoolNode node)
    {
        draft.Apply(draft.Builder.Service(node));
        if (node.Disk is null || (node.Disk.DeletionTimestamp() is null && !new NodeSet(draft.View).IsOutdated(node.Disk)))
        {
            draft.Apply(draft.Builder.Disk(node));
        }

        if (node is { Pod: null, Disk.Metadata.DeletionTimestamp: null, Service.Metadata.DeletionTimestamp: null })
        {
            var created = UnhashedParts.OfPool(draft.Builder.Pod(node, poolId), draft.Pool.Name(), draft.View.Options);
            draft.Steps.Add(new PlanStep.Create(created, $"{node.Name} needs a pod"));
        }
        else if (node.Pod?.IsTerminal() == true)
        {
            draft.Delete(node.Pod, "it has terminated");
        }

        ReportHealth(node);
    }

    private void ReportHealth(PoolNode node)
    {
        string place = $"kubectl -n {draft.Pool.Namespace()}";
        if (node.LeavesBecause is not null)
        {
            int copies = node.Answer?.Tenants.Count ?? draft.ClaimsOn[node.Name].Count();
            draft.Activities.Add($"Draining {node.Name} ({Plural.Of(copies, "copy", "copies")} left)");
        }

        if (node.Answer is { DiskMessage: [_, ..] disk })
        {
            draft.Problems.Add(new Problem("NodeFull", $"{node.Name}: {disk}"));
        }
        else if (node is { LeavesBecause: not null, IsUp: false } && IsUnused(node))
        {
            draft.Problems.Add(new Problem(
                "DrainStalled",
                $"No PoolClaim names {node.Name}, but it cannot be asked what else it has: see {place} describe pod {node.Name}. "
                + "It stays until it answers, or until its volume is deleted, which loses all that is on it"));
        }
        else if (node is { Pod: null, Disk.Metadata.DeletionTimestamp: not null })
        {
            draft.Problems.Add(new Problem(
                "VolumeDeleted", $"{node.Name} cannot start, because its volume is being deleted. It is kept until its copies have moved"));
        }
        else if (node.Pod?.Trouble() is var (reason, message))
        {
            draft.Problems.Add(new Problem(reason, message));
        }
        else if (node.Answer is null && draft.View.Now - node.Pod?.CreationTimestamp() > TimeSpan.FromMinutes(2) && node.Pod!.IsLiving())
        {
            draft.Problems.Add(new Problem("NodeLost", $"{node.Name} does not answer: see {place} describe pod {node.Name}"));
        }
        else if (node.Answer is null)
        {
            draft.Activities.Add($"Starting {node.Name}");
        }
    }
}
