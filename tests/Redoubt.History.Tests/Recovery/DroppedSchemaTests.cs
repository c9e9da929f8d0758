namespace Redoubt.History.Tests.Recovery;

/// <summary><c>recover schema</c>.</summary>
[Full]
public sealed class DroppedSchemaTests(StockServers servers)
{
    [Theory]
    [InlineData(17, "DROP SCHEMA public CASCADE", "")]
    [InlineData(18, "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC", "")]
    [InlineData(17, "DROP TABLE t CASCADE; TRUNCATE p; DROP PROCEDURE idle", " --replace")]
    public async Task Schema_comes_back_with_what_the_cascade_took_elsewhere(int major, string wrong, string options)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Application.Script(Mistake.Role()), wrong, major);

        var report = await mistake.RunAsync($"schema public{options}");

        Assert.Empty(report.Dependents.Concat(report.LeftOut));
        await mistake.AssertAsBeforeAsync();
        Assert.Contains(report.Notes, note => note.Contains("public.scratch", StringComparison.Ordinal));
        Assert.Equal(options == "", report.WayBack is null);
    }

    [Theory]
    [InlineData(17, "DROP INDEX s.i; ALTER TABLE s.t DROP CONSTRAINT k, DISABLE ROW LEVEL SECURITY; DROP POLICY p ON s.t", true)]
    [InlineData(18, "DROP SCHEMA s CASCADE; CREATE SCHEMA s; CREATE TABLE s.t (id serial PRIMARY KEY, u int)", false)]
    public async Task Lost_parts_of_a_present_table_are_named_or_come_back_with_the_schema(int major, string wrong, bool isSame)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE SCHEMA s; CREATE TABLE s.t (id serial PRIMARY KEY, u int CONSTRAINT k UNIQUE, note text NOT NULL DEFAULT 'x');
            CREATE INDEX i ON s.t (u); CREATE POLICY p ON s.t USING (true); ALTER TABLE s.t ENABLE ROW LEVEL SECURITY;
            INSERT INTO s.t (u, note) VALUES (1, 'kept')
            """,
            wrong, major);
        await mistake.Live.RunAsync((await mistake.RefusalAsync("schema s --replace")).Split("first run ")[1]);
        if (isSame)
        {
            Assert.Equal(
                ["table constraint k on s.t", "index s.i", "policy p on s.t"],
                (await mistake.RunAsync("table s.t --replace")).LeftOut.Where(part => part.Sql is not null).Select(part => part.Name));
        }

        var report = await mistake.RunAsync("schema s --replace");

        Assert.Empty(report.Dependents.Concat(report.LeftOut));
        Assert.Equal(!isSame, report.Notes.Exists(note => note.Contains("is advanced", StringComparison.Ordinal)));
        await mistake.AssertAsBeforeAsync();
    }

    [Fact]
    public async Task Lost_attribute_is_named_with_the_tables_that_held_its_values()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE SCHEMA s; CREATE DOMAIN s.d int; CREATE TYPE c AS (x int, y s.d); CREATE TABLE t (c c[])",
            "DROP SCHEMA s CASCADE");

        Assert.Matches("ADD ATTRIBUTE.* in public.t ", Assert.Single((await mistake.RunAsync("schema s")).Dependents).Reason);
    }

    [Fact]
    public async Task Copy_stands_alone_and_a_present_schema_is_refused()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Application.Script(Mistake.Role()), "UPDATE t SET c = 'B'");
        string dump = await Mistake.DumpAsync(mistake.Live);

        Assert.Contains("public.t exists", await mistake.RefusalAsync("schema public"), StringComparison.Ordinal);
        Assert.Contains("is taken", await mistake.RefusalAsync("schema public --as other"), StringComparison.Ordinal);
        Assert.Contains("did not exist", await mistake.RefusalAsync("schema nope"), StringComparison.Ordinal);
        Assert.Contains("user's schema", await mistake.RefusalAsync("schema pg_catalog"), StringComparison.Ordinal);
        var report = await mistake.RunAsync("schema public --as copy");

        Assert.Equal(
            ["owner and privileges of schema public", "trigger stamp on copy.t"],
            report.LeftOut.Concat(report.Dependents).Select(left => left.Name));
        Assert.Contains(("public.t", "copy.t"), report.Tables.Select(table => (table.Source, table.Table)));
        Assert.Equal("A42", await mistake.ReadAsync("SELECT c::text || nextval('copy.tickets') FROM copy.v"));
        await mistake.Live.RunAsync("DROP SCHEMA copy CASCADE");
        Mistake.AssertSame(dump, await Mistake.DumpAsync(mistake.Live));
    }

    [Fact]
    public async Task Sequence_of_no_table_skips_the_values_that_were_used_before_the_drop()
    {
        await using var mistake = await Mistake.MakeAsync(servers, "CREATE SCHEMA s; CREATE SEQUENCE s.n", "SELECT setval('s.n', 9)");
        var last = mistake.BeforeDrop = await StockServers.CopyAsync(mistake.Live);
        Assert.Contains("lacks nothing", await mistake.RefusalAsync("schema s"), StringComparison.Ordinal);
        await mistake.Live.RunAsync("ALTER SCHEMA s RENAME TO later");
        Assert.Contains("now schema later", await mistake.RefusalAsync("schema s"), StringComparison.Ordinal);
        await mistake.Live.RunAsync("DROP SCHEMA later CASCADE");

        await mistake.RunAsync("schema s");

        Assert.Equal("10", await mistake.ReadAsync("SELECT nextval('s.n')"));
        await StockServers.DropAsync(last);
    }
}
