namespace Redoubt.Local.Clusters;

/// <summary>
/// A file that exists while storage refuses the cluster's archive, so that a stopped cluster knows it too. It names the archive and its
/// key file, and says nothing of another one (docs/decisions/0234).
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
            // A full disk must not take the status away. The next one tries again.
        }
    }

    private static string FileOf(ClusterPaths paths, ClusterSpec spec) => Path.Combine(paths.For(spec).VolumeFiles, "archive-refused");

    /// <remarks>The 1 is the format.</remarks>
    private static string TextOf(ClusterSpec spec) => $"1 {spec.Archive}\n{spec.ArchiveKey}\n";
}
