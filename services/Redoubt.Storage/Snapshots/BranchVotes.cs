using Redoubt.Protocol;

namespace Redoubt.Storage.Snapshots;

/// <summary>
/// When a copy votes for a step in the making of a branch. Every step needs a write quorum, and any two of those share a copy: so one
/// volume id gets one point, one name has one branch, and a hidden branch gets no child (docs/decisions/0142).
/// </summary>
internal static class BranchVotes
{
    /// <summary>True when a request to put a pin is only a vote, because another pin keeps its versions or it was put before.</summary>
    /// <param name="pin">Of the request.</param>
    /// <param name="volume">That is asked.</param>
    public static bool IsVoteOnly(SnapshotPin pin, string? volume) =>
        pin.Branch is { IsEntry: true } branch && (branch.Stage != BranchStage.Proposed || branch.IsAbandoned || branch.Parent != volume);

    /// <summary>Of two entries with one name, true when the first is the later one.</summary>
    public static bool Outranks(SnapshotPin one, SnapshotPin other) =>
        one.Branch!.Serial != other.Branch!.Serial ? one.Branch.Serial > other.Branch.Serial : string.CompareOrdinal(one.Id, other.Id) > 0;

    /// <summary>Votes for what the pin's data asks: to propose it, to take it to a later stage, or to abandon it.</summary>
    /// <exception cref="SnapshotException">This copy votes against.</exception>
    public static void Vote(PinIndex pins, SnapshotPin pin, PinMerge merge)
    {
        var (branch, known) = (pin.Branch!, pins.Find(pin.Id));
        if (branch.IsAbandoned)
        {
            Abandon(known, pin.Id, merge);
            return;
        }

        if (branch.Stage == BranchStage.Proposed)
        {
            RequireProposable(pins, pin);
        }
        else
        {
            RequireUnspent(known, pin.Id);
            RequireNotOutranked(pins, pin);
        }

        merge.Learn(pin);
    }

    /// <exception cref="SnapshotException">This copy votes against.</exception>
    public static void RequireProposable(PinIndex pins, SnapshotPin pin)
    {
        var (branch, known) = (pin.Branch!, pins.Find(pin.Id));
        RequireUnspent(known, pin.Id);
        if (known?.Branch is { } mine && !(mine.IsSameProposal(branch) && known.Name == pin.Name && known.At == pin.At))
        {
            throw new SnapshotException(Refusal.Contradiction, $"another request has proposed volume {pin.Id} at another point");
        }

        if (!branch.IsEntry)
        {
            return;
        }

        if (pins.Find(branch.Parent)?.Branch is { IsHidden: true })
        {
            throw new SnapshotException(Refusal.NoSnapshot, "the parent branch is deleted");
        }

        RequireNotOutranked(pins, pin);
        if (Rivals(pins, pin).Any(r => r.Branch!.IsVisible && r.Id != branch.Replaces))
        {
            throw new SnapshotException(Refusal.Taken, "another branch has the name");
        }
    }

    private static void Abandon(SnapshotPin? known, string volume, PinMerge merge)
    {
        if (known?.Branch is not { IsEntry: true, IsVisible: false } mine)
        {
            throw new SnapshotException(Refusal.Contradiction, $"volume {volume} is confirmed, or unknown here");
        }

        if (!mine.IsAbandoned && !mine.IsHidden)
        {
            merge.Take(known with { Branch = mine with { IsAbandoned = true } });
        }
    }

    private static void RequireUnspent(SnapshotPin? known, string volume)
    {
        if (known?.Branch is { } mine && (!known.IsInForce() || mine.IsHidden || (mine.IsAbandoned && mine.Stage != BranchStage.Confirmed)))
        {
            throw new SnapshotException(Refusal.Contradiction, $"volume {volume} is deleted or given up");
        }
    }

    /// <summary>A later proposal may have its quorum already. One that was given up stands against no confirmed branch.</summary>
    private static void RequireNotOutranked(PinIndex pins, SnapshotPin pin)
    {
        bool isConfirmed = pins.Find(pin.Id)?.Branch is { Stage: BranchStage.Confirmed };
        var later = Rivals(pins, pin).Where(r => Outranks(r, pin));
        if (later.Any(r => !(isConfirmed && r.Branch is { IsHidden: true, Stage: < BranchStage.Confirmed })))
        {
            throw new SnapshotException(Refusal.Taken, "a later request wants the name");
        }
    }

    private static IEnumerable<SnapshotPin> Rivals(PinIndex pins, SnapshotPin pin) =>
        pins.Named(pin.Name).Where(p => p.Id != pin.Id && p.Branch is { IsEntry: true });
}
