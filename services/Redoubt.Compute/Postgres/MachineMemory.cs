using System.Globalization;

namespace Redoubt.Compute.Postgres;

/// <summary>The memory that PostgreSQL can have here, as Linux tells it.</summary>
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
