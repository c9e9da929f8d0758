using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Gateway;

/// <summary>Asks the primary's agent to sleep or to wake, by signal, and waits for the outcome (docs/internals/sleep.md).</summary>
/// <param name="cluster">The cluster's name.</param>
/// <param name="primary">The process that is the primary now.</param>
/// <param name="status">Asks it.</param>
internal sealed class PrimarySleep(string cluster, Func<ManagedProcess> primary, StatusReader status)
{
    private const int SleepSignal = 12; // SIGUSR2
    private const int WakeSignal = 28; // SIGWINCH

    /// <summary>The agent drops a request after 10 s. A refusal that is reported earlier could still be followed by a sleep.</summary>
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(10.5);

    /// <summary>A reason that was last seen earlier in a request has passed: the agent may be in a slow shutdown.</summary>
    private static readonly TimeSpan ReasonCountsFrom = TimeSpan.FromSeconds(7);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns when the primary sleeps.</summary>
    /// <exception cref="CliException">Something keeps it awake, or it does not run.</exception>
    public async Task<string> SleepAsync(CancellationToken cancellation)
    {
        var sinceRequest = new Stopwatch();
        (int Pid, long Epoch)? asked = null;
        string? reason = null;
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, cancellation))
        {
            var process = primary();
            var report = await status.AskComputeAsync(process);

            // An agent that is waking still says sleeping, but for 0 ms.
            if (report is { State: ProcessStates.Sleeping, SleepingMs: > 0 })
            {
                return $"{cluster} is sleeping{(asked is null ? " already" : "")}; a connection to its gateway wakes it.";
            }

            if (report is { Role: ProcessRoles.Primary, State: ProcessStates.Ready } && process.Pid is { } pid)
            {
                if (asked?.Pid == pid && report.Epoch > asked.Value.Epoch)
                {
                    return $"{cluster} has slept, and a client has woken it.";
                }

                reason = sinceRequest.Elapsed < ReasonCountsFrom ? null : report.KeptAwakeBy ?? reason;
                if (asked?.Pid != pid || sinceRequest.Elapsed > RequestLifetime)
                {
                    if (asked?.Pid == pid && reason is not null)
                    {
                        throw new CliException($"{cluster} stays awake, because {reason.TrimEnd('.')}; try again later.");
                    }

                    // Only an agent that answers has its handler: the signal would end one that is just starting.
                    _ = ProcessTree.Signal(pid, SleepSignal);
                    asked = (pid, report.Epoch);
                    sinceRequest.Restart();
                }
            }

            if (clock.Elapsed > Deadline || (report is null && !await process.IsKeptAliveAsync()))
            {
                throw new CliException(
                    $"{cluster} does not go to sleep: {process.Is.Name} is {report?.State ?? process.State}; see ./redoubt status.");
            }
        }
    }

    /// <summary>Wakes a primary that sleeps, and waits until it is ready. One that is starting or has failed is left alone.</summary>
    /// <exception cref="CliException">It is not ready in time.</exception>
    public async Task WakeAsync(CancellationToken cancellation)
    {
        if (await status.SaysAsync(primary()) is not (ProcessRoles.Primary, ProcessStates.Sleeping or ProcessStates.Ready))
        {
            return;
        }

        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, cancellation))
        {
            var process = primary();
            var report = await status.AskComputeAsync(process);
            if (report?.State is ProcessStates.Sleeping or ProcessStates.Ready && process.Pid is { } pid)
            {
                // One that is ready may be about to sleep: the signal restarts its idle time.
                _ = ProcessTree.Signal(pid, WakeSignal);
            }

            if (report?.State == ProcessStates.Ready)
            {
                return;
            }

            if (clock.Elapsed > Deadline)
            {
                string why = report?.Message is [_, ..] message ? $" ({message})" : "";
                throw new CliException($"{cluster} did not wake within {Deadline.TotalSeconds:0} s{why}; see ./redoubt status.");
            }
        }
    }
}
