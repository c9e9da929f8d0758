using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests;

/// <summary>PostgreSQL's flush of its log is the quorum: while no write quorum answers nothing is acknowledged, shown, decoded or sent, whatever people do to the
/// sessions that wait; and what was, is there after the compute is killed.</summary>
public sealed class QuorumFlushTests
{
    /// <summary>It must not end a statement before its flush, also on a busy machine.</summary>
    private const int StatementTimeoutMs = 4000;

    private static readonly string[] Statements =
    [
        "INSERT INTO t VALUES ({0})",
        "BEGIN; INSERT INTO t VALUES ({0}); PREPARE TRANSACTION 'p{0}'",
        "COMMIT PREPARED 'ready{0}'",
        "CREATE TABLE made_{0} ()",
        "SET synchronous_commit = off; INSERT INTO t VALUES ({0}); SET synchronous_commit = on; INSERT INTO t VALUES (1000 + {0})",
    ];

    [Fact]
    public async Task What_waits_for_a_quorum_is_neither_told_nor_shown_nor_sent_whatever_is_done_to_it()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: TestCluster.WithLongLease, parameters: new Dictionary<string, string>
        {
            ["wal_level"] = "logical", ["max_prepared_transactions"] = "20", ["autovacuum"] = "off",
        });
        await cluster.ExecuteAsync("CREATE TABLE t (i int PRIMARY KEY); CREATE PUBLICATION everything FOR ALL TABLES");
        int number = 0;
        foreach (string how in new[] { "cancel", "terminate", "statement_timeout", "Ctrl-C", "client gone", "immediate stop", "fast stop", "kill" })
        {
            await RoundAsync(cluster, how, number);
            number += Statements.Length;
        }
    }

    [Fact]
    public async Task A_fresh_cluster_has_no_standby_slot_or_reserved_name_and_ending_all_others_ends_nobody_else()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        Assert.Equal(0L, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication"));
        Assert.Equal(0L, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_replication_slots"));
        Assert.Equal(string.Empty, await cluster.QueryAsync<string>("SHOW synchronous_standby_names"));

        ulong epoch = (await cluster.StatusAsync()).Epoch;
        await using var mine = await cluster.ConnectAsync();
        await using var other = await cluster.ConnectAsync();
        await new NpgsqlCommand("CREATE TABLE t (i int); SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()", mine).ExecuteNonQueryAsync();
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => new NpgsqlCommand("SELECT 1", other).ExecuteNonQueryAsync());
        await new NpgsqlCommand("INSERT INTO t VALUES (1)", mine).ExecuteNonQueryAsync();
        Assert.Equal(epoch, (await cluster.StatusAsync()).Epoch);
    }

    [Fact]
    public async Task A_record_that_any_role_can_write_disturbs_nobody_however_long_it_is()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await cluster.ExecuteAsync("CREATE ROLE anybody LOGIN; CREATE TABLE t (i int)");
        ulong epoch = (await cluster.StatusAsync()).Epoch;
        await using (var anybody = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(cluster.ConnectionString()) { Username = "anybody" }.ConnectionString))
        {
            await anybody.OpenAsync();
            await using var large = new NpgsqlCommand("SELECT pg_logical_emit_message(true, 'x', repeat('x', 100 * 1024 * 1024))", anybody);
            var message = large.ExecuteNonQueryAsync();
            await cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
            await Wait.ForAsync("the long record", message);
        }

        Assert.Equal(epoch, (await cluster.StatusAsync()).Epoch);
        await cluster.DrillAsync("kill", "compute");
        Assert.Equal(1L, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    /// <summary>Under pgshim, <c>cp</c> would fail at WAL from before the start that storage has trimmed.</summary>
    [Theory]
    [InlineData("rm -f pg_wal/0*")]
    [InlineData("for f in pg_wal/0*; do env -u LD_PRELOAD cp $f pg_wal/copy && mv pg_wal/copy $f; done")]
    public async Task Who_removes_or_replaces_the_log_loses_nothing_that_was_acknowledged(string command)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await cluster.ExecuteAsync($"COPY (SELECT 1) TO PROGRAM '{command}'");
        var acknowledged = new List<int>();
        for (int i = 1; i <= 20; i++)
        {
            try
            {
                await cluster.ExecuteAsync($"INSERT INTO t VALUES ({i})");
                acknowledged.Add(i);
            }
            catch (NpgsqlException)
            {
                // Its server is started anew; nobody was told that this one is there.
            }
        }

        await cluster.DrillAsync("kill", "compute");
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except(await cluster.QueryAsync<int[]>("SELECT array_agg(i) FROM t")));
    }

    [Fact]
    public async Task Nobody_turns_the_flush_off()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        const string LoadedAt = "SELECT pg_conf_load_time()::text";
        string before = await cluster.QueryAsync<string>(LoadedAt);
        await cluster.ExecuteAsync("COPY (SELECT 'fsync = off' UNION ALL SELECT 'wal_sync_method = open_datasync') TO PROGRAM 'cat >> postgresql.conf'");
        await cluster.ExecuteAsync("SELECT pg_reload_conf()");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<string>(LoadedAt) != before, "the configuration to be read");
        Assert.Equal("on fdatasync", await cluster.QueryAsync<string>("SELECT current_setting('fsync') || ' ' || current_setting('wal_sync_method')"));
    }

    [Fact]
    public async Task Nobody_else_starts_the_server_again()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        var compute = (await cluster.StatusAsync()).Processes.Single(p => p.Role == "primary");
        await cluster.DrillAsync("stop", "compute");
        string[] command = [.. OsAccount.ForPostgres().Prefix(), Path.Combine(await PostgresBinaries.EnsureAsync(17), "postgres"), "-D", Path.Combine(compute.DataDir!, "pgdata")];
        var start = new ProcessStartInfo(command[0], command.Skip(1)) { RedirectStandardError = true };
        using var server = Process.Start(start)!;
        Assert.Contains("redoubt_alone_starts_this_server", await server.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken), StringComparison.Ordinal);
        await server.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.NotEqual(0, server.ExitCode);
        await cluster.DrillAsync("start", "compute");
        await cluster.ExecuteAsync("SELECT 1");
    }

    [Fact, Full]
    public async Task An_isolated_primary_stops_answering_and_says_why()
    {
        const int leaseSeconds = 6;
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: spec => spec with { LeaseMs = leaseSeconds * 1000 });
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        await using var reader = await Commands.OpenAsync((await cluster.StatusAsync()).Endpoints!.Primary!);
        await using var read = new NpgsqlCommand("SELECT count(*) FROM t", reader);
        Assert.Equal(1L, await read.ExecuteScalarAsync());

        var clock = Stopwatch.StartNew();
        await cluster.DrillAsync("partition", "compute");
        TimeSpan cut = clock.Elapsed, lastAnswered = cut;
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => Wait.UntilAsync("the session to be cut", async () =>
        {
            var sent = clock.Elapsed;
            await read.ExecuteScalarAsync();
            lastAnswered = sent;
            return false;
        }));

        // The lease counts from the last confirmation, which may be a moment old when the cut comes. Load only delays the first figure,
        // and only shortens the second.
        Assert.InRange(clock.Elapsed.TotalSeconds, leaseSeconds / 2.0, double.MaxValue);
        Assert.InRange((lastAnswered - cut).TotalSeconds, 0, 2 * leaseSeconds);
        // pgshim may cut the session a moment before the agent sees the same.
        await TestCluster.UntilAsync(() => Task.FromResult(cluster.LogOf("compute").Contains("have confirmed epoch", StringComparison.Ordinal)), "the agent to say why");

        await cluster.DrillAsync("heal", "compute");
        Assert.Equal(1L, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    private static async Task RoundAsync(TestCluster cluster, string how, int number)
    {
        await using var looker = await cluster.ConnectAsync();
        await using var look = new NpgsqlCommand($"SELECT count(*) FROM t WHERE i >= {number} AND i < 1000 OR i >= {1000 + number} AND i < 10000", looker);
        await using var waiting = new NpgsqlCommand("SELECT count(*) FROM pg_stat_activity WHERE wait_event IN ('WalSync', 'WALWrite', 'WALSync')", looker);
        await look.ExecuteScalarAsync();
        await waiting.ExecuteScalarAsync();
        using var consumers = new CancellationTokenSource();
        ulong sent = 0;
        var decoded = new ConcurrentQueue<int>();
        var physical = FollowAsync(cluster, lsn => sent = Math.Max(sent, lsn), consumers.Token);
        var logical = DecodeAsync(cluster, $"s{number}", decoded, consumers.Token);

        // Both must follow before anything is written. A logical slot is not created while a transaction is prepared.
        await TestCluster.UntilAsync(
            async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')") == 2, $"{how}: both consumers to start");
        for (int i = 0; i < Statements.Length; i++)
        {
            await cluster.ExecuteAsync($"BEGIN; INSERT INTO t VALUES ({10_000 + number + i}); PREPARE TRANSACTION 'ready{number + i}'");
        }

        // Warm what the waiters touch, so that none of them waits for a page instead.
        var sessions = new List<NpgsqlConnection>();
        for (int i = 0; i < Statements.Length; i++)
        {
            var session = await cluster.ConnectAsync();
            sessions.Add(session);
            await new NpgsqlCommand($"INSERT INTO t VALUES ({20_000 + number + i}); CREATE TABLE warm_{number + i} ()", session).ExecuteNonQueryAsync();
            if (how == "statement_timeout")
            {
                await new NpgsqlCommand($"SET statement_timeout = {StatementTimeoutMs}", session).ExecuteNonQueryAsync();
            }
        }

        await TestCluster.UntilAsync(
            () => Task.FromResult(Volatile.Read(ref sent) != 0 && decoded.Contains(20_000 + number + Statements.Length - 1)), $"{how}: both consumers to get what is durable");
        string[] copies = ["storage-0", "storage-2"];
        foreach (string copy in copies)
        {
            await cluster.DrillAsync("stop", copy);
        }

        var clients = new List<Process>();
        var waiters = sessions.Select((s, i) =>
        {
            string sql = string.Format(System.Globalization.CultureInfo.InvariantCulture, Statements[i], number + i);
            if (how is not ("Ctrl-C" or "client gone"))
            {
                return Task.Run(() => new NpgsqlCommand(sql, s).ExecuteNonQueryAsync());
            }

            var psql = Process.Start(PostgresBinaries.RequireClient("psql"), ["-X", "-q", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", $"{s.Port}", "-U", "postgres", "-c", sql, "postgres"]);
            clients.Add(psql);
            return Task.Run(async () =>
            {
                await psql.WaitForExitAsync();
                return psql.ExitCode == 0 ? 1 : throw new NpgsqlException($"psql ended with status {psql.ExitCode}");
            });
        }).ToArray();
        await TestCluster.UntilAsync(async () => (long)(await waiting.ExecuteScalarAsync())! >= 3, $"{how}: sessions to wait for the quorum");
        switch (how)
        {
            case "cancel" or "terminate":
                string end = how == "cancel" ? "pg_cancel_backend" : "pg_terminate_backend";
                await new NpgsqlCommand($"SELECT {end}(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type = 'client backend'", looker).ExecuteNonQueryAsync();
                break;
            case "Ctrl-C":
                clients.ForEach(c => Process.Start("kill", ["-INT", $"{c.Id}"]).WaitForExit());
                break;
            case "client gone":
                clients.ForEach(c => c.Kill());
                break;
            case "immediate stop":
                int postmaster = (await cluster.StatusAsync()).Processes[0].PostgresPid!.Value;
                Process.Start("kill", ["-QUIT", $"{postmaster}"]).WaitForExit();
                await TestCluster.UntilAsync(() => Task.FromResult(!Directory.Exists($"/proc/{postmaster}")), "the immediate stop");
                break;
        }

        // Long enough for a wait that can be ended to have ended.
        await Task.Delay(1000 + (how == "statement_timeout" ? StatementTimeoutMs : 0));
        Assert.All(waiters, w => Assert.False(w.IsCompletedSuccessfully, $"{how}: a commit was acknowledged without a quorum"));
        if (how != "immediate stop")
        {
            Assert.Equal(0L, await look.ExecuteScalarAsync());
        }

        if (how == "fast stop")
        {
            await cluster.DrillAsync("stop", "compute");
            await cluster.DrillAsync("start", "compute");
        }
        else
        {
            await cluster.DrillAsync("kill", "compute");
        }

        foreach (string copy in copies)
        {
            await cluster.DrillAsync("start", copy);
        }

        await consumers.CancelAsync();
        await physical;
        await logical;
        Assert.All(waiters, w => Assert.False(w.IsCompletedSuccessfully, $"{how}: a commit was acknowledged without a quorum"));
        await cluster.WaitForAsync("the cluster to be ready", s => s.Phase == "Ready");

        // What was acknowledged, decoded or sent is there.
        await using var after = await cluster.ConnectAsync();
        Assert.Equal((long)Statements.Length, await new NpgsqlCommand($"SELECT count(*) FROM t WHERE i >= {20_000 + number} AND i < {20_000 + number + Statements.Length}", after).ExecuteScalarAsync());
        foreach (int i in decoded)
        {
            Assert.True((bool)(await new NpgsqlCommand($"SELECT exists (SELECT FROM t WHERE i = {i})", after).ExecuteScalarAsync())!, $"{how}: {i} was decoded and is gone");
        }

        Assert.True((bool)(await new NpgsqlCommand($"SELECT pg_current_wal_insert_lsn() >= '{new NpgsqlLogSequenceNumber(sent)}'", after).ExecuteScalarAsync())!, $"{how}: log was sent that is gone");
        sessions.ForEach(s => s.Dispose());
        clients.ForEach(c => c.Dispose());
        foreach (string left in await NamesAsync(after, "SELECT gid FROM pg_prepared_xacts"))
        {
            await new NpgsqlCommand($"ROLLBACK PREPARED '{left}'", after).ExecuteNonQueryAsync();
        }
    }

    private static async Task FollowAsync(TestCluster cluster, Action<ulong> sent, CancellationToken stop)
    {
        try
        {
            await using var connection = new PhysicalReplicationConnection(cluster.ConnectionString());
            await connection.Open(stop);
            var system = await connection.IdentifySystem(stop);
            await foreach (var message in connection.StartReplication(system.XLogPos, stop))
            {
                sent((ulong)message.WalStart + (ulong)message.Data.Length);
                await message.Data.CopyToAsync(Stream.Null, stop);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or NpgsqlException or IOException)
        {
            // The compute was killed, or the round is over.
        }
    }

    private static async Task DecodeAsync(TestCluster cluster, string slotName, ConcurrentQueue<int> decoded, CancellationToken stop)
    {
        try
        {
            await using var connection = new LogicalReplicationConnection(cluster.ConnectionString());
            await connection.Open(stop);
            var slot = await connection.CreatePgOutputReplicationSlot(slotName, temporarySlot: true, cancellationToken: stop);
            await foreach (var message in connection.StartReplication(slot, new PgOutputReplicationOptions("everything", PgOutputProtocolVersion.V1), stop))
            {
                if (message is InsertMessage insert)
                {
                    await foreach (var value in insert.NewRow)
                    {
                        decoded.Enqueue(int.Parse(await value.Get<string>(stop), System.Globalization.CultureInfo.InvariantCulture));
                    }
                }

                connection.SetReplicationStatus(message.WalEnd);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or NpgsqlException or IOException)
        {
            // As above.
        }
    }

    private static async Task<List<string>> NamesAsync(NpgsqlConnection connection, string sql)
    {
        var names = new List<string>();
        await using var command = new NpgsqlCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync();
        while (await reader.ReadAsync())
        {
            names.Add(reader.GetString(0));
        }

        return names;
    }
}
