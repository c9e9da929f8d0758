using Redoubt.Control.History;
using Redoubt.History.Tests.Undo;

namespace Redoubt.History.Tests.Diff;

/// <summary>A script runs in a database that has moved on. It gives what the statements would have given, or changes nothing.</summary>
public sealed class ScriptCheckTests(StockServers servers)
{
    private const string NewRow = "INSERT INTO t VALUES (3, 30)";

    private const string Schema = """
        CREATE TABLE t (id int PRIMARY KEY, v bigint); INSERT INTO t VALUES (1, 10), (2, 20); CREATE TABLE log (v int);
        CREATE TABLE p (k int, v int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
        CREATE FUNCTION f() RETURNS int RETURN 1; SELECT lo_from_bytea(70001, 'a')
        """;

    [Fact]
    public Task A_conversion_is_not_guessed_for_a_new_row() =>
        A_script_fails_as_a_whole_on_another_state("ALTER TABLE t ALTER v TYPE timestamptz USING to_timestamp(v)", NewRow, "public.t");

    [Theory]
    [Full]
    [InlineData("ALTER TABLE t ALTER v TYPE bigint USING v * 100", NewRow, "public.t")]
    [InlineData("ALTER TABLE t ADD u uuid DEFAULT gen_random_uuid()", NewRow, "public.t")]
    [InlineData("ALTER TABLE t ADD w int; UPDATE t SET w = v", NewRow, "public.t")]
    [InlineData("CREATE TABLE u AS TABLE t; DROP TABLE t", NewRow, "public.t")]
    [InlineData(
        "ALTER TABLE p ALTER v TYPE bigint USING v * 2", "CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p VALUES (2, 2)", "public.p")]
    [InlineData("DELETE FROM t; DROP FUNCTION f", "CREATE OR REPLACE FUNCTION f() RETURNS int RETURN 3", "function public.f()")]
    [InlineData("UPDATE t SET id = -id", "ALTER TABLE t ADD n int; UPDATE t SET n = 1", "other columns")]
    [InlineData("DELETE FROM t", "CREATE TABLE c (t int REFERENCES t); INSERT INTO c VALUES (1)", "foreign keys")]
    [InlineData("INSERT INTO log VALUES (1)", "INSERT INTO log VALUES (1)", "has no key")]
    [InlineData("DELETE FROM t; SELECT lo_put(70001, 0, 'b')", "SELECT lo_put(70001, 0, 'c')", "large object 70001")]
    public async Task A_script_fails_as_a_whole_on_another_state(string change, string meanwhile, string named)
    {
        await using var states = await TwoStates.OfAsync(await servers.CreateAsync(Schema), change);
        string script = await states.AssertScriptAsync();
        await using var target = new Mistake(await StockServers.CopyAsync(states.Before));
        await target.Live.RunAsync(meanwhile);
        string rows = await target.RowsAsync();

        Assert.Contains(named, (await target.PsqlAsync(script)).Split('\n')[0], StringComparison.Ordinal);
        Assert.Equal(rows, await target.RowsAsync());
    }

    [Fact]
    public async Task The_default_of_an_added_column_is_known_after_vacuum_full()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync(Schema), "ALTER TABLE t ADD quota int DEFAULT 5; UPDATE t SET v = 0 WHERE id = 1", "VACUUM FULL t");
        Assert.Equal(1, (await states.JsonAsync()).GetProperty("tables")[0].GetProperty("updated").GetInt32());

        await using var target = new Mistake(await StockServers.CopyAsync(states.Before));
        await target.Live.RunAsync(NewRow);
        Assert.Equal("", await target.PsqlAsync(await states.DiffAsync(HistoryOutput.Sql)));
        Assert.Equal("t(1,0,5) t(2,20,5) t(3,30,5)", await target.RowsAsync());
    }
}
