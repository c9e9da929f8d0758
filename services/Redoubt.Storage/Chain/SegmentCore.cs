using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Chain;

/// <summary>
/// The safety rules of one segment in one place: epochs, truncations, the chain, and what may be acknowledged, applied and read.
/// Pure and single-threaded: the caller makes things durable first, then tells. The simulator of the tests runs this very class.
/// </summary>
/// <param name="readMarks">Reads a stored frame's entries again; null: it does not read back.</param>
public sealed class SegmentCore(Func<LogAddress, EntryMark[]?> readMarks)
{
    /// <summary>No record of PostgreSQL ends below; entries there are of an import.</summary>
    public const ulong FirstRecordLsn = 0x1000000;

    /// <summary>What is persisted about writers.</summary>
    public EpochState Epochs { get; private set; } = EpochState.Blank;

    /// <summary>
    /// True for a branch: the writer of the epoch obeyed may have died before it truncated, and no other may ever come. Peers then bring
    /// it up to date all the same, in ways that keep true what that recovery was told (docs/decisions/0143).
    /// </summary>
    /// <remarks>So is a disk that joins: that recovery may lack its quorum until this disk has caught up.</remarks>
    public bool MayStayUnsettled { get => field || (Epochs is { Epoch: > 0, IsSettled: false } && IsJoining()); init; }

    /// <summary>Whether a configuration names this disk, which does not vote yet.</summary>
    public Func<bool> IsJoining { get; init; } = static () => false;

    public SegmentChain Chain { get; } = new(readMarks);

    /// <summary>Highest volume durable LSN heard of from a writer whose epoch is obeyed.</summary>
    public ulong Vdl { get; private set; }

    /// <summary>End of this group's last entry at or below <see cref="Vdl"/>; the two move together.</summary>
    public ulong GroupVdl { get; private set; }

    /// <summary>Highest SCL that this copy has reached and no truncation has cut: it may have acknowledged log up to here.</summary>
    public ulong Promised { get; private set; }

    /// <summary>True when log that this copy may have acknowledged is damaged or gone. Until it is here again, or a truncation says that it never happened,
    /// what this copy says of its log must not count: a quorum with it might miss what was acknowledged.</summary>
    public bool LacksLog => Chain.Scl < Promised;

    /// <summary>End of the last record that may be applied.</summary>
    public ulong ApplyLimit => Math.Min(Vdl, Chain.RecordEnd);

    /// <summary>True when log that others have is missing here.</summary>
    public bool IsBehind => Chain.WaitingCount > 0 || Chain.Scl < GroupVdl || LacksLog;

    /// <summary>Starts from what was persisted; frames found on disk are offered with <see cref="Recover"/> afterwards.</summary>
    public void Load(EpochState epochs, ulong baseEnd, ulong baseStart, GroupPosition durable)
    {
        Epochs = epochs;
        (Vdl, GroupVdl) = (durable.At, durable.GroupEnd);
        Chain.Reset(baseEnd, baseStart, epochs.History);
        Promised = baseEnd;
    }

    /// <summary>A frame found on this segment's own disk at start.</summary>
    public ChainOffer Recover(ulong epoch, ulong from, ReadOnlySpan<EntryMark> marks, LogAddress at) => Chain.Offer(epoch, from, marks, at);

    /// <summary>All frames found at start were offered: what was promised before.</summary>
    /// <param name="marks">SCLs that were reached, each with the epoch of the newest truncation known then.</param>
    /// <param name="damaged">True when there is damage: any entry beyond it may have been part of the chain.</param>
    public void Recovered(IEnumerable<(ulong Scl, ulong Epoch)> marks, bool damaged)
    {
        Promised = Math.Max(Chain.Scl, damaged ? Chain.DurableEnd : 0);
        foreach (var (scl, epoch) in marks)
        {
            Promised = Math.Max(Promised, Math.Min(scl, Epochs.History.Cut(epoch)));
        }
    }

    /// <summary>Takes a new epoch state into effect, which the caller has persisted.</summary>
    /// <returns>False when a truncation that is new here voids a whole unfinished import: the caller empties log and page store.</returns>
    public bool Adopt(EpochState next)
    {
        if (ReferenceEquals(next.History, Epochs.History))
        {
            Epochs = next;
            return true;
        }

        if (next.History.Limit(Epochs.History.LastEpoch) < Math.Max(Vdl, Chain.Base))
        {
            Vdl = GroupVdl = Promised = 0;
            Chain.Reset(0, 0, next.History);
            Epochs = next;
            return false;
        }

        Chain.Rewrite(next.History);
        Promised = Math.Max(Math.Min(Promised, next.History.Cut(Epochs.History.LastEpoch)), Chain.Scl);
        Epochs = next;
        return true;
    }

    /// <summary>The log begins behind pages that were copied: frames that waited for what is in them count, and may be acknowledged from now on.</summary>
    public void Rebase(ulong at)
    {
        Chain.Rebase(at, 0);
        Promised = Math.Max(Promised, Chain.Scl);
    }

    /// <summary>Refuses a truncation that would lose what a writer called durable.</summary>
    /// <param name="point">The truncation.</param>
    /// <param name="applied">What the page store holds.</param>
    /// <exception cref="ChainException">It lies below the VDL and real records would be lost.</exception>
    public void CheckTruncation(TruncationPoint point, ulong applied)
    {
        ulong promised = Math.Max(Math.Max(Vdl, applied), Chain.Base);
        if (point.Above < promised && promised >= FirstRecordLsn)
        {
            throw new ChainException(
                $"truncation above {new Lsn(point.Above)} of epoch {point.Epoch} would lose WAL that is durable up to {new Lsn(promised)}");
        }

        if (point.GroupEnd > point.Above)
        {
            throw new ChainException($"truncation above {new Lsn(point.Above)} names a later group end {new Lsn(point.GroupEnd)}");
        }
    }

    /// <summary>Throws unless a writer of this epoch may append, or be told that something is durable.</summary>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed: the writer is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">Its truncation has not come.</exception>
    public void RequireWriter(ulong epoch)
    {
        if (epoch < Epochs.Epoch)
        {
            throw new EpochRefusedException(Epochs.Epoch, $"epoch {epoch} is fenced: the current epoch is {Epochs.Epoch}");
        }

        if (epoch > Epochs.Epoch || !Epochs.IsSettled)
        {
            throw new SegmentNotReadyException(NotReadyReason.Unsettled,
                $"the segment is at epoch {Epochs.Epoch} and knows truncations up to epoch {Epochs.History.LastEpoch}: epoch {epoch} must send Truncate first");
        }
    }

    /// <summary>A writer's frame, durable at <paramref name="at"/>. What is then at or below SCL may be acknowledged to it.</summary>
    /// <param name="writer">Epoch of the stream it came on.</param>
    /// <exception cref="EpochRefusedException">The writer was fenced meanwhile.</exception>
    /// <exception cref="ChainException">The frame contradicts the chain or names a later epoch than its writer has.</exception>
    public ChainOffer OfferFromWriter(ulong writer, ulong epoch, ulong from, ReadOnlySpan<EntryMark> marks, LogAddress at)
    {
        RequireWriter(writer);
        if (epoch > writer)
        {
            throw new ChainException($"a writer of epoch {writer} sent a frame of epoch {epoch}");
        }

        return Take(epoch, from, marks, at);
    }

    /// <summary>A peer's frame, durable at <paramref name="at"/>.</summary>
    /// <returns>Null when it cannot be judged now: the truncation of its epoch, or of the epoch obeyed, is unknown here.</returns>
    public ChainOffer? OfferFromPeer(ulong epoch, ulong from, ReadOnlySpan<EntryMark> marks, LogAddress at) =>
        CanTakeFromPeer(epoch) ? Take(epoch, from, marks, at) : null;

    /// <summary>True when a peer's entries of this epoch can be told from void ones.</summary>
    public bool CanTakeFromPeer(ulong epoch) => (Epochs.IsSettled || MayStayUnsettled) && epoch <= Epochs.History.LastEpoch;

    /// <summary>The state after a peer told its history; null when that changes nothing.</summary>
    /// <param name="peers">Its truncations.</param>
    /// <param name="peersVdl">Its VDL. Truncations below were on a write quorum, so every later recovery knows them.</param>
    /// <param name="isAwaited">A recovery may still rely on what this copy told it.</param>
    public EpochState? Learn(TruncationHistory peers, ulong peersVdl, bool isAwaited)
    {
        var next = Epochs.Learn(peers);
        if (next is not null || !MayStayUnsettled)
        {
            return next;
        }

        ulong known = Epochs.History.LastEpoch, last = peers.Points.LastOrDefault(p => p.Above < peersVdl).Epoch;
        var certain = new TruncationHistory(peers.Points.Where(p => p.Epoch <= last));
        bool cutsMore = peers.Cut(known) < Math.Min(certain.Cut(known), Math.Max(Chain.DurableEnd, Promised));
        var taken = isAwaited && cutsMore ? certain : peers;
        return taken.LastEpoch > known ? Epochs with { History = taken } : null;
    }

    /// <summary>A peer says what is durable, in whatever epoch. It is believed once every truncation below is known here.</summary>
    public void HearDurable(IEnumerable<TruncationPoint> truncations, ulong vdl, ulong groupVdl)
    {
        if (vdl > Vdl && truncations.All(t => t.Above >= vdl || t.Epoch <= Epochs.History.LastEpoch))
        {
            Vdl = vdl;
            GroupVdl = Math.Max(GroupVdl, Math.Min(groupVdl, vdl));
        }
    }

    /// <summary>A writer of the epoch obeyed says what is durable, or a peer that has it from there.</summary>
    public void HearVdl(ulong epoch, ulong vdl, ulong groupVdl)
    {
        if (epoch == Epochs.Epoch && Epochs.IsSettled && vdl > Vdl)
        {
            Vdl = vdl;
            GroupVdl = Math.Max(GroupVdl, Math.Min(groupVdl, vdl));
        }
    }

    /// <summary>Where pages can be read that are made from the log up to <paramref name="applied"/>: at the VDL when nothing below it is left to apply,
    /// however long ago the group's last entry was.</summary>
    public GroupPosition ReadPoint(ulong applied) => GroupPosition.Readable(applied, new GroupPosition(Vdl, GroupVdl));

    /// <summary>Throws unless pages may be served to a compute of this epoch that needs the log up to <paramref name="completeAt"/>.</summary>
    /// <exception cref="EpochRefusedException">The compute is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">The segment's epoch is older, its truncation unknown, or its log incomplete.</exception>
    public void RequireReadable(ulong epoch, ulong completeAt)
    {
        RequireWriter(epoch);
        if (Chain.Scl < completeAt)
        {
            throw new SegmentNotReadyException(NotReadyReason.Incomplete,
                $"the segment is complete to {new Lsn(Chain.Scl)}, the read needs {new Lsn(completeAt)}");
        }
    }

    private ChainOffer Take(ulong epoch, ulong from, ReadOnlySpan<EntryMark> marks, LogAddress at)
    {
        var outcome = Chain.Offer(epoch, from, marks, at);
        Promised = Math.Max(Promised, Chain.Scl);
        return outcome;
    }
}
