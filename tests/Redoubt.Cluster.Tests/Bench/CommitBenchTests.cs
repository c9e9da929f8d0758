using System.Text.Json;
using Redoubt.Tools.Bench;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The comparison with stock PostgreSQL at its smallest size: both sides are in the state that a row names.</summary>
public sealed class CommitBenchTests
{
    [Full]
    [Theory]
    [InlineData(false, "TLSv1.3 /CN=stock")]
    [InlineData(true, "")]
    public async Task Stock_standbys_have_the_primarys_memory_and_Redoubts_TLS(bool withoutTls, string security)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var options = new BenchOptions(17, Copies: 3, Groups: 1, _ => { }) { WithoutTls = withoutTls };
        await using var stock = await StockCluster.StartAsync(options, cancellation);
        await stock.AddStandbysAsync(cancellation);

        const string Links = "SELECT array_agg(concat_ws(' ', version, client_dn)) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)";
        Assert.Equal([security, security], await BenchSql.QueryAsync<string[]>(stock.ConnectionString, Links, cancellation));
        foreach (string server in stock.Standbys.Append(stock.ConnectionString))
        {
            Assert.Equal("256MB", await BenchSql.QueryAsync<string>(server, "SHOW shared_buffers", cancellation));
            const string IsEncrypted = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
            Assert.False(await BenchSql.QueryAsync<bool>(server, IsEncrypted, cancellation));
        }
    }

    [Soak]
    [Fact]
    public async Task Every_commit_crosses_zones_and_stock_writes_full_pages_only_after_a_checkpoint()
    {
        var report = await JsonAsync(
            "bench", "commit", "--copies", "3", "--zone-delay", "20ms", "--scale", "1", "--clients", "1", "--seconds", "1",
            "--rounds", "1", "--rate", "50", "-o", "json");
        var rows = report.GetProperty("rows").EnumerateArray().ToDictionary(row => row.GetProperty("name").GetString()!);

        Assert.True(Figure("round trip between zones", "redoubt") >= 20);
        foreach (string side in (string[])["redoubt", "peer"])
        {
            Assert.InRange(Figure("1 client", side), 1, 55);
            Assert.InRange(Figure("single-row inserts, 1 client", side), 1, 55);
            Assert.True(Figure("single-row inserts at 50/s, p50", side) >= 20);
        }

        // There are two standbys. A page of pgbench's compresses to about a tenth.
        Assert.InRange(Figure("1 client: log sent to all copies", "peer"), 1, 4000);
        Assert.True(Figure("1 client, after a checkpoint: log sent to all copies", "peer")
            > Figure("1 client: log sent to all copies", "peer") + 2000);
        Assert.Equal(JsonValueKind.Number, report.GetProperty("stealPercent").ValueKind);

        double Figure(string row, string side) => rows[row].GetProperty(side).GetDouble();
    }
}
