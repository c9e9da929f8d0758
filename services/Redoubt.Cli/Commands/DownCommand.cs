using System.CommandLine;
using System.Diagnostics;
using Redoubt.CommandLine;
using Redoubt.Local.Supervision;
using Redoubt.Processes;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt down</c>.</summary>
internal static class DownCommand
{
    public static Command Create()
    {
        var destroy = new Option<bool>("--destroy") { Description = "Also delete all of the cluster's data, and cancel an import." };
        var force = new Option<bool>("--force") { Description = "Destroy the cluster even if its archive lacks WAL, if a disk is missing, if its cluster.json is unreadable, or if another cluster is still copying from it. That cluster stays incomplete." };
        return new Verb("down", "Stop a cluster cleanly.", "--name demo --destroy", destroy, force).Runs<LocalCall>(call =>
        {
            if (!call.Value(destroy))
            {
                call.Parsed.WarnNoEffect("without --destroy", force);
            }

            var paths = call.Paths(destructive: call.Value(destroy));
            return ClusterStop.RunAsync(paths, call.Value(destroy), call.Value(force), call.Cancellation);
        });
    }
}
