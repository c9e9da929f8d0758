using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Upgrades;

/// <summary>Two empty marker files in the newer version's volume, from which an interrupted rollback resumes.</summary>
internal static class RollbackMarks
{
    /// <summary>Whether the primary was stopped without a commit since the upgrade, and has not run since.</summary>
    public static bool IsClosed(ClusterPaths paths, ClusterSpec spec) => File.Exists(Closed(paths, spec));

    public static void Close(ClusterPaths paths, ClusterSpec spec) => File.WriteAllBytes(Closed(paths, spec), []);

    /// <summary>Removes the closed mark. Call it before a primary starts, or after a crash the mark would hide new commits.</summary>
    public static void Reopen(ClusterPaths paths, ClusterSpec spec)
    {
        if (IsClosed(paths, spec))
        {
            File.Delete(Closed(paths, spec));
            NativeIo.SyncDirectory(paths.For(spec).VolumeFiles);
        }
    }

    /// <summary>Whether a rollback has made the spec, and its command has not seen the old version start.</summary>
    public static bool IsUnfinished(ClusterPaths paths, ClusterSpec spec) => spec.Kept is [_, ..] && File.Exists(Begun(paths, spec));

    /// <summary>Marks a rollback as begun. Call it before the new spec is saved; the mark has no effect until then.</summary>
    public static void Begin(ClusterPaths paths, ClusterSpec back)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Begun(paths, back))!);
        File.WriteAllBytes(Begun(paths, back), []);
    }

    public static void Finish(ClusterPaths paths, ClusterSpec back)
    {
        if (IsUnfinished(paths, back))
        {
            File.Delete(Begun(paths, back));
        }
    }

    private static string Closed(ClusterPaths paths, ClusterSpec spec) => Path.Combine(paths.For(spec).VolumeFiles, "closed-for-rollback");

    private static string Begun(ClusterPaths paths, ClusterSpec back) =>
        Path.Combine(paths.For(back.Kept![^1].In(back)).VolumeFiles, $"rollback-to-{back.VolumeFolder}");
}
