using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmarks of loads and page layouts at their smallest size: each side is what its row names.</summary>
public sealed class LayoutBenchTests
{
    [Full]
    [Fact]
    public async Task A_bulk_update_is_timed_on_six_full_copies_and_on_two_shards()
    {
        var rows = await RunAsync("layout", "--part", "update", "--mb", "1", "--rounds", "1");

        Assert.True(rows["COPY, two shards"] > 0);
        Assert.True(rows["bulk UPDATE, two shards"] > 0);
    }

    [Soak]
    [Fact]
    public async Task Three_page_copies_take_half_the_bytes_and_two_shards_halve_the_largest_store()
    {
        var rows = await RunAsync(
            "layout", "--part", "rebuild", "--part", "commit", "--page-shards", "1,2", "--mb", "32", "--scale", "1", "--seconds", "1",
            "--rounds", "1");

        foreach (var (layout, largest) in new[] { ("one shard", 1), ("two shards", 0.55) })
        {
            Assert.InRange(rows[$"page bytes on all disks, {layout}"], 0.4, 0.65);
            Assert.InRange(rows[$"page bytes on all disks, {layout}: largest page store"], largest - 0.2, largest + 0.2);
            Assert.True(rows[$"rebuild of a wiped copy, {layout}"] > 0);
            Assert.True(rows[$"steady commits, 16 clients, {layout}"] > 0);
        }
    }

    [Soak]
    [Fact]
    public async Task More_data_fits_on_equal_disks_with_two_shards()
    {
        SmallDisks.RequireMounts();
        var rows = await RunAsync("layout", "--part", "capacity", "--disk-mb", "400");

        Assert.InRange(rows["data before SQLSTATE 53100, two shards"], 1.3, 2.5);
    }

    [Soak]
    [Fact]
    public async Task A_load_is_compared_with_stock_and_with_another_compression()
    {
        var rows = await RunAsync("load", "--mb", "8", "--copies", "1", "--rounds", "1", "--against-wal-compression", "pglz");

        Assert.True(rows["COPY of 8 MiB"] > 0 && rows["bulk UPDATE"] > 0);
        Assert.True(rows["CREATE INDEX, against wal_compression = pglz: log written"] is > 0 and not 1);
    }

    /// <summary>The ratios, by row.</summary>
    private static async Task<Dictionary<string, double>> RunAsync(params string[] arguments)
    {
        var report = await JsonAsync(["bench", .. arguments, "-o", "json"]);
        return report.GetProperty("rows").EnumerateArray().Where(row => row.TryGetProperty("ratio", out _))
            .ToDictionary(row => row.GetProperty("name").GetString()!, row => row.GetProperty("ratio").GetDouble());
    }
}
