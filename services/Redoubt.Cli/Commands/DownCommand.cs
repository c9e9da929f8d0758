using System.CommandLine;
using System.Diagnostics;
using Redoubt.Local.Supervision;
using Redoubt.Processes;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt down</c>.</summary>
internal static class DownCommand
{
    public static Command Create()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var destroy = new Option<bool>("--destroy") { Description = "Also delete all of the cluster's data, and cancel an import." };
        var force = new Option<bool>("--force") { Description = "Destroy the cluster even if its archive lacks WAL, if a disk is missing, if its cluster.json is unreadable, or if another cluster is still copying from it. That cluster stays incomplete." };
        var command = new Command("down", "Stop a cluster cleanly.\n\nExample: ./redoubt down --name demo --destroy") { name, dir, destroy, force };
        command.SetAction((parsed, cancellation) =>
        {
            if (!parsed.GetValue(destroy))
            {
                parsed.WarnNoEffect("without --destroy", force);
            }

            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: parsed.GetValue(destroy));
            return ClusterStop.RunAsync(paths, parsed.GetValue(destroy), parsed.GetValue(force), cancellation);
        });
        return command;
    }
}
