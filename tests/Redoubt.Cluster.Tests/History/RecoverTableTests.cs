using System.Text.RegularExpressions;
using Npgsql;

namespace Redoubt.Cluster.Tests.History;

/// <summary><c>recover table</c> on real branches (docs/operating/recover-table.md).</summary>
[Full]
[Collection(typeof(SharedHistoryCluster))]
public sealed partial class RecoverTableTests(HistoryCluster cluster)
{
    private const string Sum = "SELECT count(*) || ' ' || md5(string_agg(t::text, '' ORDER BY id)) FROM ";

    [Fact]
    public async Task Dropped_table_comes_back_with_what_the_cascade_took()
    {
        string database = await cluster.CreateDatabaseAsync(Table("dropped") + "; CREATE VIEW recent AS TABLE dropped");
        string? sum = await cluster.SqlAsync(database, Sum + "dropped t");
        string lsn = await cluster.LsnAsync();
        await cluster.CommitAsync(database, "ALTER SEQUENCE dropped_id_seq RESTART 7000");
        await cluster.CommitAsync(database, "SELECT setval('dropped_id_seq', 9000)");
        string xid = await cluster.CommitAsync(database, "DROP TABLE dropped CASCADE");

        string output = await cluster.OnAsync("recover", "table", "dropped", "--before", xid);
        var copy = await cluster.JsonAsync("recover", "table", "dropped", "--at", lsn, "--as", "beside");

        Assert.Contains("view public.recent", output, StringComparison.Ordinal);
        Assert.Equal(sum, await cluster.SqlAsync(database, Sum + "recent t"));
        Assert.Equal((database, 5000), (copy.GetProperty("database").GetString(), copy.GetProperty("rows").GetInt32()));
        Assert.Equal(sum, await cluster.SqlAsync(database, Sum + "dropped t"));
        Assert.Equal(sum, await cluster.SqlAsync(database, Sum + "beside t"));
        Assert.Equal("true", await cluster.SqlAsync(database, "INSERT INTO beside DEFAULT VALUES RETURNING (id > 9000)::text"));
        Assert.Contains(
            "--replace", await cluster.RefusedAsync(1, "recover", "table", "dropped", "--before", xid), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replace_reverses_a_truncate_and_its_snapshot_has_the_last_asynchronous_commit()
    {
        string database = await cluster.CreateDatabaseAsync(Table("emptied"));
        string? sum = await cluster.SqlAsync(database, Sum + "emptied t");
        string xid = await cluster.CommitAsync(database, "TRUNCATE emptied RESTART IDENTITY");
        await using var writer = await cluster.ConnectAsync(database);
        await RunAsync(writer, "BEGIN; SET LOCAL synchronous_commit = off; INSERT INTO emptied (v) VALUES ('late')");

        var replacing = cluster.OnAsync("recover", "table", "emptied", "--before", xid, "--replace");
        await Wait.ForAsync(
            "the recovery to wait for the writer",
            () => cluster.SqlAsync(database, "SELECT count(*)::text FROM pg_locks WHERE relation = 'emptied'::regclass AND NOT granted"),
            waiting => waiting == "1" || replacing.IsCompleted);
        await RunAsync(writer, "COMMIT");
        string snapshot = Snapshot().Match(await replacing).Value;

        Assert.Equal(sum, await cluster.SqlAsync(database, Sum + "emptied t"));
        await cluster.OnAsync("recover", "table", "emptied", "--at", snapshot, "--database", database, "--as", "replaced");
        Assert.Equal("late", await cluster.SqlAsync(database, "SELECT v FROM replaced"));
    }

    [Fact]
    public async Task Recovery_that_is_killed_after_the_load_leaves_nothing()
    {
        string database = await cluster.CreateDatabaseAsync(
            Table("halfway") + "; CREATE TABLE parent (id int PRIMARY KEY); ALTER TABLE halfway ADD parent int REFERENCES parent");
        string xid = await cluster.CommitAsync(database, "DROP TABLE halfway");
        await using var writer = await cluster.ConnectAsync(database);
        await RunAsync(writer, "BEGIN; INSERT INTO parent VALUES (1)");

        var recovering = cluster.RefusedAsync(1, "recover", "table", "halfway", "--before", xid);
        await Wait.ForAsync(
            "the recovery to wait for the foreign key's lock",
            () => cluster.SqlAsync(
                database,
                "SELECT count(pg_terminate_backend(pid))::text FROM pg_locks WHERE relation = 'parent'::regclass AND NOT granted"),
            ended => ended == "1" || recovering.IsCompleted);
        await recovering;

        Assert.Equal("0", await cluster.SqlAsync(database, "SELECT count(*)::text FROM pg_class WHERE relname LIKE 'halfway%'"));
    }

    private static string Table(string name) =>
        $"CREATE TABLE {name} (id serial PRIMARY KEY, v text); INSERT INTO {name} (v) SELECT md5(i::text) FROM generate_series(1, 5000) i";

    private static async Task RunAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        await command.ExecuteNonQueryAsync();
    }

    [GeneratedRegex("before-recover-[0-9a-f-]+")]
    private static partial Regex Snapshot();
}
