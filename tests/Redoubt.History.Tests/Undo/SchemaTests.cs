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
    [InlineData("ALTER TABLE t RENAME v TO w; ALTER TABLE t RENAME TO u; CREATE TABLE t (id int)", "u(1,a,good,2) u(2,b,good,4)")]
    [InlineData("ALTER TABLE t ADD n int, ADD d int DEFAULT 7; ALTER TABLE t ALTER d SET DEFAULT 8", "t(1,a,good,2,,7) t(2,b,good,4,,7)")]
    [InlineData("ALTER TABLE t DROP v; ALTER TABLE t ADD v text", "t(1,good,2,) t(2,good,4,)")]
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
            string message = (await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync(skip: true))).Message;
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
            ("DELETE FROM t WHERE id = 1; ALTER TABLE t ADD n int", "it altered table public.t; run \"redoubt undo "),
            ("ALTER TABLE t DROP n", "it dropped a column of table public.t; run \"redoubt recover table public.t"),
            ("REFRESH MATERIALIZED VIEW CONCURRENTLY mv", "refreshed materialized view public.mv"),
            ("GRANT SELECT ON t TO PUBLIC", "it altered table public.t"),
            ("CREATE TABLE n (id serial PRIMARY KEY)", "it created table public.n; run"),
            ("CREATE FUNCTION f() RETURNS int RETURN 1", "it created function public.f()"),
            ("ALTER TYPE mood RENAME VALUE 'bad' TO 'sad'", "it altered type public.mood"),
            ("SELECT lo_put(70001, 0, 'x')", "large object 70001; a branch at LSN 1/FF"),
            ("SELECT lo_unlink(70001)", "it deleted large object 70001, which only \"recover table\""),
            ("TRUNCATE t", "it truncated or rewrote table public.t"),
            ("DROP TABLE t CASCADE", "it dropped table public.t; run"),
        })
        {
            await mistake.CommitAsync(sql);
            string message = (await Assert.ThrowsAsync<HistoryException>(() => mistake.UndoAsync())).Message;
            Assert.True(message.Contains(refusal, StringComparison.Ordinal), message);
        }
    }
}
