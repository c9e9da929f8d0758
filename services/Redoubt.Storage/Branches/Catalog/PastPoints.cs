using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Finds an LSN or a time in a volume's past, and the pins from which a branch can begin there.</summary>
internal sealed class PastPoints(string volume, VolumeShape shape, SnapshotMaker snapshots, ParentLog log, TimeProvider time)
{
    private const ulong WalPage = 8192;
    private const ulong LongPageHeader = 40;

    /// <summary>How long to wait for a requested LSN, because PostgreSQL reports positions that are not durable yet.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LogTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The copies that answer last may be those that reach furthest back.</summary>
    private static readonly TimeSpan StragglerWait = TimeSpan.FromMilliseconds(250);

    /// <summary>True when the copies keep summaries of the volume's WAL, in which a time is found without reading the WAL.</summary>
    public bool HasSummaries { get; init; }

    /// <summary>Finds points in the archive. It is null if the volume has no archive from which a branch can start.</summary>
    public ArchivedPoints? Archived { get; init; }

    /// <summary>The point that has all records which end at or below an LSN.</summary>
    /// <exception cref="SnapshotException">It is in the future or too far back, or too few copies answer.</exception>
    public async Task<BranchPoint> AtLsnAsync(ulong lsn, CancellationToken cancellation)
    {
        BranchLimits.Require(lsn > SegmentCore.FirstRecordLsn, $"the cluster did not exist yet at {new Lsn(lsn)}");
        for (long begun = time.GetTimestamp(); ;)
        {
            var reach = await ReachAsync(cancellation).ConfigureAwait(false);

            // If the WAL ends at a page boundary, PostgreSQL reports the position after the next page's header as the current one.
            if (lsn <= reach.End + (reach.End % WalPage == 0 ? LongPageHeader : 0))
            {
                return await AtAsync(reach, Math.Min(lsn, reach.End), new Lsn(lsn).ToString(), cancellation).ConfigureAwait(false);
            }

            BranchLimits.Require(
                time.GetElapsedTime(begun) < FlushTimeout, $"there is no {new Lsn(lsn)} yet: the WAL ends at {new Lsn(reach.End)}");
            await Pause.ForAsync(RetryDelay, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Finds the point after the last transaction that ended at or before a past time (<see cref="TimeSearch"/>).</summary>
    /// <param name="entry">The volume's catalog entry, or null for the root.</param>
    /// <exception cref="SnapshotException">It is too far back, or too few copies answer.</exception>
    public async Task<BranchPoint> AtTimeAsync(DateTimeOffset target, SnapshotPin? entry, CancellationToken cancellation)
    {
        var reach = await ReachAsync(cancellation).ConfigureAwait(false);
        var (search, from) = await SearchAsync(reach, target, reach.Earliest, cancellation).ConfigureAwait(false);
        if (!search.Point.IsValid)
        {
            // On a quiet cluster only older WAL tells whether the oldest versions are still those of that time.
            (search, from) = await SearchAsync(reach, target, 0, cancellation).ConfigureAwait(false);
        }

        ulong point = search.Point.Value;
        if (point == 0 && entry is { Branch.At: var origin } && from <= origin)
        {
            // The search covered the branch's whole WAL and found no transaction before the target, so the point is the branch's start.
            var created = DateTimeOffset.FromUnixTimeMilliseconds(entry.CreatedUnixMs);
            if (target < created)
            {
                ulong earliest = Math.Max(origin, reach.Earliest);
                throw new SnapshotException(
                    Refusal.Horizon,
                    $"branch '{CatalogView.NameOf(entry)}' was made at {created:u}, and the earliest point for a branch is "
                    + $"{new Lsn(earliest)}; for {target:u}, branch from its parent")
                {
                    Earliest = earliest,
                };
            }

            point = origin;
        }
        else if (point == 0 && search.Next is null && from < SegmentCore.FirstRecordLsn)
        {
            point = reach.End;
        }

        if (point == 0)
        {
            // A cluster that has all of its WAL begins with its first commit.
            var named = reach.Earliest > SegmentCore.FirstRecordLsn ? reach : reach with { Earliest = search.Next?.End.Value ?? reach.End };
            ulong archived = await ArchivedAsync(named, target, cancellation).ConfigureAwait(false);
            return await AtAsync(reach, archived, $"{target:u}", cancellation).ConfigureAwait(false);
        }

        // A point that is too old to pin can move up to the earliest pinnable LSN, if no transaction ends between the two.
        bool isEarliestSame = point < reach.Earliest && !(search.Next?.End.Value <= reach.Earliest);
        return await AtAsync(reach, isEarliestSame ? reach.Earliest : point, $"{target:u}", cancellation).ConfigureAwait(false);
    }

    private static SnapshotException TooFew(string? problem) =>
        new(Refusal.NoQuorum, $"too few copies have the WAL there ({problem ?? "it is being removed"}); try again");

    /// <summary>The earliest point counts as proved only if no archive may have an earlier one.</summary>
    private static SnapshotException TooFarBack(ulong earliest, string wanted, string why, bool isProved) => new(
        Refusal.Horizon,
        $"storage does not reach back to {wanted} ({why}): {(isProved ? "" : "without the archive, ")}"
        + $"the earliest point for a branch is {new Lsn(earliest)}, or a snapshot; "
        + (isProved ? "for an earlier one, `restore` a cluster from an archive" : "`archive check` shows what the archive has"))
    {
        Earliest = isProved ? earliest : null,
    };

    private static SnapshotException TooFarBack(Reach reach, string wanted, Exception why) => why is BeforeArchiveException before
        ? TooFarBack(Math.Min(reach.Earliest, before.Earliest), wanted, why.Message, isProved: true)
        : TooFarBack(reach.Earliest, wanted, why.Message, isProved: false);

    private static bool IsOfArchive(Exception e) => e is BeforeArchiveException or ArchiveException or ObjectStoreException;

    private async Task<ulong> ArchivedAsync(Reach reach, DateTimeOffset target, CancellationToken cancellation)
    {
        try
        {
            return Archived is not null
                ? await Archived.LsnOfAsync(target, cancellation).ConfigureAwait(false)
                : throw TooFarBack(reach.Earliest, $"{target:u}", "the WAL that it keeps has no commit from before", isProved: true);
        }
        catch (Exception e) when (IsOfArchive(e))
        {
            throw TooFarBack(reach, $"{target:u}", e);
        }
    }

    private async Task<BranchPoint> AtAsync(Reach reach, ulong lsn, string wanted, CancellationToken cancellation)
    {
        if (lsn >= reach.Earliest)
        {
            // The earliest point is a record's end, which a group's WAL may begin behind.
            var located = await LocateAsync(reach.Epoch, lsn, QuorumKind.Read, cancellation).ConfigureAwait(false);
            ulong at = Math.Max(reach.Earliest, located.Values.Max(v => v.Value.RecordEnd));
            BranchLimits.Require(at > SegmentCore.FirstRecordLsn, $"the cluster did not exist yet at {wanted}");
            var pins = await snapshots.LocateAsync(reach.Epoch, at, new Pin(), cancellation).ConfigureAwait(false);
            return new BranchPoint(at, reach.Epoch, pins ?? throw TooFew(null));
        }

        return await BeforeHorizonAsync(reach, lsn, wanted, cancellation).ConfigureAwait(false);
    }

    /// <summary>The newest pin or base backup at or below an LSN, whichever is cheaper and has the WAL from there.</summary>
    private async Task<BranchPoint> BeforeHorizonAsync(Reach reach, ulong lsn, string wanted, CancellationToken cancellation)
    {
        var known = await snapshots.KnownAsync(cancellation, withBranches: true).ConfigureAwait(false);
        string why = "no snapshot or branch is that old";
        if (known.InForce(shape).Where(p => p.At <= lsn && IsUsable(known, p)).MaxBy(p => p.At) is { } below)
        {
            try
            {
                return (Archived is null ? null : await Archived.CheaperThanPinAsync(below.At, lsn, cancellation).ConfigureAwait(false))
                    ?? await AfterPinAsync(known, below, lsn, cancellation).ConfigureAwait(false);
            }
            catch (WalGoneException e)
            {
                why = e.Message;
            }
        }

        try
        {
            return Archived is not null
                ? await Archived.AtLsnAsync(lsn, cancellation).ConfigureAwait(false)
                : throw TooFarBack(reach.Earliest, wanted, why, isProved: true);
        }
        catch (Exception e) when (IsOfArchive(e))
        {
            throw TooFarBack(reach, wanted, e);
        }
    }

    private async Task<BranchPoint> AfterPinAsync(KnownPins known, Pin below, ulong lsn, CancellationToken cancellation)
    {
        var (epoch, pins) = await snapshots.PinsOfAsync(known, below, new Pin(), cancellation).ConfigureAwait(false);
        if (below.At == lsn)
        {
            return new BranchPoint(lsn, epoch, pins);
        }

        ulong[] ends = await Task.WhenAll(pins.Select((pin, group) => log.LastRecordEndAsync(group, pin.GroupEnd, lsn, cancellation)))
            .ConfigureAwait(false);
        return new BranchPoint(Math.Max(below.At, ends.Max()), epoch, pins);
    }

    /// <summary>The entry of a branch of a branch has no counters, and one that release 0.2.0 made may have stale ones.</summary>
    private bool IsUsable(KnownPins known, Pin pin) =>
        pin.At != SnapshotPin.Nowhere
        && known.Keepers(pin.Id) >= shape.WriteQuorum && known.Holders(pin.Id) > 0 && known.Of(0, pin.Id) is { } first
        && (SnapshotPin.BranchOf(first)?.Parent is not [_, ..] parent || parent == volume)
        && !Counters.AreStale(first.Control.Span, first.GroupEnd);

    private async Task<Reach> ReachAsync(CancellationToken cancellation)
    {
        var (epoch, pins) = await snapshots.PinsOfNowAsync(time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false);
        var located = await LocateAsync(epoch, pins[0].At, QuorumKind.Write, cancellation).ConfigureAwait(false);
        ulong earliest = located.Values.GroupBy(v => v.Group, v => Math.Max(v.Value.Oldest, v.Value.LogStart))
            .Max(group => group.Order().ElementAt(shape.WriteQuorum - 1));
        var configuration = snapshots.Poll.Configuration;
        foreach (var shard in configuration.IsDivided() ? Partitions.Shards : [])
        {
            earliest = located.Values.Where(v => configuration.AssignedTo(v.Copy).Covers(shard)).Select(v => v.Value.Oldest)
                .Order().Take(PageLayouts.Holders - 1).Append(earliest).Max();
        }

        return new Reach(epoch, Math.Min(earliest, pins[0].At), pins[0].At, pins[0].GroupEnd);
    }

    private async Task<Answers<LocateLsnReply>> LocateAsync(ulong epoch, ulong lsn, QuorumKind kind, CancellationToken cancellation)
    {
        var located = await snapshots.Poll.AskAsync(
            (peer, id, _) => SnapshotMaker.LocateAsync(peer, id, epoch, lsn, control: false, cancellation), r => r.Vote, kind, cancellation,
            kind == QuorumKind.Write ? StragglerWait : null).ConfigureAwait(false);
        return located.IsQuorum ? located : throw TooFew(located.Problem);
    }

    /// <summary>Searches group 0, which has the ends of all transactions, on the first copy that has it whole.</summary>
    /// <returns>The search, and where it began: at the LSN, or where that copy's WAL does.</returns>
    private async Task<(TimeSearch Search, ulong From)> SearchAsync(
        Reach reach, DateTimeOffset target, ulong lsn, CancellationToken cancellation)
    {
        var id = new SegmentId { Volume = volume };
        string? problem = null;
        var copies = snapshots.Poll.Copies;
        foreach (var (peer, isLastResort) in copies.Select(p => (p, false)).Concat(copies.Select(p => (p, true))))
        {
            try
            {
                var end = await SnapshotMaker.LocateAsync(peer, id, reach.Epoch, reach.End, false, cancellation).ConfigureAwait(false);
                if (end.LogStart > reach.Earliest && !isLastResort)
                {
                    // Other copies have older WAL, unless they are removing it too.
                    continue;
                }

                ulong from = lsn <= end.LogStart ? end.LogStart
                    : (await SnapshotMaker.LocateAsync(peer, id, reach.Epoch, lsn, false, cancellation).ConfigureAwait(false)).RecordEnd;
                var search = new TimeSearch(target);
                var request = new FindTimeRequest { Root = volume, Time = TransactionTime.Of(target), After = from, UpTo = reach.End };
                if (HasSummaries && await FindInSummariesAsync(peer, request, cancellation).ConfigureAwait(false) is { } found)
                {
                    search.Take(found);
                    return (search, from);
                }

                var frames = PeerLog.ReadAsync(peer, id, from, reach.GroupEnd, LogTimeout, cancellation);
                await foreach (var frame in frames.ConfigureAwait(false))
                {
                    if (!Take(search, frame.Span, reach.GroupEnd))
                    {
                        break;
                    }
                }

                return (search, from);
            }
            catch (Exception e) when (e is RpcException or LogFrameException)
            {
                cancellation.ThrowIfCancellationRequested();
                problem = e is RpcException rpc ? rpc.Reason() : e.Message;
            }
        }

        throw TooFew(problem);
    }

    /// <returns>Null: the copy has no answer.</returns>
    private static async Task<FindTimeReply?> FindInSummariesAsync(Peer peer, FindTimeRequest request, CancellationToken cancellation)
    {
        try
        {
            return await peer.History.FindTimeAsync(request, null, DateTime.UtcNow + LogTimeout, cancellation).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    private static bool Take(TimeSearch search, ReadOnlySpan<byte> frame, ulong end)
    {
        foreach (var entry in LogFrame.Parse(frame).Entries)
        {
            if (entry.End.Value > end || !search.Take(entry))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The range of LSNs that can be pinned.</summary>
    /// <param name="Epoch">The epoch in which the range was read.</param>
    /// <param name="Earliest">A write quorum of each group, and two holders of each shard, can pin from here on.</param>
    /// <param name="End">All acknowledged WAL ends at or below this LSN.</param>
    /// <param name="GroupEnd">Group 0's position at that end.</param>
    private sealed record Reach(ulong Epoch, ulong Earliest, ulong End, ulong GroupEnd);
}
