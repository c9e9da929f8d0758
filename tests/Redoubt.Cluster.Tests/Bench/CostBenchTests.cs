using System.Text.Json;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmarks of cost, of limited disks and of ordinary work, at their smallest sizes.</summary>
public sealed class CostBenchTests
{
    [Soak]
    [Fact]
    public async Task Two_of_three_copies_are_in_other_zones_and_no_disk_stays_mounted()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("cost", "--copies", "3", "--mb", "2", "--seconds", "2", "--rate", "20");

        foreach (var (side, share) in new[] { ("redoubt", 2.0 / 3), ("peer", 1) })
        {
            Assert.Equal(share, Figure("between zones") / Figure("on the network"), tolerance: 0.25);
            Assert.InRange(Figure("written to the primary's disk"), 1, Figure("written to all disks") - 2000);

            double Figure(string name) => rows[$"a loaded MB, {name}"].GetProperty(side).GetDouble();
        }

        Assert.DoesNotContain($"{RepositoryLayout.Home}/bench-", await File.ReadAllTextAsync("/proc/mounts"), StringComparison.Ordinal);
    }

    [Soak]
    [Fact]
    public async Task One_client_commits_no_faster_than_a_limited_disk_writes()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("commit", "--disk-iops", "100", "--copies", "1", "--mb", "2", "--seconds", "3", "--clients", "1");

        Assert.InRange(rows["fio, buffered writes, IOPS"].GetProperty("redoubt").GetDouble(), 1, 120);
        Assert.All(["redoubt", "peer"], side => Assert.InRange(rows["1 client, sustained"].GetProperty(side).GetDouble(), 0.1, 120));
    }

    [Full]
    [Fact]
    public async Task Only_the_named_work_is_timed()
    {
        var (name, row) = Assert.Single(await RowsAsync("everyday", "--copies", "1", "--rounds", "1", "--part", "commits"));
        Assert.Equal(("commits", true), (name, row.GetProperty("ratio").GetDouble() > 0));
    }

    private static void SkipWithoutDisks() => Assert.SkipUnless(
        Environment.IsPrivilegedProcess && Tool.Find("sysbench") is not null && Tool.Find("fio") is not null,
        "It needs root, sysbench and fio.");

    private static async Task<Dictionary<string, JsonElement>> RowsAsync(params string[] arguments) =>
        (await JsonAsync(["bench", .. arguments, "-o", "json"])).GetProperty("rows").EnumerateArray()
            .ToDictionary(row => row.GetProperty("name").GetString()!);
}
