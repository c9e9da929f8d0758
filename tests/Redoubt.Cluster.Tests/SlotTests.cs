using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>Replication slots outlive the compute and its disk: a subscriber misses nothing, however often either goes.</summary>
public sealed partial class SlotTests
{
    private const string Sums = "SELECT count(*) * 1000000007 + coalesce(sum(i), 0) FROM t";

    [Fact]
    public async Task A_subscriber_and_a_consumer_go_on_after_kills_and_wipes()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups: 2, postgres: 18, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await using var subscriber = await StockServer.StartAsync();
        await cluster.ExecuteAsync("CREATE TABLE t (i int PRIMARY KEY, filler text); CREATE PUBLICATION p FOR ALL TABLES");
        await subscriber.ExecuteAsync("CREATE TABLE t (i int PRIMARY KEY, filler text)");
        int port = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        await subscriber.ExecuteAsync($"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port={port} user=postgres dbname=postgres' PUBLICATION p");

        // The table's synchronisation has a slot of its own.
        await TestCluster.UntilAsync(
            async () => await subscriber.CountAsync("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'") == 1
                && await cluster.QueryAsync<long>("SELECT count(*) FROM pg_replication_slots") == 1,
            "the table to be synchronised");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('late', 'test_decoding'), pg_create_logical_replication_slot('dropped', 'test_decoding')");
        await cluster.ExecuteAsync("SELECT pg_create_physical_replication_slot('standby', true)");

        // What the late consumer decodes was written under catalogues whose rows are elsewhere by then.
        await subscriber.ExecuteAsync("CREATE TABLE made (i int, j int)");
        await cluster.ExecuteAsync("BEGIN; CREATE TABLE made (i int); INSERT INTO made VALUES (1); ALTER TABLE made ADD j int DEFAULT 7; INSERT INTO made VALUES (2); COMMIT");
        foreach (string catalogue in new[] { "pg_class", "pg_attribute", "pg_type" })
        {
            await cluster.ExecuteAsync($"VACUUM FULL {catalogue}");
        }

        int rows = 0;
        foreach (string fault in new[] { "kill", "wipe", "kill" })
        {
            // More than one file of the log each time: what the late consumer needs is not in the one in which the next compute begins.
            for (int i = 0; i < 3; i++, rows += 1000)
            {
                await cluster.ExecuteAsync($"INSERT INTO t SELECT g, repeat('x', 500) FROM generate_series({rows + 1}, {rows + 1000}) g");
                await cluster.ExecuteAsync("SELECT pg_switch_wal()");
            }

            await cluster.DrillAsync(fault, "compute");
            Assert.Equal(fault == "kill" && rows == 3000 ? 4 : 3, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_replication_slots"));
            await cluster.ExecuteAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'dropped'");
        }

        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>(Sums) == await subscriber.CountAsync(Sums), "the subscriber to have all rows");
        const string Seen = "SELECT count(*) FILTER (WHERE data LIKE 'table public.t: INSERT%') + 1000000 * count(*) FILTER (WHERE data LIKE 'table public.made: INSERT%j[integer]:7') "
            + "FROM pg_logical_slot_get_changes('late', NULL, NULL)";
        Assert.Equal(rows + 1_000_000, await cluster.QueryAsync<long>(Seen));
        Assert.Equal(0, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_logical_slot_get_changes('late', NULL, NULL) WHERE data LIKE 'table public.t: INSERT%'"));
    }

    [Fact]
    public async Task A_record_that_reaches_into_the_file_in_which_a_compute_begins_is_decoded()
    {
        const string ToNextFile = "16777216 - (pg_current_wal_insert_lsn() - '0/0')::bigint % 16777216";
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        for (int i = 0; i < 2; i++)
        {
            await cluster.ExecuteAsync($"SELECT pg_logical_emit_message(true, 'long', repeat('x', ({ToNextFile})::int + 50000))");
            await cluster.ExecuteAsync($"INSERT INTO t VALUES ({i})");
            await cluster.DrillAsync("kill", "compute");
        }

        Assert.Equal(2, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_logical_slot_get_changes('consumer', NULL, NULL) WHERE data LIKE 'table public.t: INSERT%'"));
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_replica_refuses_a_slot_that_it_would_lose_and_takes_any_once_it_is_the_primary(int postgres)
    {
        const string Replica = "replica-0", Slots = "SELECT string_agg(slot_name, ' ') FROM pg_replication_slots";
        var logical = new Dictionary<string, string> { ["wal_level"] = "logical" };
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, postgres: postgres, parameters: logical, replicas: 1);
        await using (var session = await cluster.ConnectAsync(process: Replica))
        {
            async Task<object?> AskAsync(string sql)
            {
                await using var command = new NpgsqlCommand(sql, session);
                return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
            }

            await AskAsync("SELECT FROM pg_create_physical_replication_slot('passing', true, true)");
            Assert.Equal("passing", await AskAsync(Slots));
            foreach (string call in (string[])
                [
                    "pg_copy_physical_replication_slot('passing', 'lasting', false)", "pg_create_physical_replication_slot('lasting')",
                    "pg_create_logical_replication_slot('lasting', 'test_decoding')",
                ])
            {
                var refusal = await Assert.ThrowsAsync<PostgresException>(() => AskAsync($"SELECT FROM {call}"));
                Assert.Contains("create the slot on the primary", refusal.MessageText, StringComparison.Ordinal);
            }
        }

        await cluster.Supervisor.Failover.RunAsync(Replica, isPlanned: true);
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('lasting', 'test_decoding')");
        await cluster.DrillAsync("wipe", "primary");
        Assert.Equal("lasting", await cluster.QueryAsync<string>(Slots));
    }

    [GeneratedRegex(@"^table public\.rows: INSERT: client\[integer\]:(\d+) n\[integer\]:(\d+) ", RegexOptions.Multiline)]
    private static partial Regex InsertedRow();

    [Fact, Soak]
    public async Task Through_thirty_kills_consumers_see_what_was_committed_and_nothing_else()
    {
        string? program = PostgresBinaries.FindClient("pg_recvlogical");
        Assert.SkipWhen(program is null, "pg_recvlogical is not installed");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await using var subscriber = await StockServer.StartAsync();
        int port = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        string address = $"host=127.0.0.1 port={port} user=postgres dbname=postgres", seen = Path.GetTempFileName();
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        await using var writers = await RowWriters.StartAsync($"postgresql://127.0.0.1:{port}", clients: 4);
        await cluster.ExecuteAsync("CREATE PUBLICATION p FOR ALL TABLES");
        await subscriber.ExecuteAsync("CREATE TABLE rows (client int, n int, filler text, PRIMARY KEY (client, n))");
        await subscriber.ExecuteAsync($"CREATE SUBSCRIPTION s CONNECTION '{address}' PUBLICATION p");
        using var consumer = Process.Start(program!, ["--dbname", address, "--slot", "consumer", "--start", "--file", seen, "--status-interval", "1", "--fsync-interval", "1"]);
        try
        {
            for (int fault = 0; fault < 30; fault++)
            {
                int before = writers.Count;
                await TestCluster.UntilAsync(() => Task.FromResult(writers.Count > before + 200), "commits between two kills");
                await cluster.DrillAsync(fault % 5 == 4 ? "wipe" : "kill", "compute");
            }

            await writers.StopAsync();
            const string Rows = "SELECT count(*) * 1000000007 + sum(client * 1000003 + n) FROM rows";
            await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>(Rows) == await subscriber.CountAsync(Rows), "the subscriber to have all rows, and no others");
            string[] committed = (await cluster.QueryAsync<string>("SELECT string_agg(client || ' ' || n, ',') FROM rows")).Split(',');
            var consumed = new HashSet<string>();
            await TestCluster.UntilAsync(
                async () =>
                {
                    await Task.Delay(1000);
                    consumed = [.. InsertedRow().Matches(await File.ReadAllTextAsync(seen)).Select(m => $"{m.Groups[1].Value} {m.Groups[2].Value}")];
                    return consumed.IsSupersetOf(committed);
                },
                "pg_recvlogical to see all rows");
            Assert.Subset(committed.ToHashSet(), consumed);
            Assert.True(committed.Length > 6000, $"{committed.Length} rows");
        }
        finally
        {
            consumer.Kill();
            await consumer.WaitForExitAsync();
            File.Delete(seen);
        }
    }
}
