using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// The catalog's background work: it has expired branches hidden, settles entries that nobody finishes, and deletes hidden branches
/// that can have no child any more. Every copy runs it, each a little later than the one before, so that one is enough.
/// </summary>
/// <param name="context">The context of the root's group 0.</param>
internal sealed class BranchReaper(
    SegmentContext context, BranchCatalog catalog, CatalogQuorum quorum, BranchPoints points, BranchExpiry expiry, BranchSettler settler)
{
    /// <summary>Short, because a branch that is being reset keeps taking commits until the reset is decided.</summary>
    private static readonly TimeSpan BallotTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long a chosen entry may stay undecided. It is long, because such a branch first applies its parent's WAL.</summary>
    private static readonly TimeSpan SeedingTimeout = TimeSpan.FromHours(1);

    /// <summary>Limits a wait, because the clock may be changed during it.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TurnDelay = TimeSpan.FromMilliseconds(50);

    private readonly TimeSpan _turn = TimeSpan.FromMilliseconds(500) * context.Options.Index;
    private readonly WakeUp _changed = new(context.Time);

    /// <summary>Since when this process has known each entry that needs work.</summary>
    private Dictionary<(string Volume, TimeSpan Timeout), long> _since = [];

    public TimeSpan ProposalTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long a hidden branch is kept for a backup that does not finish, although all its WAL is archived.</summary>
    public TimeSpan BackupTimeout { get; set; } = TimeSpan.FromHours(1);

    /// <summary>Whether a hidden volume's archive is still incomplete. Call <see cref="Wake"/> when that changes.</summary>
    public Func<string, bool> AwaitsBackup { get; set; } = static _ => false;

    /// <summary>Whether such a volume has WAL that is not archived yet. Meanwhile <see cref="BackupTimeout"/> does not run.</summary>
    public Func<string, bool> HasUnarchivedWal { get; set; } = static _ => false;

    public void Wake() => _changed.Set();

    public async Task RunAsync(CancellationToken cancellation)
    {
        catalog.Changed += Wake;
        try
        {
            while (true)
            {
                var wait = Wait();
                if (wait == Timeout.InfiniteTimeSpan || wait > TimeSpan.Zero)
                {
                    await _changed.WaitAsync(wait, cancellation).ConfigureAwait(false);
                }
                else
                {
                    bool isDone = await TryTurnAsync(cancellation).ConfigureAwait(false);
                    await Pause.ForAsync(isDone ? TurnDelay : RetryDelay, context.Time, cancellation).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            catalog.Changed -= Wake;
        }
    }

    /// <summary>Deletes the hidden branches that have no children.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task ReapAsync(CancellationToken cancellation)
    {
        var view = catalog.View;
        var unused = view.InForce.Where(p => p.Branch!.IsHidden && !view.ChildrenOf(p.Id).Any());
        SnapshotPin[] hidden = [.. unused.Where(p => !AwaitsBackup(p.Id) || Left(p) <= TimeSpan.Zero)];
        if (hidden.Length == 0)
        {
            return;
        }

        // After this write the quorum accepts no new child, and has reported every child that a write quorum accepted.
        await quorum.WriteAsync(hidden, "branches are deleted", cancellation).ConfigureAwait(false);
        view = catalog.View;
        var childless = hidden.Select(p => view.PinOf(p.Id)).OfType<SnapshotPin>()
            .Where(p => p.IsInForce() && !view.ChildrenOf(p.Id).Any());
        SnapshotException? failure = null;
        foreach (var siblings in childless.GroupBy(p => p.Branch!.Parent))
        {
            try
            {
                await DeleteAsync(view, siblings.Key, [.. siblings], cancellation).ConfigureAwait(false);
            }
            catch (SnapshotException e)
            {
                // A parent that cannot be opened must not hold up the deletion of other parents' children.
                failure = e;
            }
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    /// <summary>The parent's pins go first: after the tombstone nobody would know of them.</summary>
    private async Task DeleteAsync(CatalogView view, string parent, SnapshotPin[] siblings, CancellationToken cancellation)
    {
        long now = Math.Max(1, quorum.NowUnixMs);
        bool goesToo = parent != context.Options.Volume
            && (view.PinOf(parent) is not { DeletedUnixMs: 0 } entry
                || (entry.Branch!.IsHidden && view.ChildrenOf(parent).Count() == siblings.Length));
        if (!goesToo)
        {
            await points.UnpinAsync(parent, siblings, now, cancellation).ConfigureAwait(false);
        }

        await quorum.WriteAsync([.. siblings.Select(p => p.Deleted(now))], "branches are gone", cancellation).ConfigureAwait(false);
        foreach (var pin in siblings)
        {
            context.Logger.BranchReaped(CatalogView.NameOf(pin), pin.Id);
        }
    }

    private async Task<bool> TryTurnAsync(CancellationToken cancellation)
    {
        try
        {
            var reading = await quorum.ReadAsync(cancellation).ConfigureAwait(false);
            await expiry.HideDueAsync(reading.AgreedUnixMs, cancellation).ConfigureAwait(false);
            await settler.SettleAsync(catalog.View.Undecided.Where(p => Left(p) <= TimeSpan.Zero), cancellation).ConfigureAwait(false);
            await ReapAsync(cancellation).ConfigureAwait(false);
            return reading.AgreedUnixMs != 0;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            context.BackgroundFailed(e.Message);
            return false;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new OperationCanceledException(cancellation);
        }
    }

    /// <summary>The time until the next work is due; infinite without work, so that an idle process is not woken.</summary>
    private TimeSpan Wait()
    {
        var view = catalog.View;
        long now = context.Time.GetTimestamp();
        SnapshotPin[] pending = [.. view.InForce.Where(p => p.Branch!.IsHidden ? !view.ChildrenOf(p.Id).Any() : !p.Branch.IsVisible)];
        _since = pending.Where(p => !AwaitsWal(p)).Select(p => (p.Id, TimeoutOf(p)))
            .ToDictionary(key => key, key => _since.GetValueOrDefault(key, now));
        var waits = pending.Select(Left).ToList();
        if (expiry.NextUnixMs is { } next)
        {
            waits.Add(TimeSpan.FromMilliseconds(Math.Min(next - quorum.NowUnixMs, (long)LongestWait.TotalMilliseconds)) + _turn);
        }

        if (waits.Count == 0)
        {
            return Timeout.InfiniteTimeSpan;
        }

        var shortest = waits.Min();
        return shortest > TimeSpan.Zero ? shortest + TimeSpan.FromMilliseconds(1) : TimeSpan.Zero;
    }

    private TimeSpan Left(SnapshotPin pin)
    {
        var timeout = TimeoutOf(pin);
        var known = _since.TryGetValue((pin.Id, timeout), out long since) ? context.Time.GetElapsedTime(since) : TimeSpan.Zero;
        return AwaitsWal(pin) ? LongestWait : timeout + _turn - known;
    }

    private bool AwaitsWal(SnapshotPin pin) => pin.Branch!.IsHidden && AwaitsBackup(pin.Id) && HasUnarchivedWal(pin.Id);

    private TimeSpan TimeoutOf(SnapshotPin pin) => pin.Branch! switch
    {
        { IsHidden: true } => AwaitsBackup(pin.Id) ? BackupTimeout : TimeSpan.Zero,
        { Ballot: var ballot } when ballot != default => BallotTimeout,
        { Stage: BranchStage.Chosen, IsSeededFirst: true } => SeedingTimeout,
        _ => ProposalTimeout,
    };
}
