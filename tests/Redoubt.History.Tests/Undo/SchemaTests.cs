using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Undo;

/// <summary>DDL within the transaction is refused by name. DDL since then is followed, or refused by name.</summary>
[Full]
public sealed class SchemaTests(StockServers servers)
{
    private const string Schema = """
        CREATE TYPE mood AS ENUM ('good', 'bad'); CREATE TYPE pair AS (a int, b int);
        CREATE TABLE t (id int PRIMARY KEY, v varchar(5), m mood, g int GENERATED ALWAYS AS (id * 2) STORED);
        INSERT INTO t VALUES (1, 'a', 'good'), (2, 'b', 'good')
        """;

    private const string Sql = "DELETE FROM t WHERE id = 1; UPDATE t SET v = 'x', m = 'bad'; INSERT INTO t VALUES (3, 'c', 'bad')";

    [Theory]
    [InlineData("ALTER TABLE t RENAME v TO w; ALTER TABLE t RENAME TO u; CREATE VIEW t AS TABLE u", "u(1,a,good,2) u(2,b,good,4)")]
    [InlineData("ALTER TABLE t ADD n int, ADD d int DEFAULT 7; ALTER TABLE t ALTER d SET DEFAULT 8", "t(1,a,good,2,,7) t(2,b,good,4,,7)")]
    [InlineData("ALTER TABLE t DROP g", "t(1,a,good) t(2,b,good)")]
    [InlineData("ALTER TABLE t ALTER v TYPE text, DROP CONSTRAINT t_pkey, ALTER g DROP EXPRESSION", "t(1,a,good,2) t(2,b,good,4)")]
    [InlineData("ALTER TABLE t ALTER g SET EXPRESSION AS (id * 3)", "t(1,a,good,3) t(2,b,good,6)")]
    [InlineData(
        "ALTER TYPE mood RENAME VALUE 'good' TO 'x'; ALTER TYPE mood RENAME VALUE 'bad' TO 'good'; "
        + "ALTER TYPE mood RENAME VALUE 'x' TO 'bad'",
        "t(1,a,bad,2) t(2,b,bad,4)")]
    public async Task Rows_come_back_as_later_DDL_would_have_left_them(string since, string rows)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Schema, Sql);
        await mistake.ThenAsync(since, rewritten: "t");
        var undo = await mistake.UndoAsync();
        Assert.True(undo.Status == 0, undo.Notes);
        Assert.Equal(rows, await mistake.RowsAsync());
    }

    [Fact]
    public async Task Rows_return_to_a_partition_that_was_detached_since()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (k int) PARTITION BY LIST (k); CREATE TABLE a PARTITION OF t DEFAULT; INSERT INTO t VALUES (1)",
            "DELETE FROM t", "ALTER TABLE t DETACH PARTITION a; CREATE TABLE b PARTITION OF t DEFAULT");
        await mistake.UndoAsync();
        Assert.Equal("a(1)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task Later_DDL_whose_effect_on_old_rows_is_unknown_is_refused_by_name()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{Schema}; ALTER TABLE t ADD ms mood[], ADD p pair", "DELETE FROM t");
        foreach (var (since, refusal) in new[]
        {
            ("ALTER TABLE t ADD u uuid DEFAULT gen_random_uuid()", "column u of table public.t was added"),
            ("ALTER TYPE pair DROP ATTRIBUTE a, ADD ATTRIBUTE c int", "within type public.pair of column p"),
            ("ALTER TYPE mood RENAME VALUE 'bad' TO 'sad'", "within type public.mood[] of column ms"),
            ("ALTER TABLE t ALTER v TYPE varchar(5) USING upper(v)", "column v of table public.t was altered and the table rewritten"),
            ("ALTER TABLE t DROP g; ALTER TABLE t ALTER id TYPE bigint USING id * 100", "changed its type from integer to bigint"),
            ("DROP TABLE t; CREATE TABLE t (id int)", "table public.t has been dropped since"),
        })
        {
            await mistake.Live.RunAsync(since);
            string message = Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync(skip: true)));
            Assert.Contains(refusal, message, StringComparison.Ordinal);
            Assert.Contains($"recover table public.t --before {mistake.Commit.Xid}", message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_transaction_with_DDL_is_refused_by_name()
    {
        await using var mistake = new Mistake(await servers.CreateAsync(
            $"{Schema}; CREATE MATERIALIZED VIEW mv AS SELECT id FROM t; CREATE UNIQUE INDEX ON mv (id); SELECT lo_create(70001)"));
        foreach (var (sql, refusal) in new[]
        {
            ("DELETE FROM t WHERE id = 1; ALTER TABLE t ADD n int", "it altered table public.t. redoubt undo "),
            ("ALTER TABLE t DROP n", "it dropped a column of table public.t. redoubt recover table public.t"),
            ("REFRESH MATERIALIZED VIEW CONCURRENTLY mv", "refreshed materialized view public.mv"),
            ("GRANT SELECT ON t TO PUBLIC", "it altered table public.t"),
            ("CREATE TABLE n (id serial PRIMARY KEY)", "it created table public.n. redoubt undo"),
            ("CREATE FUNCTION f() RETURNS int RETURN 1", "it created function public.f()"),
            ("ALTER TYPE mood RENAME VALUE 'bad' TO 'sad'", "it altered type public.mood"),
            ("SELECT lo_put(70001, 0, 'x')", "large object 70001"),
            ("SELECT lo_unlink(70001)", "it deleted large object 70001"),
            ("TRUNCATE t", "it truncated or rewrote table public.t"),
            ("DROP TABLE t CASCADE", "it dropped table public.t. redoubt recover"),
        })
        {
            await mistake.CommitAsync(sql);
            string message = Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync()));
            Assert.True(message.Contains(refusal, StringComparison.Ordinal), message);
        }
    }

    [Theory]
    [InlineData("ALTER TABLE t ADD w text; ALTER TABLE t DROP v", "may have taken its values")]
    [InlineData("CREATE TABLE u AS SELECT id, v FROM t; ALTER TABLE t DROP v", "may have taken its values")]
    [InlineData("ALTER TABLE t RENAME v TO old; ALTER TABLE t RENAME m TO v", "has taken the name v")]
    [InlineData("CREATE TABLE n AS TABLE t; ALTER TABLE t RENAME TO old; CREATE VIEW t AS TABLE n", "a view has taken its name")]
    [InlineData("ALTER TABLE t RENAME TO old; CREATE TABLE t AS TABLE old", "has taken its name")]
    [InlineData("ALTER TABLE t ADD w int DEFAULT 0; UPDATE t SET w = id * 100", "column w of table public.t was added and filled")]
    public async Task A_migration_that_has_moved_the_values_elsewhere_is_refused(string since, string reason)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Schema, Sql, since);
        Assert.Contains(reason, Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ALTER TABLE t RENAME TO old; CREATE TABLE t AS TABLE old", "has taken its name")]
    [InlineData("ALTER TABLE t ADD w int; UPDATE t SET w = k", "was added and filled")]
    public async Task A_migration_of_the_parent_is_refused_for_its_partition(string since, string reason)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE t (k int) PARTITION BY LIST (k); CREATE TABLE a PARTITION OF t FOR VALUES IN (1);
            CREATE TABLE b PARTITION OF t DEFAULT; INSERT INTO t VALUES (1), (2)
            """,
            "DELETE FROM a", since);
        Assert.Contains(reason, Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_foreign_key_that_references_another_table_is_refused()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1); CREATE TABLE t (a int REFERENCES a); "
            + "INSERT INTO t VALUES (1)",
            "DELETE FROM t",
            "CREATE TABLE b (id int PRIMARY KEY); INSERT INTO b VALUES (1); DROP TABLE a CASCADE; "
            + "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES b");
        string refusal = Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync()));
        Assert.Contains("foreign key t_a_fkey", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "CREATE TABLE p (k int PRIMARY KEY); INSERT INTO p VALUES (1), (2); CREATE TABLE a (k int REFERENCES p); INSERT INTO a VALUES (2)",
        "ALTER TABLE p ALTER k TYPE int USING k + 1", "column \"k\" of public.p has changed")]
    [InlineData(
        "CREATE TABLE p (k int PRIMARY KEY); INSERT INTO p VALUES (1), (2); CREATE TABLE a (k int); INSERT INTO a VALUES (2)",
        "ALTER TABLE a ADD FOREIGN KEY (k) REFERENCES p; ALTER TABLE p ALTER k TYPE int USING k + 1", "of public.p has changed")]
    [InlineData(
        "CREATE TABLE p (k int); INSERT INTO p VALUES (1); CREATE TABLE a () INHERITS (p); INSERT INTO a VALUES (2)",
        "ALTER TABLE p ADD w int; UPDATE p SET w = k", "was added and filled")]
    public async Task A_migration_of_a_referenced_or_inherited_table_is_refused(string setup, string since, string reason)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, "DELETE FROM a", since);
        Assert.Contains(reason, Text(await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sequence_that_is_behind_a_key_of_text_is_refused_with_its_statement()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE SEQUENCE n; CREATE TABLE t (k text PRIMARY KEY DEFAULT '2027-' || nextval('n')); INSERT INTO t DEFAULT VALUES",
            "DELETE FROM t", "ALTER SEQUENCE n RESTART");

        string refusal = (await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())).Message;
        await mistake.Live.RunAsync(refusal.Split("first run ")[1]);
        await mistake.UndoAsync();
        await mistake.Live.RunAsync("INSERT INTO t DEFAULT VALUES");

        Assert.Equal("t(2027-1) t(2027-2)", await mistake.RowsAsync());
    }

    private static string Text(HistoryException refusal) =>
        string.Join(' ', refusal.Remedies!.Select(remedy => remedy.Command).Prepend(refusal.Message));
}
