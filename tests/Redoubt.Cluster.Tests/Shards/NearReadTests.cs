using Redoubt.Control.Status;
using Redoubt.Local.Zones;
using Redoubt.Tools.Bench;

namespace Redoubt.Cluster.Tests.Shards;

/// <summary>Three zones that are 2 ms apart, and a table that is larger than the compute's disk.</summary>
public sealed class NearReadTests
{
    private const long Pages = 20_000;

    [Theory]
    [InlineData(3, 1)]
    [InlineData(6, 2)]
    public async Task Cold_reads_stay_in_their_own_zone_with_three_page_copies(int copies, int shards)
    {
        using var zones = new ZoneLinks(TimeSpan.FromMilliseconds(2));
        await using var cluster = await TestCluster.StartAsync(
            copies, parameters: new Dictionary<string, string> { ["shared_buffers"] = "16MB" }, cacheSizeMb: 128,
            change: spec => spec with { Router = zones.NewRouter(), PageCopies = 3, PageShards = shards });
        await cluster.ExecuteAsync($"""
            CREATE TABLE wide WITH (fillfactor = 10) AS SELECT repeat('x', 700) t FROM generate_series(1, {Pages});
            CREATE TABLE notes (n int)
            """);
        await cluster.ExecuteAsync("VACUUM FREEZE wide");
        await cluster.ExecuteAsync("CHECKPOINT");

        // A stall of the machine rightly sends reads to other copies, so rounds may be repeated.
        int good = 0;
        await Wait.UntilAsync("three rounds in a row with 93 % of the pages from the compute's zone", async () =>
        {
            var before = await ServedAsync(cluster);
            await ReadAsync(cluster);
            var after = await ServedAsync(cluster);
            double all = after.All - before.All, share = (after.Own - before.Own) / all;
            TestContext.Current.TestOutputHelper!.WriteLine(FormattableString.Invariant($"{share:P1} of {all} pages"));
            good = all > Pages / 4 && share >= 0.93 ? good + 1 : 0;
            return good == 3;
        });
    }

    /// <summary>A scan and single pages, beside commits, which the copies apply at different times.</summary>
    private static async Task ReadAsync(TestCluster cluster)
    {
        var reading = Task.WhenAll(
            cluster.QueryAsync<long>("SELECT count(t) FROM wide"),
            cluster.QueryAsync<long>($"""
                SELECT count((SELECT t FROM wide WHERE ctid = format('(%s,1)', i * 7919 % {Pages})::tid)) FROM generate_series(1, 500) i
                """));
        await using var session = await cluster.ConnectAsync();
        await using var insert = new Npgsql.NpgsqlCommand("INSERT INTO notes VALUES (1)", session);
        while (!reading.IsCompleted)
        {
            await insert.ExecuteNonQueryAsync();
        }

        long[] counts = await reading;
        Assert.Equal([Pages, 500], counts);
    }

    private static async Task<(double Own, double All)> ServedAsync(TestCluster cluster)
    {
        double own = 0, all = 0;
        foreach (var copy in (await cluster.StatusAsync()).Processes.Where(p => p.Role == ProcessRoles.Storage))
        {
            double pages = MetricsText.Sum(await cluster.MetricsAsync(copy.Name), "redoubt_storage_pages_served_total") ?? 0;
            (own, all) = (own + (copy.Zone == ZoneLinks.PrimaryZone ? pages : 0), all + pages);
        }

        return (own, all);
    }
}
