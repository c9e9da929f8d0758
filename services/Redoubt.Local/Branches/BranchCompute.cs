using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Branches;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Runs a branch's compute by <see cref="BranchDemand"/>, from a client's arrival until it is released, fails or stops.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no handle.")]
internal sealed class BranchCompute(BranchHost host, Branch branch) : IPlatform<BranchDemand.View, BranchDemand.Step>
{
    /// <summary>The role under which a status lists the process.</summary>
    public const string Role = "branch";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StartingPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPoll = TimeSpan.FromSeconds(5);

    /// <summary>After a failure, clients are refused for this long. The next client then starts another attempt.</summary>
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly BranchComputeFiles _files = new(host, branch);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _writing = new();
    private volatile ManagedProcess? _process;
    private volatile string? _failure;
    private volatile bool _isDiscarded;
    private readonly Stopwatch _certified = new();
    private long _sleepAfterMs;
    private LogFile? _log;
    private ComputeReport? _report;

    public Branch Branch => branch;

    /// <summary>Null before it is started, and from when it is being removed.</summary>
    public ManagedProcess? Process => _process;

    public string? Failure => _failure;

    /// <summary>The failure as told to clients that have not logged in. It omits a script's error, which can quote rows.</summary>
    public string? Refusal { get; private set; }

    /// <summary>The agent's last report on the branch's major upgrade.</summary>
    public UpgradeReport? Upgrade { get; private set; }

    /// <summary>Completes when the process and its files are gone.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The name of a branch's process and of its log.</summary>
    public static string NameOf(string branch) => "branch-" + branch;

    public static void DeleteLog(ClusterPaths paths, string branch)
    {
        File.Delete(paths.LogOf(NameOf(branch)));
        File.Delete(paths.LogOf(NameOf(branch)) + ".1");
    }

    /// <summary>Asks the compute to end.</summary>
    /// <param name="discard">Its volume is gone, so PostgreSQL is killed instead of shut down.</param>
    public void Stop(bool discard)
    {
        _isDiscarded |= discard;
        _stop.Cancel();
    }

    /// <summary>Passes on the cluster's parameters, and another idle time if one is given.</summary>
    public void Reconfigure(long? sleepAfterMs = null)
    {
        lock (_writing)
        {
            if (_process is not null)
            {
                // The agent notices changed files within seconds. A signal would kill an agent that is still starting.
                _sleepAfterMs = sleepAfterMs ?? _sleepAfterMs;
                _files.WriteSettings(_sleepAfterMs);
            }
        }
    }

    /// <param name="failed">Called once <see cref="Failure"/> is set.</param>
    /// <param name="ending">Called last, before <see cref="Ended"/> completes.</param>
    public async Task RunAsync(Action failed, Action ending)
    {
        try
        {
            try
            {
                _log = new LogFile(host.Paths.LogOf(NameOf(branch.Name)));
                await Workflow.RunAsync(BranchDemand.Plan, this, CancellationToken.None);
            }
            catch (Exception e)
                when (e is CliException or IOException or UnauthorizedAccessException or TlsFilesException or Win32Exception)
            {
                _log?.Note(e.Message);
                Refusal = _report is { ScriptError: not null } or { ParametersRejected.Count: > 0 }
                    ? "it has failed; see ./redoubt branch list"
                    : e.Message;
                _failure = e.Message;
                failed();
                await RemoveAsync();
                await Task.Delay(RefusalTime, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            _log?.Dispose();
            ending();
            _ended.SetResult();
        }
    }

    public async Task<BranchDemand.View> ObserveAsync(CancellationToken cancellation)
    {
        var process = _stop.IsCancellationRequested ? null : _process;
        _report = process is null ? null : await host.Cluster.Status.ProbeAsync(process);
        string? reported = _report is { State: ProcessStates.Failed, Message: [_, ..] message } ? message : null;
        Upgrade = _report?.Upgrade ?? Upgrade;
        reported = Upgrade is { Stage: UpgradeStages.Failed, Failure: { } why } ? why : reported;
        if ((_report?.ScriptError ?? reported ?? process?.Failure) is { } failure)
        {
            throw new CliException(failure);
        }

        return new BranchDemand.View(
            // _certified starts with the process, so the compute is wanted only until its first start.
            MayRun: !_stop.IsCancellationRequested, _process is not null, IsWanted: !_certified.IsRunning, _report,
            ReleaseAfter: _sleepAfterMs > 0 ? TimeSpan.FromMilliseconds(2 * _sleepAfterMs) : null);
    }

    public async Task DoAsync(BranchDemand.Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case BranchDemand.Step.Start:
                int version = host.VersionOf(branch);
                string? newer = version == host.Spec.Postgres ? null
                    : host.Spec.BuildOf(version) ?? await PostgresBinaries.EnsureAsync(version, _log!.Note, cancellation);
                lock (_writing)
                {
                    var record = host.Folder.Require(branch);
                    _sleepAfterMs = record.SleepAfterMs;
                    _process = new ManagedProcess(_files.Prepare(record, newer), host.Cluster.Spawner, _log!);
                }

                _certified.Start();
                await _process.StartAsync();
                break;
            case BranchDemand.Step.Keep:
                await KeepAsync(_process!);
                break;
            case BranchDemand.Step.Release:
                _log!.Note("it has slept for long, so the process and its cache are removed");
                await RemoveAsync();
                break;
            default:
                await RemoveAsync();
                break;
        }
    }

    private async Task KeepAsync(ManagedProcess process)
    {
        bool serves = _report?.State is ProcessStates.Ready or ProcessStates.Sleeping;
        if (serves)
        {
            process.MarkReady();
        }

        if (_certified.Elapsed > CertificateAuthority.Lifetime / 2)
        {
            _files.IssueCertificates();
            _certified.Restart();
        }

        bool isStarting = !serves && process.State != ProcessStates.Stopped;
        var idlePoll = _sleepAfterMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(_sleepAfterMs, LongestPoll.TotalMilliseconds)) : LongestPoll;
        var pause = isStarting ? StartingPoll : idlePoll;
        await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RemoveAsync()
    {
        ManagedProcess? process;
        lock (_writing)
        {
            (process, _process) = (_process, null);
        }

        try
        {
            if (process is not null)
            {
                await (_isDiscarded ? process.KillAsync(stay: true, wipe: false) : process.StopAsync(StopTimeout));
            }

            if (Directory.Exists(_files.Folder) && (_isDiscarded || !host.Folder.HasUnsavedRows(branch.Volume)))
            {
                Folders.Delete(_files.Folder);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log?.Note($"{_files.Folder} stays until the cluster is started again: {e.Message}");
        }
    }
}
