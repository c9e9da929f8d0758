namespace Redoubt.Cluster.Tests.History;

/// <summary><c>recover database</c> and <c>recover schema</c> on real branches (docs/operating/recover-table.md).</summary>
[Full]
[Collection(typeof(SharedHistoryCluster))]
public sealed class RecoverDatabaseTests(HistoryCluster cluster)
{
    private const string Setup = "CREATE TABLE t (id serial); INSERT INTO t DEFAULT VALUES; CREATE VIEW v AS TABLE t";
    private const string State = "SELECT concat(count(*), ' ', nextval('t_id_seq') > 500) FROM v";

    [Fact]
    public async Task Dropped_database_comes_back_from_before_its_files_were_removed()
    {
        string database = await cluster.CreateDatabaseAsync(Setup), lsn = await cluster.LsnAsync();
        await cluster.CommitAsync(database, "INSERT INTO t SELECT FROM generate_series(2, 500)");
        await cluster.OnAsync("recover", "database", database, "--at", lsn, "--as", $"{database}_live");
        await cluster.SqlAsync("postgres", $"DROP DATABASE {database} (FORCE)");
        string xid = (await cluster.JsonAsync("history", "--database", database))[0].GetProperty("xid").ToString();

        var report = await cluster.JsonAsync("recover", "database", database, "--before", xid);
        await cluster.OnAsync("recover", "database", database, "--at", lsn, "--as", $"{database}_dropped");

        Assert.Equal((database, 500), (report.GetProperty("database").GetString(), report.GetProperty("rows").GetInt32()));
        Assert.Equal("500 t", await cluster.SqlAsync(database, State));
        Assert.Equal("1 t", await cluster.SqlAsync($"{database}_live", State));
        Assert.Equal("1 t", await cluster.SqlAsync($"{database}_dropped", State));
    }

    [Fact]
    public async Task Dropped_schema_comes_back_into_the_empty_one_that_took_its_place()
    {
        string database = await cluster.CreateDatabaseAsync(Setup), lsn = await cluster.LsnAsync();
        await cluster.CommitAsync(database, "SELECT setval('t_id_seq', 500); DROP SCHEMA public CASCADE; CREATE SCHEMA public");

        var report = await cluster.JsonAsync("recover", "schema", "public", "--at", lsn, "--database", database);

        Assert.Equal("public", report.GetProperty("schema").GetString());
        Assert.Equal("1 t", await cluster.SqlAsync(database, State));
    }
}
