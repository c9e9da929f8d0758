using System.CommandLine;
using System.Runtime.InteropServices;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Supervision;

namespace Redoubt.Cli.Commands;

/// <summary>What <c>up --detach</c> leaves behind: the supervisor as a process of its own. Not for people.</summary>
internal static class SuperviseCommand
{
    public static Command Create()
    {
        var dir = new Option<string>("--dir") { Required = true };
        var command = new Command("supervise", "Runs the supervisor of a cluster.\n\nExample: ./redoubt supervise --dir .redoubt/demo") { dir };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(new ClusterPaths(parsed.GetValue(dir)!), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var spec = ClusterSpec.Load(paths.Spec) ?? throw new CliException($"There is no cluster in {paths.Folder}.");
        // The terminal that started us may close.
        using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        await using var supervisor = await Supervisor.StartAsync(spec, paths, _ => { }, cancellation);
        await using var control = new ControlServer(supervisor, paths.ControlSocket);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, supervisor.Host.Stopping);
        await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }
}
