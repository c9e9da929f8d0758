using Npgsql;

namespace Redoubt.Cluster.Tests;

/// <summary>A synchronous standby of the user's own: a stock server, beside storage and apart from it.</summary>
public sealed class UserStandbyTests
{
    private static readonly string[] MostCopies = ["storage-0", "storage-2"];

    [Fact]
    public async Task A_commit_waits_for_the_quorum_and_for_the_standby_and_the_standby_never_has_more_than_the_quorum()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: TestCluster.WithLongLease);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        int port = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        await using var standby = await StockServer.MakeAsync();
        await (await BaseBackup.RequireAsync()).TakeAsync(port, standby.Postgres.DataFolder);
        await File.WriteAllTextAsync(Path.Combine(standby.Postgres.DataFolder, "standby.signal"), "");
        standby.Postgres.OwnData();
        var settings = new Dictionary<string, string>
        {
            ["fsync"] = "off", ["primary_conninfo"] = $"host=127.0.0.1 port={port} user=postgres application_name=external_a", ["wal_retrieve_retry_interval"] = "200",
        };
        await standby.Postgres.StartAsync(settings, default);
        await cluster.SetParametersAsync(new Dictionary<string, string> { ["synchronous_standby_names"] = "external_a" });
        await TestCluster.UntilAsync(
            async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'") == 1, "the standby to be synchronous");
        await using var session = await cluster.ConnectAsync();
        await using var looker = await cluster.ConnectAsync();
        await using var look = new NpgsqlCommand("SELECT count(*) FROM t", looker);
        await using var insert = new NpgsqlCommand("INSERT INTO t VALUES (1)", session);
        await insert.ExecuteNonQueryAsync();
        Assert.Equal(1L, await look.ExecuteScalarAsync());
        await TestCluster.UntilAsync(async () => await standby.CountAsync("SELECT count(*) FROM t") == 1, "the standby to show the row");

        // Without the standby it waits, storage or not.
        await standby.Postgres.StopAsync(fast: true, default);
        var waiting = insert.ExecuteNonQueryAsync();
        await Task.Delay(2000);
        Assert.False(waiting.IsCompleted);
        Assert.Equal(1L, await look.ExecuteScalarAsync());
        await standby.Postgres.StartAsync(settings, default);
        await Wait.ForAsync("the commit", waiting);
        Assert.Equal(2L, await look.ExecuteScalarAsync());
        await TestCluster.UntilAsync(async () => await standby.CountAsync("SELECT count(*) FROM t") == 2, "the standby to show the row");

        // Without the quorum it waits, and the standby hears nothing.
        foreach (string copy in MostCopies)
        {
            await cluster.DrillAsync("stop", copy);
        }

        // What was durable before may still be on its way to the standby.
        await using var position = new NpgsqlCommand("SELECT pg_current_wal_insert_lsn()::text", looker);
        string end = (string)(await position.ExecuteScalarAsync())!;
        waiting = insert.ExecuteNonQueryAsync();
        await Task.Delay(2000);
        Assert.False(waiting.IsCompleted);
        Assert.InRange(await standby.CountAsync($"SELECT pg_last_wal_receive_lsn() - '{end}'"), long.MinValue, 0);
        foreach (string copy in MostCopies)
        {
            await cluster.DrillAsync("start", copy);
        }

        await Wait.ForAsync("the commit", waiting);
        Assert.Equal(3L, await look.ExecuteScalarAsync());
        await TestCluster.UntilAsync(async () => await standby.CountAsync("SELECT count(*) FROM t") == 3, "the standby to show the row");

        // The next compute begins its log in the middle of a file, once on that file's first page and once further on.
        for (int life = 0; life < 2; life++)
        {
            await cluster.DrillAsync("kill", "compute");
            await using var next = await cluster.ConnectAsync();
            await using var more = new NpgsqlCommand("INSERT INTO t VALUES (2)", next);
            await Wait.ForAsync("the commit", more.ExecuteNonQueryAsync());
            await TestCluster.UntilAsync(async () => await standby.CountAsync("SELECT count(*) FROM t") == 4 + life, "the standby to show the row");

            // It has its log from the file's start, whole: it comes up from what is on its own disk.
            await standby.Postgres.StopAsync(fast: false, default);
            await standby.Postgres.StartAsync(settings, default);
            await TestCluster.UntilAsync(async () => await standby.CountAsync("SELECT count(*) FROM t") == 4 + life, "the standby to show the row again");
            await using var filler = new NpgsqlCommand("CREATE TABLE filler AS SELECT repeat('x', 1000) FROM generate_series(1, 500)", next);
            if (life == 0)
            {
                await Wait.ForAsync("the commit", filler.ExecuteNonQueryAsync());
            }
        }
    }
}
