using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands.Gateway;

/// <summary><c>./redoubt sleep</c>.</summary>
internal static class SleepCommand
{
    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        string does = SharedVerbs.Summary("sleep");
        var command = new Command("sleep", $"{does}\n\nExample: ./redoubt sleep --name demo") { name, dir };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var status = await ControlClient.StatusAsync(paths, cancellation);
            if (status.Endpoints?.Gateway is null)
            {
                throw new CliException(
                    $"{status.Name} has no gateway that could wake it; add one with ./redoubt up {paths.Options(status.Name)} --gateway");
            }

            Console.WriteLine((await ControlClient.AskAsync(paths, new ControlRequest("sleep"), cancellation)).Done);
        });
        return command;
    }
}
