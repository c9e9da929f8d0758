using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// The container's limit on huge pages, which is 0 in a pod that requests none. Older runtimes enforce it when a page is first touched, not
/// when it is mapped: with <c>huge_pages = try</c> PostgreSQL then gets its mapping on a node that has huge pages, and dies of SIGBUS.
/// </summary>
internal static class HugePageLimit
{
    /// <summary>Whether <c>try</c> must become <c>off</c>, because shared memory would not fit into the limit.</summary>
    /// <param name="user">The user's parameters, names in lower case.</param>
    /// <param name="root">The folder that contains <c>proc</c> and <c>sys</c>.</param>
    public static bool Forbids(IReadOnlyDictionary<string, string> user, string root = "/")
    {
        // Any other value is the user's decision, or PostgreSQL's to refuse.
        if (!user.GetValueOrDefault("huge_pages", "try").Equals("try", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        double buffers = ParameterValue.Mib(user.GetValueOrDefault("shared_buffers"), unitKib: 8) ?? 128;
        long pageKib = ParameterValue.Mib(user.GetValueOrDefault("huge_page_size"), unitKib: 1) is > 0 and var size
            ? (long)(size * 1024) : DefaultPageKib(root);

        // Beside the buffers there are their descriptors, WAL buffers and lock tables.
        return Mib(pageKib, root) < (buffers * 1.05) + 32;
    }

    /// <summary>The limit for pages of a size, in MiB; null: there is none.</summary>
    public static long? Mib(long pageKib, string root = "/")
    {
        string size = pageKib switch
        {
            >= 1 << 20 => $"{pageKib >> 20}GB",
            >= 1 << 10 => $"{pageKib >> 10}MB",
            _ => $"{pageKib}KB",
        };
        string cgroup = Path.Combine(root, "sys/fs/cgroup");
        return (MachineMemory.FirstNumber($"{cgroup}/hugetlb.{size}.max")
            ?? MachineMemory.FirstNumber($"{cgroup}/hugetlb/hugetlb.{size}.limit_in_bytes")) >> 20;
    }

    private static long DefaultPageKib(string root)
    {
        string path = Path.Combine(root, "proc/meminfo");
        var lines = File.Exists(path) ? File.ReadLines(path) : [];
        return MachineMemory.Digits(lines.FirstOrDefault(l => l.StartsWith("Hugepagesize:", StringComparison.Ordinal), "")) ?? 2048;
    }
}
