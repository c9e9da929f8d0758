using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Rollbacks;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Reports this copy's state, and what it needs from its peers.</summary>
internal sealed class LedgerStatus(
    SegmentContext context, LedgerState shared, LedgerDamage damage, LedgerMembership members, LedgerShards shards, LedgerStore store,
    LedgerArchive archive, LedgerAppends appends)
{
    private ulong? _endOfPeers;
    private bool _lags;

    /// <summary>True while there is a writer, or WAL to apply, or anything to repair.</summary>
    public bool HasWork => appends.HasWriter || HasBackgroundWork;

    /// <summary>As <see cref="HasWork"/>, but a writer does not count.</summary>
    public bool HasBackgroundWork => IsLogUnsettled || shards.HasPartitionWork || shards.IsRegainingPins;

    /// <summary>As <see cref="HasWork"/>, but shards to copy or delete do not count, because they may wait long for other copies.</summary>
    public bool HasLogWork => appends.HasWriter || IsLogUnsettled;

    /// <summary>In a branch: gossip or a pin has shown that a peer has WAL, truncations or a VDL that are not known here.</summary>
    public bool Lags
    {
        get => shared.Locked(() => _lags
            || (context.Seat is not null && shared.Writers.Count == 0
                && shared.File.Pins.Any(p => p.IsInForce() && p.GroupEnd > shared.Core.GroupVdl)));
        set => shared.Locked(() => _lags = value);
    }

    private bool IsLogUnsettled => shared.Locked(() => store.Applied < shared.Core.GroupVdl
        || NeedLocked() != PeerNeed.None || !appends.HasHeardOthers || _lags || (Failure ?? store.Repairing) is not null);

    private bool IsDivisible => context.Options.Shape is { Copies: PageLayouts.Copies, Groups: 1 };

    private string? Failure => members.OutOfService ?? appends.LogFailure ?? store.ApplyFailure;

    /// <summary>Returns the state once the SCL has reached a target, and null until then.</summary>
    /// <exception cref="EpochRefusedException">The caller's epoch is not obeyed any more.</exception>
    public SegmentState? StateAt(ulong epoch, ulong target)
    {
        lock (shared.Gate)
        {
            shared.Core.RequireWriter(epoch);
            return shared.Core.Chain.Scl >= target ? StateLocked() : null;
        }
    }

    /// <summary>In a branch: the state that its peers compare with their own.</summary>
    public BranchState Summary() => shared.Locked(() => new BranchState
    {
        Volume = shared.File.Volume,
        Epoch = shared.Core.Epochs.Epoch,
        TruncationEpoch = shared.Core.Epochs.History.LastEpoch,
        TruncatedAt = shared.Core.Epochs.History.Points is [.., var last] ? last.GroupEnd : 0,
        Scl = shared.Core.Chain.Scl,
        GroupVdl = shared.Core.GroupVdl,
        Pins = PinDigest.OfBranch(shared.File.Pins),
        PinsLost = (uint)(shared.PinIndex.InForce - shared.PinIndex.Held),
        LackingPins = { shared.PinIndex.Lacking.Select(pin => pin.Id) },
        ListsPins = true,
        AbsentPartitions = shards.Pages.Held.Absent,
        LogStart = shared.Core.Chain.Base,
        Sound = !shared.Core.LacksLog && shared.Log.Loss is null && !damage.Exists && NeedLocked() != PeerNeed.Pages,
    });

    public PeerNeed Need() => shared.Locked(NeedLocked);

    /// <summary>
    /// Notes that no peer's WAL goes beyond a position. Frames that wait here beyond a gap were then never acknowledged, and without a
    /// writer nothing will fill that gap.
    /// </summary>
    public void HearEndOfPeers(ulong scl) => shared.Locked(() => _endOfPeers = scl);

    /// <summary>Reports this copy's shards for the status. Returns null if the volume cannot be divided into shards.</summary>
    public ShardsReport? ReportShards() => !IsDivisible ? null : shared.Locked(() =>
    {
        var pages = shards.Pages;
        bool isIntact = (Failure ?? store.Repairing) is null && members.Joined && !shared.Core.LacksLog;
        var copies = Enumerable.Range(0, context.Options.Shape.Copies);
        return new ShardsReport(
            shards.Assigned.ShardNumbers(), pages.Held.ShardNumbers(),
            [.. Partitions.Shards.Select(shard => copies.Where(copy => members.Configuration.AssignedTo(copy).Covers(shard)).ToArray())])
        {
            IsIntact = isIntact,
            IsCopying = isIntact && !pages.Held.Covers(shards.Assigned)
                && !members.IsUnchecked && appends.HasHeardOthers && !appends.IsBehindForLong(),
            HasLeftovers = pages.HasLeftovers,
            Problem = pages.Held == shards.Assigned ? null : shards.PartitionProblem,
        };
    });

    internal SegmentState StateLocked()
    {
        var chain = shared.Core.Chain;
        var pages = shards.Pages;
        var state = new SegmentState
        {
            Segment = new SegmentId { Volume = shared.File.Volume, Group = (uint)context.Group },
            Copy = (uint)context.Options.Index,
            Epoch = shared.Core.Epochs.Epoch,
            Scl = chain.Scl,
            Held = chain.DurableEnd,
            Applied = store.Applied,
            Vdl = shared.Core.Vdl,
            GroupVdl = shared.Core.GroupVdl,
            ReadPoint = shared.Core.ReadPoint(store.Applied).At,
            LogStart = chain.Base,
            AbsentPartitions = pages.Held.Absent,
            Flushed = store.IsDamaged ? 0 : pages.Flushed,
            StoreDamaged = store.IsDamaged,
            Horizon = shared.File.Horizon,
            RecordEnd = chain.RecordEnd,
            LastStart = chain.RecordStart,
            Joined = members.CountsLocked,
            Writer = shared.File.Writer,
            PgVersion = (uint)shared.File.PgVersion,
            Copies = (uint)shared.File.Copies,
            WriteQuorum = (uint)shared.File.WriteQuorum,
            ReadQuorum = (uint)shared.File.ReadQuorum,
            Groups = (uint)shared.File.Groups,
            LogBytes = (ulong)shared.Log.Bytes,
            Pins = (uint)shared.PinIndex.InForce,
            PinsHeld = (uint)shared.PinIndex.Held,
            Archived = archive.Archived,
            Disk = members.DiskId,
            Configuration = members.Configuration,
            Vote = members.VoteLocked,
            Membership = members.Generation,
            WantedGeneration = members.WantedGeneration > members.Generation ? members.WantedGeneration : 0,
            ReplicasXmin = shared.Reads.ReplicasXmin,
        };
        DescribeRollbacks(state);
        state.Members.AddRange(shared.File.Members.Where(m => members.Joined || m.Copy != context.Options.Index)
            .Select(static m => new Member { Copy = (uint)m.Copy, Epoch = m.Epoch, Id = m.Id }));
        state.Truncations.AddRange(shared.HistoryLocked());
        state.ArchiveTokens.AddRange(archive.Tokens.Select(static token => token.ToMessage()));
        (state.State, state.Message) = (Failure, store.Repairing, members.Joined) switch
        {
            ({ } failure, _, _) => (SegmentStates.Failed, failure),
            (_, { } repair, _) => (SegmentStates.Repairing, repair),
            (_, _, false) => (SegmentStates.Repairing, members.JoiningMessage),
            _ when shared.Core.LacksLog => (SegmentStates.Repairing, members.LackingMessage),
            _ when !pages.Held.Covers(shards.Assigned) =>
                (SegmentStates.Repairing, shards.PartitionProblem ?? $"copies {shards.Assigned - pages.Held}"),
            _ when members.IsUnchecked => (SegmentStates.Behind, RollbackMessages.Unchecked),
            _ when !appends.HasHeardOthers => (SegmentStates.Behind, "just started: its peers' positions are not known yet"),
            _ when appends.IsBehindForLong() => (SegmentStates.Behind,
                $"complete to {new Lsn(chain.Scl)}, the group's WAL reaches {new Lsn(Math.Max(shared.Core.GroupVdl, chain.DurableEnd))}"),
            _ => (SegmentStates.Complete, ""),
        };
        return state;
    }

    private void DescribeRollbacks(SegmentState state)
    {
        state.AwaitsAll = appends.WrittenUnder < members.Configuration?.Restored && shared.Witness.IsJustRestored;
        state.Abandoned = context.Seat?.Root.Members.IsAbandoned ?? members.IsAbandoned;
        if (shared.OwnWitness is not null)
        {
            state.History = shared.OwnWitness.History;
            state.Seen.AddRange(shared.OwnWitness.Seen);
            state.Unchecked = members.IsUnchecked;
            state.FormerMember = shared.IsFormerMember;
            state.Rollback = RollbackMessages.Describe(shared.Memory, context.Options.Name, shared.IsFormerMember, context.Time);
        }
    }

    private PeerNeed NeedLocked()
    {
        if (store.IsDamaged || store.Applied < shared.Core.Chain.Base)
        {
            return PeerNeed.Pages;
        }

        if (!members.Joined || damage.Exists || shared.Core.LacksLog)
        {
            return PeerNeed.LogAtOnce;
        }

        bool hasAllThereIs = shared.Writers.Count == 0 && shared.Core.Chain.Scl == _endOfPeers && _endOfPeers >= shared.Core.GroupVdl;
        return shared.Core.IsBehind && !hasAllThereIs ? PeerNeed.Log : PeerNeed.None;
    }
}
