using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Takes a disk that a configuration names through the steps until it votes (docs/decisions/0115).</summary>
internal sealed class LedgerJoins(SegmentContext context, LedgerState shared, LedgerMembership members)
{
    private bool HasReachedTarget =>
        shared.File.JoinTarget != 0 && shared.Core.Chain.Scl >= shared.File.JoinTarget && shared.File.PinsLearned;

    /// <summary>Whether this copy counts in quorums; null: the peers have to be asked.</summary>
    public bool? IsJoined()
    {
        if (context.Seat is { } seat)
        {
            return TryJoinBranch(seat);
        }

        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (!shared.File.Joined && HasReachedTarget)
            {
                shared.Persist(shared.File with { Joined = true });
                members.NotifyBranches();
                context.Logger.Joined(context.Group, new Lsn(shared.Core.Chain.Scl));
            }

            return members.AwaitsJoinTarget ? null : shared.File.Joined;
        }
    }

    /// <summary>
    /// Sets the join target after enough joined peers have answered and their truncations are learned. This copy counts once it has all log
    /// that any of them holds.
    /// </summary>
    /// <param name="generation">The generation of the configuration that those peers had stored.</param>
    /// <param name="epoch">The newest epoch that any peer obeys.</param>
    /// <param name="joined">
    /// For each peer, the highest end of its WAL, also beyond gaps, and the epoch of the newest truncation that it knows. If this copy
    /// knows a newer truncation, the peer's WAL counts only up to that.
    /// </param>
    /// <returns>True if this copy has joined now. A branch joins only in <see cref="IsJoined"/>.</returns>
    public bool Join(ulong generation, ulong epoch, IReadOnlyList<(ulong Held, ulong Epoch)> joined)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (generation != members.Generation || members.Joined || !members.IsNamed)
            {
                return members.Joined;
            }

            if (joined.Any(p => p.Epoch > shared.Core.Epochs.History.LastEpoch))
            {
                // A peer knows a truncation that this copy does not, so it is unknown how much of that peer's WAL counts.
                return false;
            }

            ulong target = joined.Max(p => Math.Min(p.Held, shared.Core.Epochs.History.Cut(p.Epoch)));
            var next = epoch > shared.Core.Epochs.Epoch ? shared.Core.Epochs with { Epoch = epoch } : shared.Core.Epochs;
            bool joins = context.Seat is null && shared.Core.Chain.Scl >= target && shared.File.PinsLearned;
            shared.Persist(shared.File.With(next) with { JoinTarget = target, Joined = joins });
            shared.Core.Adopt(next);
            members.HasTarget = members.JoinGeneration == generation;
            members.NotifyBranches();
            if (!joins)
            {
                context.Logger.Rejoining(context.Group, new Lsn(target));
            }

            return joins;
        }
    }

    /// <summary>
    /// Records that enough copies to overlap every past write quorum have reported their pins. A new disk then knows all pins that its
    /// predecessor may have taken.
    /// </summary>
    /// <param name="generation">The generation of the configuration that those copies had stored.</param>
    public void LearnedPins(ulong generation)
    {
        lock (shared.Changes)
        {
            if (!shared.File.PinsLearned && generation == members.Generation)
            {
                shared.Persist(shared.File with { PinsLearned = true });
            }
        }
    }

    private bool? TryJoinBranch(IBranchSeat seat)
    {
        ulong generation;
        using (shared.Changes.EnterScope())
        {
            lock (shared.Gate)
            {
                if (members.Joined || !members.IsNamed)
                {
                    return members.Joined;
                }

                generation = members.Generation;
                if (members.JoinGeneration != generation)
                {
                    shared.Persist(shared.File with { JoinTarget = 0, PinsLearned = false });
                    members.BeginJoin(generation);
                }

                if (!members.HasTarget || shared.Core.Chain.Scl < shared.File.JoinTarget || !shared.File.PinsLearned)
                {
                    return members.HasTarget ? false : null;
                }
            }
        }

        // This call takes the root's locks, which come first in the lock order, so it is made outside this ledger's.
        seat.Join(generation);
        context.Logger.Joined(context.Group, new Lsn(shared.Locked(() => shared.Core.Chain.Scl)));
        return members.HasJoined;
    }
}
