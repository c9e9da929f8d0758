using System.CommandLine;
using System.Diagnostics;
using Redoubt.CommandLine;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands.Gateway;

/// <summary><c>./redoubt wake</c>.</summary>
internal static class WakeCommand
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1), PollInterval = TimeSpan.FromMilliseconds(100);

    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var command = new Command("wake", $"{SharedVerbs.Summary("wake")}\n\nExample: ./redoubt wake --name demo") { name, dir };
        command.SetAction((parsed, cancellation) => RunAsync(ClusterOptions.Paths(parsed, name, dir), cancellation));
        return command;
    }

    private static async Task RunAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        // The supervisor leaves alone a primary that is starting or has failed, so its answer proves nothing.
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, cancellation))
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest("wake"), cancellation);
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Phase is ClusterPhases.Ready or ClusterPhases.Degraded
                && status.Processes.All(process => process.Role != ProcessRoles.Primary || process.State == ProcessStates.Ready))
            {
                Console.WriteLine($"{status.Name} is awake.");
                return;
            }

            if (status.Phase is ClusterPhases.Failed or ClusterPhases.Unavailable || clock.Elapsed > Deadline)
            {
                throw new CliException(
                    $"{status.Name} does not serve ({status.Message ?? status.Phase}); see ./redoubt status {paths.Options(status.Name)}");
            }
        }
    }
}
