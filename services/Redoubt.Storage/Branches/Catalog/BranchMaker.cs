using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// Makes a branch in steps that each take a write quorum: the entry is proposed, the parent pins its LSN, the entry is confirmed.
/// A step that fails leads back to a read of the catalog, so a request goes on where an earlier one with its volume id has stopped.
/// </summary>
/// <param name="context">Of the root's group 0.</param>
/// <param name="catalog">This process's.</param>
/// <param name="quorum">All copies' catalogs.</param>
/// <param name="points">Finds and pins points in parents.</param>
/// <param name="expiry">Frees the names of expired branches.</param>
internal sealed class BranchMaker(
    SegmentContext context, BranchCatalog catalog, CatalogQuorum quorum, BranchPoints points, BranchExpiry expiry)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(25);

    /// <summary>How many branches the root may have.</summary>
    public int MaxCount { get; set; } = BranchLimits.Count;

    private string Root => context.Options.Volume;

    /// <summary>Makes a branch, or returns the one that has the request's volume id.</summary>
    /// <exception cref="SnapshotException">It cannot be made. After <see cref="Refusal.NoQuorum"/> it may exist all the same.</exception>
    public async Task<Branch> CreateAsync(CreateBranchRequest request, CancellationToken cancellation)
    {
        BranchLimits.Validate(request);
        try
        {
            return await MakeAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (SnapshotException e) when (e.Refusal == Refusal.Unknown)
        {
            throw new SnapshotException(Refusal.NoQuorum, e.Message);
        }
    }

    private static SnapshotException Spent(CreateBranchRequest request, string why) =>
        new(Refusal.Contradiction, $"volume {request.Volume} {why}; repeat the request with a new volume id");

    private async Task<Branch> MakeAsync(CreateBranchRequest request, CancellationToken cancellation)
    {
        var time = context.Time;
        for (long begun = time.GetTimestamp(), attempt = 1; ; attempt++)
        {
            var reading = await quorum.ReadAsync(cancellation, hearsAll: catalog.View.InForce.Count == 0).ConfigureAwait(false);
            if (reading.OlderCopy is { } older)
            {
                throw new SnapshotException(Refusal.OlderRelease, $"{older} runs a release without branches; upgrade all storage first");
            }

            await expiry.HideDueAsync(reading.AgreedUnixMs, cancellation).ConfigureAwait(false);
            var view = catalog.View;
            var known = view.PinOf(request.Volume);
            await RequirePossibleAsync(request, view, known, cancellation).ConfigureAwait(false);
            var (votes, pin) = await AttemptAsync(request, view, known, cancellation).ConfigureAwait(false);
            if (votes.IsQuorum)
            {
                var made = catalog.View.Describe(SnapshotPin.Of(votes.Values.MaxBy(v => v.Value.Branch.Version).Value));
                made.Copies = (uint)votes.Fewest;
                if (known?.Branch!.Stage != BranchStage.Confirmed)
                {
                    context.Logger.BranchCreated(made.Name, made.Volume, new Wal.Lsn(made.Lsn), made.ParentVolume);
                }

                return made;
            }

            if (attempt > 1 && time.GetElapsedTime(begun) > Deadline)
            {
                throw await FailureAsync(request, pin, votes.Problem, cancellation).ConfigureAwait(false);
            }

            // A copy may have refused because it has missed a deletion or a reset of that name.
            await Pause.ForAsync(RetryDelay * Math.Min(attempt, 10), time, cancellation).ConfigureAwait(false);
            if (catalog.View.Index.Named(pin.Name).Where(p => p.Branch is { IsHidden: true }).ToArray() is { Length: > 0 } hidden)
            {
                await quorum.WriteAsync(hidden, $"the name '{request.Name}' is free", cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes the steps that are left.</summary>
    /// <returns>The votes on the last one that was tried, and the entry.</returns>
    private async Task<(Answers<Pin> Votes, SnapshotPin Pin)> AttemptAsync(
        CreateBranchRequest request, CatalogView view, SnapshotPin? known, CancellationToken cancellation)
    {
        var pin = known;
        if (pin is null || pin.Branch!.Stage == BranchStage.Proposed)
        {
            var point = pin is null
                ? await points.FindAsync(request, view, quorum.NowUnixMs, cancellation).ConfigureAwait(false)
                : await RefindAsync(request, pin, cancellation).ConfigureAwait(false);
            pin = pin is null ? Propose(request, view, point) : Request(pin, BranchStage.Proposed);
            var votes = await quorum.VoteAsync(pin, point.Epoch, cancellation).ConfigureAwait(false);
            if (!votes.IsQuorum)
            {
                return (votes, pin);
            }

            pin = pin with { RecordStart = votes.Values.Max(v => v.Value.RecordStart) };
            if (await points.PinAsync(pin, point, cancellation).ConfigureAwait(false) is { IsQuorum: false } pinned)
            {
                return (pinned, pin);
            }
        }

        if (pin.Branch!.At > pin.Branch.PinnedAt && pin.Branch.Stage != BranchStage.Confirmed)
        {
            // The WAL between may go at any time, so the branch gets its name only when it needs that no more.
            var chosen = await quorum.VoteAsync(Request(pin, BranchStage.Chosen), 0, cancellation).ConfigureAwait(false);
            if (!chosen.IsQuorum)
            {
                return (chosen, pin);
            }

            await points.SeedAsync(pin, cancellation).ConfigureAwait(false);
        }

        return (await quorum.VoteAsync(Request(pin, BranchStage.Confirmed), 0, cancellation).ConfigureAwait(false), pin);
    }

    private static SnapshotPin Request(SnapshotPin pin, BranchStage stage) =>
        pin with { Branch = pin.Branch! with { Stage = stage, IsAbandoned = false } };

    private async Task<BranchPoint> RefindAsync(CreateBranchRequest request, SnapshotPin pin, CancellationToken cancellation)
    {
        if (await points.RefindAsync(pin.Branch!, cancellation).ConfigureAwait(false) is { } point)
        {
            return point;
        }

        await quorum.TryAbandonAsync(pin, cancellation).ConfigureAwait(false);
        throw Spent(request, "was proposed at a point that storage no longer keeps");
    }

    /// <summary>The entry of a branch of a branch repeats the LSN of its parent's entry, and so keeps no more versions.</summary>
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
                PinnedAt = point.Pins[0].At,
                Generation = quorum.Generation,
                Serial = Math.Max(Math.Max(now, 1), view.Index.All.Select(p => (p.Branch?.Serial ?? 0) + 1).DefaultIfEmpty().Max()),
                Replaces = request.Replaces,
                Owner = request.Owner,
                ExpiresUnixMs = request.ExpiresUnixMs,
                MaxBytes = BranchLimits.BytesOf(request.MaxBytes),
            },
        };
    }

    /// <summary>A proposal of an earlier attempt that can no longer succeed is given up, so that it holds up no other request.</summary>
    private async Task RequirePossibleAsync(
        CreateBranchRequest request, CatalogView view, SnapshotPin? known, CancellationToken cancellation)
    {
        if (known is { Branch: { IsHidden: false } data })
        {
            BranchLimits.Require(
                (CatalogView.NameOf(known), data.Parent, data.Replaces) == (request.Name, request.ParentVolume, request.Replaces),
                $"volume {request.Volume} belongs to another request, for branch '{CatalogView.NameOf(known)}'; use a new UUID");
            if (data.IsVisible)
            {
                return;
            }
        }

        try
        {
            RequirePossible(request, view, known);
        }
        catch (SnapshotException) when (known is { Branch.IsHidden: false })
        {
            await quorum.TryAbandonAsync(known, cancellation).ConfigureAwait(false);
            throw;
        }
    }

    private void RequirePossible(CreateBranchRequest request, CatalogView view, SnapshotPin? known)
    {
        var holder = view.Named(request.Name);
        if (holder is not null && holder.Id != request.Replaces)
        {
            throw new SnapshotException(Refusal.Taken, request.Replaces.Length == 0
                ? $"there is a branch '{request.Name}' already; choose another name, or delete that one"
                : $"branch '{request.Name}' has been reset or made anew meanwhile; look at it again");
        }

        if (known is { Branch: { IsHidden: true } or { IsAbandoned: true } })
        {
            throw Spent(request, "is deleted or given up");
        }

        if (holder is null && request.Replaces.Length > 0)
        {
            throw new SnapshotException(Refusal.NoSnapshot, $"there is no branch '{request.Name}' to reset");
        }

        if (request.ParentVolume != Root && view.PinOf(request.ParentVolume) is var parent && parent is not { Branch.IsVisible: true })
        {
            throw new SnapshotException(Refusal.NoSnapshot, parent is { Branch.IsHidden: true }
                ? $"the parent branch '{CatalogView.NameOf(parent)}' has been deleted or reset; name another parent"
                : $"there is no parent with volume id {BranchLimits.Quote(request.ParentVolume)}");
        }

        BranchLimits.RequireFuture(request.ExpiresUnixMs, quorum.NowUnixMs);
        if (known is null)
        {
            RequireRoom(request, view);
        }
    }

    private void RequireRoom(CreateBranchRequest request, CatalogView view)
    {
        BranchLimits.Require(
            view.Index.Find(request.Volume)?.IsOfBranch() != false, $"{request.Volume} is a snapshot's id; use a new UUID");
        BranchLimits.Require(
            view.DepthOf(request.ParentVolume) < BranchLimits.Depth,
            $"branches are at most {BranchLimits.Depth} deep; branch from one nearer to the cluster, or `detach` the parent first");

        // Not counted: what is about to go.
        int count = view.InForce.Count(p => view.ChildrenOf(p.Id).Any() || (!p.Branch!.IsHidden && p.Id != request.Replaces));
        BranchLimits.Require(
            count < MaxCount, $"a cluster has at most {MaxCount} branches, deleted ones with children included; delete some first");
    }

    private async Task<SnapshotException> FailureAsync(
        CreateBranchRequest request, SnapshotPin pin, string? problem, CancellationToken cancellation)
    {
        var shape = context.Options.Shape;
        var known = catalog.View.PinOf(pin.Id);

        // With a write quorum that answers, waiting does not help this proposal: it has lost, or its point is gone.
        return known is { Branch.IsVisible: false } && await quorum.TryAbandonAsync(known, cancellation).ConfigureAwait(false)
            ? Spent(request, $"was not accepted ({problem})")
            : new SnapshotException(
                Refusal.NoQuorum,
                $"too few copies took branch '{request.Name}' ({problem ?? "some have not joined yet"}); "
                + $"check that {shape.WriteQuorum} of {shape.Copies} are complete, and try again");
    }
}
