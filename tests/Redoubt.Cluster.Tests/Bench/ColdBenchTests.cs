using System.Text.Json;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmarks of an empty cache at their smallest size: each side reads from where its row says.</summary>
public sealed class ColdBenchTests
{
    [Full]
    [Fact]
    public async Task A_cold_scan_fetches_the_table_and_the_warm_one_does_not()
    {
        var rows = await RunAsync("cold", "--part", "scan", "--mb", "13");

        Assert.True(rows["sequential scan"] is { Redoubt: > 0, Peer: > 0 });
        var fetched = rows["sequential scan: pages from storage"];
        Assert.True(fetched is { Redoubt: > 1000, Peer: < 500 }, $"{fetched} of 1,640 pages");
    }

    [Soak]
    [Fact]
    public async Task Random_reads_mostly_miss_and_a_new_compute_is_followed_with_and_without_self_warming()
    {
        var rows = await RunAsync("cold", "--mb", "13", "--seconds", "1");

        var misses = rows["random reads, 16 clients: misses per transaction"];
        Assert.True(misses is { Redoubt: > 0.4, Peer: < 0.05 }, $"{misses}");
        Assert.True(rows["random reads, 16 clients: CPU time per miss: storage"].Redoubt > 0);
        Assert.True(rows["time to warm: pages from storage"].Redoubt > 0);
        Assert.True(rows["time to warm without self-warming: misses"].Redoubt > 0);
    }

    [Soak]
    [Fact]
    public async Task A_new_replica_is_probed_beside_a_stock_standby()
    {
        var rows = await RunAsync("replica", "--part", "new", "--scale", "1", "--rate", "100", "--seconds", "1", "--rounds", "1");

        Assert.True(rows["replay lag of a new replica at 100 writes/s, p99"] is { Redoubt: > 0, Peer: > 0 });
        Assert.True(rows["replay lag in its first second, p50"] is { Redoubt: > 0, Peer: > 0 });
    }

    private static async Task<Dictionary<string, (double? Redoubt, double? Peer)>> RunAsync(params string[] arguments)
    {
        static double? Figure(JsonElement row, string side) => row.TryGetProperty(side, out var value) ? value.GetDouble() : null;
        var report = await JsonAsync(["bench", .. arguments, "--copies", "1", "-o", "json"]);
        return report.GetProperty("rows").EnumerateArray()
            .ToDictionary(row => row.GetProperty("name").GetString()!, row => (Figure(row, "redoubt"), Figure(row, "peer")));
    }
}
