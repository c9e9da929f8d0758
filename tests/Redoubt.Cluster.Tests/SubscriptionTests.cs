using Npgsql;

namespace Redoubt.Cluster.Tests;

/// <summary>Subscriptions: what one side has confirmed the other may forget, so it must be on the quorum; what one side has been sent stays.</summary>
public sealed class SubscriptionTests
{
    private const string Sums = "SELECT count(*) * 1000000007 + coalesce(sum(i), 0) * 31 + (SELECT count(*) FROM twice) FROM t";
    private const string Tables = "CREATE TABLE t (i int PRIMARY KEY, filler text); CREATE TABLE twice (i int)";
    private static readonly string[] MostCopies = ["storage-0", "storage-2"];

    private static readonly Dictionary<string, string> Parameters = new()
    {
        ["wal_level"] = "logical", ["autovacuum"] = "off", ["wal_retrieve_retry_interval"] = "200ms", ["max_prepared_transactions"] = "20",
    };

    [Theory]
    [InlineData("off", "false")]
    [InlineData("parallel", "true")]
    public async Task What_the_cluster_confirms_to_a_publisher_is_there_after_a_lost_quorum_and_kills_and_nothing_twice(string streaming, string twoPhase)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: TestCluster.WithLongLease, parameters: Parameters);
        await using var publisher = await StockServer.StartAsync();
        await publisher.ExecuteAsync($"{Tables}; INSERT INTO t SELECT g, repeat('x', 100) FROM generate_series(1, 100) g; CREATE PUBLICATION p FOR ALL TABLES");
        await cluster.ExecuteAsync(Tables);
        await cluster.ExecuteAsync($"CREATE SUBSCRIPTION s CONNECTION '{publisher.ConnectionInfo}' PUBLICATION p WITH (streaming = {streaming}, two_phase = {twoPhase})");
        await SameAsync(cluster, publisher);

        // Until then the changes of a table belong to its synchronisation, which has a slot of its own, and the subscription's slot passes over them.
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'") == 2, "both tables to be synchronised");

        // Without a quorum nothing is confirmed.
        foreach (string copy in MostCopies)
        {
            await cluster.DrillAsync("stop", copy);
        }

        await publisher.ExecuteAsync("INSERT INTO t VALUES (101); INSERT INTO twice VALUES (101)");
        string first = (await publisher.Postgres.ScalarAsync("SELECT pg_current_wal_insert_lsn()", default))!;
        await publisher.ExecuteAsync("DO $$ BEGIN FOR n IN 102 .. 1100 LOOP INSERT INTO t VALUES (n); INSERT INTO twice VALUES (n); COMMIT; END LOOP; END $$");
        await TestCluster.UntilAsync(async () => await publisher.CountAsync($"SELECT count(*) FROM pg_stat_replication WHERE sent_lsn >= '{first}'") == 1, "the publisher to send");

        // Long enough for an answer that need not wait.
        await Task.Delay(3000);
        Assert.Equal(0, await publisher.CountAsync($"SELECT count(*) FROM pg_replication_slots WHERE confirmed_flush_lsn >= '{first}'"));
        await cluster.DrillAsync("kill", "compute");
        foreach (string copy in MostCopies)
        {
            await cluster.DrillAsync("start", copy);
        }

        await SameAsync(cluster, publisher);

        // Kills while it applies.
        using var stop = new CancellationTokenSource();
        var load = LoadAsync(publisher, 1101, stop.Token);
        for (int kill = 0; kill < 4; kill++)
        {
            long seen = await cluster.QueryAsync<long>("SELECT count(*) FROM t");
            await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM t") > seen + 50, "the subscription to go on");
            await cluster.DrillAsync("kill", "compute");
        }

        await stop.CancelAsync();
        await load;
        await SameAsync(cluster, publisher);
    }

    [Fact]
    public async Task A_subscriber_never_has_what_the_cluster_has_not()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: TestCluster.WithLongLease, parameters: Parameters);
        await using var subscriber = await StockServer.StartAsync();
        await cluster.ExecuteAsync($"{Tables}; INSERT INTO t SELECT g, repeat('x', 100) FROM generate_series(1, 100) g; CREATE PUBLICATION p FOR ALL TABLES");
        await subscriber.ExecuteAsync(Tables);
        var address = new NpgsqlConnectionStringBuilder(cluster.ConnectionString());
        await subscriber.ExecuteAsync($"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port={address.Port} user=postgres dbname=postgres' PUBLICATION p");
        await SameAsync(cluster, subscriber);
        foreach (bool isKilled in new[] { false, true })
        {
            long before = await subscriber.CountAsync(Sums);
            await using var session = await cluster.ConnectAsync();
            await using var insert = new NpgsqlCommand($"INSERT INTO t VALUES ({(isKilled ? 1000 : 1001)}); INSERT INTO twice VALUES (1)", session);
            await using (var warm = new NpgsqlCommand($"INSERT INTO t VALUES ({(isKilled ? 2000 : 2001)}); DELETE FROM t WHERE i > 1999", session))
            {
                await warm.ExecuteNonQueryAsync();
            }

            foreach (string copy in MostCopies)
            {
                await cluster.DrillAsync("stop", copy);
            }

            var inserting = insert.ExecuteNonQueryAsync();
            await Task.Delay(2000);
            Assert.False(inserting.IsCompleted);
            Assert.Equal(before, await subscriber.CountAsync(Sums));
            if (isKilled)
            {
                await cluster.DrillAsync("kill", "compute");
            }

            foreach (string copy in MostCopies)
            {
                await cluster.DrillAsync("start", copy);
            }

            if (isKilled)
            {
                await Assert.ThrowsAnyAsync<NpgsqlException>(() => inserting);

                // It may have reached the quorum unacknowledged; then it may, but need not, be there.
                long here = await cluster.QueryAsync<long>("SELECT count(*) FROM t"), there = await subscriber.CountAsync("SELECT count(*) FROM t");
                Assert.True(here >= there, $"{there} rows at the subscriber, {here} in the cluster");
            }
            else
            {
                await Wait.ForAsync("the commit", inserting);
                await SameAsync(cluster, subscriber);
            }
        }
    }

    /// <summary>Waits until both have the same rows.</summary>
    private static Task SameAsync(TestCluster cluster, StockServer other) =>
        TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>(Sums) == await other.CountAsync(Sums), "both sides to have the same rows");

    /// <summary>Small transactions, larger ones that are streamed, prepared ones, and ones that never happened.</summary>
    private static async Task LoadAsync(StockServer publisher, int number, CancellationToken stop)
    {
        await using var connection = new NpgsqlConnection(publisher.Postgres.ConnectionString());
        await connection.OpenAsync(CancellationToken.None);
        for (int round = 0; !stop.IsCancellationRequested; round++, number += 1000)
        {
            int last = number + (round % 10 == 0 ? 900 : 1);
            string end = (round % 5) switch { 3 => "ROLLBACK", 4 => $"PREPARE TRANSACTION 'p{round}'; COMMIT PREPARED 'p{round}'", _ => "COMMIT" };
            await using var command = new NpgsqlCommand(
                $"BEGIN; INSERT INTO t SELECT g, repeat('x', 300) FROM generate_series({number}, {last}) g; INSERT INTO twice SELECT generate_series({number}, {last}); {end}", connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);

            // No more than the subscription works off between two kills.
            await Task.Delay(10, CancellationToken.None);
        }
    }
}
