using Npgsql;

namespace Redoubt.Cluster.Tests.Skipping;

/// <summary>With 1 MB of buffers and a disk that is too small, pages come and go while their records are skipped and replayed.</summary>
public sealed class SkippingLoadTests
{
    private const int Accounts = 30_000;
    private const string AccountsText = "30000";
    private const int Range = 300;
    private const int DiskMb = 128;

    /// <summary>Reading <c>ballast</c> pushes the rest off the disk.</summary>
    private const string Schema = $"""
        {ReplicaProbe.Extensions}
        CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL, note text NOT NULL);
        CREATE INDEX account_balance ON account (balance, id);
        INSERT INTO account SELECT i, 0, repeat('x', 200) FROM generate_series(0, {AccountsText} - 1) i;
        CREATE TABLE queue (id bigserial PRIMARY KEY, pad text); CREATE INDEX queue_pad ON queue (pad);
        CREATE TABLE ballast WITH (fillfactor = 10) AS SELECT repeat('x', 500) FROM generate_series(1, 14000);
        """;

    [Theory]
    [InlineData(17, 1)]
    [InlineData(18, 2)]
    [InlineData(19, 2)]
    public Task Answers_are_the_primarys_by_every_kind_of_scan(int postgres, int groups) =>
        RunAsync(postgres, groups, copies: 1, seconds: 4);

    [Theory, Soak]
    [InlineData(17, 2)]
    [InlineData(18, 1)]
    [InlineData(19, 1)]
    public Task They_stay_so_for_a_minute_on_three_copies(int postgres, int groups) => RunAsync(postgres, groups, copies: 3, seconds: 60);

    private static async Task RunAsync(int postgres, int groups, int copies, int seconds)
    {
        var parameters = new Dictionary<string, string>
        {
            ["shared_buffers"] = "1MB",
            ["autovacuum"] = "off",
            ["max_standby_streaming_delay"] = "-1",
            ["max_parallel_workers_per_gather"] = "0",
            ["jit"] = "off",
        };
        await using var cluster = await ClusterTemplate.StartAsync(copies, groups, postgres, parameters: parameters, cacheSizeMb: DiskMb);
        await cluster.ExecuteAsync(Schema);
        await cluster.ExecuteAsync("VACUUM account");
        await cluster.Supervisor.Replicas.AddAsync();
        var replica = new ReplicaProbe(cluster, "replica-0");
        using var stop = new CancellationTokenSource();
        int reads = 0;
        Task[] work =
        [
            RepeatAsync(cluster, null, Transfer, stop.Token),
            RepeatAsync(cluster, null, Maintain, stop.Token),
            RepeatAsync(cluster, replica.Name, _ => Check(Interlocked.Increment(ref reads)), stop.Token),
            RepeatAsync(cluster, replica.Name, Push, stop.Token),
        ];
        try
        {
            await Wait.AtMostAsync(Task.WhenAny(work), seconds * 1000);
            await TestCluster.UntilAsync(
                async () => work.Any(w => w.IsCompleted) || (Volatile.Read(ref reads) > 40 && await replica.SkippedAsync() > 1000
                    && (await cluster.MetricsAsync(replica.Name))["redoubt_cache_evicted"] > 1000),
                "reads, skipped records and evicted pages");
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(work);
        }

        await replica.CatchUpAsync();
        await replica.AssertSamePagesAsync("account", "account_pkey", "account_balance");
        await replica.AssertSamePagesAsync("queue", "queue_pkey", "queue_pad");
        Assert.DoesNotContain("startup process", cluster.LogOf(replica.Name), StringComparison.Ordinal);
    }

    /// <summary>Between the two accounts of a pair. Notes of changing length move rows to other pages.</summary>
    private static string Transfer(int round)
    {
        var random = new Random(round);
        int first = random.Next(Accounts / 2) * 2;
        return $"""
            BEGIN; SET LOCAL synchronous_commit = off;
            UPDATE account SET balance = balance + {round % 3} * (1 - id % 2 * 2), note = repeat('y', {random.Next(400)})
            WHERE id BETWEEN {first} AND {first + 9};
            INSERT INTO queue (pad) SELECT repeat(md5(random()::text), 4) FROM generate_series(1, 5);
            {(round % 13 == 0 ? "ROLLBACK" : "COMMIT")}
            """;
    }

    private static string Maintain(int round) => (round % 4) switch
    {
        0 => "VACUUM (INDEX_CLEANUP on) account",
        1 => $"DELETE FROM queue WHERE id < (SELECT max(id) FROM queue) - {(round % 20 == 1 ? 0 : 2000)}",
        2 => "VACUUM (INDEX_CLEANUP on) queue",
        _ => "SELECT pg_sleep(0.3)",
    };

    private static string Push(int round) =>
        $"SELECT pg_prewarm('ballast', 'read', 'main', {round % 14 * 1000}, {(round % 14 * 1000) + 999}), pg_sleep(0.02)";

    /// <summary>Raises an error unless, in one snapshot, the heap and the indexes agree and every pair sums to zero.</summary>
    private static string Check(int round)
    {
        int first = new Random(round).Next((Accounts - Range) / 2) * 2;
        string some = $"FROM account WHERE id BETWEEN {first} AND {first + Range - 1}";
        string all = round % 40 != 0 ? "" : $"""
            ASSERT (SELECT count(*) = {Accounts} AND sum(balance) = 0 FROM account), 'index-only scan';
            indexed := (SELECT md5(string_agg(balance || ' ' || id, ';')) FROM (SELECT balance, id FROM account ORDER BY 1, 2) a);
            SET LOCAL enable_seqscan = on; SET LOCAL enable_indexscan = off;
            ASSERT indexed = (SELECT md5(string_agg(balance || ' ' || id, ';' ORDER BY balance, id)) FROM account), 'sequential scan';
            """;
        string index = ((string[])["account_pkey", "account_balance", "queue_pkey", "queue_pad"])[round / 10 % 4];
        return $"""
            BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off;
            DO $$ DECLARE indexed text; BEGIN
                ASSERT (SELECT count(*) = {Range} {some}), 'index-only range';
                ASSERT (SELECT count(*) = {Range} AND sum(balance) = 0 FROM (SELECT balance {some} ORDER BY id DESC) a), 'backward range';
                {all}
            END $$;
            COMMIT; {(round % 10 == 5 ? $"SELECT bt_index_check('{index}')" : "SELECT pg_sleep(0.01)")}
            """;
    }

    private static async Task RepeatAsync(TestCluster cluster, string? process, Func<int, string> statement, CancellationToken stop)
    {
        for (int round = 0; !stop.IsCancellationRequested;)
        {
            await using var connection = await cluster.ConnectAsync(process: process);
            try
            {
                while (!stop.IsCancellationRequested)
                {
                    await using var command = new NpgsqlCommand(statement(round++), connection);
                    await command.ExecuteNonQueryAsync(CancellationToken.None);
                }
            }
            catch (PostgresException e) when (process is not null && e.SqlState is "40001" or "40P01")
            {
                // A deadlock with the replay over a table's lock or a pin, as on any standby.
            }
        }
    }
}
