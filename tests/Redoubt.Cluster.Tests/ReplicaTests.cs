using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests;

/// <summary>Replicas read the same storage as the primary: what they show is its past, never a mixture of pages of several moments.</summary>
public sealed class ReplicaTests
{
    private const int Accounts = 5_000;
    private const string AccountsText = "5000";
    private const int CommitsBetweenComparisons = 150;

    /// <summary>Less than the table <c>spread</c> takes: its pages leave the disks of all three and come back.</summary>
    private const int DiskMb = 128;
    private const int Pages = 16_000;
    private const string PagesText = "16000";
    private const int UserSignal = 10; // SIGUSR1
    private static readonly int Comparisons = Tier.IsSoak ? 50 : 5;

    /// <summary>Every writer holds the gate shared, so that who holds it alone finds the same contents everywhere.</summary>
    private const string Schema = $"""
        CREATE EXTENSION amcheck;
        CREATE TABLE gate ();
        CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL, note text, touched int NOT NULL DEFAULT 0) WITH (fillfactor = 70);
        CREATE INDEX account_touched ON account (touched);
        CREATE TABLE queue (id bigserial PRIMARY KEY, pad text, sum text);
        CREATE INDEX queue_sum ON queue (sum);
        CREATE TABLE passing AS SELECT 0 AS life, i FROM generate_series(1, 500) i;
        CREATE UNLOGGED TABLE scratch (i int);
        CREATE TABLE spread (id int PRIMARY KEY, balance int NOT NULL, pad text) WITH (fillfactor = 10);
        INSERT INTO spread SELECT i, 0, repeat('x', 700) FROM generate_series(0, {PagesText} - 1) i;
        INSERT INTO account SELECT i, 100, '' FROM generate_series(1, {AccountsText}) i;
        """;

    private const string Digest = """
        SELECT (SELECT md5(string_agg(a::text, ';' ORDER BY id)) FROM account a) || ' ' || (SELECT coalesce(md5(string_agg(q::text, ';' ORDER BY id)), '') FROM queue q)
            || ' ' || (SELECT count(*) || ' ' || min(life) || ' ' || max(life) || ' ' || sum(i) FROM passing)
            || ' ' || (SELECT md5(string_agg(balance::text, ';' ORDER BY id)) FROM spread)
        """;

    /// <summary>What holds in every snapshot; the same rows by way of the heap and of an index. A table is found by its name as of now, so one that was made after the
    /// snapshot is empty in it.</summary>
    private const string Invariants = $"""
        SELECT coalesce(string_agg(wrong, ', '), '') FROM (
            SELECT 'money: ' || sum(balance) AS wrong FROM account HAVING sum(balance) <> 100 * {AccountsText} OR count(*) <> {AccountsText}
            UNION ALL SELECT 'a row of the queue: ' || id FROM queue WHERE sum <> md5(pad)
            UNION ALL SELECT 'a pair: ' || min(id) FROM spread, (SELECT 2 * (random() * {PagesText} / 2)::int AS first) r WHERE id BETWEEN first AND first + 999 GROUP BY id / 2 HAVING sum(balance) <> 0 OR count(*) <> 2
            UNION ALL SELECT 'a table of two lives' FROM passing HAVING count(*) NOT IN (0, 500) OR min(life) <> max(life)) w
        """;

    [Fact]
    public async Task Replicas_show_moments_of_the_primary_while_it_updates_vacuums_splits_truncates_and_drops()
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, groups: 2, replicas: 2, cacheSizeMb: DiskMb,
            parameters: new Dictionary<string, string> { ["shared_buffers"] = "16MB" }); // pages in buffers take no disk
        await cluster.ExecuteAsync(Schema);
        string[] replicas = ["replica-0", "replica-1"];
        await CompareAsync(cluster, replicas); // both have the tables
        using var stop = new CancellationTokenSource();
        var failures = new ConcurrentQueue<string>();
        int reads = 0, writes = 0;
        Task[] work =
        [
            .. Enumerable.Range(0, 3).Select(i => WriteAsync(cluster, i, () => Interlocked.Increment(ref writes), stop.Token)),
            VacuumAsync(cluster, stop.Token),
            .. replicas.Select(r => ReadAsync(cluster, r, () => Interlocked.Increment(ref reads), failures, stop.Token)),
        ];
        for (int compared = 1; compared <= Comparisons; compared++)
        {
            int wanted = Volatile.Read(ref writes) + CommitsBetweenComparisons;
            await Wait.UntilAsync("the writers", () => Volatile.Read(ref writes) >= wanted, () => Volatile.Read(ref writes));
            await CompareAsync(cluster, replicas);
            if (compared == 3)
            {
                await cluster.DrillAsync("wipe", "replica-1"); // a cold cache in the middle of it
            }
        }

        await TestCluster.UntilAsync(() => Task.FromResult(Volatile.Read(ref reads) > 20 || !failures.IsEmpty), "more than 20 reads");
        await stop.CancelAsync();
        await Task.WhenAll(work);
        Assert.Empty(failures);
        foreach (string name in (string[])["compute", .. replicas])
        {
            Assert.True((await cluster.MetricsAsync(name))["redoubt_cache_evicted"] > 1000, $"hardly a page left the disk of {name}");
        }

        // Much log at once comes in several messages, and PostgreSQL takes a record that is cut for a damaged one.
        await cluster.ExecuteAsync("INSERT INTO queue (pad, sum) SELECT pad, md5(pad) FROM (SELECT repeat(i::text, 50) AS pad FROM generate_series(1, 30000) i) p");
        await CompareAsync(cluster, replicas);
        Assert.All(replicas, r => Assert.DoesNotContain("checksum in record", cluster.LogOf(r), StringComparison.Ordinal));
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task Replicas_come_without_a_primary_follow_the_next_one_and_go()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "5" });
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i FROM generate_series(1, 1000) i");
        await cluster.ExecuteAsync("BEGIN; INSERT INTO t VALUES (0); PREPARE TRANSACTION 'later'");
        await AddAsync("replica-0");

        await cluster.DrillAsync("stop", "compute");
        await AddAsync("replica-1");

        await cluster.DrillAsync("start", "compute");
        await cluster.ExecuteAsync("COMMIT PREPARED 'later'");
        await cluster.ExecuteAsync("CREATE TABLE u AS SELECT * FROM t; DROP TABLE t; ALTER TABLE u RENAME TO t");
        await cluster.ExecuteAsync("CREATE DATABASE other STRATEGY file_copy");
        await TestCluster.UntilAsync(async () => await CountAsync("replica-0") == 1001 && await CountAsync("replica-1") == 1001, "the replicas to follow the new primary");
        var status = await cluster.WaitForAsync("lag to be told", s => s.Phase == "Ready" && s.Processes.Where(p => p.Role == "replica").All(p => p is { LagBytes: 0, LagMs: not null }));
        Assert.Equal(2, status.Endpoints!.Replicas.Count);

        // They are stock standbys.
        await using (var connection = await cluster.ConnectAsync(process: "replica-1"))
        await using (var command = new NpgsqlCommand("SELECT pg_is_in_recovery() AND status = 'streaming' FROM pg_stat_wal_receiver", connection))
        {
            Assert.True((bool)(await command.ExecuteScalarAsync())!);
            command.CommandText = "DELETE FROM t";
            Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteNonQueryAsync())).SqlState);
        }

        await cluster.Supervisor.Replicas.RemoveAsync("replica-0");
        Assert.Equal(["replica-1"], (await cluster.StatusAsync()).Processes.Where(p => p.Role == "replica").Select(p => p.Name));
        await cluster.DownAndUpAsync();
        await TestCluster.UntilAsync(async () => await CountAsync("replica-1") == 1001, "the replica that is left to come back");

        async Task AddAsync(string replica)
        {
            // A new replica waits for what was committed before, but no longer than two seconds.
            long began = Environment.TickCount64;
            await cluster.Supervisor.Replicas.AddAsync();
            if (Environment.TickCount64 - began >= 2_000)
            {
                await TestCluster.UntilAsync(() => cluster.QueryAsync<bool>("SELECT to_regclass('t') IS NOT NULL", process: replica), "the table");
            }

            Assert.Equal(1000, await CountAsync(replica));
        }

        async Task<long> CountAsync(string replica) => await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: replica);
    }

    [Fact]
    public async Task A_replica_misses_no_log_that_came_while_it_took_none_or_while_its_copies_moved()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3, groups: 2, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t (pad text)");
        long rows = 0;
        await CatchUpAsync("the table");
        int postmaster = await ReplicaPidAsync();

        // As a disk that hangs: for longer than a copy may be silent, and for more log than sockets hold.
        int receiver = await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_wal_receiver", process: "replica-0");
        ProcessTree.Pause(receiver);
        await using (var connection = await cluster.ConnectAsync())
        await using (var insert = new NpgsqlCommand("INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 20)", connection))
        {
            for (long began = Environment.TickCount64; rows < 10_000 || Environment.TickCount64 - began < 5_000;)
            {
                rows += await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
                await Task.Delay(rows < 10_000 ? 0 : 20);
            }
        }

        ProcessTree.Resume(receiver);
        await CatchUpAsync("what came meanwhile");

        for (int copy = 0; copy < 3; copy++)
        {
            await Wait.ForAsync("the replacement", cluster.Supervisor.Moves.ReplaceAsync($"storage-{copy}"));
        }

        await CatchUpAsync("log from processes that it was never told of");
        Assert.Equal(postmaster, await ReplicaPidAsync());

        async Task<int> ReplicaPidAsync() => (await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica").PostgresPid!.Value;

        async Task CatchUpAsync(string what)
        {
            await cluster.ExecuteAsync("INSERT INTO t VALUES ('')");
            string end = await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
            await TestCluster.UntilAsync(() => cluster.QueryAsync<bool>($"SELECT pg_last_wal_replay_lsn() >= '{end}'", process: "replica-0"), "the replica to have " + what);
            Assert.Equal(++rows, await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: "replica-0"));
        }
    }

    [Fact]
    public async Task Nobody_but_the_cluster_makes_a_replica_the_primary()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        var error = await Assert.ThrowsAsync<PostgresException>(() => cluster.QueryAsync<bool>("SELECT pg_promote()", process: "replica-0"));
        Assert.Contains("Operation not permitted", error.Message, StringComparison.Ordinal);

        // pg_ctl promote, from a shell in the pod.
        var replica = (await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica");
        await File.WriteAllTextAsync(Path.Combine(replica.DataDir!, "pgdata/promote"), "", TestContext.Current.CancellationToken);
        Assert.True(ProcessTree.Signal(replica.PostgresPid!.Value, UserSignal));
        await TestCluster.UntilAsync(async () => (await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica") is { State: "ready" } now && now.PostgresPid != replica.PostgresPid, "the replica to start anew");
        await cluster.LoggedAsync("replica-0", "redoubt failover");
        Assert.True(await cluster.QueryAsync<bool>("SELECT pg_is_in_recovery()", process: "replica-0"));
        await cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: "replica-0") == 1, "the replica to follow its primary");
    }

    [Fact]
    public async Task Servers_of_one_machine_do_not_share_the_files_of_a_tablespace()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        string place = Path.Combine(Path.GetTempPath(), $"redoubt-place-{Guid.NewGuid():N}");
        await cluster.ExecuteAsync($"COPY (SELECT 1) TO PROGRAM 'mkdir {place}'");
        _ = await cluster.QueryAsync<string>("SELECT pg_wal_replay_pause()::text", process: "replica-0");
        await cluster.ExecuteAsync($"CREATE TABLESPACE place LOCATION '{place}'");
        await cluster.ExecuteAsync("CREATE TABLE t WITH (fillfactor = 10) TABLESPACE place AS SELECT i, 0 AS v FROM generate_series(1, 12000) i");
        Directory.Delete(place); // the replica's machine has none, and nothing is in it here

        // The primary has changed and written pages that the replica has not come to.
        await cluster.ExecuteAsync("UPDATE t SET v = 1");
        await cluster.ExecuteAsync("CHECKPOINT");
        _ = await cluster.QueryAsync<string>("SELECT pg_wal_replay_resume()::text", process: "replica-0");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<bool>("SELECT to_regclass('t') IS NOT NULL", process: "replica-0"), "the replica to have the table");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT sum(v) FROM t", process: "replica-0") == 12000, "the replica to have the changes");
        await cluster.DrillAsync("wipe", "replica-0");
        Assert.Equal(12000, await cluster.QueryAsync<long>("SELECT sum(v) FROM t", process: "replica-0"));
        Assert.Equal(12000, await cluster.QueryAsync<long>("SELECT sum(v) FROM t"));
        await cluster.VerifyAsync();
        await cluster.DrillAsync("kill", "compute");
        Assert.Equal(12000, await cluster.QueryAsync<long>("SELECT sum(v) FROM t"));
        await cluster.ExecuteAsync("DROP TABLE t");
        await cluster.ExecuteAsync("DROP TABLESPACE place");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_tablespace WHERE spcname = 'place'", process: "replica-0") == 0, "the replica to have no such tablespace");
        Assert.DoesNotContain("startup process", cluster.LogOf("replica-0"), StringComparison.Ordinal);
    }

    private static async Task WriteAsync(TestCluster cluster, int client, Action written, CancellationToken stop)
    {
        var random = new Random(client);
        await using var connection = await cluster.ConnectAsync();
        for (int round = 0; !stop.IsCancellationRequested; round++)
        {
            int from = random.Next(1, Accounts), to = random.Next(1, Accounts), amount = random.Next(1, 50), pair = random.Next(Pages / 2) * 2;
            string sql = (round % 40, client) switch
            {
                (0, 0) => $"DROP TABLE passing; CREATE TABLE passing AS SELECT {round} AS life, i FROM generate_series(1, 500) i",
                (20, 1) => "DELETE FROM queue WHERE id < (SELECT max(id) FROM queue) - 2000",
                (30, 1) when round % 200 == 30 => "TRUNCATE queue",
                (_, 1) => "INSERT INTO queue (pad, sum) SELECT pad, md5(pad) FROM (SELECT repeat(md5(random()::text), 8) AS pad FROM generate_series(1, 100)) p",
                _ => $"""
                    UPDATE account SET balance = balance - {amount}, touched = touched + {round % 3}, note = repeat('x', {random.Next(100)}) WHERE id = {Math.Min(from, to)};
                    UPDATE account SET balance = balance + {amount} WHERE id = {Math.Max(from, to)};
                    UPDATE spread SET balance = balance + CASE id % 2 WHEN 0 THEN {amount} ELSE -{amount} END WHERE id IN ({pair}, {pair + 1})
                    """,
            };
            await using var command = new NpgsqlCommand($"BEGIN; LOCK TABLE gate IN ROW SHARE MODE; {sql}; {(round % 17 == 0 && client != 0 ? "ROLLBACK" : "COMMIT")}", connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            written();
        }
    }

    private static async Task VacuumAsync(TestCluster cluster, CancellationToken stop)
    {
        await using var connection = await cluster.ConnectAsync();
        while (!stop.IsCancellationRequested)
        {
            await using var command = new NpgsqlCommand("VACUUM (TRUNCATE, INDEX_CLEANUP on) account, queue", connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            await Task.Delay(200, CancellationToken.None);
        }
    }

    /// <summary>Reads until stopped; only that a query had to give way to the replay, or that the replica was wiped, is no failure.</summary>
    private static async Task ReadAsync(TestCluster cluster, string replica, Action read, ConcurrentQueue<string> failures, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using var connection = await cluster.ConnectAsync(process: replica);
                await using var command = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ", connection);
                await command.ExecuteNonQueryAsync(CancellationToken.None);
                for (int i = 0; i < 3; i++)
                {
                    command.CommandText = $"SET enable_seqscan = {(i % 2 == 0 ? "on" : "off")}; {Invariants}";
                    if (await command.ExecuteScalarAsync(CancellationToken.None) is string { Length: > 0 } wrong)
                    {
                        failures.Enqueue($"{replica}: {wrong}");
                    }

                    read();
                }

                command.CommandText = "COMMIT; SELECT bt_index_check(c, true) FROM unnest(ARRAY['account_pkey', 'account_touched', 'queue_pkey', 'queue_sum']::regclass[]) c";
                await command.ExecuteNonQueryAsync(CancellationToken.None);
            }
            catch (PostgresException e) when (e.SqlState is "40001" or "40P01" or "57P01" or "57P02" or "57P03" || e.MessageText.Contains("conflict with recovery", StringComparison.Ordinal))
            {
                // as on any hot standby
            }
            catch (PostgresException e)
            {
                failures.Enqueue($"{replica}: {e.SqlState} {e.MessageText}");
            }
            catch (NpgsqlException)
            {
                // wiped
            }
        }
    }

    /// <summary>Holds all writers back and compares the replicas' contents with the primary's at the same LSN.</summary>
    private static async Task CompareAsync(TestCluster cluster, string[] replicas)
    {
        await using var connection = await cluster.ConnectAsync();
        await using var command = new NpgsqlCommand("BEGIN; LOCK TABLE gate IN EXCLUSIVE MODE", connection);
        await command.ExecuteNonQueryAsync();
        command.CommandText = Digest;
        string expected = (string)(await command.ExecuteScalarAsync())!;
        command.CommandText = "SELECT pg_current_wal_flush_lsn()::text";
        string lsn = (string)(await command.ExecuteScalarAsync())!;
        foreach (string replica in replicas)
        {
            string? found = null;
            await TestCluster.UntilAsync(
                async () =>
                {
                    try
                    {
                        if (await cluster.QueryAsync<bool>($"SELECT pg_last_wal_replay_lsn() >= '{lsn}'", process: replica))
                        {
                            found = await cluster.QueryAsync<string>(Digest, process: replica);
                        }
                    }
                    catch (PostgresException e) when (e.SqlState is "40001" or "57P01" or "57P03")
                    {
                        // again
                    }

                    return found is not null;
                },
                $"{replica} to replay {lsn}");
            Assert.Equal(expected, found);
        }

        command.CommandText = "COMMIT";
        await command.ExecuteNonQueryAsync();
    }
}
