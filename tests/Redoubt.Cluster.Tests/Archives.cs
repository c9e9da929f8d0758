using Redoubt.Archive;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Clusters;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests;

/// <summary>Waits for the archive of the cluster in a folder. It reads the store itself, without the cost of a command.</summary>
internal static class Archives
{
    /// <summary>Waits for the first base backup.</summary>
    public static Task BegunAsync(string dir) => ReachedAsync(dir, default);

    /// <summary>Waits until all that the primary has flushed can be restored.</summary>
    public static async Task CaughtUpAsync(string dir) => await ReachedAsync(
        dir, Lsn.Parse((string)(await Commands.ExecuteAsync(await Commands.UriAsync(dir), "SELECT pg_current_wal_flush_lsn()::text"))!));

    /// <summary>Waits until an LSN can be restored.</summary>
    public static Task ReachedAsync(string dir, Lsn lsn) =>
        Wait.ForAsync($"the archive to reach {lsn}", () => EndAsync(dir), end => end >= lsn.Value, end => end);

    /// <summary>Null while nothing can be restored.</summary>
    private static async Task<ulong?> EndAsync(string dir)
    {
        var spec = ClusterSpec.Load(new ClusterPaths(dir).Spec)!;
        try
        {
            using var found = await ArchiveLocator.OpenAsync(spec.Archive!, spec.ArchiveKey, spec.Volume, default);
            return (await found.AskAsync(archive => new RestorePlanner(archive).EndAsync(default))).At;
        }
        catch (CliException)
        {
            return null;
        }
    }
}
