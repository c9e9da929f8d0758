using Redoubt.Archive;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>
/// One group of a branch's backup on this copy. It runs the archivers that a root runs, until this copy has been their writer and has
/// found the archive complete. Then the next copy in line takes over and checks the same, so no copy stops on another's word.
/// </summary>
/// <remarks>One task at a time changes it; any thread may read it.</remarks>
internal sealed class BackupGroup(int group)
{
    /// <summary>Turns for which a complete archive is left to its writer, which may trim it or begin a base backup.</summary>
    private const int LastTurns = 3;
    private (CancellationTokenSource Stop, Task Task)? _running;
    private int _completeTurns;
    private volatile Completion? _completed;
    private volatile BranchBackup _report = new();

    public bool IsRunning => _running is not null;

    /// <summary>This copy's latest report. The object is never modified.</summary>
    public BranchBackup Report => _report;

    /// <summary>End of the group's WAL when the archive was last found complete; null: it was not, or has work again.</summary>
    public ulong? CompleteAt => _completed?.End;

    /// <summary>The VDL when the archive was last found complete; 0 if <see cref="CompleteAt"/> is null.</summary>
    public ulong CompleteLsn => _completed?.At ?? 0;

    /// <summary>The archive's claim when it was last found complete.</summary>
    public ArchiveClaim? Claim => _completed?.Claim;

    /// <summary>The pins of base backups that are under way.</summary>
    public static IEnumerable<SnapshotPin> BasePins(Segment segment) =>
        segment.Core.Ledger.Pins.All.Where(p => p.IsInForce() && p.NeededBy == BaseArchiver.NeededBy);

    /// <summary>True when the archive may lack something of the open branch.</summary>
    public bool IsDue(VolumeHost volume)
    {
        var segment = volume.Segments[group];
        var durable = segment.Core.Ledger.Chain.Durable();
        return _completed is not { } completed || segment.HasWriter || durable.At > completed.At || durable.GroupEnd > completed.End
            || BasePins(segment).Any();
    }

    public void Forget() => (_completed, _completeTurns) = (null, 0);

    public async Task TurnAsync(VolumeHost volume, VolumeArchive archive, ArchiveOptions options)
    {
        var segment = volume.Segments[group];
        if (_running is null)
        {
            if (IsDue(volume))
            {
                Forget();
                var stop = new CancellationTokenSource();
                _running = (stop, volume.RunAsync(segment.Archive = segment.NewArchive(volume.Parts, archive, options), stop.Token));
            }

            return;
        }

        var ledger = segment.Core.Ledger;
        bool isQuiet = !ledger.Status.HasLogWork && !BasePins(segment).Any();
        var (durable, state) = (ledger.Chain.Durable(), segment.Archive!.State);
        UpdateReport(state, volume.Parts.Space.Room);
        bool isComplete = isQuiet && state is { IsWriter: true, Problem: null, Health.IsRestorable: true }
            && state.End >= durable.GroupEnd && state.At >= durable.At && !segment.Archive.LacksLineage;
        _completeTurns = isComplete ? _completeTurns + 1 : 0;
        if (_completeTurns >= LastTurns)
        {
            var claim = segment.Archive.Claim;
            await StopAsync(volume).ConfigureAwait(false);
            _completed = new Completion(durable.At, durable.GroupEnd, claim);
        }
    }

    /// <summary>Stops the archivers. They first upload the remaining WAL, if that takes little time.</summary>
    public async Task StopAsync(VolumeHost volume)
    {
        if (_running is not var (stop, task))
        {
            return;
        }

        await stop.CancelAsync().ConfigureAwait(false);
        volume.Budget.Wake();
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
        volume.Segments[group].Archive = null;
        _running = null;
        _report = new BranchBackup(_report) { Writer = false };
    }

    private void UpdateReport(ArchiveState state, DiskRoom space)
    {
        var report = new BranchBackup(_report)
        {
            Writer = state.IsWriter,
            LagMs = state.LagMs,
            Problem = state.Problem ?? state.Health?.Problem
                ?? (state.Health is { IsRestorable: false } && space.State >= DiskState.Tight
                    ? $"no base backup can be written while {space.Message}"
                    : ""),
        };
        if (state.Health is { Window: var window })
        {
            (report.FromLsn, report.FromTime) = (window?.From ?? 0, window?.FromTime ?? 0);
            (report.ToLsn, report.ToTime) = (window?.To ?? 0, window?.ToTime ?? 0);
        }

        _report = report;
    }

    private sealed record Completion(ulong At, ulong End, ArchiveClaim? Claim);
}
