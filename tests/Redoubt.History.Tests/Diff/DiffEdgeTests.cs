using System.Text;
using Redoubt.Control.History;
using Redoubt.History.Diff;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Diff;

[Full]
public sealed class DiffEdgeTests(StockServers servers)
{
    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_change_of_roles_or_settings_is_named_in_every_form_and_without_a_password(int major)
    {
        var database = await servers.CreateAsync("SELECT 1", major);
        string role = $"role_{Guid.NewGuid():N}";
        await database.RunAsync($"CREATE ROLE {role}_a PASSWORD 'one'; CREATE ROLE {role}_b; CREATE ROLE {role}_same");
        var before = await SharedObject.ReadAsync(database, true, default);
        await database.RunAsync($"""
            ALTER ROLE {role}_a PASSWORD 'two'; ALTER ROLE {role}_b RENAME TO {role}_c; GRANT pg_monitor TO {role}_c;
            ALTER DATABASE {database.Name} SET work_mem = '9MB'
            """);
        var shared = SharedObject.Compare(before, await SharedObject.ReadAsync(database, true, default), database.Name)
            .FindAll(change => change.Kind == "database" || change.Name.StartsWith(role, StringComparison.Ordinal));

        Assert.Equal([database.Name, $"{role}_a", $"{role}_c"], shared.Select(change => change.Name));
        string text = await RunAsync(HistoryOutput.Table, [], shared);
        Assert.All(
            ["+ SET work_mem=9MB", "the password has changed", "+ IN ROLE pg_monitor", $"renamed from {role}_b"],
            (string part) => Assert.Contains(part, text, StringComparison.Ordinal));
        foreach (var form in Enum.GetValues<HistoryOutput>())
        {
            string output = await RunAsync(form, [], shared);
            Assert.Contains($"{role}_a", output, StringComparison.Ordinal);
            Assert.DoesNotMatch("No difference|SCRAM", output);
        }

        await StockServers.DropAsync(database);
    }

    [Theory]
    [InlineData("INSERT INTO t VALUES (1)", HistoryOutput.Table, "t")]
    [InlineData("INSERT INTO t VALUES (1)", HistoryOutput.Sql, "t")]
    [InlineData("ALTER TABLE t SET LOGGED; INSERT INTO t VALUES (1)", HistoryOutput.Sql, null)]
    [InlineData("CREATE TABLE p (v int); ALTER TABLE t INHERIT p; INSERT INTO t VALUES (1)", HistoryOutput.Table, "p")]
    public async Task Rows_that_are_asked_for_and_not_known_are_refused(string change, HistoryOutput form, string? table)
    {
        await using var states = await TwoStates.OfAsync(await servers.CreateAsync("CREATE UNLOGGED TABLE t (v int)"), change);

        var refusal = await Assert.ThrowsAsync<HistoryException>(() => states.DiffAsync(form, table));

        Assert.Contains("unlogged", refusal.Message, StringComparison.Ordinal);
        await states.DiffAsync(HistoryOutput.Table);
    }

    [Fact]
    public async Task Returned_sequence_values_are_no_change_and_a_script_does_not_take_back_an_advance()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE SEQUENCE slept; CREATE SEQUENCE back; CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -2; CREATE SEQUENCE still;
                SELECT setval('slept', 33), setval('back', 34)
                """),
            "SELECT setval('slept', 1), setval('back', 1), nextval('up'), setval('down', -9)");

        Assert.Equal(
            ["back", "down", "up"],
            (await states.JsonAsync()).GetProperty("sequences").EnumerateArray().Select(one => one.GetProperty("name").GetString()));
        Assert.Contains("public.slept", states.Notes, StringComparison.Ordinal);
        string script = await states.DiffAsync(HistoryOutput.Sql);
        await TwoStates.PsqlAsync(states.Before, $"SELECT setval('up', 500);\n{script}");
        await using var session = await states.Before.OpenAsync(default);
        Assert.Equal("back 1, down -9, slept 33, up 500", await session.ScalarAsync<string>(
            "SELECT string_agg(sequencename || ' ' || last_value, ', ' ORDER BY sequencename) FROM pg_sequences", default));
    }

    [Fact]
    public async Task A_column_that_a_new_child_has_inherited_is_shown_and_its_script_is_refused_by_name()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("CREATE TABLE a (x int); CREATE TABLE c (x int); INSERT INTO c VALUES (1)"),
            "ALTER TABLE c INHERIT a; ALTER TABLE a ADD z int DEFAULT 5");

        Assert.Contains("INHERITS", await states.DiffAsync(HistoryOutput.Table), StringComparison.Ordinal);
        var error = await Assert.ThrowsAsync<HistoryException>(() => states.DiffAsync(HistoryOutput.Sql));
        Assert.Contains("public.c", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Too_many_versions_give_the_same_rows_and_a_script_is_for_the_one_database_that_differs()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, g % 3 FROM generate_series(1, 2000) g;
                CREATE TABLE twins AS SELECT v FROM t
                """),
            "UPDATE t SET v = 0 WHERE id % 7 = 0; DELETE FROM t WHERE id > 1900; UPDATE twins SET v = 1 WHERE v = 2");
        var differing = new StatePair(states.Before, states.After, states.Exact);
        await using (var diff = (await DatabaseDiff.OpenAsync(differing, null, default))!)
        {
            foreach (var pair in diff.Tables)
            {
                ValueTask<List<string>> RowsAsync(int most)
                {
                    diff.Reader.MostTuples = most;
                    return diff.RowsAsync(pair, default)
                        .Select(row => $"{string.Join(',', row.Before?.Values ?? [])} {string.Join(',', row.After?.Values ?? [])}")
                        .ToListAsync();
                }

                var expected = await RowsAsync(int.MaxValue);
                Assert.True(expected.Count > 100);
                Assert.Equal(expected, await RowsAsync(10));
            }
        }

        var same = differing with { After = states.Before };
        Assert.Contains("COMMIT;", await RunAsync(HistoryOutput.Sql, [same, differing, same], []), StringComparison.Ordinal);
        foreach (var other in (StatePair[])[differing, differing with { Before = null }])
        {
            var error = await Assert.ThrowsAsync<HistoryException>(() => RunAsync(HistoryOutput.Sql, [other, same, differing], []));
            Assert.Contains("add --database", error.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<string> RunAsync(HistoryOutput form, StatePair[] databases, List<SchemaChange> shared)
    {
        using var output = new MemoryStream();
        var request = new HistoryRequest(HistoryVerb.Diff) { Output = form };
        await new DiffRun(request, new Terminal(output, TextWriter.Null), Path.GetTempPath()) { Shared = shared }
            .RunAsync(databases, default);
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
