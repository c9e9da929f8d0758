using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.History;

/// <summary>Each takes one command, with the marks, the blocks and the branches of real storage.</summary>
[Collection<SharedHistoryCluster>]
public sealed class CommonMistakeTests(HistoryCluster cluster)
{
    private const string Rows = "SELECT string_agg(t::text, ' ' ORDER BY t::text) FROM t";

    [Fact]
    public async Task A_loop_is_undone_by_its_period_and_the_writes_between_stay()
    {
        string database = await cluster.CreateDatabaseAsync("""
            CREATE TABLE t AS SELECT generate_series(2, 60) v; CREATE TABLE u (v int); CREATE TABLE p ();
            CREATE TABLE child () INHERITS (t, p); INSERT INTO child VALUES (1)
            """);
        string? before = await cluster.SqlAsync(database, Rows), since = await cluster.SqlAsync(database, "SELECT now()::text");
        await using var session = await cluster.ConnectAsync(database);
        await session.ExecuteAsync(
            "DO 'BEGIN FOR i IN 1..50 LOOP DELETE FROM t WHERE v = i; COMMIT; INSERT INTO u VALUES (i); COMMIT; END LOOP; END'", default);
        string[] undo = ["undo", "--since", since!, "--table", "t", "--database", database, "--apply"];

        var run = await cluster.TryAsync(undo);
        Assert.Matches("^50 transactions, .* committed from .*; public.t: 49 deleted", run.Error);
        Assert.Contains("no change of t to undo", await cluster.RefusedAsync(1, undo), StringComparison.Ordinal);
        Assert.Equal(before, await cluster.SqlAsync(database, Rows));
        Assert.Equal("50", await cluster.SqlAsync(database, "SELECT count(*)::text FROM u"));
        Assert.Equal(50, (await cluster.JsonAsync("history", "--database", database))[0].GetProperty("undoesAll").GetArrayLength());
    }

    [Fact]
    public async Task A_version_is_followed_through_an_undo_a_recovery_and_a_rewrite()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 1 v");
        string xid = await cluster.CommitAsync(database, "INSERT INTO t VALUES (1); CREATE INDEX ON t (v)");
        await cluster.OnAsync("undo", await cluster.CommitAsync(database, "UPDATE t SET v = 2"), "--apply");
        string deletion = await cluster.CommitAsync(database, "DELETE FROM t");
        await cluster.OnAsync("recover", "table", "t", "--before", deletion, "--replace");
        Assert.Contains("has recovered the table", (await cluster.TryAsync("undo", deletion, "--apply")).Error, StringComparison.Ordinal);
        await cluster.SqlAsync(database, "ALTER TABLE t ADD g int GENERATED ALWAYS AS (7) STORED");

        await cluster.OnAsync("undo", xid, "--rows-only", "--apply");
        Assert.Equal("(1,7)", await cluster.SqlAsync(database, Rows));
    }

    [Fact]
    public async Task An_undo_does_not_write_into_a_database_that_another_has_replaced()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 1 v");
        string xid = await cluster.CommitAsync(database, "DELETE FROM t");
        await cluster.SqlAsync("postgres", $"ALTER DATABASE {database} RENAME TO {database}_old");
        await cluster.SqlAsync("postgres", $"CREATE DATABASE {database}");

        Assert.Contains("has been replaced", (await cluster.TryAsync("undo", xid, "--apply")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_masked_branch_undoes_its_own_mistakes_and_neither_unmasks_itself_nor_masks_the_cluster()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 'secret' v");
        string mask = cluster.Clusters.Dir("mask.sql");
        await File.WriteAllTextAsync(mask, "UPDATE t SET v = 'hidden';");
        await cluster.OnAsync("branch", "create", "masked", "--script", mask, "--script-database", database, "--start");
        async Task<string> OnBranchAsync(string sql) => (await Commands.RunAsync(
            ["psql", "--dir", cluster.Paths.Folder, "--branch", "masked", "--", "-qAt", "-c", $@"\c {database}", "-c", sql])).Output.Trim();

        string xid = await OnBranchAsync("DELETE FROM t; SELECT txid_current()");
        string script = await cluster.OnAsync("undo", xid, "--branch", "masked");
        Assert.Contains(await OnBranchAsync("SHOW redoubt.volume") + "'\n", script, StringComparison.Ordinal);
        Assert.Matches("another cluster", (await Assert.ThrowsAsync<PostgresException>(() => cluster.SqlAsync(database, script))).Message);
        Assert.Matches(
            "(?s)of branch masked; public.t: 1 deleted.*--apply --branch masked",
            (await cluster.TryAsync("undo", xid, "--branch", "masked", "--apply")).Error);
        xid = await OnBranchAsync("TRUNCATE t; SELECT txid_current()");
        Assert.Contains(
            "Give --branch masked", await cluster.OnAsync("recover", "table", "t", "--before", xid, "--replace", "--branch", "masked"),
            StringComparison.Ordinal);
        var masking = (await cluster.JsonAsync("history", "--branch", "masked")).EnumerateArray().Last().GetProperty("xid");
        Assert.Contains(
            "unmasked", await cluster.RefusedAsync(1, "undo", $"{masking}", "--branch", "masked", "--apply"), StringComparison.Ordinal);
        Assert.Equal("(hidden)", await OnBranchAsync($"CREATE INDEX made ON t (v); {Rows}"));

        Assert.DoesNotContain("secret", await cluster.OnAsync("diff", "--branch", "masked"), StringComparison.Ordinal);
        Assert.Contains("secret", await cluster.OnAsync("diff", "--branch", "masked", "--with-script"), StringComparison.Ordinal);
        await cluster.SqlAsync(database, await cluster.OnAsync("diff", "--branch", "masked", "-o", "sql"));
        Assert.Equal("secret made", await cluster.SqlAsync(database, "SELECT v || ' ' || 'made'::regclass FROM t"));
        await cluster.OnAsync("branch", "delete", "masked");
    }

    [Fact]
    public async Task A_point_that_is_too_old_is_refused_with_one_that_works()
    {
        await cluster.CreateDatabaseAsync("CREATE TABLE t ()");
        string refusal = await cluster.RefusedAsync(1, "diff", "--from", "2 days ago", "--to", "1 day ago");
        Assert.Contains("Without an archive", refusal, StringComparison.Ordinal);
        string first = Regex.Match(refusal, "diff --from ([0-9A-F/]+)").Groups[1].Value;
        await cluster.OnAsync("diff", "--from", first, "--database", "postgres");
        var young = await cluster.TryAsync("diff", "--from", "2 days ago", "--database", "postgres");
        Assert.Equal((0, true), (young.ExitCode, young.Error.Contains("its first state", StringComparison.Ordinal)));
        Assert.Contains("The history begins at LSN", await cluster.RefusedAsync(1, "undo", "5"), StringComparison.Ordinal);
    }
}
