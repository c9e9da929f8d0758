using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Moves;

/// <summary>Decides when a copy moves to another disk (docs/decisions/0257). One <see cref="CopyMove"/> runs at a time.</summary>
internal sealed class MovePlan(PlanDraft draft)
{
    public const string TooSmall = "VolumeTooSmall";

    public const decimal Headroom = 1.25m;

    private readonly MoveChoice _choice = new(draft);
    private readonly List<CopyMove> _copies = [.. draft.Copies.Select(copy => new CopyMove(draft, copy))];

    /// <summary>Whether some copy is moving. It may lose its vote at any time, so no other copy may be taken down meanwhile.</summary>
    public bool IsUnderWay => _copies.Exists(copy => copy.IsUnderWay);

    /// <summary>Whether evictions of storage pods must be refused, because a copy has to move off its local disk first.</summary>
    public bool HoldsEvictions => Due.Find(move => move.IsEvacuation) is { } first
        ? NodeDrains.IsRetiring(_choice.LocalNode(first.Copy)!) || !_copies.Exists(copy => copy.IsStalled)
        : draft.Copies.Any(MustMoveFirst) && !IsDraining;

    /// <summary>Whether the node of some copy is being drained.</summary>
    public bool IsDraining => draft.Copies.Any(copy => draft.Drains.IsLeaving(copy.Pod));

    /// <summary>Whether some copy's local disk has to leave its node.</summary>
    public bool IsEvacuating => Due.Exists(move => move.IsEvacuation);

    /// <summary>Whether a kept volume must run: to move, or because only a pod keeps an autoscaler from deleting a local disk.</summary>
    public bool NeedsPods => Due.Count > 0 || draft.Disks.Any(copy => copy.Successor is not null || copy.Leaving.Count > 0)
        || draft.Copies.Any(copy => LocalNode(copy) is { } node && NodeDrains.IsExpendable(node));

    private List<Move> Due => field ??= _choice.Due();

    /// <summary>Whether another copy than this one is moving.</summary>
    public bool IsUnderWayBeside(CopyState copy) => _copies.Where((_, index) => index != copy.Index).Any(other => other.IsUnderWay);

    public V1Node? LocalNode(CopyState copy) => _choice.LocalNode(copy);

    public IEnumerable<PlanStep> Prove() => _copies.SelectMany(copy => copy.Prove());

    public void Plan()
    {
        _copies.ForEach(copy => copy.Tidy());
        if (_copies.Find(copy => copy.Successor is not null) is { } moving)
        {
            Continue(moving);
        }
        else if (Due is [var next, ..] && MayStart(next))
        {
            _copies[next.Copy.Index].Start(next);
        }
    }

    /// <summary>
    /// <c>kubectl drain</c> evicts within milliseconds of its cordon, so the budget has to refuse beforehand. Karpenter is the exception:
    /// it would never begin with a node whose budget refuses.
    /// </summary>
    private bool MustMoveFirst(CopyState copy) =>
        draft.HasHadDatabase && _choice.LocalNode(copy) is { } node && !NodeDrains.IsKarpenters(node) && _choice.HasSpareNode(copy);

    private void Continue(CopyMove moving)
    {
        if (moving.TrySwitch())
        {
            return;
        }

        var successor = moving.Successor!;
        if (Due.Find(move => move.Copy.Index == successor.Index) is not { } own)
        {
            moving.GiveUp("the copy can stay where it is");
        }
        else if (moving.Unfit is { } why)
        {
            moving.GiveUp(why);
        }
        else if (moving.IsStalled && (own.Zone != successor.Zone || (Due[0].IsEvacuation && !own.IsEvacuation)))
        {
            moving.GiveUp("it makes no progress, and another move is due");
        }
        else if (moving.IsStalled && _choice.Elsewhere(own) is { } other)
        {
            moving.GiveUp($"it makes no progress in zone {own.Zone}");
            moving.Start(other);
        }
        else
        {
            moving.Run(own);
        }
    }

    private bool MayStart(Move move)
    {
        if (Obstacle(move) is { } problem)
        {
            draft.Problems.Add(problem);
            return false;
        }

        var others = draft.Copies.Where(copy => copy != move.Copy).ToList();
        int needed = move.IsEvacuation || move.IsOrdered || (move.Copy is { Claim: PooledClaim, IsReady: false })
            ? draft.Shape.WriteQuorum : others.Count;
        bool changesVolume = draft.Restore is { Copied: false } || draft.OldStatus.Restoring is not null
            || draft.Upgrade?.Phase is UpgradePhases.Preparing or UpgradePhases.Pausing;
        string? awaited = move switch
        {
            _ when IsUnderWay || draft.CopyGoes => "another copy has its new volume",
            _ when changesVolume => "the restore or upgrade has ended",

            // Each new configuration ends the WAL streams, which would lengthen the pause of a switchover.
            _ when StandInPlan.IsSwitchingOver(draft) => "the primary has left its node",
            { IsEvacuation: true } when IsHeldForKept(LocalNode(move.Copy)!) => "the kept volumes have left its node",
            { IsEvacuation: false } when IsDraining => "no node with a copy is cordoned or tainted",
            _ when others.Count(copy => copy.IsComplete(draft.Groups) && CopyMove.Votes(copy)) < needed => "the other copies are complete",
            _ when _copies[move.Copy.Index].Steps(CopyReplacement.Stage.Wanted) is not [CopyReplacement.Step.Record, ..] =>
                "the other copies have all branches and snapshots",
            _ => null,
        };
        if (awaited is not null)
        {
            draft.Activities.Add($"Waiting to move {move.Copy.Name} until {awaited}");
        }

        return awaited is null;
    }

    /// <summary>No drain waits for kept volumes' pods that started after it began, so this volume's pods hold it for them.</summary>
    private bool IsHeldForKept(V1Node node) => draft.KeptVolumes.Any(kept => kept.Moves.CanLeave(node));

    /// <summary>Whether a copy has to leave a node, and a write quorum of members is left for that. Stopped copies count.</summary>
    private bool CanLeave(V1Node node) => Due.Exists(move => move.IsEvacuation && LocalNode(move.Copy) == node)
        && draft.Copies.Count(copy => copy.Claim?.IsBound() == true && copy.Segment(0)?.Membership != MembershipStates.Learner)
            >= draft.Shape.WriteQuorum;

    private Problem? Obstacle(Move move)
    {
        var (spec, claim) = (draft.Spec.Storage, move.Copy.Claim!);
        bool changesClass = CopyClaims.HasOtherClass(draft, claim);
        if (changesClass && draft.Tenancy.Target is null && spec.StorageClassName is not null
            && draft.Snapshot.StorageClasses.All(known => known.Name() != spec.StorageClassName))
        {
            return new Problem(
                "StorageClassMissing",
                $"No copy moves, because StorageClass {spec.StorageClassName} does not exist: create it, or set "
                + $"spec.storage.storageClassName to {claim.Spec.StorageClassName ?? "one that does"}");
        }

        // A folder on a node's disk reports that whole disk. Then only a copy that has moved shows whether the data fits.
        string size = VolumeSizes.ForNewClaim(draft);
        bool shrinks = CopyClaims.Shrinks(draft, claim);
        var crowded = draft.Copies.FirstOrDefault(copy => copy is { Claim: { } own, Report.Storage.Disk: { } disk }
            && (CopyClaims.Shrinks(draft, own) || CopyClaims.HasOtherClass(draft, own)
                ? shrinks && disk.Total <= own.Capacity() && (disk.Total - disk.Free) * Headroom > VolumeSizes.Of(size)
                : disk.State != DiskStates.Ample));
        return (shrinks || changesClass) && crowded is not null
            ? new Problem(TooSmall, $"No copy moves, because {size} leaves {crowded.Name} too little free space: raise spec.storage.size")
            : null;
    }
}
