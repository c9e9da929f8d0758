using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Supervision;

/// <summary>What <c>down</c> does about an unfinished import or export, whose slot holds WAL on a server that goes on running.</summary>
internal static class ImportAtStop
{
    /// <summary>Warns that the slot stays, and keeps WAL on the other server.</summary>
    public static async Task WarnAsync(ClusterStatus? status)
    {
        if (status?.Import is { IsSettled: false } import && import.IsExport == import.IsCutOver)
        {
            string noun = import.Noun();
            await Console.Error.WriteLineAsync($"Warning: {import.Server} keeps its WAL for the {noun} while {status.Name} is stopped, "
                + $"which fills its disk; start {status.Name} again soon, and finish or cancel the {noun}.");
        }
    }

    /// <summary>Cancels the import before the cluster is destroyed. A stopped cluster is started for that.</summary>
    /// <param name="spec">Null if the cluster's spec cannot be read.</param>
    /// <returns>False, after a warning, when something may be left on the other server.</returns>
    public static async Task<bool> CancelAsync(ClusterPaths paths, ClusterSpec? spec, CancellationToken cancellation)
    {
        var folder = new ImportFolder(paths);
        if (File.Exists(folder.OrderFile))
        {
            // This refusal must end the command: the import can still be cancelled once the cluster has been restarted.
            await ControlClient.RequireReleaseAsync(paths, cancellation);
        }

        ImportStatus? status = null;
        try
        {
            status = await ImportClient.ReadAsync(paths, cancellation);
            if (status is not { IsSettled: false } || folder.Order is not { Goal: not ImportGoal.Check } order)
            {
                return true;
            }

            Console.WriteLine($"Cancelling the {status.Title()}");
            var client = new ImportClient(paths, seen => status = seen);
            if (await ControlClient.TryStatusAsync(paths, cancellation) is not null)
            {
                return Warn(await client.CancelAsync(cancellation));
            }

            // The order is changed before the cluster starts. Otherwise a cutover that was requested earlier would go ahead.
            folder.Save(order with { Goal = ImportGoal.Cancel, Request = ImportClient.NewId() }, folder.Uri, status);
            spec = spec ?? throw new CliException($"{paths.Spec} cannot be read.");
            return Warn(await BriefRun.RunAsync(spec, paths, () => client.CancelAsync(cancellation), cancellation));
        }
        catch (CliException e)
        {
            Console.Error.WriteLine($"{e.Cause.TrimEnd('.')}. {(status ?? new()).LeftBehind()}");
            return false;
        }

        // After a cutover, one of these warnings says how to unlock the old server.
        static bool Warn(ImportStatus cancelled)
        {
            cancelled.WarningLines().ToList().ForEach(Console.Error.WriteLine);
            return true;
        }
    }
}
