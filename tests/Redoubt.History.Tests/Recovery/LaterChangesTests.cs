using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Recovery;

/// <summary>A recovery that could give wrong values or rights is refused, and changes nothing.</summary>
[Full]
public sealed class LaterChangesTests(StockServers servers)
{
    private const string Prices = "CREATE TABLE t (id int, v int); INSERT INTO t VALUES (1, 20)";
    private const string Cents = "ALTER TABLE t ALTER v TYPE int USING v * 100";
    private const string Security = "ALTER TABLE t ENABLE ROW LEVEL SECURITY";
    private const string Open = "GRANT USAGE ON SCHEMA s TO PUBLIC";

    private const string Partitioned = """
        CREATE TABLE t (id int, v int) PARTITION BY LIST (id); CREATE TABLE a PARTITION OF t FOR VALUES IN (1); INSERT INTO t VALUES (1, 20)
        """;

    private const string Sibling = "CREATE TABLE b PARTITION OF t DEFAULT; INSERT INTO t VALUES (2, 35)";
    private const string Inherited = $"{Prices}; CREATE TABLE a () INHERITS (t); INSERT INTO a VALUES (2, 35)";
    private const string Filled = "ALTER TABLE t ADD c int DEFAULT 0; UPDATE t SET c = v * 100";

    private const string Linked = """
        CREATE TABLE a (id int PRIMARY KEY, k int UNIQUE); INSERT INTO a VALUES (1, 2), (2, 1);
        CREATE TABLE t (a int REFERENCES a (id)); INSERT INTO t VALUES (1)
        """;

    private const string Trigger =
        "CREATE TRIGGER same BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()";

    private const string Secured = $"""
        {Prices}; ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY p ON t AS RESTRICTIVE USING (v > 20)
        """;

    [Theory]
    [InlineData(Prices, Cents, "table t --replace", "USING")]
    [InlineData(Prices, "ALTER TABLE t ALTER v TYPE bigint USING v * 100", "schema public --replace", "USING")]
    [InlineData(Partitioned, Cents, "table t --replace", "USING")]
    [InlineData(Partitioned, $"DROP TABLE a; {Cents}", "table a", "USING")]
    [InlineData($"{Partitioned}; CREATE TABLE b PARTITION OF t DEFAULT", $"DROP TABLE a; {Cents}", "table a", "USING")]
    [InlineData($"{Prices}; CREATE TABLE a () INHERITS (t)", $"DROP TABLE a; {Cents}", "table a", "USING")]
    [InlineData(Prices, "ALTER TABLE t ADD c int; UPDATE t SET c = v * 100", "table t --replace", "is newer")]
    [InlineData(Prices, "ALTER TABLE t ADD c uuid DEFAULT gen_random_uuid()", "table t --replace", "is newer")]
    [InlineData(
        Prices, "DELETE FROM t; ALTER TABLE t ADD c int DEFAULT 7; ALTER TABLE t ALTER c SET DEFAULT 8", "table t --replace", "newer")]
    [InlineData(
        Prices, "ALTER TABLE t ADD c int; UPDATE t SET c = v * 100; ALTER TABLE t DROP v; ALTER TABLE t RENAME c TO v", "table t --replace",
        "is newer")]
    [InlineData(Prices, "ALTER TABLE t RENAME TO old; CREATE TABLE t AS SELECT id, v * 100 v FROM old", "table t --replace", "its name")]
    [InlineData(Prices, "CREATE TABLE a () INHERITS (t); INSERT INTO a TABLE t; DELETE FROM ONLY t", "table t --replace", "no child")]
    [InlineData($"{Partitioned}; CREATE UNLOGGED TABLE b PARTITION OF t DEFAULT", "DELETE FROM t", "schema public --replace", "unlogged")]
    [InlineData(
        Prices, "CREATE TABLE n AS SELECT id, v * 100 v FROM t; DROP TABLE t; ALTER TABLE n RENAME TO t", "table t --replace", "copy")]
    [InlineData(
        Partitioned, "DROP TABLE a; ALTER TABLE t RENAME TO old; CREATE TABLE t (LIKE old) PARTITION BY LIST (id)", "table a", "its name")]
    [InlineData(Partitioned, "DROP TABLE a; ALTER TABLE t ADD c int, DROP v; ALTER TABLE t RENAME c TO v", "table a", "another column")]
    [InlineData(
        $"{Prices}; ALTER TABLE t ADD c int", "ALTER TABLE t RENAME v TO old; ALTER TABLE t RENAME c TO v", "table t --replace", "name v")]
    [InlineData(Linked, "DROP TABLE t; CREATE TABLE b AS SELECT k id FROM a; DROP TABLE a; ALTER TABLE b RENAME TO a", "table t", "copy")]
    [InlineData(Linked, "DROP TABLE t; ALTER TABLE a DROP id; ALTER TABLE a RENAME k TO id", "table t", "name id")]
    [InlineData(Linked, "DROP TABLE t; ALTER TABLE a ALTER id TYPE int USING k", "table t", "USING")]
    [InlineData(Linked, "ALTER TABLE t DROP CONSTRAINT t_a_fkey, ADD FOREIGN KEY (a) REFERENCES a (k)", "table t --replace", "t_a_fkey")]
    [InlineData(Linked, "DELETE FROM t; ALTER TABLE a ALTER id TYPE int USING k", "table t --replace", "USING")]
    [InlineData(
        $"{Partitioned}; {Sibling}", $"DROP TABLE a; {Cents}; CREATE TABLE a PARTITION OF t FOR VALUES IN (1)", "table a --replace",
        "USING")]
    [InlineData(Prices, $"BEGIN; DROP TABLE t; {Prices}; COMMIT; {Cents}", "table t --replace", "USING")]
    [InlineData($"{Partitioned}; {Sibling}", $"DELETE FROM a; {Filled}", "table a --replace", "is newer")]
    [InlineData(Inherited, $"DELETE FROM a; {Filled}", "table a --replace", "is newer")]
    [InlineData(Inherited, $"DROP TABLE a; {Filled}", "table a", "is newer")]
    [InlineData(Secured, "DROP POLICY p ON t", "table t --replace", "restrictive policy p")]
    [InlineData($"{Secured}; CREATE TABLE a () INHERITS (t)", "DROP POLICY p ON t; DROP TABLE a", "table a", "restrictive policy p")]
    [InlineData(
        "CREATE TYPE file AS (body oid); CREATE TABLE t AS SELECT ROW(lo_create(5001))::file", "DROP TABLE t; SELECT lo_unlink(5001)",
        "table t", "large object 5001")]
    public async Task Values_that_may_mean_something_else_are_refused(string setup, string since, string command, string reason)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, since);
        mistake.WasDroppedFirst = since.StartsWith("BEGIN; DROP", StringComparison.Ordinal);
        string dump = await Mistake.DumpAsync(mistake.Live);

        var refusal = await Assert.ThrowsAsync<HistoryException>(() => mistake.RunAsync(command));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.NotNull(refusal.Remedies);
        Assert.Equal(dump, await Mistake.DumpAsync(mistake.Live));
    }

    [Theory]
    [InlineData(Linked, "DROP TABLE t; ALTER TABLE a ALTER k TYPE bigint; ALTER TABLE a RENAME TO b")]
    [InlineData(
        Linked, "DROP TABLE a CASCADE; CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1); "
        + "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES a")]
    [InlineData(Prices, "ALTER TABLE t DROP v, ADD v int")]
    [InlineData($"{Prices}; {Trigger}", $"DROP TABLE t; {Prices}; {Trigger}")]
    [InlineData($"{Partitioned}; {Trigger}", "DROP TABLE a; CREATE TABLE a PARTITION OF t DEFAULT")]
    public async Task A_change_that_keeps_the_meaning_of_the_rows_is_accepted(string setup, string since)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, since);

        Assert.Equal(1, (await mistake.RunAsync("table t --replace")).Rows);
    }

    [Theory]
    [InlineData(Prices, "DELETE FROM t", "table t --replace")]
    [InlineData(Partitioned, "DROP TABLE a", "table a")]
    public async Task A_new_trigger_is_refused_until_it_is_disabled(string setup, string since, string command)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, $"{since}; {Trigger}");
        Assert.Contains("trigger same on public.t is new", await mistake.RefusalAsync(command), StringComparison.Ordinal);

        await mistake.Live.RunAsync("ALTER TABLE t DISABLE TRIGGER same");

        Assert.Equal(1, (await mistake.RunAsync(command)).Rows);
    }

    [Theory]
    [InlineData(Prices, "ALTER TABLE t DROP v; GRANT SELECT ON t TO PUBLIC", "table t --replace")]
    [InlineData(Prices, "ALTER TABLE t DROP v, ADD v int; GRANT SELECT (v) ON t TO PUBLIC", "table t --replace")]
    [InlineData(Prices, "DROP TABLE t; CREATE TABLE t (id int, v int); GRANT SELECT ON t TO PUBLIC", "table t --replace")]
    [InlineData(
        $"{Prices}; GRANT SELECT ON t TO pg_monitor WITH GRANT OPTION",
        "ALTER TABLE t DROP v; SET ROLE pg_monitor; GRANT SELECT ON t TO PUBLIC; RESET ROLE", "table t --replace")]
    [InlineData($"{Partitioned}; {Security}", "ALTER TABLE t DISABLE ROW LEVEL SECURITY; DELETE FROM t", "table a --replace")]
    [InlineData($"{Partitioned}; {Security}", "ALTER TABLE t DISABLE ROW LEVEL SECURITY; DROP TABLE a", "table a")]
    [InlineData(Secured, "ALTER TABLE t DISABLE ROW LEVEL SECURITY, NO FORCE ROW LEVEL SECURITY; DELETE FROM t", "table t --replace")]
    [InlineData(
        $"REVOKE ALL ON SCHEMA public FROM PUBLIC; {Prices}",
        "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC; CREATE TABLE u ()", "schema public")]
    [InlineData(
        $"REVOKE ALL ON SCHEMA public FROM PUBLIC; {Prices}",
        "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC", "table t")]
    public async Task Wider_access_is_refused_with_the_statement_that_ends_it(string setup, string since, string command)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, since);

        await mistake.Live.RunAsync((await mistake.RefusalAsync(command)).Split("first run ")[1]);

        await mistake.RunAsync(command);
        Assert.Equal("20", await mistake.ReadAsync("SELECT v FROM t"));
    }

    [Theory]
    [InlineData("DELETE FROM t", "true")]
    [InlineData("REVOKE ALL ON t FROM PUBLIC", "false")]
    [InlineData("ALTER TABLE t ENABLE ROW LEVEL SECURITY", "false")]
    [InlineData("CREATE SCHEMA closed; ALTER TABLE t SET SCHEMA closed", "false")]
    [InlineData($"DROP TABLE t; {Prices}", "false")]
    [InlineData($"DROP TABLE t; {Prices}; GRANT SELECT, SELECT (v) ON t TO PUBLIC", "true")]
    public async Task A_copy_gives_no_access_that_its_table_has_lost(string since, string isReadable)
    {
        await using var mistake = await Mistake.MakeAsync(servers, $"{Prices}; GRANT SELECT, SELECT (v) ON t TO PUBLIC", since);

        await mistake.RunAsync("table t --as copy");

        Assert.Equal(isReadable, await mistake.ReadAsync("SELECT has_any_column_privilege('public', 'copy', 'SELECT')"));
    }

    [Theory]
    [InlineData("", "DELETE FROM s.t", "table s.t --as public.t", "public.t", "false")]
    [InlineData("", "DROP SCHEMA s CASCADE", "table s.t --as public.t", "public.t", "false")]
    [InlineData(Open, "DELETE FROM s.t", "table s.t --as public.t", "public.t", "true")]
    [InlineData(Open, "REVOKE ALL ON s.t FROM PUBLIC; ALTER TABLE s.t RENAME TO u", "table s.t", "s.t", "false")]
    [InlineData(Open, "ALTER VIEW s.v SET (security_invoker)", "schema s --as c", "c.v", "false")]
    [InlineData(Open, "REVOKE ALL ON SCHEMA s FROM PUBLIC", "schema s --as c", "c.t", "false")]
    [InlineData(Open, "REVOKE ALL ON s.v FROM PUBLIC", "schema s --as c", "c.v", "false")]
    public async Task Rows_get_no_new_way_to_them(string grant, string since, string command, string made, string isReadable)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"CREATE SCHEMA s; CREATE TABLE s.t (); CREATE VIEW s.v AS TABLE s.t; GRANT SELECT ON s.t, s.v TO PUBLIC; {grant}",
            since);

        await mistake.RunAsync(command);

        Assert.Equal(isReadable, await mistake.ReadAsync(
            "SELECT has_table_privilege('public', oid, 'SELECT') AND has_schema_privilege('public', relnamespace, 'USAGE') "
            + $"FROM pg_class WHERE oid = '{made}'::regclass"));
    }

    [Fact]
    public async Task A_copy_of_a_schema_names_the_statements_that_open_it()
    {
        await using var mistake = await Mistake.MakeAsync(servers, $"CREATE SCHEMA s; CREATE TABLE s.t (); {Open}", "DELETE FROM s.t");

        await mistake.Live.RunAsync(Assert.Single((await mistake.RunAsync("schema s --as c")).LeftOut).Sql!);

        Assert.Equal("true", await mistake.ReadAsync("SELECT has_schema_privilege('public', 'c', 'USAGE')"));
    }

    [Theory]
    [InlineData("TRUNCATE t RESTART IDENTITY", "table a --replace")]
    [InlineData("DROP TABLE a; TRUNCATE t RESTART IDENTITY", "table a")]
    public async Task The_sequence_of_a_parent_continues_after_the_rows_of_its_partition(string since, string command)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE a PARTITION OF t DEFAULT;
            INSERT INTO t DEFAULT VALUES
            """,
            since);

        await mistake.RunAsync(command);

        Assert.Equal("true", await mistake.ReadAsync("INSERT INTO t DEFAULT VALUES RETURNING id > 1"));
    }

    [Theory]
    [InlineData(Prices, "DELETE FROM t; ALTER TABLE t ALTER v SET NOT NULL; ALTER TABLE t ALTER v ADD GENERATED ALWAYS AS IDENTITY")]
    [InlineData("CREATE UNLOGGED SEQUENCE s; CREATE TABLE t (v int DEFAULT nextval('s')); INSERT INTO t VALUES (20)", "DROP TABLE t")]
    public async Task A_sequence_that_the_past_does_not_know_continues_after_the_rows(string setup, string since)
    {
        await using var mistake = await Mistake.MakeAsync(servers, setup, since);

        await mistake.RunAsync("table t --replace");

        Assert.Equal("21", await mistake.ReadAsync("INSERT INTO t DEFAULT VALUES RETURNING v"));
    }
}
