using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt storage</c>: its processes.</summary>
internal static class StorageCommand
{
    public static Command Create()
    {
        var target = new Argument<string>("TARGET") { Description = "Storage process to replace: storage-N." };
        var replace = new Verb(
            "replace",
            "Replace a storage process with one on a new address and an empty disk. The old one serves until the new one has caught up, so reads and writes continue.",
            "storage-2",
            target);
        replace.Runs<LocalCall>(call => call.RequestAsync(new ControlRequest.Replace(call.Value(target)!), destructive: true));
        return new Verb("storage", "Manage the storage processes.", "replace storage-2", replace);
    }
}
