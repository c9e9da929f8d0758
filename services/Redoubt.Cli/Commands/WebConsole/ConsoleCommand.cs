using System.CommandLine;
using Redoubt.CommandLine;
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
        var port = SharedOptions.ConsolePort<int?>().Within(1, 65535);
        var command = new Command(
            "console",
            $"{SharedVerbs.Summary("console")}\n\n"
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
