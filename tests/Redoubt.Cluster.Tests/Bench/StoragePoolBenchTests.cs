using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmark of pools at its smallest.</summary>
public sealed class StoragePoolBenchTests
{
    [Full]
    [Fact]
    public async Task It_runs_to_its_last_row()
    {
        var report = await JsonAsync("bench", "storage-pool", "--databases", "1", "--seconds", "1", "-o", "json");

        var rows = report.GetProperty("rows").EnumerateArray().Where(row => row.GetProperty("unit").GetString() != "ms/s").ToList();
        Assert.Equal(9, rows.Count(row => row.GetProperty("redoubt").GetDouble() > 0));
    }
}
