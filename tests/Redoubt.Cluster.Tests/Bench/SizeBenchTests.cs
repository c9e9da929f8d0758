using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmark of sizes at its smallest. It fails by itself on a wrong row, and when dropped space does not return.</summary>
public sealed class SizeBenchTests
{
    [Full]
    [Theory]
    [InlineData("tables --tables 10 --seconds 1", "10 tables: pages that it read")]
    [InlineData("garbage --mib 8 --table-mib 32 --hot-seconds 12", "8 MiB: updates to a hot 1%, period 6 of 6, commits")]
    [InlineData("archive --archive-mib 8 --table-mib 32", "8 MiB: a cold scan of a restored cluster")]
    public async Task Each_part_runs_to_its_last_row(string part, string name)
    {
        var report = await JsonAsync(["bench", "size", "--part", .. part.Split(' '), "-o", "json"]);

        var row = Assert.Single(report.GetProperty("rows").EnumerateArray(), row => row.GetProperty("name").GetString() == name);
        Assert.True(row.GetProperty("redoubt").GetDouble() > 0);
    }
}
