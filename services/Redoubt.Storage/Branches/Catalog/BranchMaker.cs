using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// Creates a branch in steps that each need a write quorum: the entry is proposed, the parent pins its LSN, the copies vote to keep the
/// entry, and it is confirmed (docs/internals/branch-catalog.md). After a failed step the catalog is read again. A repeated request with
/// the same volume id therefore continues where the earlier one stopped.
/// </summary>
/// <param name="context">The context of the root's group 0.</param>
internal sealed class BranchMaker(
    SegmentContext context, BranchCatalog catalog, CatalogQuorum quorum, BranchPoints points, BranchExpiry expiry, BranchSettler settler)
{
    /// <summary>
    /// How many attempts wait for another request for the same name, before its entry is settled. It usually finishes sooner.
    /// </summary>
    private const int WaitsForRival = 4;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(25);
    private readonly PointSearches _searches = new(context.Time);

    public int MaxCount { get; set; } = BranchLimits.Count;

    private string Root => context.Options.Volume;

    /// <summary>Makes a branch, or returns the one that has the request's volume id.</summary>
    /// <exception cref="SnapshotException">
    /// The branch cannot be created. After <see cref="Refusal.NoQuorum"/> it may still come to exist; after any other refusal it never
    /// does.
    /// </exception>
    public async Task<Branch> CreateAsync(CreateBranchRequest request, CancellationToken cancellation)
    {
        BranchLimits.Validate(request);
        try
        {
            return await MakeAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (SnapshotException e) when (e.Refusal is Refusal.Unknown or Refusal.NoQuorum)
        {
            throw new SnapshotException(Refusal.NoQuorum, e.Message);
        }
        catch (SnapshotException) when (catalog.View.PinOf(request.Volume) is { Branch.IsHidden: false } own && IsOf(request, own))
        {
            // A refusal must be final, so the entry that this or an earlier attempt has stored is settled first. If it is kept, the request
            // succeeds after all.
            if (!await settler.SettleAsync(request.Volume, cancellation).ConfigureAwait(false))
            {
                throw;
            }

            return await MakeAsync(request, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>True if the entry was made by this request: it has the same name, parent, replaced branch and version.</summary>
    private bool IsOf(CreateBranchRequest request, SnapshotPin pin) =>
        (CatalogView.NameOf(pin), pin.Branch!.Parent, pin.Branch.Replaces) == (request.Name, request.ParentVolume, request.Replaces)
        && (request.PgVersion == 0 || request.PgVersion == (uint)(pin.Branch.PgVersion ?? context.Options.PgVersion));

    private static SnapshotException VolumeIdUsed(CreateBranchRequest request, string why) =>
        new(Refusal.Contradiction, $"volume {request.Volume} {why}; repeat the request with a new volume id");

    private async Task<Branch> MakeAsync(CreateBranchRequest request, CancellationToken cancellation)
    {
        var time = context.Time;
        long begun = time.GetTimestamp();
        for (long attempt = 1; ; attempt++)
        {
            var reading = await quorum.ReadAsync(cancellation).ConfigureAwait(false);
            if (request.Backup && catalog.View.PinOf(request.Volume) is null)
            {
                BranchLimits.RequireBackup(context.Options, request.LastScript);
            }

            if (attempt <= WaitsForRival && Rivals(request).Any())
            {
                await Pause.ForAsync(RetryDelay * attempt, time, cancellation).ConfigureAwait(false);
                continue;
            }

            await settler.SettleAsync(Rivals(request), cancellation).ConfigureAwait(false);
            await expiry.HideDueAsync(reading.AgreedUnixMs, cancellation).ConfigureAwait(false);
            var view = catalog.View;
            var known = view.PinOf(request.Volume);
            RequirePossible(request, view, known);
            var (votes, pin) = await AttemptAsync(request, view, known, cancellation).ConfigureAwait(false);
            if (votes.IsQuorum)
            {
                var made = catalog.View.Describe(votes.Values.Select(v => SnapshotPin.Of(v.Value)).MaxBy(p => p.Branch!.Version)!);
                made.Copies = (uint)votes.Fewest;
                if (known?.Branch!.Stage != BranchStage.Confirmed)
                {
                    context.Logger.BranchCreated(made.Name, made.Volume, new Lsn(made.Lsn), made.ParentVolume);
                }

                return made;
            }

            if (attempt > 1 && time.GetElapsedTime(begun) > Deadline)
            {
                throw Failure(request, votes.Problem);
            }

            // A copy may have refused because it has missed a deletion or a reset of that name, so the hidden entries are sent again.
            await Pause.ForAsync(RetryDelay * Math.Min(attempt, 10), time, cancellation).ConfigureAwait(false);
            if (catalog.View.Index.Named(pin.Name).Where(p => p.Branch is { IsHidden: true }).ToArray() is { Length: > 0 } hidden)
            {
                await quorum.WriteAsync(hidden, $"the name '{request.Name}' is free", cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Returns the undecided entries of the same name that a write quorum may have voted to keep. They decide which branch gets the name.
    /// They no longer matter once this request's own entry is past its proposal.
    /// </summary>
    private IEnumerable<SnapshotPin> Rivals(CreateBranchRequest request) =>
        catalog.View.PinOf(request.Volume) is null or { Branch: { IsUndecided: true, Stage: BranchStage.Proposed } }
            ? catalog.View.Undecided.Where(p => p.Branch!.MayBeKept && CatalogView.NameOf(p) == request.Name)
            : [];

    /// <summary>
    /// Takes the steps of the creation that remain after the stage of <paramref name="known"/>, the entry that exists so far.
    /// </summary>
    /// <returns>The votes on the last step that was tried, and the entry.</returns>
    private async Task<(Answers<Pin> Votes, SnapshotPin Pin)> AttemptAsync(
        CreateBranchRequest request, CatalogView view, SnapshotPin? known, CancellationToken cancellation)
    {
        var pin = known;
        int holders = HoldersFor(request);

        // Steps 1 and 2: propose the entry, and pin its LSN in the parent.
        if (pin is null || pin.Branch!.Stage == BranchStage.Proposed)
        {
            var point = pin is null
                ? await FindPointAsync(request, view, cancellation).ConfigureAwait(false)
                : await points.RefindAsync(pin.Branch!, cancellation).ConfigureAwait(false)
                    ?? throw VolumeIdUsed(request, "was proposed at a point that storage no longer keeps");
            pin = pin is null ? Propose(request, view, point) : Request(pin, BranchStage.Proposed);
            var votes = await quorum.VoteAsync(pin, point.Epoch, cancellation, holders).ConfigureAwait(false);
            if (!votes.IsQuorum)
            {
                return (votes, pin);
            }

            pin = pin with { RecordStart = votes.Values.Max(v => v.Value.RecordStart) };
            if (await points.PinAsync(pin, point, holders, cancellation).ConfigureAwait(false) is { IsQuorum: false } pinned)
            {
                return (pinned, pin);
            }
        }

        if (pin.Branch!.IsSeededFirst && pin.Branch is { IsUndecided: true, MayBeKept: false })
        {
            // The WAL between may go at any time, so the branch gets its name only when it needs that no more.
            var chosen = await quorum.VoteAsync(Request(pin, BranchStage.Chosen), 0, cancellation).ConfigureAwait(false);
            if (!chosen.IsQuorum)
            {
                return (chosen, pin);
            }

            await points.SeedAsync(pin, holders, cancellation).ConfigureAwait(false);
        }

        // A copy that learns of the confirmation hides the branch that is replaced, so nobody may be able to give this one up by then.
        if (pin.Branch.IsUndecided
            && await quorum.VoteAsync(Request(pin, BranchStage.Chosen, BranchVerdict.Keep), 0, cancellation).ConfigureAwait(false)
                is { IsQuorum: false } kept)
        {
            return (kept, pin);
        }

        var confirmed = Request(pin, BranchStage.Confirmed, BranchVerdict.Keep);
        return (await quorum.VoteAsync(confirmed, 0, cancellation).ConfigureAwait(false), pin);
    }

    private Task<BranchPoint> FindPointAsync(CreateBranchRequest request, CatalogView view, CancellationToken cancellation)
    {
        bool mayReadArchive = context.Options.Tenant.Archive is not null && (request.Lsn, request.UnixUs) != (0, 0);
        return mayReadArchive ? _searches.RunAsync(request, FindAsync, cancellation) : FindAsync(cancellation);

        Task<BranchPoint> FindAsync(CancellationToken searchCancellation) =>
            points.FindAsync(request, view, quorum.NowUnixMs, RequireSameVersion, searchCancellation);

        // A branch from the archive has no parent store, and such a store redoes all its changes with one major version.
        void RequireSameVersion() => BranchLimits.Require(
            VersionOf(request, view) is null,
            "a branch from the archive has the cluster's major version; create it, and then a branch of it with the newer version");
    }

    /// <summary>
    /// The holders per shard that must pin the point. Every holder has the current point, so one answer is enough. A past point may
    /// survive on a single disk only, which is acceptable for a temporary branch because it takes no commits.
    /// </summary>
    private static int HoldersFor(CreateBranchRequest request) =>
        request.AtCase == CreateBranchRequest.AtOneofCase.None || request.Owner == TemporaryBranch.Owner ? 1 : PageLayouts.Holders - 1;

    /// <summary>Returns the entry to send for a vote on a stage. The creating request uses ballot 0; a settler uses higher ones.</summary>
    private static SnapshotPin Request(SnapshotPin pin, BranchStage stage, BranchVerdict verdict = BranchVerdict.None) =>
        pin with { Branch = pin.Branch! with { Stage = stage, IsAbandoned = false, Ballot = BranchBallot.For(0, verdict) } };

    /// <summary>
    /// Builds a new entry. An entry is a pin of the root, so that of a branch of a branch repeats the LSN of its parent's entry, and thus
    /// keeps no further page versions of the root.
    /// </summary>
    private SnapshotPin Propose(CreateBranchRequest request, CatalogView view, BranchPoint point)
    {
        long now = quorum.NowUnixMs;
        var position = request.ParentVolume == Root
            ? SnapshotPin.Of(point.Pins[0])
            : view.PinOf(request.ParentVolume)! with { Control = [] };
        return position with
        {
            Id = request.Volume,
            Name = SnapshotPin.BranchPrefix + request.Name,
            CreatedUnixMs = now,
            NeededBy = "a branch",
            Branch = new BranchData
            {
                Parent = request.ParentVolume,
                At = point.At,
                PinnedAt = point.Start,
                ArchivedBytes = point.ArchivedBytes,
                Generation = quorum.Generation,
                // The serial number is the current time, raised above that of every known entry.
                Serial = Math.Max(Math.Max(now, 1), view.Index.All.Select(p => (p.Branch?.Serial ?? 0) + 1).DefaultIfEmpty().Max()),
                Replaces = request.Replaces,
                Owner = request.Owner,
                PgVersion = VersionOf(request, view),
                ExpiresUnixMs = request.ExpiresUnixMs,
                MaxBytes = BranchLimits.BytesOf(request.MaxBytes),
                Backup = BackupSetting.Never.Changed(request.Backup, request.LastScript),
            },
        };
    }

    /// <summary>
    /// Returns the requested major version, or else the newer of the parent's and the replaced branch's. Null stands for the root's
    /// version.
    /// </summary>
    private PgVersion? VersionOf(CreateBranchRequest request, CatalogView view)
    {
        var version = (PgVersion)(request.PgVersion != 0
            ? request.PgVersion
            : Math.Max(VersionOf(request.ParentVolume, view), VersionOf(request.Replaces, view)));
        return version == context.Options.PgVersion ? null : version;
    }

    private uint VersionOf(string volume, CatalogView view) => (uint)(view.PinOf(volume)?.Branch!.PgVersion ?? context.Options.PgVersion);

    /// <summary>
    /// Refuses a request that the catalog rules out: its id or name is taken, or its parent, version or expiry is invalid.
    /// </summary>
    private void RequirePossible(CreateBranchRequest request, CatalogView view, SnapshotPin? known)
    {
        if (known is { Branch: { IsHidden: false } data })
        {
            BranchLimits.Require(
                IsOf(request, known),
                $"volume {request.Volume} belongs to another request, for branch '{CatalogView.NameOf(known)}'; use a new UUID");
            if (data.IsVisible)
            {
                return;
            }
        }

        var holder = view.Named(request.Name);
        if (holder is not null && holder.Id != request.Replaces)
        {
            throw new SnapshotException(Refusal.Taken, request.Replaces.Length == 0
                ? $"there is a branch '{request.Name}' already; choose another name, or delete that one"
                : $"branch '{request.Name}' has been reset or made anew meanwhile; look at it again");
        }

        if (known is { Branch: { IsHidden: true } or { IsAbandoned: true } or { Ballot.Promised: > 0 } })
        {
            throw VolumeIdUsed(request, "is deleted or given up");
        }

        if (holder is null && request.Replaces.Length > 0)
        {
            throw new SnapshotException(Refusal.NoSnapshot, $"there is no branch '{request.Name}' to reset");
        }

        var parent = view.PinOf(request.ParentVolume);
        bool isParentVisible = request.ParentVolume == Root || parent is { Branch.IsVisible: true };
        bool isAtLsn = request.AtCase == CreateBranchRequest.AtOneofCase.Lsn;
        if (!isParentVisible && !(isAtLsn && BranchVotes.IsOriginOfSibling(view.Index, request.Owner, request.ParentVolume, request.Lsn)))
        {
            throw new SnapshotException(Refusal.NoSnapshot, parent is { Branch.IsHidden: true }
                ? $"the parent branch '{CatalogView.NameOf(parent)}' has been deleted or reset; name another parent"
                : $"there is no parent with volume id {BranchLimits.Quote(request.ParentVolume)}");
        }

        uint parents = VersionOf(request.ParentVolume, view);
        BranchLimits.Require(
            request.PgVersion == 0 || request.PgVersion >= parents,
            $"a branch of PostgreSQL {parents} cannot have the older version {request.PgVersion}; name {parents} or a newer one");
        BranchLimits.RequireFuture(request.ExpiresUnixMs, quorum.NowUnixMs);
        if (known is null)
        {
            RequireWithinLimits(request, view);
        }
    }

    private void RequireWithinLimits(CreateBranchRequest request, CatalogView view)
    {
        BranchLimits.Require(
            view.Index.Find(request.Volume)?.IsOfBranch() != false, $"{request.Volume} is a snapshot's id; use a new UUID");

        // A temporary branch has no children, so it may be one level deeper. It is counted apart from users' branches.
        bool isTemporary = request.Owner == TemporaryBranch.Owner;
        BranchLimits.Require(
            isTemporary || view.DepthOf(request.ParentVolume) < BranchLimits.Depth,
            $"branches are at most {BranchLimits.Depth} deep; branch from one nearer to the cluster, or `detach` the parent first");

        // Hidden branches and the one that this request replaces are about to go. They count only if they have children.
        int count = view.InForce.Where(p => (p.Branch!.Owner == TemporaryBranch.Owner) == isTemporary)
            .Count(p => view.ChildrenOf(p.Id).Any() || (!p.Branch!.IsHidden && p.Id != request.Replaces));
        BranchLimits.Require(
            count < MaxCount, $"a cluster has at most {MaxCount} branches, deleted ones with children included; delete some first");
    }

    /// <summary>
    /// Returns the error for a request that has run out of time. If its entry is not visible, the error makes <see cref="CreateAsync"/>
    /// settle the entry, which fails unless a write quorum answers.
    /// </summary>
    private SnapshotException Failure(CreateBranchRequest request, string? problem)
    {
        var shape = context.Options.Shape;
        return catalog.View.PinOf(request.Volume) is { Branch.IsVisible: false }
            ? VolumeIdUsed(request, $"was not accepted ({problem})")
            : new SnapshotException(
                Refusal.NoQuorum,
                $"too few copies took branch '{request.Name}' ({problem ?? "some have not joined yet"}); "
                + $"check that {shape.WriteQuorum} of {shape.Copies} are complete, and try again");
    }
}
