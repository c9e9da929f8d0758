using System.CommandLine;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt storage</c>: its processes.</summary>
internal static class StorageCommand
{
    public static Command Create()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var target = new Argument<string>("TARGET") { Description = "Storage process to replace: storage-N." };
        var replace = new Command(
            "replace",
            "Replace a storage process with one on a new address and an empty disk. The old one serves until the new one has caught up, so reads and writes continue.\n\nExample: ./redoubt storage replace storage-2")
        {
            target, name, dir,
        };
        replace.SetAction(async (parsed, cancellation) =>
        {
            var request = new ControlRequest("replace", parsed.GetValue(target));
            Console.WriteLine((await ControlClient.AskAsync(ClusterOptions.Paths(parsed, name, dir, destructive: true), request, cancellation)).Done);
            return 0;
        });
        return new Command("storage", "Manage the storage processes.\n\nExample: ./redoubt storage replace storage-2") { replace };
    }
}
