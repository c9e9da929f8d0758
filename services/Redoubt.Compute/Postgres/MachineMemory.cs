using System.Globalization;

namespace Redoubt.Compute.Postgres;

/// <summary>Reads from /proc and /sys how much memory PostgreSQL can use.</summary>
internal static class MachineMemory
{
    private const string HugePages = "/sys/kernel/mm/hugepages";

    /// <summary>The machine's memory or the container's limit, whichever is less, in MiB; null when neither is known.</summary>
    public static long? LimitMib() => new[]
    {
        FirstNumber("/proc/meminfo") >> 10, // MemTotal, KiB
        FirstNumber("/sys/fs/cgroup/memory.max") >> 20,
        FirstNumber("/sys/fs/cgroup/memory/memory.limit_in_bytes") >> 20,
    }.Min();

    /// <summary>Bytes that the kernel can use to cache this process's files: what is left of the machine and of its cgroup.</summary>
    public static long FileCacheBytes()
    {
        long bytes = (Field("/proc/meminfo", "MemAvailable:") << 10) ?? long.MaxValue;
        var groups = File.Exists("/proc/self/cgroup") ? File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)) : [];
        foreach (string[] group in groups.Where(group => group[1] is "" or "memory"))
        {
            // A container without a cgroup namespace has its own group at the root.
            string root = Path.Combine("/sys/fs/cgroup", group[1]), folder = Directory.Exists(root + group[2]) ? root + group[2] : root;
            string stat = Path.Combine(folder, "memory.stat");
            long? left = group[1] == ""
                ? FirstNumber(Path.Combine(folder, "memory.max")) - Field(stat, "anon ") - Field(stat, "shmem ")
                : Field(stat, "hierarchical_memory_limit ") - Field(stat, "total_rss ") - (Field(stat, "total_shmem ") ?? 0);
            bytes = Math.Min(bytes, left ?? long.MaxValue);
        }

        return bytes;

        static long? Field(string path, string name) => File.Exists(path)
            ? Digits(File.ReadLines(path).FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal), ""))
            : null;
    }

    /// <summary>All huge pages that the kernel may give to this container, used or not, in MiB.</summary>
    public static long HugePagesMib() => (Directory.Exists(HugePages) ? Directory.GetDirectories(HugePages) : []).Sum(pool =>
    {
        var pages = FirstNumber(Path.Combine(pool, "nr_hugepages")) + FirstNumber(Path.Combine(pool, "nr_overcommit_hugepages"));
        long kib = Digits(Path.GetFileName(pool)) ?? 0; // hugepages-2048kB
        return Math.Min((pages * kib >> 10) ?? 0, HugePageLimit.Mib(kib) ?? long.MaxValue);
    });

    public static long? FirstNumber(string path) => File.Exists(path) ? Digits(File.ReadLines(path).FirstOrDefault("")) : null;

    public static long? Digits(string text) =>
        long.TryParse(string.Concat(text.Where(char.IsAsciiDigit)), CultureInfo.InvariantCulture, out var number) ? number : null;
}
