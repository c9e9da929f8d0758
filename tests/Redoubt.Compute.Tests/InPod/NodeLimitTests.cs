using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Tests.InPod;

/// <summary>The compute stays within what a Kubernetes node lets it have: disk above the eviction threshold, and huge pages.</summary>
public sealed class NodeLimitTests
{
    [Theory]
    [InlineData(12_000, 0, 12_000)]
    [InlineData(12_000, 20, 8_000)]
    [InlineData(4_100, 20, 512)]
    [InlineData(300, 20, 300)]
    public void The_cache_leaves_a_share_of_the_disk_free_but_keeps_enough_to_run(long availableMb, int percent, long usableMb) =>
        Assert.Equal(usableMb, DiskBudget.Usable(availableMb << 20, 20_000L << 20, percent) >> 20);

    [Theory]
    [InlineData("hugetlb.2MB.max", "0", null, null, true)]
    [InlineData("hugetlb/hugetlb.2MB.limit_in_bytes", "0", "huge_pages", "TRY", true)]
    [InlineData("hugetlb.2MB.max", "0", "huge_pages", "on", false)]
    [InlineData("hugetlb.2MB.max", "max", null, null, false)]
    [InlineData("hugetlb.2MB.max", "536870912", null, null, false)]
    [InlineData("hugetlb.2MB.max", "536870912", "shared_buffers", "512MB", true)]
    [InlineData("hugetlb.1GB.max", "0", null, null, false)]
    [InlineData("hugetlb.1GB.max", "0", "huge_page_size", "1GB", true)]
    public void Huge_pages_are_not_tried_beyond_the_containers_limit(string file, string limit, string? name, string? value, bool off)
    {
        var root = Directory.CreateTempSubdirectory("redoubt-cgroup");
        try
        {
            root.CreateSubdirectory("sys/fs/cgroup/hugetlb");
            File.WriteAllText(Path.Combine(root.CreateSubdirectory("proc").FullName, "meminfo"), "MemTotal: 1 kB\nHugepagesize: 2048 kB\n");
            File.WriteAllText(Path.Combine(root.FullName, "sys/fs/cgroup", file), limit + "\n");
            Dictionary<string, string> user = name is null ? [] : new() { [name] = value! };
            Assert.Equal(off, HugePageLimit.Forbids(user, root.FullName));
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }
}
