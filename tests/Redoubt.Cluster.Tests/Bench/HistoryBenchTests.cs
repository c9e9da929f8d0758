using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmark of the history commands at its smallest size. It fails by itself when a row is missing.</summary>
public sealed class HistoryBenchTests
{
    [Full]
    [Fact]
    public async Task Undo_and_recovery_are_timed_against_point_in_time_recovery()
    {
        var report = await JsonAsync(
            "bench", "history", "--part", "mistakes", "--mib", "1", "--rows", "100", "--table-mib", "1", "-o", "json");

        var rows = report.GetProperty("rows").EnumerateArray().ToDictionary(row => row.GetProperty("name").GetString()!);
        Assert.True(rows["undo of 100 rows, 1 MiB"].GetProperty("ratio").GetDouble() > 0);
        Assert.True(rows["recovery of a dropped table, 1 MiB"].GetProperty("ratio").GetDouble() > 0);
    }
}
