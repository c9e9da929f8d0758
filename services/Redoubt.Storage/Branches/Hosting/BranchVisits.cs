using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>
/// Opens closed branches in the background: a few at a time of those that have to join, catch up or give up history, and one at a time
/// of those that are due for a scrub and a garbage collection. A branch without a folder is never visited.
/// </summary>
internal sealed class BranchVisits(VolumeHost root, BranchCatalog catalog, BranchMembers members, OpenBranches open, BranchFolders folders)
{
    private const int RepairsAtOnce = 4;

    /// <summary>Rounds of maintenance in which all groups report their history, the window's start moves, and WAL is removed.</summary>
    private const int UpkeepsToShorten = 3;

    /// <summary>The same branch is opened again only after this many gossip intervals.</summary>
    private const int RoundsBetweenAttempts = 5;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(1);

    private readonly VolumeOptions _options = root.Options;
    private readonly WakeUp _wanted = new(root.Options.Time);
    private readonly Dictionary<string, (Task Task, bool IsScrub)> _jobs = [];
    private readonly Dictionary<string, long> _endedAt = [];
    private volatile bool _isScrubbing;

    /// <summary>True during a scrub visit. The process must not count as idle then, or the scrub would take a day.</summary>
    public bool IsScrubbing => _isScrubbing;

    /// <summary>The closed branches whose history takes more than their share.</summary>
    public IEnumerable<string> Overdrawn =>
        root.Parts.Window?.Budget.Overdrawn().Where(volume => open.Find(volume) is null && open.FailureOf(volume) is null) ?? [];

    private TimeSpan BetweenAttempts => _options.Node.GossipEvery * RoundsBetweenAttempts;

    public void Wake() => _wanted.Set();

    public async Task RunAsync(CancellationToken cancellation)
    {
        members.WantedChanged += Wake;
        open.Changed += Wake;
        while (!cancellation.IsCancellationRequested)
        {
            await _wanted.WaitAsync(Plan(cancellation), cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_jobs.Values.Select(j => j.Task)).ConfigureAwait(false);
    }

    /// <summary>Starts what is due; returns the pause until more may be.</summary>
    private TimeSpan Plan(CancellationToken cancellation)
    {
        foreach (string volume in _jobs.Where(j => j.Value.Task.IsCompleted).Select(j => j.Key).ToList())
        {
            _jobs.Remove(volume);
            _endedAt[volume] = _options.Time.GetTimestamp();
        }

        // Those that were tried longest ago come first, so that stuck ones do not hold up the rest.
        var wanted = members.Wanted.Union(Overdrawn).ToList();
        int free = RepairsAtOnce - _jobs.Values.Count(j => !j.IsScrub);
        foreach (string volume in wanted.Where(MayTry).OrderBy(v => _endedAt.GetValueOrDefault(v, long.MinValue)).Take(free).ToList())
        {
            Start(volume, isScrub: false, cancellation);
        }

        foreach (string volume in _endedAt.Keys.Where(MayTry).Except(wanted).ToList())
        {
            _endedAt.Remove(volume);
        }

        var pause = PlanScrub(cancellation);
        return (wanted.Count > 0 || _endedAt.Count > 0) && (pause == Timeout.InfiniteTimeSpan || pause > BetweenAttempts)
            ? BetweenAttempts
            : pause;
    }

    private TimeSpan PlanScrub(CancellationToken cancellation)
    {
        string? oldest = _jobs.Values.Any(j => j.IsScrub) ? null
            : folders.Volumes.Where(v => MayTry(v) && catalog.Find(v) is not null).MinBy(folders.VisitedAt);
        if (oldest is null || folders.VisitedAt(oldest) is not { } at)
        {
            return folders.Volumes.Count == 0 ? Timeout.InfiniteTimeSpan : LongestPause;
        }

        var left = _options.Node.BranchVisitEvery - (_options.Time.GetUtcNow() - at);
        if (left <= TimeSpan.Zero)
        {
            Start(oldest, isScrub: true, cancellation);
        }

        return left > TimeSpan.Zero && left < LongestPause ? left : LongestPause;
    }

    private bool MayTry(string volume) =>
        !_jobs.ContainsKey(volume) && (!_endedAt.TryGetValue(volume, out long at) || _options.Time.GetElapsedTime(at) >= BetweenAttempts);

    private void Start(string volume, bool isScrub, CancellationToken cancellation)
    {
        if (catalog.Find(volume) is { } entry)
        {
            var job = Task.Run(() => VisitAsync(entry, isScrub, cancellation), CancellationToken.None);
            _jobs[volume] = (job, isScrub);
            _ = job.ContinueWith(_ => Wake(), TaskScheduler.Default);
        }
    }

    private async Task VisitAsync(BranchEntry entry, bool isScrub, CancellationToken cancellation)
    {
        VolumeHost? volume = null;
        try
        {
            if (isScrub)
            {
                // Unless it succeeds: one that cannot open must not keep the process awake.
                folders.PutOffVisit(entry.Volume, _options.Time.GetUtcNow() - _options.Node.BranchVisitEvery + LongestPause);
            }

            // A branch that shortens its history lingers after the visit, while its horizon advances and old versions are collected.
            bool shortens = isScrub ? root.Parts.Window?.Budget.HasHistory(entry.Volume) == true : Overdrawn.Contains(entry.Volume);
            var use = shortens ? VolumeUse.Maintenance : VolumeUse.Background;
            using var lease = await open.UseAsync(entry, use, cancellation).ConfigureAwait(false);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lease.Ending);
            await AwaitWorkAsync(volume = lease.Volume, isScrub, shortens ? UpkeepsToShorten : 1, ending.Token).ConfigureAwait(false);
            if (isScrub || shortens)
            {
                await BranchKeeper.TrimAsync(lease.Volume, ending.Token).ConfigureAwait(false);
            }

            if (isScrub)
            {
                folders.MarkVisited(entry.Volume);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException
            or SegmentNotReadyException or BranchGoneException)
        {
            // The branch is closing, or its opening has already logged why it failed.
        }
        catch (Exception e)
        {
            root.Parts.Logger.BranchUpkeepFailed($"branch '{entry.Name}': {e.Message}");
        }
        finally
        {
            if (isScrub)
            {
                _isScrubbing = false;
                volume?.IsVisited = false;
            }
        }
    }

    private async Task AwaitWorkAsync(VolumeHost volume, bool isScrub, int rounds, CancellationToken cancellation)
    {
        if (isScrub)
        {
            _isScrubbing = volume.IsVisited = true;
            volume.Budget.Wake();
        }

        var progress = new BranchProgress();
        int upkeeps = volume.Upkeeps + rounds;
        long[] scrubs = [.. volume.Segments.Select(s => s.ScrubRounds)];
        bool scrubsRun = isScrub && _options.Node.ScrubBytesPerSecond > 0;

        // A branch with a writer always has work, and stays open anyway, so the visit does not wait for that work.
        bool IsDone() => IsScrubbed() && volume.Upkeeps >= upkeeps && volume.Segments.TrueForAll(s => !s.HasWork || s.HasWriter);
        while (!progress.IsStuck(volume, scrubsRun && !IsScrubbed()) && !IsDone())
        {
            await Pause.ForAsync(LookEvery, _options.Time, cancellation).ConfigureAwait(false);
        }

        bool IsScrubbed() => !scrubsRun || volume.Segments.TrueForAll(s => s.ScrubRounds > scrubs[s.Group]);
    }
}
