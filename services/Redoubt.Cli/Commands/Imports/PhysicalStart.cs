using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;

namespace Redoubt.Cli.Commands.Imports;

/// <summary>Gives an existing cluster an empty volume: before a physical import, which needs one, and after a cancelled one.</summary>
internal static class PhysicalStart
{
    /// <summary>Replaces the volume, and returns when the copy is under way. The import's check must have passed.</summary>
    public static async Task<ImportStatus> RunAsync(
        ClusterPaths paths, ImportOrder order, string uri, ImportStatus check, CancellationToken cancellation)
    {
        await RequireUnusedAsync(paths, cancellation);
        await ReplaceVolumeAsync(
            paths, folder => folder.Save(order, uri, ImportStatus.Of(order) with { Server = check.Server }), cancellation);
        return await ImportProgress.ShowAsync(paths, client => client.StartAsync(null, uri, cancellation));
    }

    /// <summary>After a cancel, empties a cluster that holds only a part of a physical import. Other clusters stay unchanged.</summary>
    public static async Task DiscardAsync(ImportStatus ended, ClusterPaths paths, CancellationToken cancellation)
    {
        if (ended is { IsPhysical: true, IsCutOver: false }
            && await ControlClient.TryAskAsync(paths, new ControlRequest.Status(), cancellation) is
            { Status.Processes: [{ State: ProcessStates.AwaitingCutover }, ..] })
        {
            await ReplaceVolumeAsync(paths, _ => { }, cancellation);
        }
    }

    private static async Task RequireUnusedAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var spec = ClusterSpec.Load(paths.Spec)!;
        await BranchCalls.RequireNoneAsync(paths, spec.Name, "take a physical import", cancellation);
        using var snapshots = await SnapshotClient.OpenAsync(paths, cancellation);
        string? obstacle = spec switch
        {
            { RestoredFrom: not null } => "still copies pages from its restore source",
            _ when new StreamFolder(paths).Names() is [_, ..] => "has change streams",
            _ when spec.Kept is not null || await snapshots.HasAnyButTheArchivesAsync(cancellation) => "has snapshots",
            _ => null,
        };
        if (obstacle is not null)
        {
            throw new CliException($"{spec.Name} {obstacle}, and a physical import replaces its volume", "import into a new cluster.");
        }
    }

    /// <summary>Restarts the cluster on a new volume. Its output is dropped, so that it does not mix with the command's result.</summary>
    private static async Task ReplaceVolumeAsync(ClusterPaths paths, Action<ImportFolder> prepare, CancellationToken cancellation)
    {
        var output = Console.Out;
        Console.SetOut(TextWriter.Null);
        try
        {
            _ = await ClusterStop.RunAsync(paths, destroy: false, force: false, cancellation);
            var old = ClusterSpec.Load(paths.Spec)!;
            var spec = old.WithoutUpgrades() with
            {
                Volume = Guid.NewGuid(),
                Replicas = [.. old.Replicas.Where(replica => replica.AsOf is null)],
                Folders = null,
                Placements = null,
                Replacing = null,
                Fork = null,
                CopyId = null,
            };
            ClusterFolder.DeleteVolume(paths);
            spec.Save(paths.Spec);
            prepare(new ImportFolder(paths));
            _ = await ClusterStart.StartAsync(spec, paths, detach: true, cancellation);
        }
        finally
        {
            Console.SetOut(output);
        }
    }
}
