using System.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.WebConsole.Model;
using Redoubt.WebConsole.Server;

namespace Redoubt.Cli.Commands.WebConsole;

/// <summary><c>./redoubt console</c>.</summary>
internal static class ConsoleCommand
{
    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var port = new Option<int?>("--port") { Description = "Port on 127.0.0.1 (default: any free one)." }.Within(1, 65535);
        var command = new Command(
            "console",
            "Serve a read-only web console on loopback until Ctrl-C. The first line is its URL, with the token.\n\n"
            + "Example: ./redoubt console --port 8080")
        {
            port, name, dir,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var spec = ClusterSpec.Load(paths.Spec)
                ?? throw new CliException($"There is no cluster in {paths.Folder}; make one with ./redoubt up");
            try
            {
                await ConsoleServer.RunAsync(new LocalConsoleSource(paths, spec.Name), parsed.GetValue(port) ?? 0, cancellation);
                return 0;
            }
            catch (ConsoleException e)
            {
                throw new CliException(e.Message);
            }
        });
        return command;
    }
}
