using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.History;

/// <summary><c>undo</c> through the command line, with the blocks of real WAL and with real branches.</summary>
[Collection<SharedHistoryCluster>]
public sealed class UndoTests(HistoryCluster cluster)
{
    private const string Rows = "SELECT string_agg(t::text, ' ' ORDER BY t::text) FROM t";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Random_transactions_are_undone_beside_writers(int part) => RandomAsync(part, RandomTransactions.Count(5));

    [Fact]
    [Soak]
    public Task A_thousand_random_transactions_are_undone_beside_writers() => RandomAsync(3, RandomTransactions.Count(1000));

    [Fact]
    public async Task Keyless_rows_come_back_once_and_an_undo_can_be_undone()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 1 v FROM generate_series(1, 2)");
        string xid = await cluster.CommitAsync(database, "DELETE FROM t WHERE ctid = '(0,1)'");
        string script = await cluster.OnAsync("undo", xid);

        var both = await Task.WhenAll(cluster.TryAsync("undo", xid, "--apply", "-o", "json"), cluster.TryAsync("undo", xid, "--apply"));
        Assert.Equal([0, 1], both.Select(run => run.ExitCode).Order());
        string refusal = both.Single(run => run.ExitCode == 1).Error;
        string undo = System.Text.RegularExpressions.Regex.Match(refusal, "already undone, by transaction ([0-9]+)").Groups[1].Value;
        await Assert.ThrowsAsync<Npgsql.PostgresException>(() => cluster.SqlAsync(database, script));
        Assert.Equal("(1) (1)", await cluster.SqlAsync(database, Rows));

        await cluster.OnAsync("undo", undo, "--apply");
        Assert.Equal("(1)", await cluster.SqlAsync(database, Rows));
        await cluster.SqlAsync(database, script);
        Assert.Contains("already undone", await cluster.RefusedAsync(1, "undo", xid, "--apply"), StringComparison.Ordinal);
        Assert.Equal("(1) (1)", await cluster.SqlAsync(database, Rows));
    }

    [Fact]
    public async Task No_order_of_undos_brings_a_keyless_row_back_twice()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT generate_series(1, 2) v");
        async Task<string> UndoAsync(string xid) =>
            (await cluster.JsonAsync("undo", xid, "--apply", "--skip-conflicts")).GetProperty("undoXid").GetRawText();
        string first = await cluster.CommitAsync(database, "DELETE FROM t"), second = await UndoAsync(first);
        await cluster.SqlAsync(database, "UPDATE t SET v = 9 WHERE v = 2");
        string third = await UndoAsync(second);
        await UndoAsync(first);

        Assert.Contains("already undone", await cluster.RefusedAsync(1, "undo", third, "--apply"), StringComparison.Ordinal);
        Assert.Equal("(1) (9)", await cluster.SqlAsync(database, Rows));
        string empty = await cluster.CommitAsync(database, "SELECT");
        Assert.Contains("nothing to undo", await cluster.OnAsync("undo", empty), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("script")]
    [InlineData("undo")]
    [InlineData("recover")]
    public async Task A_script_is_refused_when_its_rows_have_come_back_and_were_edited(string way)
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT 1 v");
        string xid = await cluster.CommitAsync(database, "DELETE FROM t"), script = $"{await cluster.OnAsync("undo", xid)}SELECT";
        await (way switch
        {
            "script" => (Task)cluster.SqlAsync(database, script),
            "undo" => cluster.OnAsync("undo", xid, "--apply"),
            _ => cluster.OnAsync("recover", "table", "t", "--before", xid, "--replace"),
        });
        await cluster.SqlAsync(database, "UPDATE t SET v = 2");

        await using var session = await cluster.ConnectAsync(database);
        var refusal = await Assert.ThrowsAsync<Npgsql.PostgresException>(() => session.ExecuteAsync(script, default));
        Assert.Contains("back already", refusal.MessageText, StringComparison.Ordinal);
        Assert.Equal("(2)", await cluster.SqlAsync(database, Rows));
    }

    [Fact]
    public async Task A_skipped_update_of_a_keyless_row_is_skipped_as_a_whole_and_DDL_is_refused()
    {
        string database = await cluster.CreateDatabaseAsync("CREATE TABLE t AS SELECT generate_series(1, 2) v");
        string xid = await cluster.CommitAsync(database, "CREATE TEMP TABLE scratch (); UPDATE t SET v = -v");
        await cluster.SqlAsync(database, "UPDATE t SET v = 9 WHERE v = -1");

        Assert.Contains("--skip-conflicts", await cluster.RefusedAsync(1, "undo", xid, "--apply"), StringComparison.Ordinal);
        Assert.Equal(2, (await cluster.JsonAsync("undo", xid, "--apply", "--skip-conflicts")).GetProperty("conflicts").GetArrayLength());
        Assert.Equal("(2) (9)", await cluster.SqlAsync(database, Rows));

        xid = await cluster.CommitAsync(database, $"DELETE FROM t WHERE v = 2; CREATE ROLE {database}");
        Assert.Contains($"role {database}", await cluster.RefusedAsync(1, "undo", xid), StringComparison.Ordinal);
        xid = await cluster.CommitAsync(database, "TRUNCATE t");
        Assert.Contains($"recover table public.t --before {xid}", await cluster.RefusedAsync(1, "undo", xid), StringComparison.Ordinal);
    }

    private async Task RandomAsync(int part, int count)
    {
        var workload = new RandomTransactions(part);
        string database = await cluster.CreateDatabaseAsync(RandomTransactions.Schema);
        await using var session = await cluster.ConnectAsync(database);
        for (int i = 0; i < count; i++)
        {
            await session.ExecuteAsync(workload.Drift(), default);
            var before = await RandomTransactions.ChecksumsAsync(session);
            string sql = workload.Next();
            await workload.WithWritersAsync(() => cluster.ConnectAsync(database), async () =>
            {
                string xid = await cluster.CommitAsync(database, $"BEGIN; {sql}; COMMIT");
                bool prints = i % 3 == 2;
                string output = await (prints ? cluster.OnAsync("undo", xid) : cluster.OnAsync("undo", xid, "--apply"));
                await session.ExecuteAsync(prints ? $"{output}SELECT" : "SELECT", default);
            });
            var after = await RandomTransactions.ChecksumsAsync(session);
            Assert.True(before.SequenceEqual(after), $"Transaction {i} left {string.Join(", ", after.Except(before))}:\n{sql}");
        }
    }
}
