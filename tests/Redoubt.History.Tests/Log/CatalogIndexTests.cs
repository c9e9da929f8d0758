using System.Globalization;
using Redoubt.History.Listing;
using Redoubt.Wal;

namespace Redoubt.History.Tests.Log;

[Full]
public sealed class CatalogIndexTests
{
    [Fact]
    public async Task A_file_is_named_as_postgres_names_it_without_reading_the_other_tables()
    {
        var token = TestContext.Current.CancellationToken;
        await using var server = await ShippedServer.StartAsync(17);
        await server.Database.RunAsync("""
            CREATE TABLE whole (id int) PARTITION BY LIST (id);
            DO $$ BEGIN FOR i IN 1..1500 LOOP
              EXECUTE format('CREATE TABLE t%s %s', i,
                CASE i % 100 WHEN 0 THEN format('PARTITION OF whole FOR VALUES IN (%s)', i) ELSE '()' END);
            END LOOP; END $$
            """);

        // Deleted index pages, and many versions of one key.
        await server.Database.RunAsync("DO $$ BEGIN FOR i IN 200..1100 LOOP EXECUTE format('DROP TABLE t%s', i); END LOOP; END $$");
        await server.Database.RunAsync("VACUUM pg_class");
        await server.Database.RunAsync(
            "DO $$ BEGIN FOR i IN 1..400 LOOP ALTER TABLE t7 RENAME TO x; ALTER TABLE x RENAME TO t7; END LOOP; END $$");
        ulong lsn = await server.ShipAsync();
        var tables = await server.Database.TextsAsync("SELECT concat(relfilenode, ' public.', relname, "
            + "CASE WHEN relispartition THEN ' public.whole' END) FROM pg_class WHERE oid >= 16384 AND relkind = 'r'");

        var reader = new CatalogReader(server.Log.Copies, PgVersion.Pg17, database: 5);
        Assert.Equal(599, tables.Count);
        foreach (string[] row in tables.Select(table => table.Split(' ')))
        {
            var file = new RelFileLocator(1663, 5, uint.Parse(row[0], CultureInfo.InvariantCulture));
            var catalog = await reader.ReadAsync(lsn, new TableKeys([file], []), token);
            Assert.Equal(row[1..], catalog.Lineage(catalog.WithFile(file)!).Select(catalog.NameOf));
            Assert.Equal(row.Length - 1, catalog.Tables.Count);
            var named = await reader.ReadAsync(lsn, new TableKeys([], []) { Family = SqlNames.Parse(row[1]) }, token);
            Assert.Equal(row[1..], named.Tables.Select(named.NameOf).Order().ToArray());
        }

        var family = await reader.ReadAsync(lsn, new TableKeys([], []) { Family = (null, "whole") }, token);
        Assert.Equal(1 + tables.Count(table => table.EndsWith("whole", StringComparison.Ordinal)), family.Tables.Count);
    }
}
