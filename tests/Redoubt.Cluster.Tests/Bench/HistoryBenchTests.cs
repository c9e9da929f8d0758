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

    [Full]
    [Fact]
    public async Task Commits_are_measured_with_a_window_at_its_size_limit()
    {
        var report = await JsonAsync(
            "bench", "history", "--part", "window", "--window-mib", "64", "--scale", "1", "--fill-seconds", "1", "--seconds", "1",
            "-o", "json");

        var rows = report.GetProperty("rows").EnumerateArray().ToDictionary(row => row.GetProperty("name").GetString()!);
        Assert.True(rows["commits with a full window, 16 clients"].GetProperty("ratio").GetDouble() > 0);
        Assert.Contains("to its limit of 64 MiB", report.GetProperty("notes").ToString(), StringComparison.Ordinal);
    }
}
