using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Archives;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands.Peers;

/// <summary><c>./redoubt demote</c> and <c>./redoubt rejoin</c>.</summary>
internal static class PeerCommands
{
    public static Command Demote()
    {
        var (name, dir, force) = (ClusterOptions.Name(), ClusterOptions.Dir(), SharedOptions.ForceDemotion());
        var command = new Command("demote", $"{SharedVerbs.Summary("demote")}\n\nExample: ./redoubt demote --name east")
        {
            name, dir, force,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: true);
            var request = new ControlRequest("demote") { Force = parsed.GetValue(force) };
            Console.WriteLine((await ControlClient.AskAsync(paths, request, cancellation)).Done);
            return 0;
        });
        return command;
    }

    public static Command Rejoin()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var detach = new Option<bool>("--detach") { Description = "Leave the cluster running in the background." };
        var command = new Command("rejoin", $"{SharedVerbs.Summary("rejoin")}\n\nExample: ./redoubt rejoin --name east --detach")
        {
            name, dir, detach,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: true);
            if (!await InPlaceRestore.ResumeAsync(paths, PeerRejoin.Request, cancellation))
            {
                await PeerRejoin.RunAsync(paths, cancellation);
            }

            return await RestoreCommand.StartRestoredAsync(paths, parsed.GetValue(detach), cancellation);
        });
        return command;
    }
}
