using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Diff;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Diff;

public sealed class DiffReportTests(StockServers servers)
{
    [Fact]
    public async Task People_get_counts_and_a_bounded_sample_and_programs_get_every_value()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE orders (id serial PRIMARY KEY, note text, total numeric);
                INSERT INTO orders (note, total) SELECT 'n' || g, 1.0 FROM generate_series(1, 12) g;
                CREATE UNLOGGED TABLE cache (k int); CREATE VIEW v AS SELECT 1 AS one;
                """),
            """
            UPDATE orders SET note = NULL WHERE id = 1; UPDATE orders SET note = 'NULL', total = 1.00 WHERE id = 2;
            UPDATE orders SET note = E'a\n\x1b[2J' WHERE id = 3; UPDATE orders SET note = note WHERE id = 4;
            DELETE FROM orders WHERE id > 9; INSERT INTO orders DEFAULT VALUES; ALTER TABLE orders ADD paid bool DEFAULT false;
            """);

        Assert.Equal(
            """
            Database app

            Schema: 1 change
              ~ table public.orders
                  + paid boolean DEFAULT false

            Table public.orders
                id  note             total       paid
              ~ 1   n1 → NULL        1.0         f
              ~ 2   n2 → 'NULL'      1.0 → 1.00  f
              ~ 3   n3 → a\n\x1b[2J  1.0         f
              - 10  n10              1.0         f
                … and 3 more rows (--limit 0 shows all)
              1 inserted, 3 updated, 3 deleted

            Sequences: 1 change
              ~ public.orders_id_seq: 12 → 13

            """,
            await states.DiffAsync(HistoryOutput.Table, limit: 4));
        Assert.Contains("unlogged tables are not compared", states.Notes, StringComparison.Ordinal);

        var table = (await states.JsonAsync("Orders")).GetProperty("tables")[0];
        var rows = table.GetProperty("rows");
        Assert.Equal((7, 3), (rows.GetArrayLength(), table.GetProperty("deleted").GetInt32()));
        Assert.Equal(JsonValueKind.Null, rows[0].GetProperty("after").GetProperty("note").ValueKind);
        Assert.Equal("NULL", rows[1].GetProperty("after").GetProperty("note").GetString());
        foreach (var (name, words) in ((string, string)[])[("nope", "Neither state has"), ("v", "no rows"), ("a b", "not a table's name")])
        {
            var error = await Assert.ThrowsAsync<HistoryException>(() => states.DiffAsync(HistoryOutput.Json, name));
            Assert.Contains(words, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Full]
    public async Task Maintenance_and_changes_that_cancel_out_are_no_difference()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE a (id int PRIMARY KEY, v text); CREATE TABLE b (v json); CREATE INDEX ON a (v);
                INSERT INTO a SELECT g, repeat(md5(g::text), 200) FROM generate_series(1, 50) g; INSERT INTO b VALUES ('1'), ('1'), ('2');
                CREATE VIEW v AS TABLE a;
                """),
            """
            VACUUM FULL a; VACUUM FULL pg_class; ANALYZE; REINDEX TABLE CONCURRENTLY a; CREATE TEMP TABLE t (i int);
            DELETE FROM b; INSERT INTO b VALUES ('2'), ('1'), ('1'); DROP VIEW v; CREATE VIEW v AS TABLE a;
            BEGIN; DELETE FROM a; ROLLBACK;
            """);

        Assert.Equal("No difference.\n", await states.DiffAsync(HistoryOutput.Table));
        Assert.Equal("-- No difference.\n", await states.DiffAsync(HistoryOutput.Sql, changed: ChangedBlocks.Any));
        Assert.Contains("\"databases\": []", await states.DiffAsync(HistoryOutput.Json), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task A_script_leaves_the_publications_of_change_streams_alone()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE a (id int PRIMARY KEY); CREATE PUBLICATION redoubt_stream_1 FOR TABLE a;
                COMMENT ON PUBLICATION redoubt_stream_1 IS 'begun';
                """),
            """
            DROP PUBLICATION redoubt_stream_1; CREATE PUBLICATION redoubt_stream_2 FOR TABLE a;
            COMMENT ON PUBLICATION redoubt_stream_2 IS 'begun'; CREATE PUBLICATION own FOR TABLE a;
            """);

        Assert.DoesNotContain("redoubt_stream_", await states.DiffAsync(HistoryOutput.Table), StringComparison.Ordinal);
        await TwoStates.PsqlAsync(states.Before, await states.DiffAsync(HistoryOutput.Sql));
        Assert.Contains("own redoubt_stream_1", await TwoStates.PsqlAsync(
            states.Before, "SELECT string_agg(pubname, ' ' ORDER BY pubname) FROM pg_publication_tables"), StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task A_table_option_covers_partitions_and_every_table_of_that_name()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE p (id int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
                CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2); INSERT INTO p VALUES (1), (2);
                CREATE TABLE "Re ""*" (id int); INSERT INTO "Re ""*" VALUES (1); CREATE TABLE plain (id serial);
                """),
            """
            ALTER TABLE p DETACH PARTITION p2; INSERT INTO p VALUES (1); INSERT INTO plain DEFAULT VALUES;
            DROP TABLE "Re ""*"; CREATE TABLE "Re ""*" (id int); INSERT INTO "Re ""*" VALUES (1), (2);
            """);

        async Task<string> SummaryAsync(string name) => string.Join("; ", (await states.JsonAsync(name)).GetProperty("tables")
            .EnumerateArray()
            .Select(table => $"{table.GetProperty("name")} +{table.GetProperty("inserted")} -{table.GetProperty("deleted")}"));
        Assert.Equal("p1 +1 -0; p2 +0 -1", await SummaryAsync("p"));
        Assert.Equal("Re \"* +0 -1; Re \"* +2 -0", await SummaryAsync("\"Re \"\"*\""));
        Assert.Contains("setval", await states.DiffAsync(HistoryOutput.Sql, "plain"), StringComparison.Ordinal);
        await Assert.ThrowsAsync<HistoryException>(() => states.DiffAsync(HistoryOutput.Sql, "p"));

        // Without pg_dump the catalogs name what has changed.
        var bare = new StatePair(states.Before with { Bin = "/nonexistent" }, states.After with { Bin = "/nonexistent" }, states.Exact);
        await using var diff = await DatabaseDiff.OpenAsync(bare, null, default);
        Assert.Contains(diff!.Schema, change => change is { Name: "table public.p2", Change: "changed" });
        await Assert.ThrowsAsync<HistoryException>(new DiffScript(diff, TextWriter.Null, default).WriteAsync);
    }

    [Fact]
    [Full]
    public async Task The_blocks_that_are_read_follow_the_change_and_not_the_table()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE big (id int PRIMARY KEY, pad text) WITH (fillfactor = 10);
                CREATE TABLE still AS SELECT generate_series(1, 9999);
                INSERT INTO big SELECT g, repeat('x', 500) FROM generate_series(1, 5000) g;
                """),
            "UPDATE big SET pad = 'y' WHERE id % 1000 = 0; ALTER TABLE big ADD more int DEFAULT 1");

        await using var diff = await DatabaseDiff.OpenAsync(new StatePair(states.Before, states.After, states.Exact), null, default);
        var sessions = (Npgsql.NpgsqlConnection[])[diff!.Reader.Before, diff.Reader.After];
        await Task.WhenAll(sessions.Select(session => session.ExecuteAsync("BEGIN", default)));
        Assert.Equal(5, await diff.RowsAsync(Assert.Single(diff.Tables), default).CountAsync());
        foreach (var session in sessions)
        {
            Assert.InRange(
                await session.ScalarAsync<long>("SELECT pg_stat_get_xact_blocks_fetched('public.big'::regclass)", default), 5, 20);
        }
    }

    [Fact]
    [Full]
    public async Task Other_encodings_keep_their_bytes_or_are_refused_by_name()
    {
        const string Table = "CREATE TABLE t (v text PRIMARY KEY)", Insert = @"INSERT INTO t VALUES (E'\xe9')";
        await using var latin = await TwoStates.OfAsync(await servers.CreateAsync(Table, 17, "ENCODING 'LATIN1' LOCALE 'C'"), Insert);
        await latin.AssertScriptAsync();
        await using var bytes = await TwoStates.OfAsync(await servers.CreateAsync(Table, 17, "ENCODING 'SQL_ASCII' LOCALE 'C'"), Insert);
        var error = await Assert.ThrowsAsync<HistoryException>(() => bytes.DiffAsync(HistoryOutput.Json));
        Assert.Contains("public.t", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_value_is_shown_where_it_differs_and_no_name_ends_a_comment()
    {
        Assert.Equal("…xxxxxxxxxxa → …xxxxxxxxxxb", Printable.Update(new string('x', 99) + "a", new string('x', 99) + "b"));
        Assert.Equal("U&\"a\\000A\"\"\\\\\"", SqlText.Name("a\n\"\\"));
    }
}
