using Npgsql;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>A base backup of the cluster is what one of a stock server is, though hardly a page of it is on the compute's disk.</summary>
public sealed class BaseBackupTests
{
    private const string Frozen = "SELECT md5(string_agg(f::text, '' ORDER BY i)) FROM frozen f";

    private static readonly string[] Setup =
    [
        "CREATE EXTENSION amcheck",
        "CREATE TABLE frozen (i int PRIMARY KEY, words text, tags int[], long text)",
        "INSERT INTO frozen SELECT g, md5(g::text), ARRAY[g, g % 17], CASE WHEN g % 500 = 0 THEN (SELECT string_agg(md5((g * n)::text), '') FROM generate_series(1, 300) n) END FROM generate_series(1, 20000) g",
        "CREATE INDEX ON frozen USING gin (tags)",
        "CREATE INDEX ON frozen USING hash (words)",
        "CREATE TABLE account (i int PRIMARY KEY, balance int NOT NULL)",
        "INSERT INTO account SELECT g, 100 FROM generate_series(1, 500) g",
        "CREATE TABLE transfer (i int PRIMARY KEY)",
        "CREATE DATABASE other",
        "VACUUM",
    ];

    private const string Check = """
        SELECT count(bt_index_check(c.oid, true)) || '/' || (SELECT count(*) FROM pg_class t, LATERAL verify_heapam(t.oid) WHERE t.relkind IN ('r', 'm', 't') AND t.relpersistence = 'p')
        FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam
        WHERE a.amname = 'btree' AND c.relpersistence = 'p' AND i.indisready AND i.indisvalid
        """;

    [Fact]
    public async Task A_stock_server_starts_on_a_backup_taken_while_people_write_and_has_the_same_rows()
    {
        var backup = await BaseBackup.RequireAsync();
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        foreach (string statement in Setup)
        {
            await cluster.ExecuteAsync(statement);
        }

        await using (var connection = await cluster.ConnectAsync())
        {
            foreach (string statement in (string[])["SET allow_in_place_tablespaces = on", "CREATE TABLESPACE place LOCATION ''", "ALTER TABLE frozen SET TABLESPACE place"])
            {
                await using var command = new NpgsqlCommand(statement, connection);
                await command.ExecuteNonQueryAsync();
            }
        }

        // From here on nearly every page is a hole.
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", "0");
        string frozen = await cluster.QueryAsync<string>(Frozen);
        await cluster.DrillAsync("kill", "compute");
        await cluster.ExecuteAsync("SELECT 1");
        int port = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        await using var stock = await StockServer.MakeAsync();
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync(cluster, stop.Token);
        await TestCluster.UntilAsync(() => cluster.QueryAsync<bool>("SELECT EXISTS (TABLE transfer)"), "the first transfer");
        await backup.TakeAsync(port, stock.Postgres.DataFolder);
        await stop.CancelAsync();
        long written = await writing;

        stock.Postgres.OwnData();
        await stock.Postgres.StartAsync(new Dictionary<string, string> { ["fsync"] = "off" }, default);

        // It has a disk that can tear pages, no agent, and a pg_hba.conf that trusts its socket.
        Assert.Equal("on", await stock.Postgres.ScalarAsync("SHOW full_page_writes", default));
        Assert.Equal(0, await stock.CountAsync("SELECT count(*) FROM pg_file_settings WHERE name = 'unix_socket_directories'"));
        Assert.Equal("0700", await stock.Postgres.ScalarAsync("SHOW unix_socket_permissions", default));
        Assert.Equal("off", await cluster.QueryAsync<string>("SHOW full_page_writes"));

        Assert.Equal(frozen, await stock.Postgres.ScalarAsync(Frozen, default));
        Assert.Equal(20_000, await stock.CountAsync("SET enable_seqscan = off; SELECT count(*) FROM frozen WHERE tags @> ARRAY[i % 17]"));
        Assert.Equal(50_000, await stock.CountAsync("SELECT sum(balance) FROM account"));
        long restored = await stock.CountAsync("SELECT count(*) FROM transfer");
        Assert.Equal(restored, await stock.CountAsync("SELECT coalesce(max(i), 0) FROM transfer"));
        Assert.InRange(restored, 1, written);
        Assert.EndsWith("/0", await stock.Postgres.ScalarAsync(Check, default), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_backup_that_could_not_be_whole_is_refused()
    {
        await BaseBackup.RequireAsync();
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await using var stock = await StockServer.MakeAsync();
        string replica = (await cluster.Supervisor.Replicas.AddAsync()).Split(' ')[0];
        await TestCluster.UntilAsync(() => cluster.QueryAsync<bool>("SELECT pg_is_in_recovery()", process: replica), "the replica");
        string full = stock.Postgres.DataFolder, bin = await PostgresBinaries.EnsureAsync(17);
        foreach (string? process in new[] { null, replica })
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(
                () => cluster.QueryAsync<string>("SELECT pg_backup_start('b', true)::text", process: process));
            Assert.Contains("use pg_basebackup", refusal.MessageText, StringComparison.Ordinal);
        }

        Assert.Equal("", await RunAsync("pg_basebackup", "-d", UriOf(null), "-c", "fast", "-N", "-D", full));
        string[] partial = ["-c", "fast", "-D", $"{full}.partial"];
        Assert.Contains("full_page_writes", await RunAsync("pg_basebackup", ["-d", UriOf(replica), .. partial]), StringComparison.Ordinal);
        Assert.Contains(
            "WAL summarization",
            await RunAsync("pg_basebackup", ["-d", UriOf(null), "-i", $"{full}/backup_manifest", .. partial]),
            StringComparison.Ordinal);

        int PortOf(string? process) => new NpgsqlConnectionStringBuilder(cluster.ConnectionString(process: process)).Port;

        string UriOf(string? process) => $"postgresql://postgres@127.0.0.1:{PortOf(process)}/postgres";

        async Task<string> RunAsync(string program, params string[] arguments) =>
            await Tool.RunAsync($"{bin}/{program}", arguments) is { ExitCode: not 0 } failed ? failed.Error : "";
    }

    [Fact]
    public async Task A_physical_import_copies_a_cluster_whose_cache_is_cold()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await cluster.ExecuteAsync("CREATE TABLE frozen AS SELECT i, repeat('x', 100) FROM generate_series(1, 20000) i");
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", "0");
        string frozen = await cluster.QueryAsync<string>(Frozen);
        await cluster.DrillAsync("kill", "compute");
        await cluster.ExecuteAsync("SELECT 1");
        string uri = $"postgresql://postgres@127.0.0.1:{new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port}/postgres";
        await using var clusters = new CommandClusters();
        await clusters.OnAsync("copy", "import", "start", "--physical", "--from", uri, "--copies", "1", "--port", Commands.FreePort());
        await clusters.OnAsync("copy", "import", "cutover");
        Assert.Equal(frozen, await clusters.SqlAsync("copy", Frozen));
    }

    /// <summary>Moves money and counts the transfers until told to stop; returns how many there were.</summary>
    private static async Task<long> WriteAsync(TestCluster cluster, CancellationToken stop)
    {
        await using var connection = await cluster.ConnectAsync();
        int number = 0;
        while (!stop.IsCancellationRequested)
        {
            number++;
            await using var command = new NpgsqlCommand(
                $"UPDATE account SET balance = balance - 1 WHERE i = {(number % 500) + 1}; UPDATE account SET balance = balance + 1 WHERE i = {(number * 7 % 500) + 1}; INSERT INTO transfer VALUES ({number})",
                connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            await Task.Delay(5, CancellationToken.None);
        }

        return number;
    }
}
