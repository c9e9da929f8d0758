using System.Globalization;

namespace Redoubt.Storage;

/// <summary>The default size of a storage process's block cache, which follows its container's memory limit.</summary>
internal static class PageCacheSize
{
    public const int LeastMib = 48, MostMib = 1 << 20;

    /// <summary>The rest is left to the kernel's page cache, which holds the same rows compressed, and alone holds the images.</summary>
    private const int ShareOfLimit = 8;

    /// <summary>Version 1 of cgroups shows no limit as a number above this.</summary>
    private const long Unlimited = 1L << 60;

    /// <param name="cgroup">Where the container's cgroups are mounted.</param>
    public static int DefaultMib(string cgroup = "/sys/fs/cgroup")
    {
        long? limit = Read(Path.Combine(cgroup, "memory.max")) ?? Read(Path.Combine(cgroup, "memory/memory.limit_in_bytes"));
        return (int)Math.Clamp((limit ?? 0) / ShareOfLimit >> 20, LeastMib, MostMib);
    }

    private static long? Read(string path) =>
        File.Exists(path) && long.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out long bytes) && bytes < Unlimited
            ? bytes
            : null;
}
