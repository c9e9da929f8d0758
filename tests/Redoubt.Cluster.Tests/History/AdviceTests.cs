using System.Text.RegularExpressions;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.History;

/// <summary>A refusal names a command, and that command works as it is printed.</summary>
[Full]
[Collection<SharedHistoryCluster>]
public sealed class AdviceTests(HistoryCluster cluster)
{
    private const string Setup = """
        CREATE SCHEMA s; CREATE TYPE pair AS (a int, b int); CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1);
        CREATE TABLE s."T t" (id int PRIMARY KEY REFERENCES p, v numeric(9, 2), c pair); INSERT INTO s."T t" VALUES (1, 9.49, (1, 2))
        """;

    private const string Table = "s.\"T t\"", Delete = $"DELETE FROM {Table}";
    private const string Convert = $"ALTER TABLE {Table} ALTER v TYPE numeric(9, 2) USING v * 100";

    [Theory]
    [InlineData($"TRUNCATE {Table}", "", Table)]
    [InlineData($"TRUNCATE {Table}", "DELETE FROM p", "s.before_XID")]
    [InlineData($"ALTER TABLE {Table} ALTER v TYPE int", "", "s.before_XID")]
    [InlineData(Convert, "", Table)]
    [InlineData($"DROP TABLE {Table}", "", Table)]
    [InlineData($"DROP TABLE {Table}", $"CREATE TABLE {Table} ()", "s.before_XID")]
    [InlineData("DROP SCHEMA s CASCADE", "", Table)]
    [InlineData($"{Delete}; CREATE INDEX ON p (id)", "", Table)]
    [InlineData(Delete, Convert, "s.before_XID")]
    [InlineData(Delete, "ALTER TYPE pair DROP ATTRIBUTE a", Table, "before_XID")]
    public async Task The_advice_of_undo_gives_the_old_rows(string wrong, string since, string table, string? copy = null)
    {
        string database = await cluster.CreateDatabaseAsync(Setup), xid = await cluster.CommitAsync(database, wrong);
        await cluster.CommitAsync(database, since);

        await FollowAsync(await cluster.RefusedAsync(1, "undo", xid, "--apply"));

        string Named(string name) => name.Replace("XID", xid, StringComparison.Ordinal);
        Assert.Equal("9.49", await cluster.SqlAsync(Named(copy ?? database), $"SELECT v::text FROM {Named(table)}"));
    }

    [Theory]
    [InlineData("table", Table, "--before")]
    [InlineData("table", Table, "--at")]
    [InlineData("schema", "s", "--at")]
    public async Task Replace_refuses_a_converted_column_and_its_advice_gives_a_copy(string scope, string name, string option)
    {
        string database = await cluster.CreateDatabaseAsync(Setup), lsn = await cluster.LsnAsync();
        string xid = await cluster.CommitAsync(database, $"UPDATE {Table} SET v = 1");
        await cluster.CommitAsync(database, Convert);

        string output = await FollowAsync(await cluster.RefusedAsync(
            1, "recover", scope, name, option, option == "--at" ? lsn : xid, "--database", database, "--replace"));

        string copy = Regex.Match(output, @" as (\S+) in database").Groups[1].Value + (scope == "schema" ? ".\"T t\"" : "");
        Assert.Equal("100.00 9.49", await cluster.SqlAsync(database, $"SELECT t.v || ' ' || o.v FROM {Table} t, {copy} o"));
    }

    [Fact]
    public async Task Replace_refuses_a_table_that_was_swapped_in_and_takes_one_that_was_created_after_the_drop()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 20 v");
        string xid = await cluster.CommitAsync(database, "UPDATE t SET v = 1");
        await cluster.CommitAsync(database, "CREATE TABLE n AS SELECT v * 100 v FROM t; DROP TABLE t; ALTER TABLE n RENAME TO t");
        string[] replace = ["recover", "table", "t", "--before", xid, "--replace"];

        await FollowAsync(await cluster.RefusedAsync(1, replace));
        Assert.Equal("100 20", await cluster.SqlAsync(database, $"SELECT t.v || ' ' || o.v FROM t, before_{xid} o"));

        await cluster.CommitAsync(database, "DROP TABLE t; CREATE TABLE t AS SELECT 5 v");
        await cluster.OnAsync(replace);
        Assert.Equal("20", await cluster.SqlAsync(database, "SELECT v::text FROM t"));
    }

    [Fact]
    public async Task Tables_are_recovered_together_as_advised_and_the_snapshot_takes_that_back()
    {
        string database = await cluster.CreateDatabaseAsync(Setup);
        string xid = await cluster.CommitAsync(database, "TRUNCATE p CASCADE; INSERT INTO p VALUES (2)");

        string output = await FollowAsync(await cluster.RefusedAsync(1, "recover", "table", Table, "--before", xid, "--replace"));
        Assert.Equal("1 9.49", await cluster.SqlAsync(database, $"SELECT id || ' ' || v FROM p JOIN {Table} USING (id)"));

        string[] back = Regex.Match(output, @"--at \S+ --replace").Value.Split(' ');
        await cluster.OnAsync(["recover", "table", Table, "p", .. back, "--database", database]);
        Assert.Equal("2", await cluster.SqlAsync(database, $"SELECT concat(id, v) FROM p LEFT JOIN {Table} USING (id)"));
    }

    [Fact]
    public async Task A_branch_is_advised_when_no_recovery_works()
    {
        string role = $"r{Guid.NewGuid():N}";
        string database = await cluster.CreateDatabaseAsync($"CREATE ROLE {role}; CREATE TABLE t (); ALTER TABLE t OWNER TO {role}");
        string xid = await cluster.CommitAsync(database, $"DROP TABLE t; DROP ROLE {role}");

        await FollowAsync(await cluster.RefusedAsync(1, "undo", xid));

        var read = await Commands.RunAsync(
            ["psql", "--dir", cluster.Paths.Folder, "--branch", $"before-{xid}", "--", "-qAt", "-c", $@"\c {database}", "-c", @"\dt"]);
        await cluster.OnAsync("branch", "delete", $"before-{xid}");
        Assert.Contains($"|t|table|{role}", read.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dropped_database_comes_back_by_the_advice_for_its_drop_or_for_an_earlier_transaction()
    {
        string database = await cluster.CreateDatabaseAsync(Setup), xid = await cluster.CommitAsync(database, Delete);
        await cluster.SqlAsync("postgres", $"DROP DATABASE {database} (FORCE)");
        string drop = (await cluster.JsonAsync("history", "--database", database))[0].GetProperty("xid").ToString();

        await FollowAsync(await cluster.RefusedAsync(1, "undo", xid, "--apply"));
        await FollowAsync(await cluster.RefusedAsync(1, "undo", drop, "--apply"));

        Assert.Equal("1", await cluster.SqlAsync($"before_{xid}", $"SELECT count(*)::text FROM {Table}"));
        Assert.Equal("0", await cluster.SqlAsync(database, $"SELECT count(*)::text FROM {Table}"));
    }

    [Fact]
    public async Task An_undo_is_applied_taken_back_and_tried_anew_as_its_messages_say()
    {
        string database = await cluster.CreateDatabaseAsync(Setup), xid = await cluster.CommitAsync(database, Delete);

        await FollowAsync((await cluster.TryAsync("undo", xid)).Error);
        await FollowAsync(await cluster.RefusedAsync(1, "undo", xid));
        Assert.Equal("0", await cluster.SqlAsync(database, $"SELECT count(*)::text FROM {Table}"));
        await FollowAsync((await cluster.TryAsync("undo", xid, "--apply")).Error);
        Assert.Equal("0", await cluster.SqlAsync(database, $"SELECT count(*)::text FROM {Table}"));
    }

    /// <summary>Gives a shell the message's first command in quotes. The result is its output.</summary>
    internal static async Task<string> FollowAsync(string message, int which = 0)
    {
        var commands = Regex.Matches(message, "\"\\S*redoubt ((?:[^\"']|'[^']*')+)\"");
        Assert.True(commands.Count > which, message);
        string line = $"exec \"$0\" \"$1\" {commands[which].Groups[1].Value}";
        var run = await Tool.RunAsync(
            "sh", ["-c", line, RepositoryLayout.DotnetHost, RepositoryLayout.Service("Redoubt.Cli") + ".dll"],
            environment: Commands.Variables());
        Assert.True(run.ExitCode == 0, $"{message}\n{run.Error}");
        return run.Output;
    }
}
