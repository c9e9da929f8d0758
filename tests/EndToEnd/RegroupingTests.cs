namespace Redoubt.EndToEnd;

/// <summary>A change of <c>spec.storage.groups</c>, which moves a running cluster to a new volume.</summary>
[Collection(Collections.Small)]
public sealed class RegroupingTests(SmallFixture shared)
{
    [Fact]
    public async Task Pages_are_spread_over_more_groups_while_clients_write()
    {
        var database = await shared.DatabaseAsync();
        await database.SqlAsync("create table orders as select i, md5(i::text) h from generate_series(1, 20000) i");
        await using var ledger = await Ledger.StartAsync(database);
        await database.PatchAsync("""{"storage": {"groups": 3}}""");
        await database.UntilAsync("three groups", async () => (int?)(await database.ReadAsync())["status"]?["restore"]?["groups"] == 3);
        await ledger.AdvancesAsync();
        await RestoreInPlaceTests.CopiedAsync(database);
        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();
        Assert.Equal(20000L, await database.SqlAsync("select count(*) from orders where h = md5(i::text)"));
        Assert.Equal("3/3", (string?)(await database.ReadAsync())["status"]!["segmentsReady"]);
        await database.UntilAsync(
            "the earlier volume and its snapshot to go",
            async () => await database.ClaimsAsync() is ["small-storage-v2-0"] && await database.NamesAsync("databasesnapshots") is []);
    }
}
