using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmark of an import at its smallest size. It fails by itself when a row is missing.</summary>
public sealed class ImportBenchTests
{
    [Full]
    [Fact]
    public async Task The_copy_and_the_pause_are_timed_against_a_dump()
    {
        var report = await JsonAsync("bench", "import", "--scale", "1", "--copies", "1", "--rate", "20", "-o", "json");

        var rows = report.GetProperty("rows").EnumerateArray().ToDictionary(row => row.GetProperty("name").GetString()!);
        Assert.True(rows["copy"].GetProperty("ratio").GetDouble() > 0);
        Assert.True(rows["write pause"].GetProperty("ratio").GetDouble() > 0);
    }
}
