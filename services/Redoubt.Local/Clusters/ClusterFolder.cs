using System.Text.RegularExpressions;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Knows which files in a cluster's folder are Redoubt's. A new cluster refuses other files; a destroyed one leaves them.
/// </summary>
internal static partial class ClusterFolder
{
    private const string LostAndFound = "lost+found";

    /// <summary>Refuses a new cluster's folder unless it is missing or empty. Empty process folders may be mount points.</summary>
    /// <exception cref="CliException">It holds something else, or is one that Redoubt keeps its own programs in.</exception>
    public static void RequireUnused(ClusterPaths paths)
    {
        if (Path.GetDirectoryName(paths.Folder) == RepositoryLayout.Home && HomeFolder().IsMatch(Path.GetFileName(paths.Folder)))
        {
            throw CliException.Usage($"Redoubt keeps programs in {paths.Folder}", "choose another name with --name.");
        }

        if (Directory.Exists(paths.Folder) && Directory.EnumerateFileSystemEntries(paths.Folder).FirstOrDefault(IsInUse) is { } entry)
        {
            throw CliException.Usage(
                $"{paths.Folder} is neither a cluster nor empty (it holds {Path.GetFileName(entry)})",
                "choose an empty folder with --dir.");
        }

        new SecretFolder(paths).DeleteIfOrphaned();

        bool IsInUse(string entry) => Path.GetFileName(entry) is not (LostAndFound or SecretFolder.Name) && entry != paths.Spec + ".new"
            && !((entry == paths.Logs || ProcessFolder().IsMatch(Path.GetFileName(entry))) && IsEmptyFolder(entry));
    }

    /// <summary>Whether an entry of that name in a cluster's folder is, or may become, the cluster's own.</summary>
    public static bool IsReserved(string name) =>
        name is "cluster.json" or "logs" or "tls" or "branches" or "streams" or "needed-by" or "volumes" or "upgrade"
        || ProcessFolder().IsMatch(name) || ClusterFile().IsMatch(name);

    /// <summary>Whether an entry of that name in a cluster's folder is the folder of a process.</summary>
    public static bool IsOfProcess(string name) => ProcessFolder().IsMatch(name);

    /// <summary>The targets of process folders that are symbolic links. Deletion spares them, as a copied cluster shares them.</summary>
    public static List<string> LinkedFolders(ClusterPaths paths) =>
    [
        .. new DirectoryInfo(paths.Folder).EnumerateDirectories().Where(entry => IsOfProcess(entry.Name))
            .Select(entry => entry.ResolveLinkTarget(returnFinalTarget: true)?.FullName).OfType<string>(),
    ];

    /// <summary>Deletes what Redoubt has made in the folder, and the folder if nothing else is in it.</summary>
    /// <returns>What stays: mount points, emptied, and the names of entries that are not Redoubt's.</returns>
    public static (List<string> MountPoints, List<string> Foreign) Destroy(ClusterPaths paths)
    {
        TenantClaims.ReleaseAll(paths);
        StoredFormats.RemoveSharedSecret(paths);

        // The marker goes before the data. Otherwise a repeated destroy would take the emptied disks for unmounted ones.
        File.Delete(paths.VolumeMarker);
        string prepared = InPlaceRecord.Prepared(paths).Folder;
        _ = Directory.Exists(prepared) ? Folders.Delete(prepared) : null;
        List<string> mounts =
        [
            .. Delete(paths.Logs, LogFileName()),
            .. Delete(paths.Tls, TlsEntry()),
            .. Delete(paths.Branches, BranchEntry()),
            .. Delete(paths.Upgrade, BranchEntry()),
            .. Delete(paths.Volumes, VolumeEntry()),
            .. new StreamFolder(paths).Destroy(),
            .. Directory.Exists(paths.NeededBy) ? Folders.Delete(paths.NeededBy) : [],
            .. DeleteEntries(paths.Folder, ProcessFolder()),
            .. (paths.TryLoad()?.Replicas ?? []).Where(replica => replica.AsOf is not null).Select(replica => paths.Process(replica.Name))
                .Where(Directory.Exists).SelectMany(folder => Folders.Delete(folder)),
            .. DeleteEntries(paths.Folder, ClusterFile()),
        ];

        // Last, so that a destroy that was interrupted can be repeated.
        File.Delete(paths.Spec);
        List<string> foreign = [.. Directory.EnumerateFileSystemEntries(paths.Folder).Except(mounts).Select(e => Path.GetFileName(e))];
        if (mounts.Count + foreign.Count == 0)
        {
            mounts.AddRange(Folders.Delete(paths.Folder));
        }

        return (mounts, [.. foreign.Where(name => name != LostAndFound).Order(StringComparer.Ordinal)]);
    }

    /// <summary>Deletes a stopped cluster's volume and the files that refer to it. The settings, passwords, CA and logs stay.</summary>
    public static void DeleteVolume(ClusterPaths paths)
    {
        TenantClaims.ReleaseAll(paths);
        File.Delete(paths.VolumeMarker);
        File.Delete(paths.Membership);
        _ = Delete(paths.Volumes, VolumeEntry());
        _ = DeleteEntries(paths.Folder, ProcessFolder());
        string[] roles = [ClusterPaths.StorageRole, ClusterPaths.ComputeRole, ClusterPaths.GatewayRole];
        foreach (string folder in roles.Select(paths.TlsOf).Where(Directory.Exists))
        {
            _ = Folders.Delete(folder);
        }
    }

    /// <summary>Deletes a file, a link or a whole folder. It follows no link.</summary>
    /// <returns>The mount points in it, which stay.</returns>
    public static List<string> DeleteEntry(FileSystemInfo entry)
    {
        if (entry is DirectoryInfo && entry.LinkTarget is null)
        {
            return Folders.Delete(entry.FullName);
        }

        entry.Delete();
        return [];
    }

    private static bool IsEmptyFolder(string path) =>
        Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).All(entry => Path.GetFileName(entry) == LostAndFound);

    private static List<string> Delete(string folder, Regex names)
    {
        var mounts = DeleteEntries(folder, names);
        return Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any() ? Folders.Delete(folder) : mounts;
    }

    private static List<string> DeleteEntries(string folder, Regex names) => !Directory.Exists(folder) ? []
        : [.. new DirectoryInfo(folder).GetFileSystemInfos().Where(entry => names.IsMatch(entry.Name)).SelectMany(DeleteEntry)];

    // These patterns match the names that Redoubt creates: in the home folder, and in a cluster's folder and its subfolders.
    [GeneratedRegex(@"^(bin|build|images|lib|postgres-\d+|releases|test-logs|tools)\z")]
    private static partial Regex HomeFolder();

    [GeneratedRegex(@"^(compute|gateway|replica-\d+|storage-\d+(\.\d+)?)\z")]
    private static partial Regex ProcessFolder();

    [GeneratedRegex(@"^(compute|replica-\d+|storage-\d+(\.\d+|\.[0-9a-f]{8}|\.next)?|(at|branch|stream)-[a-z0-9-]+"
        + @"|certificates|gateway|membership|restore|supervisor|upgrade)\.log(\.1)?\z")]
    private static partial Regex LogFileName();

    [GeneratedRegex(@"^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\.(json|detach|unlisted)(\.new)?)?\z")]
    private static partial Regex BranchEntry();

    [GeneratedRegex(@"^volume-[0-9a-f]{8}\z")]
    private static partial Regex VolumeEntry();

    [GeneratedRegex(@"^(ca\.(crt|key)(\.new)?|storage|compute|gateway|server|source)\z")]
    private static partial Regex TlsEntry();

    [GeneratedRegex(@"^(cluster\.json\.new|((restore|declared|gateway|membership|peer)\.json|(parameters|pg_hba)\.conf|cache-size)(\.new)?"
        + @"|in-place\.json(\.new)?|import-(uri|(order|status)\.json)(\.new)?"
        + @"|archive-refused|supervisor\.lock|control\.sock|volume-(created|released(\.new)?)|" + SecretFolder.Name + @")\z")]
    private static partial Regex ClusterFile();
}
