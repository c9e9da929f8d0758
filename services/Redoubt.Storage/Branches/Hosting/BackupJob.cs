using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Branches;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>The backup of one branch on this copy: its archive, and what is known of it while the branch is closed.</summary>
/// <remarks>One <see cref="RunAsync"/> at a time changes it; any thread may read it.</remarks>
internal sealed class BackupJob : IDisposable
{
    private readonly ArchiveOptions _options;
    private readonly TimeProvider _time;
    private readonly IObjectStore _store;
    private readonly BackupGroup[] _groups;
    private volatile Finish? _finished;
    private volatile bool _awaitsScripts;
    private volatile bool _hasScripts;
    private volatile string _endProblem = "";

    /// <param name="root">The tenant's root volume, which must have an archive.</param>
    public BackupJob(VolumeHost root, BranchEntry entry)
    {
        var own = root.Options.Tenant.Archive!;
        _options = own with
        {
            Url = BranchArchive.UrlOf(own.Url, entry.Name),
            Identity = new ArchiveIdentity(own.Identity?.Cluster, Fork: null)
            {
                Began = DateTimeOffset.FromUnixTimeMilliseconds(entry.CreatedUnixMs),
                Replaces = entry.Replaces.Length > 0 ? entry.Replaces : null,
            },
        };
        _time = root.Options.Time;
        (Archive, _store) = _options.Open(entry.Volume, root.Parts.Drills);
        _groups = [.. root.Segments.Select(s => new BackupGroup(s.Group))];
    }

    public VolumeArchive Archive { get; }

    /// <summary>True once this copy has seen that the branch's upgrade or its scripts have not run yet.</summary>
    public bool AwaitsScripts => _awaitsScripts;

    public bool IsFailing => _endProblem.Length > 0 || Array.Exists(_groups, g => g.Report.Problem.Length > 0);

    /// <summary>End of group 0's WAL when all of the archive was found complete; null: it was not, or has work again.</summary>
    public ulong? CompleteAt => _finished is null ? null : _groups[0].CompleteAt;

    /// <summary>True while this copy has durable WAL that it has not seen archived.</summary>
    public bool IsBehind => Array.Exists(_groups, g => g.Report.LagMs > 0);

    /// <summary>Whether nobody has claimed the archive since it was found complete. Otherwise the job becomes due.</summary>
    public async Task<bool> HasClaimAsync(CancellationToken cancellation)
    {
        if (await ArchiveClaim.ListAsync(Archive, 0, cancellation).ConfigureAwait(false) is [.., var newest] && newest == _groups[0].Claim)
        {
            return true;
        }

        _finished = null;
        return false;
    }

    public IEnumerable<BranchBackup> ReportOf(BranchEntry entry) => _groups.Select(g => new BranchBackup(g.Report)
    {
        AwaitsScripts = entry.Backup.LastScript.Length > 0 && !_hasScripts,
        Problem = g.Report.Problem is [_, ..] problem ? problem : _endProblem,
    });

    /// <summary>True if a run has finished with the entry's current backup setting and hidden state.</summary>
    public bool IsFinished(BranchEntry entry) =>
        _finished is { } finished && (finished.Setting, finished.WasHidden) == (entry.Backup, entry.IsHidden);

    /// <param name="volume">The open branch, or null if it is closed.</param>
    public bool IsDue(BranchEntry entry, VolumeHost? volume)
    {
        if (!entry.Backup.IsOn)
        {
            return volume is not null && BackupGroup.BasePins(volume.Segments[0]).Any();
        }

        return IsStale(entry) || (volume is not null
            && (_awaitsScripts ? HasScripts(entry, volume) : Array.Exists(_groups, g => g.IsDue(volume))));
    }

    /// <summary>Archives until nothing is left to do, or the backup is turned off.</summary>
    /// <param name="volume">Held open by the caller.</param>
    /// <param name="current">Returns the branch's current entry, or null to end the run early.</param>
    public async Task RunAsync(VolumeHost volume, Func<BranchEntry?> current, CancellationToken cancellation)
    {
        var entry = current();
        bool looksAgain = entry is null || IsStale(entry);
        _finished = null;
        try
        {
            for (var before = entry; entry is { Backup.IsOn: true }; (before, entry) = (entry, current()))
            {
                if (looksAgain || (entry.Backup, entry.IsHidden) != (before!.Backup, before.IsHidden))
                {
                    Array.ForEach(_groups, g => g.Forget());
                    looksAgain = false;
                }

                if (await TurnAsync(entry, volume, cancellation).ConfigureAwait(false))
                {
                    _finished = new Finish(entry.Backup, entry.IsHidden, _time.GetTimestamp());
                    return;
                }

                await Pause.ForAsync(_options.Every, _time, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(_groups.Select(g => g.StopAsync(volume))).ConfigureAwait(false);
        }

        foreach (var pin in entry is null ? [] : BackupGroup.BasePins(volume.Segments[0]).ToList())
        {
            await volume.Snapshots.DeleteAsync(pin.Name, cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose() => _store.Dispose();

    /// <summary>Only durable WAL is applied, so every pin that is made from now on has the upgrade's and the scripts' changes.</summary>
    private static bool HasScripts(BranchEntry entry, VolumeHost volume)
    {
        if (entry.PgVersion is { } version && !IsUpgraded(volume, version))
        {
            return false;
        }

        if (entry.Backup.LastScript.Length == 0)
        {
            return true;
        }

        using var lease = volume.Segments[0].Store.Acquire();
        byte[] name = StoreKeys.PathName(ScriptRecord.Path);
        return lease.Store.Newest(StoreKeys.SmallFile, name, lease.Store.ReadApplied(), out _) is [1, ..] file
            && ScriptRecord.Find([(ScriptRecord.Path, file.AsMemory(1))]).Contains(entry.Backup.LastScript);
    }

    private static bool IsUpgraded(VolumeHost volume, PgVersion version)
    {
        using var lease = volume.Segments[0].Store.Acquire();
        ulong applied = lease.Store.ReadApplied();
        return lease.Store.Newest(StoreKeys.Control, [], applied, out _) is { } stored
            && ControlState.Decode(stored) is var control && control.Version == version && control.Lsn.Value <= applied;
    }

    /// <summary>A sleeping branch's archive is audited and trimmed as often as the root's is audited.</summary>
    private bool IsStale(BranchEntry entry) => !IsFinished(entry)
        || (!entry.IsHidden && !_awaitsScripts && _finished is { } finished && _time.GetElapsedTime(finished.At) > _options.AuditEvery);

    /// <returns>True: nothing is left to do.</returns>
    private async Task<bool> TurnAsync(BranchEntry entry, VolumeHost volume, CancellationToken cancellation)
    {
        ulong seen = volume.Segments[0].Core.Ledger.Chain.Durable().At;
        bool isQuiet = !volume.Segments.Exists(static s => s.Core.Ledger.Status.HasLogWork);
        _hasScripts = _hasScripts || HasScripts(entry, volume);
        _awaitsScripts = !_hasScripts;
        if (_awaitsScripts)
        {
            return isQuiet && await IsEndAsync(volume, seen, cancellation).ConfigureAwait(false);
        }

        await Task.WhenAll(_groups.Select(g => g.TurnAsync(volume, Archive, _options))).ConfigureAwait(false);
        if (!IsFailing)
        {
            // The archivers of an idle process would pause for half a minute, so they are woken.
            volume.Budget.Wake();
        }

        return !Array.Exists(_groups, g => g.IsRunning)
            && await IsEndAsync(volume, _groups.Min(g => g.CompleteLsn), cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns true if no WAL above an LSN was acknowledged. It asks a quorum, because this copy may have been away, and a writer that is
    /// killed tells no copy that its last commits are durable. The segments learn the durable end from the answer.
    /// </summary>
    private async Task<bool> IsEndAsync(VolumeHost volume, ulong lsn, CancellationToken cancellation)
    {
        try
        {
            var (epoch, ends) = await volume.Snapshots.PinsOfNowAsync(_time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false);
            volume.Segments.ForEach(
                s => s.Core.Ledger.Appends.HearDurable(epoch, new GroupPosition(ends[s.Group].At, ends[s.Group].GroupEnd)));
            _endProblem = "";
            return ends[0].At <= lsn;
        }
        catch (SnapshotException e) when (e.Refusal == Refusal.Horizon && _awaitsScripts)
        {
            // The branch's upgrade was interrupted, so there is nothing to archive.
            _endProblem = "";
            return true;
        }
        catch (SnapshotException e)
        {
            _endProblem = $"the end of the branch's WAL is not known: {e.Message}";
            return false;
        }
    }

    private sealed record Finish(BackupSetting Setting, bool WasHidden, long At);
}
