using System.Security.Cryptography;
using System.Text;
using Redoubt.Control.Environments;

namespace Redoubt.Local.Clusters;

/// <summary>Inspects a kept volume's copies by their files, while its storage does not run.</summary>
internal static class KeptDisks
{
    /// <summary>A hash of the names, sizes and modification times of all copies' files; null if they cannot be listed.</summary>
    public static string? Fingerprint(ClusterPaths paths, ClusterSpec volume)
    {
        try
        {
            var lines = volume.Disks.Select(disk => PlaceOf(paths, volume, disk)).SelectMany(at => VolumeFolders.DataIn(at.Folder, at.Name))
                .OfType<DirectoryInfo>().SelectMany(folder => folder.EnumerateFiles("*", SearchOption.AllDirectories))
                .Select(file => $"{Path.GetRelativePath(paths.Folder, file.FullName)} {file.Length} {file.LastWriteTimeUtc.Ticks}");
            return Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines.Order(StringComparer.Ordinal)))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The name of the folder that has a copy of a spec's volume.</summary>
    public static string DiskOf(ClusterSpec volume, string copy) => volume.Folders?.GetValueOrDefault(copy) ?? copy;

    /// <summary>The copies of a kept volume that are on, or have left files on, a disk that the cluster has replaced.</summary>
    public static IEnumerable<string> Misplaced(ClusterPaths paths, ClusterSpec spec, KeptVolume kept) => Copies(spec).Where(copy =>
        DiskOf(kept.In(spec), copy) != DiskOf(spec, copy)
        || VolumeFolders.OtherDisks(paths, DiskOf(spec, copy)).Any(disk => VolumeFolders.DataIn(disk, kept.VolumeFolder).Any()));

    /// <summary>The disk and pool folders that lack data although the cluster has had a database. They may be unmounted.</summary>
    public static List<string> Absent(ClusterPaths paths, ClusterSpec spec)
    {
        if (!(spec.Kept ?? []).Select(kept => kept.In(spec)).Append(spec).Any(volume => File.Exists(paths.For(volume).VolumeMarker)))
        {
            return [];
        }

        // A pooled copy needs only its pool's folder: the pool keeps a deletion order until the node has its disk again.
        var pools = spec.Disks.Select(disk => TenantClaims.Of(spec, paths, disk)?.Pool()).OfType<PoolPaths>().Distinct();
        return
        [
            .. spec.Disks.Where(disk => TenantClaims.Of(spec, paths, disk) is null).Select(paths.Process).Where(LacksData),
            .. pools.Where(pool => !File.Exists(pool.Spec)).Select(pool => pool.Folder),
        ];
    }

    /// <summary>Deletes a volume's data on a disk, as a failure would.</summary>
    public static void Wipe(ClusterPaths paths, ClusterSpec volume, string disk)
    {
        var (folder, name) = PlaceOf(paths, volume, disk);
        VolumeFolders.DeleteData(folder, name);
    }

    /// <summary>Whether a folder has neither WAL nor pages. Storage that was started on an empty mount point leaves other files.</summary>
    private static bool LacksData(string folder) => !Directory.Exists(folder)
        || !new DirectoryInfo(folder).EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true })
            .Any(file => file is { Extension: ".sst" } or { Extension: ".log", Directory.Name: "log" });

    private static (string Folder, string? Name) PlaceOf(ClusterPaths paths, ClusterSpec volume, string disk) =>
        TenantClaims.Of(volume, paths, disk) is { } claim ? (claim.DataDir(), null) : (paths.Process(disk), volume.VolumeFolder);

    private static IEnumerable<string> Copies(ClusterSpec spec) => Enumerable.Range(0, spec.Copies).Select(StorageEnvironment.NameOf);
}
