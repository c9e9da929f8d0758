using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>The commit path: admits writers, adds durable frames to the chain, and learns the VDL from writers and peers.</summary>
internal sealed class LedgerAppends(
    SegmentContext context, LedgerState shared, LedgerDamage damage, LedgerMembership members, LedgerStore store)
{
    private const ulong FarBehindBytes = 1 << 20;
    private const long LongBehindMs = 300;
    private long _sclMovedAt;

    public bool HasWriter => shared.Locked(() => shared.Writers.Count > 0);

    internal string? LogFailure { get; private set; }

    internal bool HasHeardOthers { get; private set; } = !shared.HasPeers || context.Seat is not null;

    /// <summary>The generation under which a writer last opened a stream.</summary>
    internal ulong WrittenUnder { get; private set; }

    /// <summary>Admits a writer's stream.</summary>
    /// <exception cref="EpochRefusedException">The writer is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">
    /// The writer has not sent its truncation, or this copy has not joined, so that the epoch which it obeys may be a fenced one.
    /// </exception>
    /// <exception cref="GenerationRefusedException">This copy's vote has changed since the writer's greeting.</exception>
    public void Enter(ILogWriter writer, Vote? greeted = null)
    {
        lock (shared.Gate)
        {
            members.RequireInService();
            shared.Core.RequireWriter(writer.Epoch);
            if (!members.Votes)
            {
                throw members.DoesNotCount();
            }

            if (greeted is not null && !greeted.Equals(members.VoteLocked))
            {
                throw new GenerationRefusedException($"{context.Name} votes as {members.VoteLocked}, the writer has greeted {greeted}");
            }

            shared.Writers.ForEach(w => w.IsReplaced = true);
            shared.Writers.Add(writer);
            WrittenUnder = members.Generation;
            if (greeted is not null)
            {
                shared.Greeted.Add(writer);
            }

            writer.Wake();
        }
    }

    public void Leave(ILogWriter writer)
    {
        lock (shared.Gate)
        {
            shared.Writers.Remove(writer);
            shared.Greeted.Remove(writer);
        }
    }

    /// <summary>Breaks all writers' streams, for a drill or because the process stops.</summary>
    public void DropWriters()
    {
        lock (shared.Gate)
        {
            foreach (var writer in shared.Writers)
            {
                writer.Fail(new ObjectDisposedException(context.Options.Name));
            }
        }
    }

    /// <summary>Takes the durable position and the horizon that a writer's batch carries.</summary>
    public void Hear(ILogWriter writer, ulong vdl, ulong groupVdl, ulong gcHorizon)
    {
        bool kick, isNews;
        lock (shared.Gate)
        {
            isNews = vdl > shared.Core.Vdl;
            shared.Core.HearVdl(writer.Epoch, vdl, groupVdl);
            HasHeardOthers = true;
            if (writer.Epoch == shared.Core.Epochs.Epoch && shared.Core.Epochs.IsSettled && gcHorizon <= Math.Max(shared.Core.Vdl, 1))
            {
                shared.Reads.Hear(gcHorizon);
            }

            kick = shared.Core.ApplyLimit > store.ApplyPosition;
        }

        if (context.Budget.IsQuiet && (isNews || context.Budget.MustFreeSpace))
        {
            context.Budget.Wake();
        }

        if (kick)
        {
            shared.Kick();
        }
    }

    /// <summary>Takes a position that a write quorum is known to have, when no writer is left to report it.</summary>
    public void HearDurable(ulong epoch, GroupPosition position)
    {
        lock (shared.Gate)
        {
            shared.Core.HearVdl(epoch, position.At, position.GroupEnd);
        }

        shared.PeersWanted.Set();
        shared.Kick();
    }

    /// <summary>Takes the durable position from a peer's state; null: the peer is reachable but has no state.</summary>
    public void HearFromPeer(SegmentState? state)
    {
        lock (shared.Gate)
        {
            HasHeardOthers = true;

            // A VDL is taken only with the group's own end. Without that, it would suggest that nothing is missing here.
            if (state is { GroupVdl: not 0 } && shared.Core.MayStayUnsettled)
            {
                shared.Core.HearDurable(
                    state.Truncations.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)), state.Vdl, state.GroupVdl);
            }
            else if (state is { GroupVdl: not 0 } && state.Truncations.Any(t => t.Epoch == state.Epoch))
            {
                shared.Core.HearVdl(state.Epoch, state.Vdl, state.GroupVdl);
            }
        }

        shared.Kick();
    }

    /// <summary>Returns the values for an acknowledgement. A fenced writer gets only the newer epoch, and no position.</summary>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Generation) Position(ILogWriter writer)
    {
        lock (shared.Gate)
        {
            return shared.Core.Epochs.Epoch > writer.Epoch
                ? (shared.Core.Epochs.Epoch, 0, 0, members.Generation)
                : (shared.Core.Epochs.Epoch, shared.Core.Chain.Scl, store.Applied, members.Generation);
        }
    }

    public void Append(IReadOnlyList<PendingAppend> frames)
    {
        lock (shared.Gate)
        {
            ulong before = shared.Core.Chain.Scl;
            foreach (var frame in frames)
            {
                Accept(frame);
            }

            if (shared.Core.Chain.Scl != before)
            {
                _sclMovedAt = Environment.TickCount64;
            }

            shared.Witness.NoteWrite();
            shared.WakeWriters();
        }

        foreach (var frame in frames)
        {
            context.Metrics.Acked(Stopwatch.GetElapsedTime(frame.ArrivedAt));
            if (frame.Refusal is ChainException)
            {
                damage.Erase(frame.At);
            }
        }

        if (context.Budget.IsQuiet)
        {
            context.Budget.Wake();
        }

        shared.Kick();
    }

    public void Failing(Exception? error)
    {
        lock (shared.Gate)
        {
            if (error is not null && LogFailure is null)
            {
                context.Logger.LogFailing(context.Group, error.Message);
            }
            else if (error is null)
            {
                context.Logger.LogWorking(context.Group);
            }

            LogFailure = error switch
            {
                null => null,
                _ when context.Space.Room is { State: DiskState.Full } room => room.Message,
                _ => "the log cannot be written: " + error.Message,
            };
        }
    }

    /// <summary>Persists a closing branch's VDL, which no writer may ever report again, and how far its log is promised to reach.</summary>
    public void KeepVdl()
    {
        using var change = shared.Changes.EnterScope();
        if (shared.Locked(() => shared.Core.Vdl != shared.File.Vdl || shared.PromisedLocked != shared.File.Promised))
        {
            shared.Persist(shared.File);
        }
    }

    /// <summary>Under load a copy is often briefly behind the quorum, which is not worth reporting.</summary>
    internal bool IsBehindForLong() => shared.Core.IsBehind
        && (shared.Core.GroupVdl > shared.Core.Chain.Scl + FarBehindBytes || Environment.TickCount64 - _sclMovedAt > LongBehindMs);

    private void Accept(PendingAppend frame)
    {
        var writer = frame.Writer;
        try
        {
            var outcome = writer is null
                ? shared.Core.OfferFromPeer(frame.Epoch, frame.From, frame.Marks, frame.At)
                : shared.Core.OfferFromWriter(writer.Epoch, frame.Epoch, frame.From, frame.Marks, frame.At);
            if (outcome == ChainOffer.OtherEpoch)
            {
                SameEntries.Require(shared.Core.Chain, shared.Log, frame);
            }
        }
        catch (EpochRefusedException e)
        {
            if (writer is { IsFenced: false })
            {
                writer.IsFenced = true;
                context.Metrics.Fenced();
                context.Logger.Fenced(context.Group, writer.Epoch, e.Current);
            }
        }
        catch (Exception e) when (e is ChainException or SegmentNotReadyException)
        {
            context.Logger.Contradiction(context.Group, frame.Epoch, e.Message);
            frame.Refusal = e;
            writer?.Fail(e);
        }
    }
}
