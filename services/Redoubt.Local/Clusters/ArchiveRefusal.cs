namespace Redoubt.Local.Clusters;

/// <summary>
/// A marker file that exists while storage refuses the cluster's archive, so that commands know this while the cluster is stopped. The file
/// names the archive and its key file, and applies only to that pair (docs/decisions/0234).
/// </summary>
internal static class ArchiveRefusal
{
    /// <summary>Why the cluster gets no new volume, as a clause.</summary>
    public const string Obstacle = "its storage refuses its archive, which may have another history; start it with a new --archive first";

    /// <summary>Whether the last conclusive status showed a refusal.</summary>
    public static bool IsKnown(ClusterPaths paths, ClusterSpec spec)
    {
        try
        {
            return File.ReadAllText(FileOf(paths, spec)) == TextOf(spec);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Updates the file from a status. An unreachable store changes nothing.</summary>
    public static void Note(ClusterPaths paths, ClusterSpec spec, ClusterStatus status)
    {
        var archives = status.Processes.SelectMany(process => process.Segments ?? []).Select(segment => segment.Archive).ToList();
        try
        {
            if (archives.Exists(archive => archive is { IsWriter: true, Problem: null }))
            {
                File.Delete(FileOf(paths, spec));
            }
            else if (archives.Exists(archive => archive is { IsMismatch: true }) && !IsKnown(paths, spec))
            {
                File.WriteAllText(FileOf(paths, spec), TextOf(spec));
            }
        }
        catch (IOException)
        {
            // A full disk must not make the status fail. The next status tries again.
        }
    }

    private static string FileOf(ClusterPaths paths, ClusterSpec spec) => Path.Combine(paths.For(spec).VolumeFiles, "archive-refused");

    /// <remarks>The leading 1 is the file's format version.</remarks>
    private static string TextOf(ClusterSpec spec) => $"1 {spec.Archive}\n{spec.ArchiveKey}\n";
}
