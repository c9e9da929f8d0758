using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// Grants epochs and records truncations. Both are stored inside the gate, so no acknowledgement comes between a decision and its effect.
/// </summary>
internal sealed class LedgerEpochs(
    SegmentContext context, LedgerState shared, LedgerMembership members, LedgerStore store, LedgerStatus status)
{
    private readonly EndedEpochs _ended = new();

    public ulong TruncationEpoch => shared.Locked(() => shared.Core.Epochs.History.LastEpoch);

    /// <summary>The truncations, which say where each earlier epoch has ended.</summary>
    public TruncationHistory Truncations => shared.Locked(() => shared.Core.Epochs.History);

    /// <summary>True when this copy has the truncation of the epoch that it obeys.</summary>
    public bool IsSettled => shared.Locked(() => shared.Core.Epochs.IsSettled);

    /// <exception cref="EpochRefusedException">Not higher than every epoch before.</exception>
    /// <exception cref="ShapeMismatchException">The volume was made otherwise.</exception>
    /// <exception cref="SegmentNotReadyException">This disk is a learner.</exception>
    /// <exception cref="GenerationRefusedException">The writer has another configuration.</exception>
    public SegmentState Grant(ulong epoch, string writer, ulong generation = 0)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            members.RequireGeneration(generation);
            if (!members.Votes)
            {
                throw members.DoesNotCount();
            }

            EpochState next;
            try
            {
                next = shared.Core.Epochs.Grant(epoch);
            }
            catch (EpochRefusedException e)
            {
                context.Metrics.Fenced();
                context.Logger.EpochRefused(context.Group, epoch, writer, e.Current);
                throw;
            }

            shared.Persist(shared.File.Fix((int)context.Options.PgVersion, context.Options.Shape).With(next) with { Writer = writer });
            shared.Core.Adopt(next);
            shared.WakeWriters();
            context.Logger.EpochGranted(context.Group, epoch, writer, new Lsn(shared.Core.Chain.Scl));
            return status.StateLocked();
        }
    }

    /// <summary>Records a truncation, durably.</summary>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="ChainException">It would lose what is durable, or the epoch truncated elsewhere before.</exception>
    /// <exception cref="GenerationRefusedException">The writer has another configuration.</exception>
    public SegmentState Truncate(TruncationPoint point, IEnumerable<TruncationPoint> earlier, ulong generation = 0)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            members.RequireGeneration(generation);
            if (!shared.File.HasShape)
            {
                throw new SegmentNotReadyException(
                    NotReadyReason.Joining, $"no epoch was opened here yet, truncation of {point.Epoch} comes too early");
            }

            var next = shared.Core.Epochs.Truncate(point, earlier.Where(p => !_ended.IsRedundant(p)));
            if (!ReferenceEquals(next, shared.Core.Epochs))
            {
                CheckTruncations(next);
                ulong before = shared.Core.Chain.Scl;
                Take(next);
                context.Logger.Truncated(
                    context.Group, point.Epoch, new Lsn(point.Above), new Lsn(point.GroupEnd),
                    new Lsn(before), new Lsn(shared.Core.Chain.Scl));
                shared.WakeWriters();
            }

            return status.StateLocked();
        }
    }

    /// <summary>The vote under which a writer's epoch is still obeyed; null: it is not, or this copy counts in no quorum.</summary>
    /// <remarks>
    /// It takes no lock, because the gate's holder may wait for the disk for longer than a lease lasts. None is needed: epochs and
    /// generations only grow, and a new one takes effect before it is announced.
    /// </remarks>
    public Vote? ConfirmEpoch(ulong epoch) =>
        shared.Core.Epochs is { IsSettled: true } epochs && epochs.Epoch == epoch && members.CountsLocked ? members.VoteLocked : null;

    /// <summary>
    /// Notes that a writer has stopped for good. One that ran for less than its horizon's age has never moved the horizon.
    /// </summary>
    public void EndEpoch(EndEpochRequest request)
    {
        lock (shared.Gate)
        {
            if (request.Epoch > shared.Core.Epochs.Epoch)
            {
                return;
            }

            _ended.Add(request.Epoch, request.End);
            if (request.Vdl >= SegmentCore.FirstRecordLsn && request.Vdl <= shared.Core.Vdl)
            {
                shared.Reads.HearLater(request.Vdl, TimeSpan.FromMilliseconds(request.HorizonAgeMs));
            }
        }
    }

    /// <summary>Takes over a peer's truncations when they are newer.</summary>
    /// <param name="vdl">The peer's VDL, or 0 if it is unknown.</param>
    public void Learn(IReadOnlyList<Truncation> truncations, string peer, ulong vdl = 0)
    {
        var history = new TruncationHistory(truncations.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)));
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (shared.Core.Learn(history, vdl, isAwaited: members.Joined || !members.IsNamed) is not { } next)
            {
                return;
            }

            CheckTruncations(next);
            ulong before = shared.Core.Chain.Scl;
            Take(next);
            context.Logger.HistoryLearned(context.Group, next.Epoch, peer, new Lsn(before), new Lsn(shared.Core.Chain.Scl));
            shared.WakeWriters();
        }
    }

    /// <summary>Checks each new truncation. An older one below the VDL would look like a voided import, and empty this copy.</summary>
    /// <exception cref="ChainException">One would lose log that is durable.</exception>
    private void CheckTruncations(EpochState next)
    {
        foreach (var point in next.History.Points.Where(p => p.Epoch > shared.Core.Epochs.History.LastEpoch))
        {
            shared.Core.CheckTruncation(point, store.Applied);
        }
    }

    /// <summary>Persists an epoch state, then applies it. If it voids an unfinished import, the page store is discarded.</summary>
    private void Take(EpochState next)
    {
        // All truncations that are new here: a copy that was away may have missed the one that voided an import.
        bool emptied = next.History.Limit(shared.Core.Epochs.History.LastEpoch) < store.Applied;
        shared.Persist(shared.File.With(next) with
        {
            BaseEnd = emptied ? 0 : shared.File.BaseEnd,
            BaseStart = emptied ? 0 : shared.File.BaseStart,

            // In the same write: after a crash between two, the voided pages would count beside the history that voids them.
            StoreGeneration = emptied ? store.NextGeneration() : shared.File.StoreGeneration,
            JoinTarget = Math.Min(shared.File.JoinTarget, next.History.Cut(shared.Core.Epochs.History.LastEpoch)),
        });
        if (emptied)
        {
            store.ForgetApplied();
        }

        if (!shared.Core.Adopt(next) || emptied)
        {
            context.Logger.ImportReset(context.Group);
            store.BeginNewStore();
        }
    }
}
