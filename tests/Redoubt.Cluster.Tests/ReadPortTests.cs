using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>Reads on replicas as applications make them: by one port, by several hosts in one connection string, and of what was written a moment before.</summary>
public sealed class ReadPortTests
{
    private const int Writes = 60;

    /// <summary>Storage hears what is durable this long after a commit at the latest, when nobody follows its log.</summary>
    private const double HeartbeatMs = 20;

    /// <summary>As docs/operating/connect.md has it.</summary>
    private const string WaitFunction = """
        CREATE FUNCTION replayed(token pg_lsn, timeout interval DEFAULT '5 s') RETURNS boolean LANGUAGE plpgsql AS $$
        BEGIN
            WHILE pg_last_wal_replay_lsn() < token AND clock_timestamp() < statement_timestamp() + timeout LOOP
                PERFORM pg_sleep(0.001);
            END LOOP;
            RETURN coalesce(pg_last_wal_replay_lsn() >= token, true);
        END $$
        """;

    [Theory]
    [Exclusive]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_commit_shows_on_a_replica_without_waiting_for_a_heartbeat_and_a_client_finds_a_new_primary_at_once(int version)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, postgres: version, replicas: 1);
        var endpoints = (await cluster.StatusAsync()).Endpoints!;
        string reads = At(endpoints.Ro!);
        await cluster.ExecuteAsync($"CREATE TABLE t (i int); {WaitFunction}");
        await TestCluster.UntilAsync(() => AskAsync<bool>(reads, "SELECT to_regproc('replayed') IS NOT NULL"), "the function on the replica");

        // Other work on the machine delays some series of commits. A wait for the heartbeat would delay every one.
        await Wait.ForAsync(
            $"a series whose median lag is below {HeartbeatMs * 0.75} ms", () => WriteAndReadAsync(At(endpoints.Rw!), reads),
            lag => lag < HeartbeatMs * 0.75, patience: TimeSpan.FromSeconds(20));

        await using var both = BothHosts(reads, At(endpoints.Rw!));
        Assert.False(await InRecoveryAsync(both, TargetSessionAttributes.ReadWrite));
        await FailOverAsync(cluster, both, patience: TimeSpan.FromSeconds(5));
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Reads_are_spread_over_replicas_that_show_what_was_just_written_through_a_failover(int version)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, postgres: version, replicas: 2);
        var endpoints = (await cluster.StatusAsync()).Endpoints!;
        string reads = At(endpoints.Ro!), writes = At(endpoints.Rw!);
        await cluster.ExecuteAsync($"CREATE TABLE t (i int); {WaitFunction}");
        foreach (string replica in endpoints.Replicas)
        {
            await TestCluster.UntilAsync(() => AskAsync<bool>(At(replica), "SELECT to_regproc('replayed') IS NOT NULL"), "the function on each replica");
        }

        // The port leaves out a replica that is behind, or slow to say that it is not.
        await Wait.UntilAsync("six sessions to reach both replicas", async () => (await PortsAsync(reads, 6)).Distinct().Count() == 2);

        _ = await WriteAndReadAsync(writes, reads);

        // A statement is cancelled where it runs, though the request for that is a connection of its own.
        await using (var connection = await OpenAsync(reads))
        await using (var command = new NpgsqlCommand("SELECT pg_sleep(60)", connection))
        {
            var sleeping = command.ExecuteNonQueryAsync();
            await TestCluster.UntilAsync(async () => await AskAsync<long>(reads, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query = 'SELECT pg_sleep(60)'") == 1, "the statement to run");
            command.Cancel();
            var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleeping);
            Assert.Equal("57014", Assert.IsType<PostgresException>(cancelled.InnerException).SqlState);
        }

        // An application that goes on with what it has while the primary changes.
        await using (var both = BothHosts(reads, writes))
        {
            Assert.False(await InRecoveryAsync(both, TargetSessionAttributes.ReadWrite));
            Assert.True(await InRecoveryAsync(both, TargetSessionAttributes.PreferStandby));
            Assert.Equal("f", await PsqlAsync(reads, writes, "read-write"));
            Assert.Equal("t", await PsqlAsync(reads, writes, "prefer-standby"));
            await FailOverAsync(cluster, both);
            Assert.Equal("f", await PsqlAsync(reads, writes, "read-write"));
            await TestCluster.UntilAsync(async () => await InRecoveryAsync(both, TargetSessionAttributes.PreferStandby) == true, "a replica to answer again");
            Assert.Equal("t", await PsqlAsync(reads, writes, "prefer-standby"));
        }

        _ = await WriteAndReadAsync(writes, reads);
        foreach (var replica in (await cluster.StatusAsync()).Processes.Where(p => p.Role == "replica"))
        {
            await cluster.Supervisor.Replicas.RemoveAsync(replica.Name);
        }

        string refusal = "";
        await TestCluster.UntilAsync(async () => (refusal = await RefusalAsync(reads)).Length > 0, "the port for reads to have nobody");
        Assert.Contains("replica add", refusal, StringComparison.Ordinal);
        Assert.Equal("f", await PsqlAsync(reads, writes, "prefer-standby"));
        await cluster.DownAndUpAsync();
        Assert.Equal(endpoints.Ro, (await cluster.StatusAsync()).Endpoints!.Ro);
    }

    [Fact, Quick]
    public async Task A_statement_can_be_cancelled_on_a_replica_that_takes_no_new_sessions()
    {
        using var replica = new TcpListener(IPAddress.Loopback, FreePorts.Take(1)[0]);
        replica.Start();
        int[] fresh = [((IPEndPoint)replica.LocalEndpoint).Port];
        await using var port = new ReadPort(0, () => Task.FromResult(Volatile.Read(ref fresh)));
        var deadline = Wait.Token();
        byte[] startup = [0, 0, 0, 9, 0, 3, 0, 0, 0], cancel = [0, 0, 0, 16, 4, 210, 22, 46, 0, 0, 0, 1, 0, 0, 0, 2];
        using var client = await SendAsync(startup);
        using var session = await ReceiveAsync(startup);

        // The port remembers for a moment who was fresh.
        Volatile.Write(ref fresh, []);
        await TestCluster.UntilAsync(
            async () =>
            {
                using var late = await SendAsync(startup);
                await TestCluster.UntilAsync(() => Task.FromResult(late.Available > 0 || replica.Pending()), "the port to decide");
                using var served = late.Available > 0 ? null : await ReceiveAsync(startup);
                return served is null;
            },
            "a refusal");
        using var canceller = await SendAsync(cancel);
        using var request = await ReceiveAsync(cancel);

        async Task<TcpClient> SendAsync(byte[] message)
        {
            var sender = new TcpClient();
            await sender.ConnectAsync(IPAddress.Loopback, port.Port, deadline);
            await sender.GetStream().WriteAsync(message, deadline);
            return sender;
        }

        async Task<TcpClient> ReceiveAsync(byte[] expected)
        {
            var accepted = await replica.AcceptTcpClientAsync(deadline);
            byte[] message = new byte[expected.Length];
            await accepted.GetStream().ReadExactlyAsync(message, deadline);
            Assert.Equal(expected, message);
            return accepted;
        }
    }

    private static NpgsqlMultiHostDataSource BothHosts(string reads, string writes) => new NpgsqlDataSourceBuilder(
        new NpgsqlConnectionStringBuilder(writes) { Host = $"127.0.0.1:{PortOf(reads)},127.0.0.1:{PortOf(writes)}", Pooling = true, HostRecheckSeconds = 1 }.ConnectionString).BuildMultiHost();

    /// <summary>Fails over while an application keeps asking for the primary.</summary>
    /// <remarks>The patience is for the time from the failover's end until it finds the new one.</remarks>
    private static async Task FailOverAsync(TestCluster cluster, NpgsqlMultiHostDataSource both, TimeSpan? patience = null)
    {
        var failover = cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        while (!failover.IsCompleted)
        {
            _ = await InRecoveryAsync(both, TargetSessionAttributes.ReadWrite);
            await Task.Delay(10);
        }

        await failover;
        await Wait.UntilAsync(
            "the application to find the new primary",
            async () => await InRecoveryAsync(both, TargetSessionAttributes.ReadWrite) == false, patience: patience);
    }

    /// <summary>Writes rows, each a transaction, and reads each from a replica as soon as that has it.</summary>
    /// <returns>How long that took after the commit, ms: half took no longer.</returns>
    private static async Task<double> WriteAndReadAsync(string writes, string reads)
    {
        await using var primary = await OpenAsync(writes);
        await using var replica = await OpenAsync(reads);
        await using var insert = new NpgsqlCommand("INSERT INTO t SELECT count(*) + 1 FROM t", primary);
        await using var token = new NpgsqlCommand("SELECT pg_current_wal_flush_lsn()::text", primary);
        var ms = new List<double>();
        for (int i = 0; i < Writes; i++)
        {
            await insert.ExecuteNonQueryAsync();
            long committed = Stopwatch.GetTimestamp();
            string lsn = (string)(await token.ExecuteScalarAsync())!;
            await using var wait = new NpgsqlCommand($"SELECT replayed('{lsn}', '60 s')", replica);
            Assert.True((bool)(await wait.ExecuteScalarAsync())!);
            ms.Add(Stopwatch.GetElapsedTime(committed).TotalMilliseconds);
            await using var last = new NpgsqlCommand("SELECT max(i) = count(*) FROM t", replica);
            Assert.True((bool)(await last.ExecuteScalarAsync())!);
        }

        // The next connection may go to another replica, which has to be waited for too.
        long written = await AskAsync<long>(writes, "SELECT count(*) FROM t");
        await using var next = await OpenAsync(reads);
        await using var read = new NpgsqlCommand($"SELECT replayed('{await token.ExecuteScalarAsync()}', '60 s')", next);
        Assert.True((bool)(await read.ExecuteScalarAsync())!);
        read.CommandText = "SELECT count(*) FROM t";
        Assert.Equal(written, await read.ExecuteScalarAsync());
        return ms.Order().ElementAt(Writes / 2);
    }

    /// <summary>Whether a replica answers; null: nobody did.</summary>
    private static async Task<bool?> InRecoveryAsync(NpgsqlMultiHostDataSource hosts, TargetSessionAttributes wanted)
    {
        try
        {
            await using var connection = await hosts.OpenConnectionAsync(wanted);
            await using var command = new NpgsqlCommand("SELECT pg_is_in_recovery()", connection);
            return (bool)(await command.ExecuteScalarAsync())!;
        }
        catch (NpgsqlException)
        {
            return null;
        }
    }

    /// <summary>Whether a replica answers libpq, t or f, with the connection string of docs/operating/connect.md.</summary>
    private static async Task<string> PsqlAsync(string reads, string writes, string wanted)
    {
        string hosts = $"postgresql://postgres@127.0.0.1:{PortOf(reads)},127.0.0.1:{PortOf(writes)}/postgres?target_session_attrs={wanted}";
        var run = await Tool.RunAsync(PostgresBinaries.RequireClient("psql"), ["-XAtc", "SELECT pg_is_in_recovery()", hosts]);
        return run.ExitCode == 0 ? run.Output.Trim() : run.Error;
    }

    private static async Task<string> RefusalAsync(string reads)
    {
        try
        {
            await using var connection = new NpgsqlConnection(reads);
            await connection.OpenAsync();
            return "";
        }
        catch (PostgresException e) when (e.SqlState == "57P03")
        {
            return e.MessageText;
        }
    }

    /// <summary>Which servers answer, one connection after the other.</summary>
    private static async Task<int[]> PortsAsync(string reads, int count)
    {
        int[] ports = new int[count];
        for (int i = 0; i < count; i++)
        {
            ports[i] = await AskAsync<int>(reads, "SELECT inet_server_port()");
        }

        return ports;
    }

    private static async Task<T> AskAsync<T>(string connectionString, string sql)
    {
        await using var connection = await OpenAsync(connectionString);
        await using var command = new NpgsqlCommand(sql, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Waits while the read port knows of no replica that is current.</summary>
    private static async Task<NpgsqlConnection> OpenAsync(string connectionString)
    {
        var connection = new NpgsqlConnection(connectionString);
        await Wait.UntilAsync("a server to take the session", async () =>
        {
            try
            {
                await connection.OpenAsync();
                return true;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.CannotConnectNow)
            {
                return false;
            }
        });
        return connection;
    }

    private static int PortOf(string connectionString) => new NpgsqlConnectionStringBuilder(connectionString).Port;

    private static string At(string uri) =>
        new NpgsqlConnectionStringBuilder { Host = "127.0.0.1", Port = new Uri(uri).Port, Username = "postgres", Database = "postgres", Pooling = false, Timeout = 600, CancellationTimeout = 600_000 }.ConnectionString;
}
