using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Moves;

/// <summary>
/// Moves one copy to another disk by the steps of <see cref="CopyReplacement"/>. The successor runs beside the holder with the same host
/// name, and the Service publishes the pod whose role is storage. So no other process needs a new address.
/// </summary>
internal sealed class CopyMove
{
    /// <summary>The time within which an autoscaler usually adds a node, and a provisioner a volume.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly PlanDraft _draft;
    private readonly CopyState _holder;
    private readonly List<CopyState> _leaving;

    public CopyMove(PlanDraft draft, CopyState holder)
    {
        (_draft, _holder) = (draft, holder);
        var disks = draft.Disks[holder.Index];
        _leaving = [.. disks.Leaving.Select(Observe)];
        Successor = disks.Successor is { } name ? Observe(name) : null;
    }

    public CopyState? Successor { get; private set; }

    /// <summary>The successor has no space, or has not become ready within its start timeout.</summary>
    public bool IsStalled => Successor is { Claim: not null } disk && (LacksSpace(disk) || (!disk.IsReady && HasTimedOut(disk)));

    /// <remarks>
    /// A move is under way until its leaving disks are gone, unless it has stalled. If the holder's pool node is down, the disk of a
    /// cancelled move does not count: the copy cannot go back to that holder, so the disk stays until the next move has ended.
    /// </remarks>
    public bool IsUnderWay => Successor is null
        ? _leaving.Exists(disk => disk.Pod is { } pod ? _draft.NodeTrouble(pod) is null
            : disk.Claim!.DeletionTimestamp() is null && !HasNodeDown(_holder))
        : !IsStalled;

    /// <summary>Why the successor is no longer of use; null: it still is.</summary>
    public string? Unfit => Successor switch
    {
        { Claim.Status.Phase: "Lost" } => "its volume has lost its disk",
        { Claim: { } claim } when CopyClaims.HasOtherClass(_draft, claim) || CopyClaims.Shrinks(_draft, claim)
            || claim.Requested() < VolumeSizes.Of(_draft.Spec.Storage.Size) => "the spec has changed",
        { } disk when HasNodeDown(disk) && IsStalled => "its node of the pool is down",
        { Pod: { } pod } when _draft.Drains.IsLeaving(pod) => $"node {pod.Spec.NodeName} is being drained",
        { Pod: { } pod, IsReady: false } => _draft.NodeTrouble(pod),
        _ => null,
    };

    /// <summary>Whether a disk counts in quorums, under a configuration that is not joint.</summary>
    public static bool Votes(CopyState disk) => disk.Answers && disk.Report!.Storage!.Segments is [_, ..] segments
        && segments.All(segment => segment.Membership == MembershipStates.Member);

    public CopyReplacement.Step[] Steps(CopyReplacement.Stage stage)
    {
        var views = _draft.Copies.Select(c => c.View(_draft.Groups) with { LacksBranches = _draft.Inventory.Lacks(c.Index) }).ToList();
        return CopyReplacement.Plan(new(
            stage, views[_holder.Index], [.. views.Where((_, index) => index != _holder.Index)], _draft.Shape.WriteQuorum,
            HasRoomBeside: true, IsMember(stage == CopyReplacement.Stage.Started ? Successor! : _holder)));
    }

    /// <summary>
    /// Records the move by creating the successor's claim. The pod follows in the next plan, because the issuer must know both disks before
    /// the new one answers.
    /// </summary>
    public void Start(Move move)
    {
        Successor = Observe(_draft.Disks[_holder.Index].NextName) with { Zone = move.Zone };
        var claim = CopyClaims.Build(_draft, Successor, VolumeSizes.ForNewClaim(_draft), Names.Successor);

        // The volume's ledger lives on its claims, and must outlast the move of them all.
        foreach (var (key, value) in _holder.Claim!.Metadata.Annotations?.AsEnumerable() ?? [])
        {
            if (key.Contains(".redoubt.dev/", StringComparison.Ordinal) || KeptClaims.IsOfVolume(key))
            {
                claim.Metadata.Annotations[key] = value;
            }
        }

        _draft.Create(claim, move.Why, new PlannedEvent(false, "CopyMoving", Describe(move)));
        _draft.Activities.Add(Describe(move));
    }

    /// <summary>Keeps the successor's pod running while it copies.</summary>
    public void Run(Move move)
    {
        var disk = Successor!;
        var wanted = PodOf(disk);
        _draft.Activities.Add(Describe(move));
        if (disk.Pod is not { } pod)
        {
            _draft.Create(wanted, $"{_holder.Name} moves to it");
        }
        else if (pod.IsTerminal() || (_draft.IsDown(pod) && !PlanDraft.IsCurrent(pod, wanted)))
        {
            _draft.DeletePod(pod, "it does not run, and is started again");
        }
        else if (pod.Trouble() is var (reason, message))
        {
            _draft.Problems.Add(new Problem(reason, message));
        }
        else if (disk is { IsReady: true, Report.IsReachable: false } && HasTimedOut(disk))
        {
            _draft.Problems.Add(new Problem(
                "MoveStalled", $"{disk.Name} does not answer the operator, so it cannot take over: check the network and its policies"));
        }
        else if (LacksSpace(disk))
        {
            _draft.Problems.Add(new Problem(MovePlan.TooSmall, $"{disk.Name} has too little free space: raise spec.storage.size"));
        }
        else
        {
            PendingPlan.Check(_draft, pod, disk.Claim);
        }
    }

    /// <summary>Makes the successor the holder once it is the member.</summary>
    public bool TrySwitch()
    {
        if (Steps(CopyReplacement.Stage.Started) is not [CopyReplacement.Step.Switch])
        {
            return false;
        }

        if (!MemberProof.IsOn(Successor!.Claim))
        {
            // The proof is written before the role. With the role alone, the successor would count as a leaving disk.
            _draft.Steps.Add(MemberProof.Record(Successor));
            _draft.Activities.Add($"Ending the move of {_holder.Name}");
            return true;
        }

        SetRole(Names.Storage, new PlannedEvent(false, "CopyMoved", $"{Successor.Name} has taken the place of {_holder.Name}"));
        return true;
    }

    /// <summary>
    /// Cancels the move. That is always safe: the issuer makes the holder the member again, and the claim stays until then.
    /// </summary>
    public void GiveUp(string why) =>
        SetRole(Names.Leaving, new PlannedEvent(false, "MoveCancelled", $"{_holder.Name} does not move to {Successor!.Name}: {why}"));

    /// <summary>
    /// Writes a <see cref="MemberProof"/> on the disk that is the member, unless the holder has one. That disk is the holder from then on.
    /// </summary>
    public IEnumerable<PlanStep> Prove() => MemberProof.IsOn(_holder.Claim) ? []
        : _leaving.Prepend(_holder).Where(disk => MayHold(disk) && IsMember(disk)).Take(1).Select(MemberProof.Record);

    /// <summary>Points the copy's host name at the holder, and removes the disks that the copy no longer needs.</summary>
    public void Tidy()
    {
        _draft.Steps.AddRange(Prove());
        SetRole(_holder.Pod, Names.Storage);
        foreach (var disk in _leaving.Where(disk => MemberProof.IsOn(_holder.Claim) || !MayBeMember(disk)))
        {
            if (disk.Pod is { } pod)
            {
                // The pod is deleted to end its connections, because only then do callers resolve the host name again.
                SetRole(pod, Names.Leaving);
                _draft.DeletePod(pod, $"{_holder.Name} holds the copy");
            }

            if (disk.Claim is not { Metadata.DeletionTimestamp: null } claim)
            {
                continue;
            }

            _draft.Activities.Add($"Deleting the volume {disk.Name} once {_holder.Name} has everything");
            if (disk.Pod?.IsLiving() != true && (claim.Spec.VolumeName is null or "" || IsSpare(claim)))
            {
                _draft.Steps.Add(new PlanStep.Delete(
                    ResourceType.Claims, ObjectKey.Of(claim), claim.Uid(), null, $"{_holder.Name} holds the copy"));
            }
        }
    }

    private static bool MayHold(CopyState disk) => disk.Claim?.Metadata.Label(Names.RoleLabel) == Names.Storage;

    private static bool MayBeMember(CopyState disk) =>
        MayHold(disk) && disk.IsReady && disk.Segment(0)?.Membership != MembershipStates.Learner;

    private static bool HasNodeDown(CopyState disk) => disk.Claim is PooledClaim { Stored.Status.Phase: ClaimPhases.Unreachable };

    private static bool LacksSpace(CopyState disk) => disk.Report?.Storage?.Disk?.State is DiskStates.Tight or DiskStates.Full;

    private bool HasTimedOut(CopyState disk) =>
        !_draft.Waits((disk.Claim?.CreationTimestamp() ?? _draft.Snapshot.Now) + StartTimeout - _draft.Snapshot.Now);

    /// <summary>
    /// Whether an old disk may be deleted. It stays while a branch or a snapshot is lost, because it may be the last to have that data.
    /// </summary>
    private bool IsSpare(V1PersistentVolumeClaim claim) => claim.Metadata.Label(Names.VolumeLabel) == _draft.VolumeId
        && Steps(CopyReplacement.Stage.Switched) is [CopyReplacement.Step.Retire] && _holder.IsComplete(_draft.Groups)
        && !_draft.Inventory.Incomplete.Any(holding => holding.IsLost || holding.Lacking.Contains(_holder.Name));

    /// <summary>Whether a disk votes in a configuration that a write quorum has stored, and no copy has a newer configuration.</summary>
    private bool IsMember(CopyState disk) => Votes(disk) && disk.Report!.Storage!.Segments.All(own =>
    {
        var others = _draft.Copies.Where(copy => copy != _holder).Select(copy => SegmentsOf(copy, own.Group)).ToList();
        return others.SelectMany(copy => copy).All(other => other.Generation <= own.Generation) && _draft.Shape.WriteQuorum
            <= 1 + others.Count(copy => copy.Exists(s => s.Generation == own.Generation && s.Membership == MembershipStates.Member));
    });

    /// <summary>
    /// The reports of a copy for one group. Until its holder is proven, any disk with the storage role may be the member.
    /// </summary>
    private List<SegmentReport> SegmentsOf(CopyState holder, int group)
    {
        var rivals = MemberProof.IsOn(holder.Claim) ? [] : _draft.Disks[holder.Index].Leaving.Select(Observe).Where(MayHold);
        return [.. rivals.Append(holder).Select(disk => disk.Segment(group)).OfType<SegmentReport>()];
    }

    private string Describe(Move move) => $"Moving {_holder.Name} to {Successor!.Name}"
        + $"{(Successor.Zone == _draft.ZoneOf(_holder) ? "" : $" in zone {Successor.Zone}")}, because {move.Why}";

    private CopyState Observe(string name)
    {
        var seen = _draft.Snapshot;
        var (claim, pod) = (seen.Claims.FirstOrDefault(c => c.Name() == name), seen.Pods.FirstOrDefault(p => p.Name() == name));
        return new CopyState(
            _holder.Index, name, claim?.Metadata.Label(Names.ZoneLabel), claim, pod, seen.Reports.GetValueOrDefault(name), _holder.Lagging)
        {
            IsReady = pod is not null && _draft.IsUp(pod),
        };
    }

    private void SetRole(string role, PlannedEvent plannedEvent)
    {
        var claim = CopyClaims.Build(_draft, Successor!, Successor!.Claim!.Spec.Resources.Requests["storage"].ToString(), role);
        _draft.Steps.Add(new PlanStep.Apply(claim) { Told = [plannedEvent] });
        _draft.Activities.Add($"Ending the move of {_holder.Name}");
    }

    private void SetRole(V1Pod? pod, string role)
    {
        if (pod is not null && pod.Role() != role)
        {
            _draft.Steps.Add(new PlanStep.MarkPod(
                ObjectKey.Of(pod), new Dictionary<string, string?> { [Names.RoleLabel] = role }, new Dictionary<string, string?>(),
                $"{_holder.Name} holds the copy"));
        }
    }

    /// <summary>
    /// Builds the successor's pod. It has the hash of a holder's pod, so it is not replaced after the switch. Its anti-affinity lets it
    /// share a node with the holder that it replaces.
    /// </summary>
    private V1Pod PodOf(CopyState disk)
    {
        var pod = DefaultHistory.PodOf(_draft, disk);
        SecretsPlan.Stamp(_draft, pod);
        pod.Metadata.Labels[Names.RoleLabel] = Names.Successor;
        var apart = pod.Spec.Affinity.PodAntiAffinity;
        var own = _draft.Spec.Storage.AntiAffinity == "Required"
            ? apart.RequiredDuringSchedulingIgnoredDuringExecution[0]
            : apart.PreferredDuringSchedulingIgnoredDuringExecution[0].PodAffinityTerm;
        own.LabelSelector.MatchExpressions =
            [new() { Key = Names.IndexLabel, OperatorProperty = "NotIn", Values = [disk.Index.ToString(CultureInfo.InvariantCulture)] }];
        return pod;
    }
}
