using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Log;

[Full]
public sealed class HistoryListTests
{
    private static readonly HistoryRequest All = new(HistoryVerb.List) { Limit = 0 };

    [Fact]
    public Task The_list_names_what_each_transaction_did_as_the_tables_were_called_then() => CheckNamesAsync(17);

    [Fact]
    [Full]
    public Task The_list_reads_the_wal_and_the_catalogs_of_18() => CheckNamesAsync(18);

    [Fact]
    [Full]
    public Task The_list_reads_the_wal_and_the_catalogs_of_19() => CheckNamesAsync(19);

    [Fact]
    [Full]
    public Task A_large_catalog_gives_the_same_lists_through_its_indexes() => CheckNamesAsync(17, otherTables: 3000);

    private static async Task CheckNamesAsync(int major, int otherTables = 0)
    {
        await using var server = await ShippedServer.StartAsync(major);
        await server.Database.RunAsync(
            $"DO $$ BEGIN FOR i IN 1..{otherTables} LOOP EXECUTE format('CREATE TABLE t%s ()', i); END LOOP; END $$");
        var expected = new List<(ulong Xid, string Text)>();
        async Task<ulong> DoAsync(string sql, string? text, string database = "postgres")
        {
            ulong xid = await server.CommitAsync(sql, database);
            expected.AddRange(text is null ? [] : [(xid, $"{database} {text}")]);
            return xid;
        }

        ulong load = await DoAsync(
            "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT i, repeat('x', 900) FROM generate_series(1, 3000) i",
            "public.t+3000~0-0");
        ulong toast = await DoAsync(
            "INSERT INTO t SELECT 0, string_agg(md5(i::text), '') FROM generate_series(1, 3000) i", "public.t+1~0-0");
        ulong mixed = await DoAsync(
            "DELETE FROM t WHERE id BETWEEN 1 AND 5; SAVEPOINT a; DELETE FROM t; ROLLBACK TO a; SAVEPOINT b; "
            + "UPDATE t SET v = 'y' WHERE id > 2990; RELEASE b; INSERT INTO t VALUES (1), (7) ON CONFLICT DO NOTHING",
            "public.t+1~10-5");
        await DoAsync("CREATE TEMP TABLE scratch AS SELECT 'a'::text; CREATE INDEX i ON t (id); DROP INDEX i; ANALYZE t", null);
        await DoAsync("ALTER TABLE t RENAME TO \"New\n\"", null);
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        ulong rewrite = await DoAsync("ALTER TABLE \"New\n\" ALTER id TYPE bigint", "rewritten public.\"New\n\"");
        await server.Database.RunAsync("VACUUM FULL pg_class, pg_namespace, pg_database");
        ulong refill = await DoAsync(
            "TRUNCATE \"New\n\"; COPY \"New\n\" (id) FROM PROGRAM 'seq 500'", "public.\"New\n\"+500~0-0 truncated public.\"New\n\"");
        ulong undo = await DoAsync($"SELECT pg_logical_emit_message(true, 'redoubt.undo', '{refill}')", $"undoes {refill}");
        await DoAsync(
            "CREATE SCHEMA s; CREATE TABLE s.p (k int) PARTITION BY LIST (k); CREATE TABLE s.p1 PARTITION OF s.p FOR VALUES IN (1); "
            + "CREATE TABLE s.p2 PARTITION OF s.p DEFAULT",
            null);
        ulong parts = await DoAsync("INSERT INTO s.p VALUES (1), (2), (2)", "s.p1+1~0-0 s.p2+2~0-0");
        ulong drop = await DoAsync("DROP TABLE s.p", "dropped s.p dropped s.p1 dropped s.p2");
        await server.Database.RunAsync("CREATE DATABASE other STRATEGY FILE_COPY");
        ulong other = await DoAsync("CREATE TABLE t AS SELECT 1 AS id", "public.t+1~0-0", "other");
        await using var prepared = await server.Database.ConnectAsync();
        string late = (await prepared.TextsAsync(
            "BEGIN; SELECT txid_current()::text; SAVEPOINT a; DELETE FROM \"New\n\" WHERE id < 3; PREPARE TRANSACTION 'p'", default))[0];
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        await server.Database.RunAsync("COMMIT PREPARED 'p'");
        expected.Add((ulong.Parse(late, CultureInfo.InvariantCulture), "postgres public.\"New\n\"+0~0-2"));
        ulong last = expected[^1].Xid;
        await server.Database.RunAsync("DROP DATABASE other");
        expected.Add((last + 2, "postgres droppedDatabases other"));
        await server.ShipAsync();

        var all = await server.ListAsync(All);
        Assert.Equal(Enumerable.Reverse(expected), all.Select(entry => (entry.GetProperty("xid").GetUInt64(), Describe(entry))));
        async Task<ulong[]> XidsAsync(HistoryRequest request) =>
            [.. (await server.ListAsync(request)).Select(entry => entry.GetProperty("xid").GetUInt64())];
        Assert.Equal([last, refill, rewrite, mixed, toast, load], await XidsAsync(All with { Table = "\"New\n\"" }));
        Assert.Equal([other, mixed, toast, load], await XidsAsync(All with { Table = "Public.T" }));
        Assert.Equal([other], await XidsAsync(All with { Table = "t", Database = "other" }));
        Assert.Equal([drop, parts], await XidsAsync(All with { Table = "p" }));
        Assert.Equal([last + 2, other], await XidsAsync(All with { Database = "other" }));
        Assert.Equal([last + 2, drop, refill, mixed, load], await XidsAsync(All with { MinRows = 16 }));
        DateTimeOffset TimeOf(ulong xid) =>
            all.Single(e => e.GetProperty("xid").GetUInt64() == xid).GetProperty("time").GetDateTimeOffset();
        Assert.Equal([undo, refill, rewrite], await XidsAsync(All with { Since = TimeOf(rewrite), Until = TimeOf(undo) }));
        Assert.Equal("", server.Notes);
        Assert.Equal([last + 2, drop, refill], await XidsAsync(All with { MinRows = 5000 }));
        Assert.Empty(await XidsAsync(All with { MinRows = 5000, Until = TimeOf(rewrite) }));
        await Assert.ThrowsAsync<HistoryException>(() => XidsAsync(All with { Table = "scratch" }));
        await Assert.ThrowsAsync<HistoryException>(() => XidsAsync(All with { Database = "none" }));

        string[] lines = (await server.PrintAsync(All with { Limit = 2 })).TrimEnd().Split('\n');
        Assert.Equal(3, lines.Length);
        Assert.EndsWith("2  public.\"New\\u000a\": 2 deleted", lines[2], StringComparison.Ordinal);
        Assert.Contains("newest 2 transactions", server.Notes, StringComparison.Ordinal);

        // Summaries are only a help.
        string[] files = Directory.GetFiles(Path.Combine(server.Volume.DataDir(0), "group-0", "summaries"));
        Assert.Equal(otherTables == 0 ? 2 : 3, files.Length);
        byte[] bytes = await File.ReadAllBytesAsync(files[0]);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(files[0], bytes);
        Assert.Equal(all.Select(Describe), (await server.ListAsync(All)).Select(Describe));
        await server.Volume.StopAsync(0);
        File.Delete(files[1]);
        await server.Volume.StartAsync(0);
        Assert.Equal(all.Select(Describe), (await server.ListAsync(All)).Select(Describe));
        Assert.All(files, file => Assert.True(File.Exists(file)));
    }

    [Fact]
    [Full]
    public async Task Filters_find_the_few_among_many_small_transactions_without_the_wal()
    {
        await using var server = await ShippedServer.StartAsync(17);
        ulong rare = await server.CommitAsync("CREATE TABLE busy (i int); CREATE TABLE rare AS SELECT generate_series(1, 2)");
        await server.Database.RunAsync("DO $$ BEGIN FOR i IN 1..350000 LOOP INSERT INTO busy VALUES (i); COMMIT; END LOOP; END $$");
        await server.ShipAsync();
        var output = TestContext.Current.TestOutputHelper!;
        async Task<JsonElement[]> TimedAsync(HistoryRequest request)
        {
            var clock = Stopwatch.StartNew();
            var entries = await server.ListAsync(request);
            output.WriteLine($"{entries.Length} entries in {clock.ElapsedMilliseconds} ms");
            return entries;
        }

        Assert.Equal(100, (await TimedAsync(All with { Limit = null })).Length);

        // The background thread may still be making a summary that the list has made, and would report the damage below.
        await server.Volume.StopAsync(0);
        await server.Volume.StartAsync(0);
        Assert.Single(await TimedAsync(All with { Limit = 1 }));

        // With the WAL of the first summary unreadable, only that summary can tell.
        string group = Path.Combine(server.Volume.DataDir(0), "group-0");
        string first = Directory.GetFiles(Path.Combine(group, "log"), "*.log").Order(StringComparer.Ordinal).ElementAt(12);
        await File.WriteAllBytesAsync(first, new byte[new FileInfo(first).Length]);
        Assert.Equal(rare, Assert.Single(await TimedAsync(All with { Table = "rare" })).GetProperty("xid").GetUInt64());
        Assert.Equal(rare, Assert.Single(await TimedAsync(All with { MinRows = 2 })).GetProperty("xid").GetUInt64());
        Assert.Equal(rare + 1000, (await server.Log.FindAsync(rare + 1000, default)).Xid);
        var many = await TimedAsync(All with { Limit = 20_000 });
        Assert.Equal(
            Enumerable.Range(0, 20_000).Select(i => rare + 350_000 - (ulong)i), many.Select(entry => entry.GetProperty("xid").GetUInt64()));
        Assert.All(Directory.GetFiles(Path.Combine(group, "summaries")), file => Assert.InRange(new FileInfo(file).Length, 1, 2 << 20));
    }

    [Fact]
    [Full]
    public async Task A_speculative_insert_that_is_taken_back_does_not_count()
    {
        // The first index inserts the same key between the check for a conflict and the insert into the second.
        await using var server = await ShippedServer.StartAsync(17);
        await server.CommitAsync("""
            CREATE TABLE u (k int, races bool);
            CREATE FUNCTION race() RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.u VALUES (1, false); RETURN 1; END';
            CREATE FUNCTION f(b bool) RETURNS int IMMUTABLE LANGUAGE plpgsql
                AS 'BEGIN IF b THEN RETURN public.race(); END IF; RETURN 0; END';
            CREATE INDEX ON u (f(races));
            CREATE UNIQUE INDEX ON u (k)
            """);
        await server.CommitAsync("INSERT INTO u VALUES (1, true) ON CONFLICT (k) DO NOTHING");
        await server.ShipAsync();
        Assert.Equal(["(0,2)"], await server.Database.TextsAsync("SELECT ctid::text FROM u"));
        Assert.Equal("postgres public.u+1~0-0", Describe(Assert.Single(await server.ListAsync(All))));
    }

    private static string Describe(JsonElement entry) => string.Join(' ', (string[])
    [
        entry.GetProperty("database").GetString()!,
        .. entry.GetProperty("tables").EnumerateArray().Select(
            t => $"{t.GetProperty("name")}+{t.GetProperty("inserted")}~{t.GetProperty("updated")}-{t.GetProperty("deleted")}"),
        .. ((string[])["dropped", "truncated", "rewritten", "droppedDatabases"]).SelectMany(
            kind => entry.GetProperty(kind).EnumerateArray().Select(name => $"{kind} {name}")),
        .. entry.EnumerateObject().Where(member => member.Name is "undoes" or "partial").Select(member => $"{member.Name} {member.Value}"),
    ]);
}
