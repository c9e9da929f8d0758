using Redoubt.Archive.Stores;
using Redoubt.Local.Children;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// The file system of a <c>file://</c> archive. While it is not mounted, storage finds an emptied store and writes a new archive into
/// the mount point, where the disk hides it afterwards.
/// </summary>
/// <param name="Folder">The archive's folder.</param>
/// <param name="MountPoint">Where its file system was mounted when the cluster first started with that folder.</param>
public sealed record ArchiveDisk(string Folder, string MountPoint)
{
    /// <summary>What a start records. Null: the archive is no folder, or is on the file system of the cluster's own folder.</summary>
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

        string mountPoint = MountPointOf(folder);
        return mountPoint == "/" || mountPoint == MountPointOf(paths.Folder) ? null : new ArchiveDisk(folder, mountPoint);
    }

    /// <summary>The recorded mount point of the spec's archive, if nothing is mounted there; otherwise null.</summary>
    internal static string? Unmounted(ClusterSpec spec) =>
        spec.ArchiveDisk is { } disk && disk.Folder == FolderOf(spec) && !Folders.IsMountPoint(disk.MountPoint) ? disk.MountPoint : null;

    private static string? FolderOf(ClusterSpec spec)
    {
        using var store = spec.Archive is null ? null : ObjectStores.Open(spec.Archive);
        return store is FolderStore { Root: var root } ? Path.TrimEndingDirectorySeparator(root) : null;
    }

    private static string MountPointOf(string folder)
    {
        // Storage creates the archive's folder with its first object.
        while (!Directory.Exists(folder))
        {
            folder = Path.GetDirectoryName(folder)!;
        }

        folder = NativeFile.RealPath(folder);
        while (folder != "/" && !Folders.IsMountPoint(folder))
        {
            folder = Path.GetDirectoryName(folder)!;
        }

        return folder;
    }
}
