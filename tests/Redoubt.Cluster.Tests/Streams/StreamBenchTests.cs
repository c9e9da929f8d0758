namespace Redoubt.Cluster.Tests.Streams;

/// <summary><c>bench stream</c> at its smallest size. The benchmark itself fails if an event is missing.</summary>
public sealed class StreamBenchTests
{
    [Fact, Soak]
    public async Task Every_part_has_figures_for_both_sides()
    {
        var report = await Commands.JsonAsync(
            "bench", "stream", "--rows", "20000", "--mb", "8", "--seconds", "1", "--rounds", "1", "--rate", "50",
            "--copies", "1", "-o", "json");

        TestContext.Current.TestOutputHelper!.WriteLine(report.ToString());
        var rows = report.GetProperty("rows").EnumerateArray().ToDictionary(row => row.GetProperty("name").GetString()!);
        string[] compared =
        [
            "snapshot", "backlog, 1000 rows per transaction", "backlog, 1 row per transaction", "commit to event at 50 commits/s, p50",
            "transaction of 8 MiB: peak memory of the reader", "with a stream: the primary's CPU time per transaction",
            "advancing a slot: CPU time per transaction",
        ];
        Assert.All(
            compared, name => Assert.True(rows[name].GetProperty("redoubt").GetDouble() * rows[name].GetProperty("peer").GetDouble() > 0));
        Assert.Equal(8192, rows["transaction of 8 MiB: events"].GetProperty("redoubt").GetDouble());
    }
}
