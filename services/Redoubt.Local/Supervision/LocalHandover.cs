using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Computes;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>Carries out one <see cref="Handover"/> between local processes. It uses signals, because signed requests need TLS.</summary>
/// <param name="next">The replica that takes over; null: the old process starts again.</param>
/// <param name="record">Swaps their roles and ports, in <c>cluster.json</c> too; null: the old process is recorded as the primary.</param>
internal sealed class LocalHandover(
    ManagedProcess old, ManagedProcess? next, Handover.Primary state, Action? record, StatusReader status, ClusterPaths paths)
    : IPlatform<Handover.View, Handover.Step>
{
    private const int PromoteSignal = 10; // SIGUSR1
    private const int PrepareSignal = 23; // SIGURG
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60), PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Polling during a promotion is slow: no client waits for it, and each poll takes CPU time from the promotion.</summary>
    private static readonly TimeSpan PromotionPoll = TimeSpan.FromMilliseconds(50);
    private readonly ManagedProcess _successor = next ?? old;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private Handover.Primary _state = state;
    private bool _isRecorded = record is null;
    private ComputeReport? _report;

    /// <summary>Completes when the old process has ended, some time after its PostgreSQL; null: it was not stopped.</summary>
    public Task? Ended { get; private set; }

    public async Task<Handover.View> ObserveAsync(CancellationToken cancellation)
    {
        if (_state == Handover.Primary.Stopping && (Ended!.IsCompleted || await status.SaysAsync(old) is (_, ProcessStates.Stopped)))
        {
            _state = Handover.Primary.Gone;
        }

        _report = _isRecorded || _state == Handover.Primary.Serving ? await status.ProbeAsync(_successor) : null;
        return new Handover.View(_state, next is not null, _report, _isRecorded, StopsFirst: true);
    }

    public async Task DoAsync(Handover.Step step, CancellationToken cancellation)
    {
        string name = _successor.Is.Name, see = $"see ./redoubt status and {paths.LogOf(name)}.";
        switch (step)
        {
            case Handover.Step.Prepare:
                _ = ProcessTree.Signal(_successor.Pid ?? 0, PrepareSignal);
                break;
            case Handover.Step.StopPrimary when _state == Handover.Primary.Serving:
                Ended = old.StopAsync(Deadline);
                _state = Handover.Primary.Stopping;
                break;
            case Handover.Step.StopPrimary:
                await old.KillAsync(stay: false, wipe: false);
                break;
            case Handover.Step.StartPrimary:
                await old.StartAsync();
                _isRecorded = true;
                break;
            case Handover.Step.Record:
                // A failed primary is killed in the background, to free its port. Should it survive, the new epoch fences it.
                Ended = _state != Handover.Primary.Failed ? Ended
                    : Task.Run(() => old.KillAsync(stay: true, wipe: false), CancellationToken.None);
                record!();
                _isRecorded = true;
                _clock.Restart();
                break;
            case Handover.Step.Promote:
                _ = ProcessTree.Signal(_successor.Pid ?? 0, PromoteSignal);
                break;
            case Handover.Step.AwaitPrepared when _clock.Elapsed > Deadline:
                string fault = _report?.State == ProcessStates.Ready ? "does not reach a write quorum and a holder of every shard"
                    : "does not answer";
                throw new CliException($"{name} {fault}, so the primary stays", see);
            case Handover.Step.AwaitPromotion when _report is null && _successor.Failure is { } failure:
                throw new CliException($"{name} cannot start as the primary: {failure}", $"see {paths.LogOf(name)}.");
            case Handover.Step.AwaitPromotion when _clock.Elapsed > Deadline:
                throw new CliException($"{name} is not ready as the primary yet", see);
            default:
                await Task.Delay(step == Handover.Step.AwaitPromotion ? PromotionPoll : PollInterval, cancellation);
                break;
        }
    }
}
