using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Finds, creates and deletes the pins that branches have in their parents. A call opens a closed parent.</summary>
/// <param name="context">The context of the root's group 0.</param>
/// <param name="archive">The root's archive, or null if it has none.</param>
internal sealed class BranchPoints(SegmentContext context, SegmentLedger ledger, IReadOnlyList<Peer> copies, VolumeArchive? archive)
{
    private static readonly TimeSpan SeedingTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns why this copy keeps failing to seed a volume from the archive; null: it is not failing.</summary>
    public Func<string, string?> WhyUnseedable { get; set; } = static _ => null;

    /// <param name="requireArchived">Throws if this branch cannot start from a base backup.</param>
    /// <exception cref="SnapshotException">There is no such point, or too few copies answer.</exception>
    public async Task<BranchPoint> FindAsync(
        CreateBranchRequest request, CatalogView view, long nowUnixMs, Action requireArchived, CancellationToken cancellation)
    {
        var parent = SnapshotsOf(request.ParentVolume);
        var past = PastOf(request.ParentVolume, ArchiveOf(request.ParentVolume) is { } own
            ? new ArchivedPoints(own, LogOf(request.ParentVolume), request.Owner == TemporaryBranch.Owner, requireArchived)
            : null);
        switch (request.AtCase)
        {
            case CreateBranchRequest.AtOneofCase.Snapshot:
                var known = await parent.KnownAsync(cancellation).ConfigureAwait(false);
                var snapshot = known.InForce(context.Options.Shape).FirstOrDefault(p => p.Name == request.Snapshot)
                    ?? throw new SnapshotException(Refusal.NoSnapshot, $"there is no snapshot {BranchLimits.Quote(request.Snapshot)}");
                return Exactly(await parent.PinsOfAsync(known, snapshot, new Pin(), cancellation).ConfigureAwait(false));
            case CreateBranchRequest.AtOneofCase.Lsn:
                return await past.AtLsnAsync(request.Lsn, cancellation).ConfigureAwait(false);
            case CreateBranchRequest.AtOneofCase.UnixUs:
                var time = DateTimeOffset.UnixEpoch.AddTicks(request.UnixUs * TimeSpan.TicksPerMicrosecond);
                BranchLimits.Require(request.UnixUs / 1000 <= Math.Max(nowUnixMs, ledger.Pins.NowUnixMs()), $"{time:u} is in the future");
                return await past.AtTimeAsync(time, view.PinOf(request.ParentVolume), cancellation).ConfigureAwait(false);
            default:
                return Exactly(await parent.PinsOfNowAsync(context.Time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false));
        }
    }

    /// <summary>The point of a proposal; null when the parent can no longer pin it.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task<BranchPoint?> RefindAsync(BranchData branch, CancellationToken cancellation)
    {
        if (branch.IsFromArchive)
        {
            return BranchPoint.InArchive(branch.At, branch.PinnedAt, branch.ArchivedBytes);
        }

        try
        {
            var point = await PastOf(branch.Parent, archived: null).AtLsnAsync(branch.PinnedAt, cancellation).ConfigureAwait(false);
            return point.Pins[0].At == branch.PinnedAt ? point with { At = branch.At } : null;
        }
        catch (SnapshotException e) when (e.Refusal == Refusal.Horizon)
        {
            return null;
        }
    }

    /// <summary>Pins a proposed branch in all groups of its parent, with so many holders of each shard.</summary>
    /// <returns>Null when the entry is its only pin.</returns>
    /// <exception cref="SnapshotException">It starts from a base backup that retention may be deleting.</exception>
    public async Task<Answers<Pin>?> PinAsync(SnapshotPin entry, BranchPoint point, int holders, CancellationToken cancellation)
    {
        if (entry.Branch!.IsFromArchive)
        {
            await RequireRetainedAsync(entry.Branch.PinnedAt, cancellation).ConfigureAwait(false);
        }

        bool isOfRoot = entry.Branch.Parent == context.Options.Volume;
        if (isOfRoot && point.Pins.Length == 1)
        {
            return null;
        }

        Pin[] pins = [.. point.Pins.Select((pin, group) => (isOfRoot && group == 0 ? entry : Holder(entry, pin)).ToMessage())];
        return await SnapshotsOf(entry.Branch.Parent).PutAsync(point.Epoch, pins, null, cancellation, holders).ConfigureAwait(false);
    }

    /// <summary>Opens a branch that begins above its pin, and waits until a write quorum has applied the WAL between.</summary>
    /// <exception cref="SnapshotException">That takes too long. It goes on, and the request can be repeated.</exception>
    public async Task SeedAsync(SnapshotPin entry, int holders, CancellationToken cancellation)
    {
        var poll = SnapshotsOf(entry.Id).Poll;
        for (long begun = context.Time.GetTimestamp(); ledger.FindPin(entry.Id) is not { Branch.IsHidden: true };)
        {
            poll.Learn(ledger.Members.Configuration);
            var states = await poll.AskAsync(
                (peer, id, _) => peer.Client.GetStateAsync(id, CatalogQuorum.Options(cancellation)).ResponseAsync,
                state => state.Vdl >= entry.Branch!.At && state.Scl >= state.GroupVdl ? state.Vote : null,
                QuorumKind.Write,
                cancellation,
                shards: new(holders, state => state.Pages())).ConfigureAwait(false);
            if (states.IsQuorum)
            {
                return;
            }

            if (WhyUnseedable(entry.Id) is { } why)
            {
                throw new SnapshotException(Refusal.Incomplete, $"the branch cannot be made from the archive: {why}");
            }

            if (context.Time.GetElapsedTime(begun) > SeedingTimeout)
            {
                throw new SnapshotException(
                    Refusal.NoQuorum, $"too few copies have applied the WAL up to the branch's point yet ({states.Problem}); try again");
            }

            await Pause.ForAsync(RetryDelay, context.Time, cancellation).ConfigureAwait(false);
        }

        throw new SnapshotException(Refusal.Contradiction, $"volume {entry.Id} was deleted while it was being made");
    }

    /// <summary>Returns a reader for the past WAL of the root or of a branch.</summary>
    public ParentLog LogOf(string volume) => new(SnapshotsOf(volume).Poll, ArchiveOf(volume), context.Time);

    /// <summary>Deletes the pins of branches in their parent, but not their entries.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task UnpinAsync(string parent, IEnumerable<SnapshotPin> entries, long nowUnixMs, CancellationToken cancellation)
    {
        bool isRoot = parent == context.Options.Volume;
        if (isRoot && context.Options.Shape.Groups == 1)
        {
            return;
        }

        Pin[] tombstones = [.. entries.Select(e => Holder(e, new Pin { At = e.Branch!.PinnedAt }).Deleted(nowUnixMs).ToMessage())];
        var answers = await SnapshotsOf(parent).Poll.WriteAsync(
            (peer, id, _) => peer.Snapshots.SyncPinsAsync(
                new SyncPinsRequest { Segment = id, SnapshotsOnly = true, Pins = { isRoot && id.Group == 0 ? [] : tombstones } },
                CatalogQuorum.Options(cancellation)).ResponseAsync,
            reply => reply.Vote,
            null,
            cancellation).ConfigureAwait(false);
        if (!answers.IsQuorum)
        {
            throw new SnapshotException(
                Refusal.NoQuorum, $"too few copies of volume {parent} have dropped the pins of its deleted branches ({answers.Problem})");
        }
    }

    /// <summary>Returns the client that reads and writes pins on the copies of the root or of a branch.</summary>
    public SnapshotMaker SnapshotsOf(string volume)
    {
        var snapshots = new SnapshotMaker(volume, context.Options.Shape, copies, context.Time);
        snapshots.Poll.Learn(ledger.Members.Configuration);
        return snapshots;
    }

    private static BranchPoint Exactly((ulong Epoch, Pin[] Pins) found) => new(found.Pins[0].At, found.Epoch, found.Pins);

    private static SnapshotPin Holder(SnapshotPin entry, Pin position) => SnapshotPin.Of(position) with
    {
        Id = entry.Id,
        Name = entry.Name,
        CreatedUnixMs = entry.CreatedUnixMs,
        NeededBy = entry.NeededBy,
        Branch = BranchData.None,
    };

    /// <summary>Retention retires base backups and then reads the catalog. The order here is the opposite, so one sees the other.</summary>
    private async Task RequireRetainedAsync(ulong baseAt, CancellationToken cancellation)
    {
        try
        {
            if (archive is not null && baseAt < await archive.RetiredBelowAsync(cancellation).ConfigureAwait(false))
            {
                throw new SnapshotException(Refusal.Horizon, "that point has just left the archive's retention; name a later one");
            }
        }
        catch (ObjectStoreException e)
        {
            throw new SnapshotException(Refusal.Incomplete, $"the branch cannot be made from the archive: {e.Message}");
        }
    }

    private VolumeArchive? ArchiveOf(string volume) => volume == context.Options.Volume ? archive : null;

    private PastPoints PastOf(string volume, ArchivedPoints? archived) => new(
        volume, context.Options.Shape, SnapshotsOf(volume), LogOf(volume), context.Time)
    {
        Archived = archived,
        HasSummaries = volume == context.Options.Volume && context.Options.Tenant.HistoryWindow > TimeSpan.Zero,
    };
}
