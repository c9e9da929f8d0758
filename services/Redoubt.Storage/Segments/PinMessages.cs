using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>What a segment answers to questions about pins.</summary>
internal static class PinMessages
{
    public static SyncPinsReply Answer(SegmentLedger ledger, SyncPinsRequest request)
    {
        var (reply, vote) = ledger.Members.Voting(() =>
        {
            bool hasJoined = ledger.Members.HasJoined;
            ulong floor = request.HorizonCanWait ? Math.Min(request.Horizon, ledger.Pins.PinsWantedFrom) : request.Horizon;
            ledger.Pins.Merge(request.Pins.Select(SnapshotPin.Of), floor);
            var index = ledger.PinIndex;
            var pins = index.Differing(request.Digest).Where(p => !request.SnapshotsOnly || !p.IsOfBranch());
            return new SyncPinsReply
            {
                Joined = hasJoined,
                Pins = { pins.Select(p => p.ToMessage()) },
                Digest = index.Digest.Bytes,
                NowUnixMs = ledger.Pins.NowUnixMs(),
                AbsentPartitions = ledger.Shards.Pages.Held.Absent,
                BranchBackups = true,
                BranchVersions = true,
                ArchivedBranches = true,
                HorizonWithheld = request.Horizon - floor,
            };
        });
        reply.Vote = vote;
        return reply;
    }

    public static Pin Answer(SegmentLedger ledger, PutPinRequest request)
    {
        var pin = SnapshotPin.Of(request.Pin);
        if (pin.Id == SnapshotPin.RehearsalId)
        {
            throw new ArgumentException("a pin needs an id");
        }

        var (reply, vote) = ledger.Members.Voting(() => BranchVotes.IsVoteOnly(pin, request.Segment?.Volume)
            ? ledger.Pins.VoteOnBranch(pin, request.Generation).ToMessage()
            : ledger.Pins.Put(request.Epoch, pin, request.Generation).ToMessage());
        reply.Vote = vote;
        reply.AbsentPartitions = ledger.Shards.Pages.Held.Absent;
        return reply;
    }

    /// <param name="ledger">Of the segment.</param>
    /// <param name="request">The question.</param>
    /// <param name="counters">Null: the group has none.</param>
    /// <exception cref="SegmentNotReadyException">The log up to there is not here any more, or not yet.</exception>
    public static LocateLsnReply Answer(SegmentLedger ledger, LocateLsnRequest request, CounterReads? counters)
    {
        var (located, vote) = ledger.Members.Voting(() => ledger.Chain.Locate(request.Epoch, request.Lsn));
        ulong end = located
            ?? throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"the WAL at {new Lsn(request.Lsn)} is not kept any more");
        byte[] control = request.Control ? counters?.At(request.Lsn, end) ?? [] : [];
        return new LocateLsnReply
        {
            GroupEnd = end,
            RecordEnd = ledger.Chain.RecordEndAt(request.Lsn),
            Oldest = Math.Max(ledger.Pins.OldestPinnable, counters?.Earliest() ?? 0),
            LogStart = ledger.Chain.LogStart,
            Vote = vote,
            Control = UnsafeByteOperations.UnsafeWrap(control),
            InsideUpgrade = counters?.AreInsideUpgrade(control, request.Lsn, end) == true,
        };
    }
}
