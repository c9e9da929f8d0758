using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>
/// The files of a cluster's volumes. The first volume has the processes' folders themselves. A later one has a subfolder in each, so
/// that every copy stays on its disk, and its other files in <c>volumes/</c> (docs/decisions/0200).
/// </summary>
internal static class VolumeFolders
{
    private const string Prefix = "volume-";

    public static string NameOf(Guid volume) => Prefix + volume.ToString("N")[..8];

    /// <summary>Lets <see cref="Sweep"/> delete a volume once <c>cluster.json</c> no longer names it.</summary>
    public static void Release(ClusterPaths volume) => File.Delete(volume.VolumeMarker);

    /// <summary>
    /// Deletes the caches of earlier volumes, and the volumes that the spec does not name. One that has had a database goes only after
    /// <see cref="Release"/>, so that an outdated <c>cluster.json</c> destroys nothing.
    /// </summary>
    /// <param name="paths">The cluster.</param>
    /// <param name="spec">What it is.</param>
    /// <param name="spared">The folder of a volume that is being made.</param>
    /// <exception cref="IOException">Something cannot be deleted.</exception>
    public static void Sweep(ClusterPaths paths, ClusterSpec spec, string? spared = null)
    {
        if (!Directory.Exists(paths.Volumes))
        {
            return;
        }

        string[] processes = [.. Directory.GetDirectories(paths.Folder).Where(f => ClusterFolder.IsOfProcess(Path.GetFileName(f)))];
        string?[] named = [spec.VolumeFolder, .. spec.Kept?.Select(kept => kept.VolumeFolder) ?? []];
        foreach (string? name in Directory.GetDirectories(paths.Volumes, Prefix + "*").Select(Path.GetFileName).Prepend(null))
        {
            var volume = paths with { VolumeFolder = name };
            if (name == spec.VolumeFolder || (name is not null && name == spared))
            {
                continue;
            }

            bool isUnused = !named.Contains(name) && !File.Exists(volume.VolumeMarker);
            foreach (string process in processes.Where(folder => isUnused || IsOfCompute(Path.GetFileName(folder))))
            {
                DeleteData(process, name);
            }

            if (isUnused)
            {
                DeleteFiles(volume);
            }
        }
    }

    private static bool IsOfCompute(string name) =>
        name != ClusterPaths.GatewayRole && !name.StartsWith("storage-", StringComparison.Ordinal);

    private static void DeleteData(string process, string? volume)
    {
        foreach (var entry in new DirectoryInfo(process).GetFileSystemInfos())
        {
            bool isOfFirst = !entry.Name.StartsWith(Prefix, StringComparison.Ordinal) && entry.Name != "lost+found";
            if (volume is null ? !isOfFirst : entry.Name != volume)
            {
                continue;
            }

            if (entry is DirectoryInfo && entry.LinkTarget is null)
            {
                _ = Folders.Delete(entry.FullName);
            }
            else
            {
                entry.Delete();
            }
        }
    }

    private static void DeleteFiles(ClusterPaths volume)
    {
        File.Delete(volume.Membership);
        File.Delete(volume.Restore);
        string[] folders = volume.VolumeFolder is not null ? [volume.VolumeFiles]
            : [volume.TlsOf(ClusterPaths.StorageRole), volume.TlsOf(ClusterPaths.ComputeRole), volume.TlsOf(ClusterPaths.SourceRole)];
        foreach (string folder in folders.Where(Directory.Exists))
        {
            _ = Folders.Delete(folder);
        }
    }
}
