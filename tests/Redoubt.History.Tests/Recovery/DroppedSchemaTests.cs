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

        Assert.Equal("trigger stamp on copy.t", Assert.Single(report.LeftOut.Concat(report.Dependents)).Name);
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
