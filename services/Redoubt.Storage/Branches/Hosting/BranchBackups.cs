using System.Collections.Concurrent;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>
/// Runs the <see cref="BackupJob"/> of each backed-up branch whenever its archive may lack something, and holds the branch open meanwhile
/// (docs/decisions/0185). No progress is stored on disk, so a new process checks each such branch once.
/// </summary>
internal sealed class BranchBackups(VolumeHost root, BranchCatalog catalog, BranchMembers members, OpenBranches open)
{
    /// <summary>The most closed branches that are opened for their backups at a time. Those whose archives fail do not count.</summary>
    private const int VisitsAtOnce = 4;
    private const int TurnsAfterFailure = 10;
    private static readonly TimeSpan WhileClosed = TimeSpan.FromMinutes(1);

    private readonly VolumeOptions _options = root.Options;
    private readonly WakeUp _wanted = new(root.Options.Time);
    private readonly ConcurrentDictionary<string, BackupJob> _jobs = [];
    private readonly Dictionary<string, (Task Task, bool IsVisit)> _runs = [];
    private readonly BackupHeartbeats _heartbeats = new(root, members);

    /// <summary>Raised when <see cref="IsAwaited"/> may have changed.</summary>
    public event Action? Changed;

    /// <summary>True while a branch's WAL must stay until it is archived.</summary>
    public bool KeepsWal(string volume) => _options.Tenant.Archive is not null && catalog.Find(volume) is { Backup.IsOn: true }
        && _jobs.GetValueOrDefault(volume)?.AwaitsScripts != true;

    /// <summary>Returns a branch's archive, or null if it has never had a backup, or this copy has no job for it yet.</summary>
    public VolumeArchive? ArchiveOf(string volume) => _jobs.GetValueOrDefault(volume)?.Archive;

    /// <summary>True while a hidden branch is kept to complete its archive. The cluster's need for space comes first.</summary>
    public bool IsAwaited(string volume) => IsUnfinished(volume) && !root.Budget.MustFreeSpace;

    public bool IsBehind(string volume) => _jobs.GetValueOrDefault(volume)?.IsBehind == true;

    /// <summary>True while the archive of a branch may lack some of its WAL.</summary>
    public bool IsUnfinished(string volume) => _options.Tenant.Archive is not null && catalog.Find(volume) is { Backup.IsOn: true } entry
        && _jobs.GetValueOrDefault(volume)?.IsFinished(entry) != true;

    /// <summary>Returns one report for each group, or none if the branch is not backed up or this copy has no job for it yet.</summary>
    public IEnumerable<BranchBackup> ReportOf(BranchEntry entry) => (entry.Backup.IsOn, _options.Tenant.Archive) switch
    {
        (false, _) => [],
        (true, null) => root.Segments.Select(_ => new BranchBackup { Problem = "the cluster has no archive any more" }),
        _ => _jobs.GetValueOrDefault(entry.Volume)?.ReportOf(entry) ?? [],
    };

    public async Task RunAsync(CancellationToken cancellation)
    {
        if (_options.Tenant.Archive is not { Every: var every })
        {
            return;
        }

        catalog.Changed += _wanted.Set;
        open.Changed += _wanted.Set;
        var heartbeats = _heartbeats.RunAsync(Sleeping, cancellation);
        while (!cancellation.IsCancellationRequested)
        {
            bool isAnyOpen = Plan(every, cancellation);
            var whileClosed = _jobs.IsEmpty ? Timeout.InfiniteTimeSpan : WhileClosed;
            await _wanted.WaitAsync(isAnyOpen ? every : whileClosed, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(_runs.Values.Select(run => run.Task).Append(heartbeats)).ConfigureAwait(false);
        _jobs.Values.ToList().ForEach(job => job.Dispose());
    }

    private List<BackupJob> Sleeping() =>
        [.. _jobs.Where(j => catalog.Find(j.Key) is { IsHidden: false } entry && j.Value.IsFinished(entry)).Select(j => j.Value)];

    /// <returns>True: a branch with a backup is open, and may get a writer at any time.</returns>
    private bool Plan(TimeSpan every, CancellationToken cancellation)
    {
        foreach (string volume in _runs.Where(run => run.Value.Task.IsCompleted).Select(run => run.Key).ToList())
        {
            _runs.Remove(volume);
        }

        foreach (var (volume, job) in _jobs.Where(j => catalog.Find(j.Key) is null && !_runs.ContainsKey(j.Key)))
        {
            _jobs.TryRemove(volume, out _);
            job.Dispose();
        }

        bool isAnyOpen = false;
        int visits = _runs.Count(run => run.Value.IsVisit && !_jobs[run.Key].IsFailing);
        foreach (var entry in catalog.Entries.Where(e => e.Backup.Version > 0))
        {
            var job = _jobs.GetOrAdd(entry.Volume, _ => new BackupJob(root, entry));
            var volume = open.Find(entry.Volume) is { Closing: null } branch ? branch.Volume : null;
            isAnyOpen |= volume is not null;

            // Being open does not show that a client uses the branch, because other copies' visits open it too.
            bool isVisit = volume?.Segments.Exists(static s => s.HadWriter) != true;
            bool mayRun = !_runs.ContainsKey(entry.Volume) && (volume is not null || (visits < VisitsAtOnce && !IsCrowded));
            if (mayRun && IsDue(job, entry, volume))
            {
                var run = Task.Run(() => RunAsync(job, entry, every, cancellation), CancellationToken.None);
                _ = run.ContinueWith(_ => _wanted.Set(), TaskScheduler.Default);
                _runs[entry.Volume] = (run, isVisit);
                visits += isVisit ? 1 : 0;
            }
        }

        if (_runs.Keys.Any(volume => catalog.Find(volume) is { IsHidden: true }))
        {
            // IsAwaited depends on free space, which may have run low.
            Changed?.Invoke();
        }

        return isAnyOpen;
    }

    /// <summary>True when at most one more branch can be put in use, so that a backup could keep a client's branch from opening.</summary>
    private bool IsCrowded => open.All.Count(b => b.Users > 0) >= _options.Node.MaxOpenBranches - 1;

    private static bool IsDue(BackupJob job, BranchEntry entry, VolumeHost? volume)
    {
        if (volume?.Workers.TryEnter() == false)
        {
            return false;
        }

        try
        {
            return job.IsDue(entry, volume);
        }
        catch (Exception)
        {
            // The run meets the same failure, and logs it.
            return true;
        }
        finally
        {
            volume?.Workers.Exit();
        }
    }

    private async Task RunAsync(BackupJob job, BranchEntry entry, TimeSpan every, CancellationToken cancellation)
    {
        try
        {
            using var lease = await open.UseAsync(entry, VolumeUse.Background, cancellation).ConfigureAwait(false);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lease.Ending);

            // An archive that fails must not keep clients out of other branches. The WAL stays on the disk.
            await job.RunAsync(
                lease.Volume,
                () => job.IsFailing && !lease.Volume.Segments[0].HasWriter && IsCrowded ? null : catalog.Find(entry.Volume),
                ending.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException or SegmentNotReadyException
            or BranchGoneException or SnapshotException { Refusal: Refusal.NoSnapshot })
        {
            // The branch is closing, its opening has already logged why it failed, or another copy has deleted a pin first.
        }
        catch (Exception e)
        {
            root.Parts.Logger.BranchUpkeepFailed($"the backup of branch '{entry.Name}': {e.Message}");
        }

        Changed?.Invoke();
        if (catalog.Find(entry.Volume) is { } now && job.IsFinished(now))
        {
            _heartbeats.WriteSoon(job);
        }
        else
        {
            await Pause.ForAsync(every * TurnsAfterFailure, _options.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
