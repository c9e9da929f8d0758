using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Pools;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Asks clusters to move copies, in the sequence of <see cref="MoveOrder"/>. A claim's status records the request.</summary>
internal sealed class MoveRequestPlan(PoolDraft draft)
{
    /// <summary>The reason of an optional move, which only evens out the nodes.</summary>
    private const string Balance = "another node of the pool has more room";

    /// <summary>A node that is down for longer than this counts as lost rather than restarting, and its copies move.</summary>
    private static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(10);

    public void Plan()
    {
        var candidates = Candidates().ToList();
        var members = draft.Members.Select(member => member.Name).ToHashSet();
        var requests = candidates.Where(each => Continues(each, members))
            .ToDictionary(each => each, each => each.Successor?.Spec.Node ?? each.Claim.Status!.MoveTo!);

        // Free space is compared only while no node comes or goes, and no copy that has moved still counts twice.
        bool isCalm = draft.Members.Count == draft.Nodes.Count && draft.View.Released.Count == 0
            && !draft.Volumes.Any(volume => volume.Disks.Any(disks => disks.Leaving.Count > 0));
        var wanted = candidates.Where(each => each.Reason is not null || (isCalm && each.IsIdle))
            .ToDictionary<Candidate, WantedMove>(each => each.Move, ReferenceEqualityComparer.Instance);
        var underWay = requests.Select(request => new GrantedMove(request.Key.Move, request.Value)).ToList();
        foreach (var granted in new MoveOrder(draft.Members, draft.Pool.Spec.Overcommit).Next(wanted.Keys, underWay))
        {
            requests[wanted[granted.Move]] = granted.To;
        }

        var byClaim = requests.ToDictionary(each => each.Key.Claim, each => (To: each.Value, Why: each.Key.Reason ?? Balance));
        foreach (var (claim, status) in draft.ClaimStatuses.ToList())
        {
            var (to, why) = byClaim.GetValueOrDefault(claim);
            draft.ClaimStatuses[claim] = status with { MoveTo = to, MoveReason = why };
        }

        ReportProgress(candidates, requests.Count);
    }

    /// <summary>
    /// Whether an earlier request to move still stands. It ends when its reason is gone or its target is no longer usable. It also gives
    /// way when the volume lacks spare copies and another of its copies is on a lost node.
    /// </summary>
    private bool Continues(Candidate copy, HashSet<string> members) => copy.Claim.Status is { MoveTo: { } to } status
        && (copy.Reason is not null || status.MoveReason == Balance)
        && (copy.Successor?.Spec.Node is { } target ? ReasonOf(target) is null : members.Contains(to) && MoveOrder.CanFinish(copy.Move))
        && (MoveOrder.CanFinish(copy.Move) || IsLost(copy.Move.From)
            || !copy.Volume.Disks.Any(disks => IsLost(draft.Claim(copy.Volume, disks.Holder)?.Spec.Node)));

    private bool IsLost(string? name) => name is not null && draft.Node(name) is not { IsUp: true } && ReasonOf(name) is not null;

    /// <summary>Why the copies on a node must move; null: they need not.</summary>
    private string? ReasonOf(string name) => draft.Node(name) is not { } node ? $"{name} does not exist"
        : node.LeavesBecause ?? (!node.IsUp && draft.View.Now - node.Since > LostAfter ? $"{name} is down" : null);

    /// <summary>The copies whose cluster would follow a request.</summary>
    private IEnumerable<Candidate> Candidates() =>
        from volume in draft.Volumes
        where volume.Disks.Count > 1 && !volume.Cluster.Spec.Paused && volume.Cluster.WantedPool() == ObjectKey.Of(draft.Pool)
        let taken = volume.Disks.SelectMany(disks => disks.Leaving.Append(disks.Holder).Append(disks.Successor))
            .Select(disk => draft.Claim(volume, disk)?.Spec.Node).OfType<string>().ToList()
        from disks in volume.Disks
        let claim = draft.Claim(volume, disks.Holder)
        where claim is { Spec.Node: not null, Metadata.DeletionTimestamp: null }
        let reason = ReasonOf(claim.Spec.Node!)
        let move = ClaimPlan.Arrival(claim, claim.Status?.QuotaBytes ?? claim.Bytes()) with
        {
            From = claim.Spec.Node,
            Spare = volume.Spare,
            IsSourceLost = volume.Runs && !volume.Complete.Contains(disks.Holder),
            IsOptional = reason is null,
            Taken = taken,
        }
        select new Candidate(volume, claim, draft.Claim(volume, disks.Successor), move, reason);

    private void ReportProgress(List<Candidate> candidates, int moving)
    {
        if (moving > 0)
        {
            draft.Activities.Add($"Moving {Plural.Of(moving, "copy", "copies")}");
            return;
        }

        // A copy that has moved stays until its successor has everything.
        var left = draft.Volumes
            .SelectMany(volume => volume.Disks.SelectMany(disks => disks.Leaving).Select(disk => draft.Claim(volume, disk)));
        var stuck = draft.Nodes.Where(node => node.LeavesBecause is not null).SelectMany(node => draft.ClaimsOn[node.Name]).Except(left);
        if (stuck.FirstOrDefault(claim => claim!.DeletionTimestamp() is null) is { } first
            && draft.Nodes.TrueForAll(node => node.LeavesBecause is not null || node.Answer is not null))
        {
            string why = candidates.Find(each => each.Claim == first) switch
            {
                null => "its cluster must exist, run unpaused and have more than one copy",
                { Move: var move } when !MoveOrder.CanFinish(move) => "its other copies are incomplete",
                _ => "no other node of its zone can take it; raise spec.nodes or spec.overcommit",
            };
            draft.Problems.Add(new Problem("DrainStalled", $"{ObjectKey.Of(first)} cannot leave {first.Spec.Node}: {why}"));
        }
    }

    /// <param name="Successor">The claim that the copy moves to, or null if its cluster has not begun a move.</param>
    /// <param name="Reason">Why the copy must leave its node, or null if it may stay.</param>
    private sealed record Candidate(PoolVolume Volume, PoolClaim Claim, PoolClaim? Successor, WantedMove Move, string? Reason)
    {
        /// <summary>All copies of the volume are complete and none is moving, so an optional move may start.</summary>
        public bool IsIdle => Volume.Complete.Count == Volume.Disks.Count && Move.Taken.Count == Volume.Disks.Count;
    }
}
