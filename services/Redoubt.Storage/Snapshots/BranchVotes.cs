using Redoubt.Protocol;

namespace Redoubt.Storage.Snapshots;

/// <summary>
/// Decides whether a copy votes for a step in a branch's creation. Every step needs a write quorum, and any two quorums overlap. So a
/// volume id gets one point, a name has one branch, and a hidden branch gets no child (docs/decisions/0142, 0154).
/// </summary>
internal static class BranchVotes
{
    /// <summary>True when a request to put a pin is only a vote, because another pin keeps its versions or it was put before.</summary>
    public static bool IsVoteOnly(SnapshotPin pin, string? volume) =>
        pin.Branch is { IsEntry: true } branch
        && (branch.Stage != BranchStage.Proposed || branch.IsAbandoned || branch.Parent != volume || branch.IsFromArchive);

    /// <summary>True when the first of two entries with the same name is the later one.</summary>
    public static bool Outranks(SnapshotPin one, SnapshotPin other) =>
        one.Branch!.Serial != other.Branch!.Serial ? one.Branch.Serial > other.Branch.Serial : string.CompareOrdinal(one.Id, other.Id) > 0;

    /// <summary>Votes for what the pin's data asks: to propose it, to take it to a later stage, or for a verdict.</summary>
    /// <exception cref="SnapshotException">This copy votes against.</exception>
    public static void Vote(PinIndex pins, SnapshotPin pin, PinMerge merge)
    {
        var (branch, known) = (pin.Branch!, pins.Find(pin.Id));
        Require(branch is not { IsAbandoned: true, Ballot.Verdict: BranchVerdict.None }, "a proposal is given up only by a ballot");
        if (branch.Ballot.Verdict == BranchVerdict.GiveUp)
        {
            Require(known?.Branch is not { Stage: BranchStage.Confirmed }, $"volume {pin.Id} is confirmed");
            RequireBallot(known, pin);
        }
        else if (branch.Stage == BranchStage.Proposed)
        {
            RequireProposable(pins, pin);
        }
        else if (branch is { Stage: BranchStage.Confirmed, Ballot.Verdict: BranchVerdict.Keep })
        {
            // The entry is already decided. This step only announces that, so no ballot or rival can stop it.
            RequireUnspent(known, pin);
        }
        else
        {
            RequireUnspent(known, pin);
            RequireBallot(known, pin);
            RequireNotOutranked(pins, pin);
        }

        merge.Learn(pin);
    }

    /// <summary>Whether a temporary branch begins where a visible one did. That one keeps their parent, also a deleted one.</summary>
    public static bool IsOriginOfSibling(PinIndex pins, string owner, string parent, ulong at) =>
        owner == TemporaryBranch.Owner
        && pins.All.Any(p => p.Branch is { IsEntry: true, IsVisible: true } sibling && (sibling.Parent, sibling.At) == (parent, at));

    /// <exception cref="SnapshotException">This copy votes against.</exception>
    public static void RequireProposable(PinIndex pins, SnapshotPin pin)
    {
        var (branch, known) = (pin.Branch!, pins.Find(pin.Id));
        RequireUnspent(known, pin);
        if (known?.Branch is { } mine && !(mine.IsSameProposal(branch) && known.Name == pin.Name && known.At == pin.At))
        {
            throw new SnapshotException(Refusal.Contradiction, $"another request has proposed volume {pin.Id} at another point");
        }

        if (!branch.IsEntry)
        {
            return;
        }

        if (pins.Find(branch.Parent)?.Branch is { IsHidden: true } && !IsOriginOfSibling(pins, branch.Owner, branch.Parent, branch.At))
        {
            throw new SnapshotException(Refusal.NoSnapshot, "the parent branch is deleted");
        }

        RequireNotOutranked(pins, pin);
        if (Rivals(pins, pin).Any(r => r.Branch!.MayBeKept || (r.Branch.IsVisible && r.Id != branch.Replaces)))
        {
            throw new SnapshotException(Refusal.Taken, "another branch has the name");
        }
    }

    private static void RequireUnspent(SnapshotPin? known, SnapshotPin pin)
    {
        bool isOwnRequest = pin.Branch!.Ballot.Number == 0;
        Require(
            known?.Branch is not { } mine
                || (known.IsInForce() && !mine.IsHidden && !(isOwnRequest && mine.IsAbandoned && mine.IsUndecided)),
            $"volume {pin.Id} is deleted or given up");
    }

    private static void RequireBallot(SnapshotPin? known, SnapshotPin pin) => Require(
        known?.Branch is not { IsUndecided: true } mine || mine.Ballot.Promised <= pin.Branch!.Ballot.Number,
        $"another process is settling volume {pin.Id}");

    /// <summary>A later proposal may have its quorum already. One that was given up stands against nothing.</summary>
    private static void RequireNotOutranked(PinIndex pins, SnapshotPin pin)
    {
        if (Rivals(pins, pin).Any(r => Outranks(r, pin) && r.Branch is not { IsHidden: true, Stage: < BranchStage.Confirmed }))
        {
            throw new SnapshotException(Refusal.Taken, "a later request wants the name");
        }
    }

    private static void Require(bool condition, string refusal)
    {
        if (!condition)
        {
            throw new SnapshotException(Refusal.Contradiction, refusal);
        }
    }

    private static IEnumerable<SnapshotPin> Rivals(PinIndex pins, SnapshotPin pin) =>
        pins.Named(pin.Name).Where(p => p.Id != pin.Id && p.Branch is { IsEntry: true });
}
