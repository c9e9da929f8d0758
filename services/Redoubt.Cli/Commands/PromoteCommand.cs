using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Archives;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt promote</c>.</summary>
internal static class PromoteCommand
{
    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var force = SharedOptions.ForcePromotion();
        var command = new Command("promote", $"{SharedVerbs.Summary("promote")}\n\nExample: ./redoubt promote --name elsewhere") { name, dir, force };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: true);
            await new StandbyPromoter(paths, parsed.GetValue(force)).RunAsync(cancellation);
            ClusterStart.PrintWarnings(await ControlClient.StatusAsync(paths, cancellation), Console.Error);
            return 0;
        });
        return command;
    }
}
