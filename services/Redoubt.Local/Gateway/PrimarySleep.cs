using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Computes;
using Redoubt.Processes;

namespace Redoubt.Local.Gateway;

/// <summary>Puts the primary to sleep or wakes it by a signal, and waits for the outcome (docs/internals/sleep.md).</summary>
/// <param name="primary">The process that is the primary now.</param>
internal sealed class PrimarySleep(string cluster, Func<ManagedProcess> primary, StatusReader status)
    : IPlatform<SleepRequest.View, SleepRequest.Step>
{
    private const int SleepSignal = 12; // SIGUSR2
    private const int WakeSignal = 28; // SIGWINCH

    /// <summary>How long to wait before reporting a refusal. The agent keeps a request for 10 s, and may still sleep until then.</summary>
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(10.5);

    /// <summary>A reason to stay awake counts only this late in a request. An earlier one may have given way to a slow shutdown.</summary>
    private static readonly TimeSpan ReasonCountsFrom = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private SleepRequest.Goal _goal;
    private (int? Pid, ComputeReport? Report) _seen;

    /// <summary>An agent that is waking still reports sleeping, but for 0 ms.</summary>
    private bool IsAsleep => _seen.Report is { State: ProcessStates.Sleeping } report
        && (report.SleepingMs > 0 || _goal == SleepRequest.Goal.Wake);

    /// <summary>Returns when the primary sleeps.</summary>
    /// <exception cref="CliException">Something keeps it awake, or it does not run.</exception>
    public async Task<string> SleepAsync(CancellationToken cancellation)
    {
        bool wasAsleep = true;
        while (true)
        {
            await RequestAsync(SleepRequest.Goal.Sleep, cancellation);
            var asked = _seen;
            var sinceRequest = Stopwatch.StartNew();
            string? reason = null;
            while (!IsAsleep && _seen.Pid == asked.Pid && sinceRequest.Elapsed < RequestLifetime)
            {
                await DoAsync(SleepRequest.Step.Await, cancellation);
                wasAsleep = false;
                bool isAwake = (await AskAsync()).IsAwake && _seen.Pid == asked.Pid;
                if (isAwake && _seen.Report!.Epoch > asked.Report!.Epoch)
                {
                    return $"{cluster} has slept, and a client has woken it.";
                }

                reason = !isAwake || sinceRequest.Elapsed < ReasonCountsFrom ? null : _seen.Report!.KeptAwakeBy ?? reason;
            }

            if (IsAsleep)
            {
                return $"{cluster} is sleeping{(wasAsleep ? " already" : "")}; a connection to its gateway wakes it.";
            }

            if (reason is not null)
            {
                throw new CliException($"{cluster} stays awake, because {reason}", "try again later.");
            }

            wasAsleep = false;
        }
    }

    /// <summary>Wakes a primary that sleeps, and waits until it is ready. One that is starting or has failed is left alone.</summary>
    public async Task WakeAsync(CancellationToken cancellation)
    {
        if (await status.SaysAsync(primary()) is (ProcessRoles.Primary, ProcessStates.Sleeping or ProcessStates.Ready))
        {
            await RequestAsync(SleepRequest.Goal.Wake, cancellation);
        }
    }

    /// <summary>Stops polling once the request is handled, so that the report from before the signal is preserved.</summary>
    public async Task<SleepRequest.View> ObserveAsync(CancellationToken cancellation) =>
        _goal == SleepRequest.Goal.None ? new(_goal, false, false) : await AskAsync();

    private async Task<SleepRequest.View> AskAsync()
    {
        var process = primary();
        _seen = (process.Pid, await status.AskComputeAsync(process));
        return new(_goal, IsAsleep, _seen.Report is { Role: ProcessRoles.Primary, State: ProcessStates.Ready });
    }

    public async Task DoAsync(SleepRequest.Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case SleepRequest.Step.OrderSleep or SleepRequest.Step.OrderWake:
                // The agent has answered, so its signal handlers are installed. The signal would kill an agent that is still starting.
                _ = ProcessTree.Signal(_seen.Pid ?? 0, step == SleepRequest.Step.OrderSleep ? SleepSignal : WakeSignal);
                break;
            case SleepRequest.Step.Record:
                _goal = SleepRequest.Goal.None;
                break;
            case var _ when _goal == SleepRequest.Goal.Wake && _clock.Elapsed > Deadline:
                string why = _seen.Report?.Message is [_, ..] message ? $" ({message})" : "";
                throw new CliException($"{cluster} did not wake within {Deadline.TotalSeconds:0} s{why}", "see ./redoubt status.");
            case var _ when _goal != SleepRequest.Goal.Wake
                && (_clock.Elapsed > Deadline || (_seen.Report is null && !await primary().IsKeptAliveAsync())):
                string state = _seen.Report?.State ?? primary().State;
                throw new CliException($"{cluster} does not go to sleep: {primary().Is.Name} is {state}", "see ./redoubt status.");
            default:
                await Task.Delay(PollInterval, cancellation);
                break;
        }
    }

    private Task RequestAsync(SleepRequest.Goal goal, CancellationToken cancellation)
    {
        _goal = goal;
        return Workflow.RunAsync(SleepRequest.Plan, this, cancellation);
    }
}
