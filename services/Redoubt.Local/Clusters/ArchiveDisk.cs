using Redoubt.Archive.Stores;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// The file system of a <c>file://</c> archive. Storage that starts while it is not mounted finds an emptied store, and writes a
/// new archive into the mount point, where the disk hides it afterwards.
/// </summary>
/// <param name="MountPoint">Where its file system was mounted when the cluster first started with that folder.</param>
public sealed record ArchiveDisk(string Folder, string MountPoint)
{
    /// <summary>The disk to record at a start. Null: the archive is no folder, or is on the same file system as the cluster.</summary>
    internal static ArchiveDisk? Of(ClusterSpec spec, ClusterPaths paths)
    {
        if (FolderOf(spec) is not { } folder)
        {
            return null;
        }

        if (spec.ArchiveDisk?.Folder == folder)
        {
            return spec.ArchiveDisk;
        }

        string mountPoint = Mounts.PointOf(folder);
        return mountPoint == "/" || mountPoint == Mounts.PointOf(paths.Folder) ? null : new ArchiveDisk(folder, mountPoint);
    }

    /// <summary>The recorded mount point of the spec's archive, if nothing is mounted there; otherwise null.</summary>
    internal static string? Unmounted(ClusterSpec spec) =>
        spec.ArchiveDisk is { } disk && disk.Folder == FolderOf(spec) && !Mounts.IsMountPoint(disk.MountPoint) ? disk.MountPoint : null;

    private static string? FolderOf(ClusterSpec spec)
    {
        using var store = spec.Archive is null ? null : ObjectStores.Open(spec.Archive);
        return store is FolderStore { Root: var root } ? Path.TrimEndingDirectorySeparator(root) : null;
    }
}
