using System.Diagnostics;
using System.Globalization;
using Redoubt.Control.Environments;
using Redoubt.Control.Restores;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Storage;
using Redoubt.Orchestration.Upgrades;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using static Redoubt.Orchestration.Upgrades.MajorUpgrade;

namespace Redoubt.Local.Upgrades;

/// <summary>
/// One attempt of <see cref="Orchestration.Upgrades.MajorUpgrade"/>. Only the switch to the new volume is stored. If the supervisor dies
/// earlier, the job dies too, and the next supervisor starts the old version and runs <see cref="UpgradeSweep"/>.
/// </summary>
internal sealed class UpgradeRun(SupervisedCluster host, UpgradeProgress progress) : IPlatform<View, Step>
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20), StartDeadline = TimeSpan.FromMinutes(3);
    private readonly UpgradeRequest _request = progress.Request;
    private readonly ClusterSpec _old = host.Spec;
    private readonly UpgradeChecks _checks = new(host);
    private readonly UpgradePause _pause = new(host);
    private readonly Guid _volume = Guid.NewGuid();
    private readonly Stopwatch _inPhase = new();
    private readonly Dictionary<string, long> _stepsMs = [];
    private volatile View _view = new() { Phase = Phase.Idle, IsWanted = true };
    private volatile bool _isSwitching;
    private UpgradeResult _result = new(host.Spec.Postgres, progress.Request.Postgres);
    private List<UpgradeFinding> _own = [];
    private UpgradeReport? _rehearsal;

    // _kept is the old volume's last snapshot. _pin is the upgraded branch's snapshot, from which the new volume is restored.
    private Snapshot? _kept, _pin;
    private IReadOnlyList<Snapshot> _earlier = [];
    private NextVolume? _next;
    private Func<Task>? _rest;
    private long _stepEnded;

    public UpgradeJob? Job { get; private set; }

    /// <summary>The folder of the volume that it makes.</summary>
    public string VolumeFolder => VolumeFolders.NameOf(_volume);

    /// <summary>True from just before the switch until all of the supervisor works with the new volume.</summary>
    public bool IsStarting => _isSwitching;

    /// <summary>True from the preparation through the switch, when the cluster must stay as it was when the user consented.</summary>
    public bool IsClosing => _isSwitching || _view.Phase is Phase.Preparing or Phase.Pausing;

    public string PhaseName =>
        _isSwitching || _result.Upgraded ? "Starting" : $"{(_view.Phase == Phase.Idle ? Phase.Rehearsing : _view.Phase)}";

    public string? Stage => _view.Report?.Stage;

    private string Root => _old.Volume.ToString("D");

    /// <summary>Labels this attempt's snapshots, so that a late snapshot of an earlier attempt is not taken for one of them.</summary>
    private string NeededBy => $"{UpgradeSweep.NeededBy} ({VolumeFolder})";

    /// <summary>Returns when one version serves again, or cannot.</summary>
    public async Task<UpgradeResult> RunAsync(CancellationToken stop)
    {
        try
        {
            await Workflow.RunAsync(Plan, this, stop);
            if (_result.Upgraded)
            {
                await AwaitPrimaryAsync(stop);
            }
        }
        finally
        {
            await (Job?.StopAsync() ?? Task.CompletedTask);
            if (_next is not null && _rest is null)
            {
                await _next.AbandonAsync();
            }

            await _pause.EndAsync(resumes: !stop.IsCancellationRequested);
            if (_rest is not null && !stop.IsCancellationRequested)
            {
                await _rest();
            }

            _isSwitching = false;
        }

        if (_pause.HasBegun && await _pause.AwaitComputesAsync(stop) is { } late)
        {
            progress.Report($"{late} is not ready yet; see ./redoubt status {host.Options}");
        }

        return _result;
    }

    public async Task<View> ObserveAsync(CancellationToken cancellation)
    {
        var view = _view;
        TimeSpan? limit = view.Phase switch
        {
            Phase.Rehearsing => RehearsalDeadline,
            Phase.Preparing or Phase.Pausing => Deadline(ExpectedPause(_rehearsal!)),
            _ => null,
        };
        view = view with
        {
            IsWanted = view.IsWanted && !progress.IsCancelled,
            Findings = [.. _own, .. _rehearsal is null ? [] : _checks.Findings(_rehearsal)],
            Accepted = _request.Force ? [.. UpgradeFindingKinds.NeedingConsent] : [],
            HasJob = Job?.Process is not null,
            Report = Job is null || view.Phase == Phase.Idle ? null : await Job.ReportAsync(),
            IsOverdue = _inPhase.Elapsed > limit,
        };
        return _view = view;
    }

    public async Task DoAsync(Step step, CancellationToken cancellation)
    {
        bool isInPause = _view.Phase == Phase.Pausing;
        try
        {
            await CarryOutAsync(step, cancellation);
        }
        catch (Exception e) when (LocalUpgrades.IsFailure(e) && host.Spec.Volume == _old.Volume)
        {
            // The next round abandons the attempt. What cannot be deleted now is left to the sweep.
            _isSwitching = false;
            host.Note($"{step}: {LocalUpgrades.Reason(e)}");
            _view = _view with { Obstacle = _view.Obstacle ?? LocalUpgrades.Reason(e) };
        }

        if (isInPause)
        {
            Count(step == Step.Wait ? "Agent" : $"{step}");
        }
    }

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");

    private async Task CarryOutAsync(Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case Step.BeginRehearsal:
                Begin(Phase.Rehearsing);
                await LookAsync();
                progress.Name(_own);
                progress.Report($"Rehearsing the upgrade to PostgreSQL {_request.Postgres} on a branch, while {_old.Name} serves");
                break;
            case Step.StartJob:
                await Job!.StartAsync(new UpgradeEnvironment
                {
                    OldBin = host.Primary.Is.Environment[Variables.PgBin],
                    Only = true,
                    Rehearses = _rehearsal is null,
                    Superuser = _rehearsal?.Superuser,
                    CharIsSigned = _checks.Primary?.CharIsSigned,
                });
                break;
            case Step.CreateBranch:
                _view = _view with { HasBranch = true };
                _ = await host.Client.CallAsync(Root, new StorageCall.Create(Job!.Request(_kept?.Name)), cancellation);
                break;
            case Step.RecordRehearsal:
                _rehearsal = _view.Report!;
                _view = _view with { Phase = Phase.Rehearsed };
                await LookAsync();
                progress.Report($"The rehearsal has succeeded; expect a pause of {Seconds(ExpectedPause(_rehearsal))}");
                Record(_rehearsal);
                break;
            case Step.StopJob:
                await Job!.StopAsync();
                break;
            case Step.DeleteBranch:
                _view = _view with { HasBranch = false };
                _ = await UpgradeSweep.DeleteBranchAsync(host.Client, Root, Job!.Volume, cancellation);
                break;
            case Step.AskConsent:
                string kinds = string.Join(", ", Unaccepted(_view).Select(finding => finding.Kind).Distinct());
                _result = _result with
                {
                    Failure = $"The upgrade needs your consent ({kinds}), and {_old.Name} is unchanged; repeat the command with --force.",
                };
                _view = new View { Phase = Phase.Idle, IsWanted = false };
                break;
            case Step.BeginUpgrade:
                Begin(Phase.Preparing);
                await _pause.PrepareAsync(cancellation);
                VolumeSwitch.Prepare(host.Paths, Upgraded(_old));
                VolumeFolders.Release(host.Paths.For(Upgraded(_old))); // unless the cluster switches to it
                VolumeSwitch.Certify(host.Paths, Upgraded(_old), _old);
                _next = await NextVolume.StartAsync(host, Upgraded(_old), _request.Bin!);
                break;
            case Step.BeginPause:
                await LookAsync();
                _view = _view with { Phase = Phase.Pausing, HasComputes = true };
                _inPhase.Restart();
                _stepEnded = 0;
                break;
            case Step.StopComputes:
                progress.Report($"Stopping PostgreSQL {_old.Postgres}");
                await _pause.BeginAsync();
                _view = _view with { HasComputes = false };
                break;
            case Step.KeepPresent:
                _earlier = await host.Client.ListSnapshotsAsync(Root, cancellation);
                _view = _view with { IsKept = true };
                string name = VolumeSwitch.FreeName(
                    UpgradeTerms.SnapshotBefore(_request.Postgres), host.Spec, _earlier.Select(s => s.Name));
                _kept = await SnapshotAsync(Root, name, cancellation);
                progress.Report($"Running pg_upgrade at the snapshot {_kept.Name}");
                break;
            case Step.SnapshotBranch:
                _pin = await SnapshotAsync(Job!.Volume, "upgraded", cancellation);
                _view = _view with { HasBranchSnapshot = true };
                _earlier = await host.Client.ListSnapshotsAsync(Root, cancellation);
                _view = _view with { Obstacle = _view.Obstacle ?? await _checks.ObstacleAsync() };
                _own = _checks.Findings();
                break;
            case Step.Switch:
                await SwitchAsync(_view.Report!);
                break;
            case Step.Abandon:
                _result = _result with { Failure = Failed(WhyAbandoned(_view)!), Output = _view.Report?.Output ?? _result.Output };
                _view = _view with { Phase = Phase.Abandoning };
                await _pause.EndAsync(resumes: true);
                break;
            case Step.DropKept:
                _view = _view with { IsKept = false };
                await UpgradeSweep.DropSnapshotsAsync(host.Client, Root, Root, cancellation);
                break;
            case Step.End:
                _view = new View { Phase = Phase.Idle, IsWanted = false };
                break;
            default:
                await Task.Delay(PollInterval, cancellation);
                break;
        }
    }

    private void Begin(Phase phase)
    {
        Job = new UpgradeJob(host, _request.Postgres, _request.Bin!);
        _view = _view with { Phase = phase, Report = null };
        _inPhase.Restart();
    }

    private async Task LookAsync()
    {
        // A primary that restarts during the rehearsal is no obstacle. One that does not serve cannot stop cleanly.
        bool mayGo = await _checks.AskPrimaryAsync() || _view.Phase == Phase.Rehearsed;
        string? obstacle = await _checks.ObstacleAsync()
            ?? (mayGo ? null : $"its primary does not serve; see ./redoubt status {host.Options}");
        _own = obstacle is null ? _checks.Findings() : throw new CliException(obstacle);
    }

    private void Record(UpgradeReport report)
    {
        _result = _result with
        {
            Findings = UpgradeChecks.Merge(_own, [.. _checks.Findings(_rehearsal!), .. report.Findings ?? []]),
            ExpectedPauseSeconds = Math.Round(ExpectedPause(_rehearsal!).TotalSeconds, 1),
            StagesMs = report.StagesMs,
            Output = report.Output,
        };
        progress.Name(_result.Findings);
    }

    private async Task<Snapshot> SnapshotAsync(string volume, string name, CancellationToken cancellation)
    {
        var taken = (await host.Client.CallAsync(Root, new StorageCall.TakeSnapshot(volume, name, NeededBy), cancellation)).Snapshot!;
        return taken.NeededBy == NeededBy ? taken : throw new CliException($"another snapshot {name} has just appeared", "try again");
    }

    /// <summary>The cluster with the new volume, as far as its source is known.</summary>
    private ClusterSpec Upgraded(ClusterSpec spec) => VolumeSwitch.Next(spec, _volume, _request.Postgres) with
    {
        RestoredFrom = new RestoredFrom(spec.Name, RestoredFrom.OwnFolder, Guid.Parse(Job!.Volume), _kept?.Name ?? "", _pin?.Id, _pin?.Name)
        {
            Root = _old.Volume,
        },
        Fork = null,
    };

    private async Task SwitchAsync(UpgradeReport report)
    {
        if (await host.Primary.IsKeptAliveAsync())
        {
            throw new CliException("its primary was started in the pause");
        }

        var point = new RollbackPoint(
            _kept!.Name, _old.Postgres, DateTimeOffset.FromUnixTimeMilliseconds(_kept.CreatedUnixMs), report.NextXid);
        List<KeptSnapshot> snapshots = [.. VolumeSwitch.UsersOwn(_earlier), KeptSnapshot.Of(_kept)];
        List<string> branches = [.. new BranchFolder(host.Paths).Volumes];
        Record(report);
        progress.Report($"Starting PostgreSQL {_request.Postgres}");
        await _pause.AwaitReplicasStoppedAsync();
        _isSwitching = true;
        _rest = await _next!.SwitchAsync(
            host,
            spec => Upgraded(spec) with
            {
                Fork = new VolumeFork(Root, Root, new Lsn(_kept.Lsn).ToString(), point.Time),
                Kept = [.. spec.Kept ?? [], KeptVolume.Of(spec, snapshots, branches)],
                Rollback = point,
            });
        _result = _result with { Upgraded = true, Rollback = point };
        _view = new View { Phase = Phase.Idle, IsWanted = false };
    }

    private async Task AwaitPrimaryAsync(CancellationToken stop)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, stop))
        {
            var report = await host.Status.ProbeAsync(host.Primary);
            if (report?.State is ProcessStates.Ready or ProcessStates.Sleeping)
            {
                Count("Start");
                _result = _result with { PauseSeconds = Math.Round(_inPhase.Elapsed.TotalSeconds, 2), StepsMs = _stepsMs };
                return;
            }

            string? failure = host.Storage.Append(host.Primary).Select(process => process.Failure).FirstOrDefault(f => f is not null)
                ?? (report?.State == ProcessStates.Failed || clock.Elapsed > StartDeadline ? report?.Message ?? "no answer" : null);
            if (failure is not null)
            {
                _result = _result with
                {
                    Failure = $"{_old.Name} has PostgreSQL {_request.Postgres}, which does not start ({failure.TrimEnd('.')}); "
                        + $"see ./redoubt status {host.Options}, or go back with ./redoubt upgrade --rollback --force {host.Options}",
                };
                return;
            }
        }
    }

    /// <summary>Adds the time since the previous step ended to this step's share of the pause.</summary>
    private void Count(string step)
    {
        long now = _inPhase.ElapsedMilliseconds;
        _stepsMs[step] = _stepsMs.GetValueOrDefault(step) + now - _stepEnded;
        _stepEnded = now;
    }

    private string Failed(string why) => $"{_old.Name} stays on PostgreSQL {_old.Postgres}, unchanged: {why}";
}
