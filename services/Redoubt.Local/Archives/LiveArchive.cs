using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Archives;

/// <summary>Asks a running cluster's storage about its archive.</summary>
internal static class LiveArchive
{
    /// <returns>A state for each copy and group; none if the cluster is stopped.</returns>
    public static async Task<List<(string Name, ClusterStatus.ArchiveState Archive)>> AskAsync(
        ClusterPaths paths, CancellationToken cancellation) =>
    [
        .. from process in (await ControlClient.TryStatusAsync(paths, cancellation))?.Processes ?? []
           from archive in (process.Segments ?? []).Select(segment => segment.Archive).OfType<ClusterStatus.ArchiveState>()
           select (process.Name, archive),
    ];

    /// <summary>Whether storage refuses the archive, or did when the cluster was stopped.</summary>
    public static async Task<bool> IsRefusedAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        // A status makes the supervisor record what it shows.
        _ = await AskAsync(paths, cancellation);
        return paths.TryLoad() is { } spec && ArchiveRefusal.IsKnown(paths, spec);
    }
}
