using System.Diagnostics;
using Npgsql;
using Redoubt.Cluster.Tests.Histories;
using Redoubt.Local;

namespace Redoubt.Cluster.Tests;

/// <summary>Another process becomes the primary, at the same port, and nothing that was acknowledged is lost.</summary>
public sealed class FailoverTests
{
    /// <summary>Six rounds have each kind of victim with a failover and with a switchover.</summary>
    private static readonly int Rounds = Tier.IsSoak ? 10 : 6;

    private const int Keys = 100_000;

    /// <summary>Before a failover begins, and before something else is killed: either may be first.</summary>
    private const int MostDelayMs = 400;

    /// <summary>Six, or a hundred in a soak.</summary>
    [Fact]
    public async Task Failovers_and_switchovers_under_load_lose_nothing_and_keep_the_replicas()
    {
        int turns = Tier.IsSoak ? 10 : 1, copies = Tier.IsSoak ? 6 : 3;
        var random = new Random(Seeds.Choose(1));
        await using var cluster = await ClusterTemplate.StartAsync(copies, replicas: 2, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        var bank = new Bank(cluster, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(Tier.IsSoak ? 0 : 20) };
        await bank.CreateAsync();
        await cluster.ExecuteAsync("CREATE UNLOGGED TABLE scratch (i int PRIMARY KEY); INSERT INTO scratch VALUES (1); CREATE TABLE t (i int)");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        string primary = "compute";
        for (int turn = 0; turn < turns; turn++)
        {
            using var stop = new CancellationTokenSource();
            var lists = new ListClients(cluster, $"lists{turn}");
            await lists.CreateAsync();
            var work = Task.WhenAll(bank.RunAsync(clients: 4, stop.Token), lists.RunAsync(writers: 3, readers: 2, stop.Token));
            for (int round = turn * Rounds; round < (turn + 1) * Rounds; round++)
            {
                await bank.GoOnAsync(21);
                string[] replicas = [.. (await cluster.StatusAsync()).Processes.Where(p => p.Role == "replica").Select(p => p.Name)];
                string? to = random.Next(2) == 0 ? replicas[random.Next(replicas.Length)] : null;
                bool isPlanned = round % 2 == 0;
                var kills = Victims(round, random, copies, replicas).Select(name => KillAsync(cluster, name, random.Next(MostDelayMs))).ToArray();
                await Task.Delay(random.Next(MostDelayMs));
                TestContext.Current.SendDiagnosticMessage($"{round}: {await cluster.Supervisor.Failover.RunAsync(to, isPlanned)}{(isPlanned ? ", planned" : "")}, {kills.Length} kills");
                await Task.WhenAll(kills);
                var status = await cluster.StatusAsync();
                Assert.Equal(["primary", "replica", "replica"], status.Processes.Where(p => p.Role != "storage").Select(p => p.Role));
                Assert.NotEqual(primary, status.Processes[0].Name);
                primary = status.Processes[0].Name;
                await cluster.ExecuteAsync($"INSERT INTO t VALUES ({round}); INSERT INTO scratch VALUES ({round + 10})");
                await cluster.ExecuteAsync($"DELETE FROM scratch");
            }

            await lists.EnoughAsync();
            await stop.CancelAsync();
            await work;
            await bank.AssertNothingLostAsync();
            await lists.AssertAsync();
            await cluster.VerifyAsync();
        }

        string logs = string.Concat(((string[])["compute", "replica-0", "replica-1"]).Select(cluster.LogOf));
        Assert.Contains("Reusing the data directory", logs, StringComparison.Ordinal);
        foreach (var replica in (await cluster.StatusAsync()).Processes.Where(p => p.Role == "replica"))
        {
            await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT sum(i) FROM t", process: replica.Name) == turns * Rounds * ((turns * Rounds) - 1) / 2, $"{replica.Name} to follow");
        }

        Assert.Equal("-1", await cluster.QueryAsync<string>("SHOW max_slot_wal_keep_size"));
        Assert.Equal(turns * Rounds, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_logical_slot_get_changes('consumer', NULL, NULL) WHERE data LIKE 'table public.t: INSERT%'"));
        await cluster.DownAndUpAsync();
        Assert.Equal(primary, (await cluster.StatusAsync()).Processes[0].Name);
        await bank.AssertNothingLostAsync();
    }

    /// <summary>By the way a replica is used: it answers reads while another one writes. The keys that are read afterwards are others of the same table.</summary>
    [Fact, Quick]
    public async Task Who_takes_over_has_the_pages_that_were_used_and_the_others_and_consumers_go_on()
    {
        const string Inserts = "SELECT coalesce(string_agg(substring(data FROM '\\d+'), ','), '') FROM pg_logical_slot_get_changes('consumer', NULL, NULL) WHERE data LIKE 'table public.news: INSERT%'";
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await using var subscriber = await StockServer.StartAsync();
        await cluster.ExecuteAsync($"CREATE TABLE t AS SELECT i, repeat('x', 200) AS pad FROM generate_series(1, {Keys}) i; ALTER TABLE t ADD PRIMARY KEY (i)");
        await cluster.ExecuteAsync("CREATE TABLE news (i int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE news");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        await subscriber.ExecuteAsync("CREATE TABLE news (i int PRIMARY KEY)");
        int port = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()).Port;
        await subscriber.ExecuteAsync($"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port={port} user=postgres dbname=postgres' PUBLICATION p");
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", "0"); // only the pages that the replica has kept count
        await cluster.Supervisor.Replicas.AddAsync();
        await cluster.Supervisor.Replicas.AddAsync();
        await TestCluster.UntilAsync(() => cluster.QueryAsync<bool>("SELECT to_regclass('news') IS NOT NULL", process: "replica-0"), "the tables");
        await cluster.ExecuteAsync("INSERT INTO news VALUES (1)");
        Assert.Equal("1", await cluster.QueryAsync<string>(Inserts));
        await cluster.ExecuteAsync("INSERT INTO news VALUES (2)");

        int other = await PostgresOfAsync(cluster, "replica-1");
        double local = await SwitchOverAsync(cluster);
        for (int late = 1; local < 0.8 && late <= 3; late++)
        {
            // A replica that is held up for two seconds gives up its pages, and says so. Nothing else excuses it.
            await cluster.LoggedAsync("replica-0", $"(?s)((its end|not stop) in time.*){{{late}}}");
            await cluster.Supervisor.Failover.RunAsync("compute", isPlanned: true);
            local = await SwitchOverAsync(cluster);
        }

        Assert.InRange(local, 0.8, 1);
        Assert.Equal("2", await cluster.QueryAsync<string>(Inserts)); // what was consumed does not come again after an end in order

        await cluster.ExecuteAsync("INSERT INTO news VALUES (3)");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM news", process: "replica-1") == 3, "the other replica to follow");
        Assert.Equal(other, await PostgresOfAsync(cluster, "replica-1"));

        await cluster.WaitForAsync("the primary before to be a replica", s => s.Phase == "Ready");
        other = await PostgresOfAsync(cluster, "compute");
        await cluster.Supervisor.Failover.RunAsync("replica-1", isPlanned: false);
        await cluster.ExecuteAsync("INSERT INTO news VALUES (4)");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM news", process: "compute") == 4, "the first primary to follow the third");
        Assert.Equal(other, await PostgresOfAsync(cluster, "compute"));
        Assert.EndsWith("3,4", await cluster.QueryAsync<string>(Inserts), StringComparison.Ordinal);
        await TestCluster.UntilAsync(async () => await subscriber.CountAsync("SELECT count(*) FROM news") == 4, "the subscriber to have all rows");
    }

    /// <summary>The new primary waits until storage has applied the log, which otherwise is what storage does when the processors have nothing else to do.</summary>
    [Fact]
    public async Task The_primary_is_not_given_up_for_a_replica_that_is_stopped()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        int postgres = await PostgresOfAsync(cluster, "compute");
        await cluster.DrillAsync("stop", "replica-0");
        foreach (var (to, isPlanned) in ((string?, bool)[])[("replica-0", true), ("replica-0", false), (null, true)])
        {
            await Assert.ThrowsAsync<CliException>(() => cluster.Supervisor.Failover.RunAsync(to, isPlanned));
            Assert.Equal(postgres, await PostgresOfAsync(cluster, "compute"));
        }

        Assert.StartsWith("compute is the primary again", await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false), StringComparison.Ordinal);
        await cluster.ExecuteAsync("CREATE TABLE t ()");
    }

    [Fact]
    public async Task A_switchover_needs_a_write_quorum_and_drills_reach_whichever_process_is_the_primary()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, replicas: 1);
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        Assert.Equal("partitioned replica-0", await cluster.DrillAsync("partition", "compute"));
        Assert.Equal("healed replica-0", await cluster.DrillAsync("heal", "primary"));
        Assert.Equal("killed replica-0", await cluster.DrillAsync("kill", "primary"));
        await cluster.WaitForAsync("all to be back", s => s.Phase == "Ready");

        await cluster.DrillAsync("stop", "zone-a");
        await cluster.DrillAsync("stop", "zone-b");
        await cluster.WaitForAsync("the primary to miss its quorum", s => s.Phase == "Unavailable");
        var refusal = await Assert.ThrowsAsync<CliException>(() => cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true));

        Assert.Contains("so the primary stays", refusal.Message, StringComparison.Ordinal);
        await cluster.DrillAsync("start", "zone-a");
        await cluster.DrillAsync("start", "zone-b");
        await cluster.WaitForAsync("the same primary to serve", s => s.Phase == "Ready" && s.Processes[0].Name == "replica-0");
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    [Fact, Soak]
    public async Task On_a_busy_machine_a_failover_does_not_wait_until_that_is_idle()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i, repeat(md5(i::text), 3) AS pad FROM generate_series(1, 150000) i");
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => cluster.DrillAsync("kill", $"storage-{i}")));
        await cluster.WaitForAsync("the copies to be back", s => s.Processes.Where(p => p.Role == "storage").All(p => p.Segments is { Count: > 0 }));
        using var stop = new CancellationTokenSource();
        for (int i = 0; i < 4 * Environment.ProcessorCount; i++)
        {
            new Thread(() =>
            {
                while (!stop.IsCancellationRequested)
                {
                    Thread.SpinWait(10_000);
                }
            })
            { IsBackground = true }.Start();
        }

        long began = Stopwatch.GetTimestamp();
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        await stop.CancelAsync();
        Assert.InRange(Stopwatch.GetElapsedTime(began).TotalSeconds, 0, 20);
        Assert.Equal(150_000, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    /// <summary>Reads on <c>replica-0</c>, makes it the primary and reads again. Returns the share of pages that it had.</summary>
    private static async Task<double> SwitchOverAsync(TestCluster cluster)
    {
        Assert.Equal(200L * 5000, await cluster.QueryAsync<long>(Reads(seed: 1), process: "replica-0"));
        await cluster.Supervisor.Failover.RunAsync("replica-0", isPlanned: true);

        // The new primary's collation check reads catalogs that the replica never used. Only the query's pages count.
        using var http = new HttpClient();
        var document = new Uri(new Uri((await cluster.StatusAsync()).Processes.Single(p => p.Name == "replica-0").Metrics!), "/status");
        await TestCluster.UntilAsync(
            async () => (await http.GetStringAsync(document)).Contains("collationMismatches", StringComparison.Ordinal), "the collation check");
        var before = await cluster.MetricsAsync("replica-0");
        Assert.Equal(200L * 5000, await cluster.QueryAsync<long>(Reads(seed: 2)));
        var metrics = await cluster.MetricsAsync("replica-0");
        double reads = metrics["redoubt_cache_reads"] - before["redoubt_cache_reads"];
        double local = 1 - ((metrics["redoubt_pages_served_total"] - before["redoubt_pages_served_total"]) / reads);
        TestContext.Current.SendDiagnosticMessage($"{local:P1} of {reads} pages were local");
        return local;
    }

    /// <summary>Reads 5,000 rows of <c>t</c> by their key.</summary>
    private static string Reads(int seed) => $"""
        SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;
        SELECT sum(length(pad)) FROM generate_series(1, 5000) g JOIN t ON t.i = 1 + abs(hashint8(g + {seed * 1_000_000})::bigint) % {Keys}
        """;

    private static async Task<int> PostgresOfAsync(TestCluster cluster, string process) => (await cluster.StatusAsync()).Processes.Single(p => p.Name == process).PostgresPid!.Value;

    private static async Task KillAsync(TestCluster cluster, string name, int delayMs)
    {
        await Task.Delay(delayMs);
        await cluster.DrillAsync("kill", name);
    }

    /// <summary>As many storage processes as the write quorum can do without, or a replica, or nobody.</summary>
    private static string[] Victims(int round, Random random, int copies, string[] replicas) => (round % 3) switch
    {
        0 => [.. Enumerable.Range(0, copies).OrderBy(_ => random.Next()).Take(copies / 3).Select(i => $"storage-{i}")],
        1 => [replicas[random.Next(replicas.Length)]],
        _ => [],
    };
}
