using System.Diagnostics;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Status;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Verbs;

/// <summary>Asks the supervisor to stop or start the primary.</summary>
internal sealed class LocalSleepVerbs : SleepVerbs<LocalCall>
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1), PollInterval = TimeSpan.FromMilliseconds(100);

    protected override async Task<string> SleepAsync(LocalCall call)
    {
        var paths = call.Paths();
        var status = await ControlClient.StatusAsync(paths, call.Cancellation);
        if (status.Endpoints?.Gateway is null)
        {
            throw new CliException(
                $"{status.Name} has no gateway that could wake it", $"add one with {call.Advise("up", status.Name)} --gateway");
        }

        return (await ControlClient.AskAsync(paths, new ControlRequest.Sleep(), call.Cancellation)).Done!;
    }

    protected override async Task<string> WakeAsync(LocalCall call)
    {
        var paths = call.Paths();

        // The supervisor ignores Wake while the primary is starting or has failed, so the request is repeated until the primary serves.
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, call.Cancellation))
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.Wake(), call.Cancellation);
            var status = await ControlClient.StatusAsync(paths, call.Cancellation);
            if (status.Phase is ClusterPhases.Ready or ClusterPhases.Degraded
                && status.Processes.All(process => process.Role != ProcessRoles.Primary || process.State == ProcessStates.Ready))
            {
                return status.Name;
            }

            if (status.Phase is ClusterPhases.Failed or ClusterPhases.Unavailable || clock.Elapsed > Deadline)
            {
                throw new CliException(
                    $"{status.Name} does not serve ({status.Message ?? status.Phase})", $"see {call.Advise("status", status.Name)}");
            }
        }
    }
}
