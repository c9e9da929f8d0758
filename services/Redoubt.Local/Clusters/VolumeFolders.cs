using Redoubt.Local.Children;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Locates and deletes the files of a cluster's volumes. The first volume (folder name null) lies directly in each process's folder. A
/// later one lies in a subfolder there, so every copy stays on its disk, and has its other files in <c>volumes/</c> (docs/decisions/0200).
/// A volume is deleted only on an "order": the empty file <c>volume-released</c>.
/// </summary>
internal static class VolumeFolders
{
    private const string Prefix = "volume-";

    public static string NameOf(Guid volume) => Prefix + volume.ToString("N")[..8];

    /// <summary>Lets <see cref="Sweep"/> delete a volume once <c>cluster.json</c> no longer names it.</summary>
    public static void Release(ClusterPaths volume)
    {
        WholeFile.Replace(OrderOf(volume), "", isDurable: true);
        File.Delete(volume.VolumeMarker);
        NativeIo.SyncDirectory(volume.VolumeFiles);
    }

    /// <summary>A sentence for each volume that neither the spec nor an order names, with the command that deletes it.</summary>
    public static IEnumerable<string> Orphans(ClusterPaths paths, ClusterSpec spec) => All(paths)
        .Where(volume => !IsNamed(volume, spec) && !IsReleased(volume)
            && (File.Exists(volume.Membership) || File.Exists(volume.VolumeMarker)))
        .Select(volume => $"{paths.Spec} does not name the volume {volume.VolumeFolder ?? "that the cluster began with"}, which is kept. "
            + $"To have it deleted at the next start: rm -f '{volume.VolumeMarker}' && touch '{OrderOf(volume)}'");

    /// <summary>
    /// Deletes the computes' caches of earlier volumes, and the released volumes that the spec does not name. Both conditions are required,
    /// so a missing or outdated file destroys nothing.
    /// </summary>
    /// <param name="spared">The folder of a volume that is being made.</param>
    public static void Sweep(ClusterPaths paths, ClusterSpec spec, string? spared = null)
    {
        if (!Directory.Exists(paths.Volumes))
        {
            return;
        }

        string[] processes = [.. Directory.GetDirectories(paths.Folder).Where(f => ClusterFolder.IsOfProcess(Path.GetFileName(f)))];
        foreach (var volume in All(paths))
        {
            string? name = volume.VolumeFolder;
            if (name == spec.VolumeFolder)
            {
                // This is the present volume, so an order left by the upgrade that made it is void.
                File.Delete(OrderOf(volume));
            }

            if (name == spec.VolumeFolder || (name is not null && name == spared))
            {
                continue;
            }

            bool isUnused = !IsNamed(volume, spec) && IsReleased(volume);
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

    /// <summary>The volumes that have files; none before the first major upgrade.</summary>
    public static IEnumerable<ClusterPaths> All(ClusterPaths paths) => !Directory.Exists(paths.Volumes) ? []
        : Directory.GetDirectories(paths.Volumes, Prefix + "*").Select(Path.GetFileName).Prepend(null)
            .Select(name => paths with { VolumeFolder = name });

    private static string OrderOf(ClusterPaths volume) => Path.Combine(volume.VolumeFiles, "volume-released");

    /// <summary>Whether an order stands. Release deletes the marker, so a marker means that a database was created afterwards.</summary>
    private static bool IsReleased(ClusterPaths volume) => File.Exists(OrderOf(volume)) && !File.Exists(volume.VolumeMarker);

    private static bool IsNamed(ClusterPaths volume, ClusterSpec spec) =>
        volume.VolumeFolder == spec.VolumeFolder || spec.Kept?.Any(kept => kept.VolumeFolder == volume.VolumeFolder) == true;

    private static bool IsOfCompute(string name) =>
        name != ClusterPaths.GatewayRole && !name.StartsWith("storage-", StringComparison.Ordinal);

    /// <summary>The folders of the same copy's other disks: for storage-1.2, such as storage-1 and storage-1.1.</summary>
    public static IEnumerable<string> OtherDisks(ClusterPaths paths, string disk) => Directory.GetDirectories(paths.Folder)
        .Where(folder => paths.NameOf(folder) is var name && name != disk && ClusterFolder.IsOfProcess(name)
            && name.Split('.')[0] == disk.Split('.')[0]);

    /// <summary>What one volume has in the folder of a process.</summary>
    public static IEnumerable<FileSystemInfo> DataIn(string process, string? volume) =>
        (Directory.Exists(process) ? new DirectoryInfo(process).GetFileSystemInfos() : []).Where(entry => volume is null
            ? !entry.Name.StartsWith(Prefix, StringComparison.Ordinal) && entry.Name != "lost+found"
            : entry.Name == volume);

    /// <summary>Deletes one volume's data from the folder of a process.</summary>
    public static void DeleteData(string process, string? volume)
    {
        TenantClaims.Release(new ClusterPaths(Path.GetDirectoryName(process)!), Path.Combine(process, volume ?? ""));
        foreach (var entry in DataIn(process, volume))
        {
            _ = ClusterFolder.DeleteEntry(entry);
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

        if (volume.VolumeFolder is null)
        {
            File.Delete(OrderOf(volume));
        }
    }
}
