using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Undo;

/// <summary>Only the version that a transaction left is reversed, wherever it has moved.</summary>
public sealed class VersionTests(StockServers servers)
{
    private const string Import = "INSERT INTO t VALUES ('ann'), ('bob')";
    private const string Imported = $"CREATE TABLE t (who text); {Import}";
    private const string Accounts =
        "CREATE TABLE t (id int PRIMARY KEY, locked bool, seen int); INSERT INTO t SELECT generate_series(1, 3), false";

    [Theory]
    [InlineData("SELECT")]
    [InlineData("VACUUM FULL t")]
    public async Task An_equal_row_of_another_transaction_is_never_deleted(string then)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Imported, Import);
        var deletion = await mistake.ThenAsync($"DELETE FROM t WHERE who = 'bob' AND xmin = '{mistake.Commit.Xid}'");
        await mistake.Live.RunAsync(then);
        Assert.Equal(1, (await mistake.UndoAsync()).Status);

        await mistake.TakeBackAsync(deletion);
        await mistake.Live.RunAsync(then);
        await mistake.TakeBackAsync(mistake.Commit);
        Assert.Equal(["2 1"], await mistake.Live.TextsAsync("SELECT count(*) || ' ' || count(DISTINCT xmin::text) FROM t"));
    }

    [Fact]
    public async Task A_later_write_of_the_same_value_is_a_conflict_until_it_is_undone()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, "UPDATE t SET locked = true");
        string script = (await mistake.UndoAsync(apply: false)).Output;
        var open = await mistake.ThenAsync("UPDATE t SET locked = false WHERE id = 2");
        var close = await mistake.ThenAsync("UPDATE t SET locked = true WHERE id = 2");
        Assert.Contains("changed or deleted since", await mistake.PsqlAsync(script), StringComparison.Ordinal);

        await mistake.TakeBackAsync(await mistake.ThenAsync("UPDATE t SET seen = 1"));
        await mistake.ThenAsync("ALTER TABLE t ADD g int GENERATED ALWAYS AS (id) STORED", rewritten: "t");
        Assert.Contains("has 1 row in conflict", (await mistake.UndoAsync()).Notes, StringComparison.Ordinal);
        await mistake.TakeBackAsync(mistake.Commit, open, close);
        Assert.Equal("t(1,f,,1) t(2,f,,2) t(3,f,,3)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task Changed_columns_keep_later_work_and_leave_a_row_that_was_set_or_inserted_anew()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, "UPDATE t SET locked = true");
        await mistake.ThenAsync("UPDATE t SET locked = false WHERE id = 2; DELETE FROM t WHERE id = 3");
        await mistake.ThenAsync("UPDATE t SET locked = true, seen = 7; INSERT INTO t VALUES (3, true, 8)");
        var order = mistake.With(skip: true);

        await Mistake.UndoAsync(order with { Request = order.Request with { ChangedColumns = true } });
        Assert.Equal("t(1,f,7) t(2,t,7) t(3,t,8)", await mistake.RowsAsync());
    }

    [Theory]
    [Full]
    [InlineData("UPDATE t SET id = id - 1, locked = true", "UPDATE t SET seen = 7 WHERE id = 1")]
    [InlineData("UPDATE t SET locked = true", "DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (1, true, 7)")]
    public async Task Changed_columns_take_no_other_row_for_the_one_that_had_its_key(string wrong, string later)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, wrong);
        await mistake.ThenAsync(later);

        var undo = await Mistake.UndoAsync(mistake.With() with { Request = mistake.With().Request with { ChangedColumns = true } });
        Assert.Contains("in conflict, so nothing was changed", undo.Notes, StringComparison.Ordinal);
    }

    [Theory]
    [Full]
    [InlineData("UPDATE t SET seen = (TABLE u); DROP TABLE u", "dropped table public.u")]
    [InlineData("INSERT INTO t SELECT v, true FROM u; ALTER TABLE u DROP v", "dropped column v")]
    [InlineData("UPDATE t SET seen = length(lo_get(77)); SELECT lo_unlink(77)", "a large object")]
    [InlineData("CREATE TABLE c () INHERITS (t); INSERT INTO c TABLE t; DELETE FROM ONLY t", "attached or detached public.c")]
    [InlineData("INSERT INTO u TABLE m; DROP MATERIALIZED VIEW m", "public.m", "; CREATE MATERIALIZED VIEW m AS SELECT 1")]
    [InlineData("ALTER TABLE u RENAME v TO w; ALTER TABLE u ADD v int; UPDATE u SET v = w", "has taken the name")]
    [InlineData("CREATE TABLE c (); INSERT INTO u VALUES (1)", "extension plpgsql", "; ALTER EXTENSION plpgsql ADD TABLE u")]
    public async Task Rows_only_refuses_rows_that_belong_to_the_DDL(string wrong, string reason, string more = "")
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{Accounts}; CREATE TABLE u AS SELECT 9 AS v; SELECT lo_from_bytea(77, 'x'){more}", wrong);

        var undo = Mistake.UndoAsync(mistake.With() with { Request = mistake.With().Request with { RowsOnly = true } });
        Assert.Contains(reason, (await Assert.ThrowsAsync<HistoryException>(() => undo)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Full]
    public async Task A_subscriber_gets_an_update_as_an_update_or_never_half_of_it()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{Accounts}; CREATE UNIQUE INDEX ON t (seen); CREATE PUBLICATION p FOR TABLE t WITH (publish = 'insert, update')",
            "UPDATE t SET seen = id");
        Assert.Contains("(1, 'update'", (await Mistake.UndoAsync(mistake.With(apply: false))).Output, StringComparison.Ordinal);

        var shift = await mistake.ThenAsync("UPDATE t SET seen = seen - 1");
        Assert.Matches("publication p", (await Assert.ThrowsAsync<HistoryException>(() => mistake.TakeBackAsync(shift))).Message);
    }

    [Fact]
    public async Task A_script_runs_only_on_its_own_volume()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, "DELETE FROM t");
        string script = (await Mistake.UndoAsync(mistake.With(apply: false) with { Volume = "branch" })).Output;

        Assert.Contains("another cluster, branch or database", await mistake.PsqlAsync(script), StringComparison.Ordinal);
        await mistake.PsqlAsync($"SET redoubt.volume = branch; {script}");
        await mistake.AssertRestoredAsync();
    }

    [Fact]
    public async Task A_loop_takes_two_states_for_each_run_that_no_other_write_divides()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, "DELETE FROM t WHERE id = 1");
        var second = await mistake.ThenAsync("DELETE FROM t WHERE id = 2");
        await mistake.ThenAsync("UPDATE t SET seen = 5");

        await mistake.TakeBackAsync(mistake.Commit, second, await mistake.ThenAsync("DELETE FROM t"));
        Assert.Equal(("t(1,f,) t(2,f,) t(3,f,5)", 2), (await mistake.RowsAsync(), mistake.Timeline.Opened));
    }

    [Theory]
    [Full]
    [InlineData("CREATE INDEX ON t (seen); CREATE TABLE u AS SELECT 1", "t(1,f,) t(2,f,) t(3,f,) u(1)")]
    [InlineData("ALTER TABLE t ADD n int DEFAULT 4; ALTER TABLE t RENAME TO r", "r(1,f,,4) r(2,f,,4) r(3,f,,4)")]
    [InlineData("ALTER TABLE t ADD n int; UPDATE t SET n = id; ALTER TABLE t ALTER n SET NOT NULL", "t(1,f,,1) t(2,f,,2) t(3,f,,3)")]
    [InlineData("TRUNCATE t", "t(1,f,) t(2,f,) t(3,f,)")]
    [InlineData("ALTER TABLE t DROP seen", null)]
    [InlineData("ALTER TABLE t ALTER seen TYPE int USING id", null)]
    public async Task Rows_only_keeps_the_DDL_unless_that_has_changed_values(string ddl, string? rows)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Accounts, $"UPDATE t SET locked = true; {ddl}");
        var undo = Mistake.UndoAsync(mistake.With() with { Request = mistake.With().Request with { RowsOnly = true } });
        if (rows is null)
        {
            Assert.Contains("column seen", (await Assert.ThrowsAsync<HistoryException>(() => undo)).Message, StringComparison.Ordinal);
            return;
        }

        Assert.Contains("This stays: ", (await undo).Notes, StringComparison.Ordinal);
        Assert.Equal(rows, await mistake.RowsAsync());
    }

    [Fact]
    public async Task A_row_that_vacuum_full_has_kept_tells_the_values_of_added_columns()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{Imported}; ALTER TABLE t ADD a int DEFAULT 1", "DELETE FROM t WHERE who = 'ann'",
            "ALTER TABLE t ADD b int DEFAULT 2, ADD c int; ALTER TABLE t ALTER b SET DEFAULT 9");
        await mistake.Live.RunAsync("VACUUM FULL t");
        await mistake.UndoAsync();
        Assert.Equal("t(ann,1,2,) t(bob,1,2,)", await mistake.RowsAsync());
    }

    [Theory]
    [Full]
    [InlineData("CREATE TABLE t (id serial)", "ALTER SEQUENCE t_id_seq RESTART", "3")]
    [InlineData(
        "CREATE TABLE t (id serial)", "DROP SEQUENCE t_id_seq CASCADE; ALTER TABLE t ALTER id ADD GENERATED ALWAYS AS IDENTITY", "3")]
    [InlineData(
        "CREATE DOMAIN d numeric; CREATE SEQUENCE t_id_seq INCREMENT -1; CREATE TABLE t (id d DEFAULT nextval('t_id_seq'))",
        "ALTER SEQUENCE t_id_seq RESTART", "-3")]
    public async Task A_sequence_that_was_set_back_is_refused_with_the_statement_that_advances_it(string table, string since, string next)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{table}; INSERT INTO t VALUES (DEFAULT), (DEFAULT), (2147483647)", "DELETE FROM t", since);

        await mistake.Live.RunAsync((await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())).Message.Split("first run ")[1]);

        await mistake.UndoAsync();
        Assert.Equal([next], await mistake.Live.TextsAsync("SELECT nextval('t_id_seq')::text"));
    }

    [Theory]
    [Full]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Changed_columns_leave_rows_with_too_many_writers_in_conflict(bool isSeries)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id int PRIMARY KEY, locked bool, seen int); INSERT INTO t SELECT generate_series(1, 22), false",
            "UPDATE t SET locked = true", "UPDATE t SET locked = false WHERE id = 1");
        for (int id = 1; id <= 21; id++)
        {
            await mistake.Live.RunAsync($"UPDATE t SET locked = true, seen = 1 WHERE id = {id}");
        }

        var order = mistake.With(skip: true);
        order = isSeries ? order with { Commits = [mistake.Commit, await mistake.ThenAsync("UPDATE t SET seen = 2")] } : order;
        var undo = await Mistake.UndoAsync(order with { Request = order.Request with { ChangedColumns = true } });

        Assert.Contains("more than 20 transactions", undo.Notes, StringComparison.Ordinal);
        Assert.Equal(["22"], await mistake.Live.TextsAsync("SELECT id::text FROM t WHERE NOT locked"));
    }

    [Fact]
    public async Task A_new_trigger_is_refused_until_it_is_disabled()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id serial); INSERT INTO t VALUES (9)", "DELETE FROM t",
            "CREATE TRIGGER repack BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()");
        foreach (string mode in new[] { "", "ALWAYS" })
        {
            await mistake.Live.RunAsync($"ALTER TABLE t ENABLE {mode} TRIGGER repack");
            var refusal = await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync());
            Assert.Contains("trigger repack on public.t is new", refusal.Message, StringComparison.Ordinal);
        }

        await mistake.Live.RunAsync("ALTER TABLE t DISABLE TRIGGER repack");
        await mistake.UndoAsync();
        Assert.Equal("t(9)", await mistake.RowsAsync());
    }

    [Theory]
    [Full]
    [InlineData("xml", "x", "v::text")]
    [InlineData("xml[]", "ARRAY[x]", "v[1]::text")]
    [InlineData("doc", "ROW('<a/>')::doc", "(v).body::text")]
    [InlineData("text", @"convert_from('\xa2e2', 'EUC_JP')", "convert_to(v, 'EUC_JP')::text")]
    [InlineData("doc", "ROW(x)::doc", null)]
    [InlineData("text", @"convert_from('\xadf0', 'EUC_JP')", null)]
    public async Task A_value_keeps_its_bytes_or_is_refused(string type, string value, string? bytes)
    {
        await using var mistake = await Mistake.MakeAsync(servers, $"""
            CREATE TYPE doc AS (body xml); CREATE TABLE t (v {type});
            INSERT INTO t SELECT {value} FROM CAST('<?xml version="1.0" encoding="UTF-8"?><a/>' AS xml) x
            """, "DELETE FROM t", options: "ENCODING 'EUC_JP' LOCALE 'C'");
        if (bytes is null)
        {
            var refusal = await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync());
            Assert.Contains("would not keep its bytes", refusal.Message, StringComparison.Ordinal);
            return;
        }

        await mistake.UndoAsync();
        string read = $"SELECT {bytes} FROM t";
        Assert.Equal(await mistake.Timeline.At(mistake.Commit.End - 1).TextsAsync(read), await mistake.Live.TextsAsync(read));
    }

    [Fact]
    public async Task A_script_fails_if_the_table_does_not_keep_what_it_writes()
    {
        await using var mistake = await Mistake.MakeAsync(servers, "CREATE TABLE t AS SELECT 1.25::numeric(3, 2) v", "DELETE FROM t");
        string script = (await mistake.UndoAsync(apply: false)).Output.Replace("'1.25'", "'1.256'", StringComparison.Ordinal);
        Assert.Contains("did not keep the rows", await mistake.PsqlAsync(script), StringComparison.Ordinal);
        Assert.Equal("", await mistake.RowsAsync());
    }
}
