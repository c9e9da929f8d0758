namespace Redoubt.Processes;

/// <summary>The mount points that this process sees.</summary>
public static class Mounts
{
    /// <summary>Whether a file system is mounted at an absolute path without links.</summary>
    public static bool IsMountPoint(string folder) => Read().Contains(Path.GetFullPath(folder));

    /// <summary>The mount point of the file system that has an absolute path, or would get it.</summary>
    public static string PointOf(string path)
    {
        string? folder;
        while ((folder = NativeFile.RealPath(path)) is null)
        {
            path = Path.GetDirectoryName(path)!;
        }

        var points = Read();
        while (folder != "/" && !points.Contains(folder))
        {
            folder = Path.GetDirectoryName(folder)!;
        }

        return folder;
    }

    /// <remarks>The fifth field is the mount point, with octal escapes.</remarks>
    private static HashSet<string> Read() =>
        [.. File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' ')[4].Replace("\\040", " ", StringComparison.Ordinal))];
}
