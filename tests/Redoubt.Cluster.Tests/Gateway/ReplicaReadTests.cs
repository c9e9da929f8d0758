using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Cluster.Tests.Gateway.ReadsCluster;
using static Redoubt.Cluster.Tests.Gateway.WireClient;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>A client cannot tell a read on a replica from one on the primary, unless it asks.</summary>
[Full]
public sealed class ReplicaReadTests
{
    private const string Schema = """
        create table t (n int); insert into t values (0); create unlogged table u as select 7 n; create sequence s; select nextval('s');
        create function locks() returns bool stable language plpgsql as 'begin return pg_try_advisory_xact_lock(1); end';
        create function hides() returns bool stable language plpgsql
            as 'begin return pg_try_advisory_xact_lock(1); exception when others then return null; end';
        create function peeks() returns int stable language plpgsql
            as 'begin return (select n from u); exception when others then return -1; end';
        create function inlined() returns bool stable language sql as 'select pg_current_xact_id() is not null';
        create function bumps() returns int language sql as 'update t set n = n + 1 returning n';
        create function counts() returns int language plpgsql as 'begin return (select count(*) from t); end';
        create function aside() returns bigint stable parallel safe language plpgsql as 'begin return (select last_value from s); end';
        create view last as select last_value from s
        """;

    private const string Read = $"select n, {Where} from t";
    private const string Snapshot = "isolation level repeatable read";

    [Theory]
    [InlineData(17, 2)]
    [InlineData(18, null)]
    public async Task Reads_are_never_stale_and_answer_as_on_the_primary(int postgres, int? pool)
    {
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.ReadOnly, pool, postgres: postgres);
        await reads.Cluster.ExecuteAsync(Schema);
        using WireClient client = await ConnectAsync(reads.Ports[1]), other = await ConnectAsync(reads.Ports[0]);
        await ReadOnlyRoutesOnlyReadOnlyTransactionsAsync(reads, client);
        await reads.SetAsync(GatewayReads.Auto, pool);
        await EveryStatementSeesEarlierCommitsAsync(client, other);
        await WhatOnlyThePrimaryCanAnswerIsLeftToItAsync(client, other);
        await StateFollowsTheSessionAsync(reads, client);
        await AnImportReadsOnThePrimaryAndWaitsForNoPoolAsync(reads);
        await TransactionsMoveToThePrimaryAsync(client, other);
        await OneSnapshotNeverDependsOnAReplicaAsync(client, other);
        await CancelsAndTimeoutsEndAReadAsync(reads, client);
        await AReplicaThatIsBehindCostsNoErrorAsync(reads, client, other);
        await ALockThatOnlyTheReplicaStillHasDelaysNoReadAsync(reads, client, other);
        Assert.True(await reads.ReportAsync() is { Replicas: ["replica-0"], OnReplicas: > 0, OnPrimary: > 0 });
    }

    [Fact]
    public async Task A_lost_or_removed_replica_costs_no_error_and_a_cut_off_primary_gives_no_floor()
    {
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.Auto, pool: null);
        var cluster = reads.Cluster;
        await cluster.ExecuteAsync(Schema);
        using WireClient a = await ConnectAsync(reads.Ports[1]), b = await ConnectAsync(reads.Ports[1]),
            c = await ConnectAsync(reads.Ports[0]);
        await ExpectAsync(a, "0 on I", Read);
        await AParallelWorkerAndAConflictAreHandledTooAsync(reads);
        await cluster.DrillAsync("partition", "compute");
        Assert.Equal("0 off I", await a.AskAsync(Read));
        await cluster.DrillAsync("heal", "compute");
        await reads.RoutingAsync();

        await BeginAsync(a);
        Assert.Equal("0 T", await b.AskAsync($"begin {Snapshot} read only; select n from t"));
        await cluster.ExecuteAsync("update t set n = 1");
        await c.SendAsync(Query("begin read only; select 1 from pg_sleep(2); commit"));
        await SleepingAsync(cluster);
        await cluster.DrillAsync("kill", "replica-0");
        Assert.Equal("1 T,I", $"{await a.AskAsync("select 1")},{await a.AskAsync("commit")}");
        Assert.Equal("0 T,I", $"{await b.AskAsync("select n from t")},{await b.AskAsync("commit")}");
        Assert.Equal("1 I", await c.ReadAsync());
        await cluster.ExecuteAsync("update t set n = 0");

        // A replica that has no reads keeps nothing awake, and the next read wakes the primary.
        await reads.RoutingAsync();
        await cluster.SleepAsync();
        Assert.Equal("0 I", await a.AskAsync("select n from t"));

        string lsn = await cluster.QueryAsync<string>("select pg_current_wal_flush_lsn()::text");
        string past = (await cluster.Supervisor.Replicas.AddAsync(lsn)).Split(' ')[0];
        await BeginAsync(a, "select n from t");
        await cluster.ExecuteAsync("update t set n = 1");
        await cluster.Supervisor.Replicas.RemoveAsync("replica-0");
        Assert.Equal("1 off T", await a.AskAsync(Read));
        Assert.Equal("I", await a.AskAsync("commit"));
        await cluster.WaitForAsync("the past", s => s.Processes.Any(p => p.Name == past && p.State == ProcessStates.Ready));
        await Wait.UntilAsync("no replica to take reads", async () => await reads.ReportAsync() is { Replicas: [] });
        Assert.Equal("1 off I", await a.AskAsync(Read));
    }

    [Fact]
    [Exclusive]
    public async Task A_commit_is_not_read_on_a_replica_before_the_primary_shows_it()
    {
        const string Flushes = "select exists (select from pg_stat_activity where query like 'update%' and wait_event ilike 'wal%')";
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.Auto, pool: null);
        var cluster = reads.Cluster;
        await cluster.ExecuteAsync(Schema);
        using WireClient reader = await ConnectAsync(reads.Ports[1]), writer = await ConnectAsync(reads.Ports[0]);
        string pid = (await writer.AskAsync("set redoubt.show_os_pids = on; select pg_backend_pid()"))[..^2];
        await cluster.DrillAsync("slow", "storage-0", amount: 1_000);
        await writer.SendAsync(Query("update t set n = 1"));
        await Wait.UntilAsync("the flush", () => cluster.QueryAsync<bool>(Flushes));
        await SignalAsync("STOP");
        try
        {
            await cluster.DrillAsync("heal", "storage-0");
            await Wait.UntilAsync("the replay", () => cluster.QueryAsync<bool>("select n = 1 from t", process: "replica-0"));
            await Wait.UntilAsync("the replica's link", async () => await reads.ReportAsync() is { Replicas: [_] });
            for (int i = 0; i < 20; i++)
            {
                Assert.Equal("0 off I", await reader.AskAsync(Read));
            }
        }
        finally
        {
            await SignalAsync("CONT");
        }

        await ExpectAsync(reader, "1 on I", Read);

        Task SignalAsync(string signal) => Tool.RunAsync("sh", ["-c", $"kill -{signal} {pid}"]);
    }

    [Fact]
    public async Task Reads_stay_on_the_replica_whichever_copy_is_slow()
    {
        await using var reads = await ReadsCluster.StartAsync(GatewayReads.Auto, pool: null, copies: 3);
        using var client = await ConnectAsync(reads.Ports[1]);
        for (int copy = 0; copy < 3; copy++)
        {
            await reads.Cluster.DrillAsync("slow", $"storage-{copy}", amount: 1_000);

            // A single floor could be proved by a periodic heartbeat.
            int inARow = 0;
            await Wait.UntilAsync("ten reads in a row on the replica", async () =>
                (inARow = await client.AskAsync($"select {Where}") == "on I" ? inARow + 1 : 0) == 10);
            await reads.Cluster.DrillAsync("heal", $"storage-{copy}");
        }
    }

    private static async Task AParallelWorkerAndAConflictAreHandledTooAsync(ReadsCluster reads)
    {
        using var client = await ConnectAsync(reads.Ports[0], "-c debug_parallel_query=on");
        await ExpectAsync(client, "0 on I", Read);
        Assert.Equal("1 off I", await client.AskAsync($"select aside(), {Where}"));

        // The primary's backend is idle for longer than the session ever is.
        await client.AskAsync("reset all; set debug_parallel_query = off; set idle_session_timeout = 1000");
        Assert.Equal("1 I", await client.AskAsync("begin read only; select 1 from pg_sleep(1.2); commit"));
        Assert.Equal("I", await client.AskAsync("reset idle_session_timeout"));

        await reads.Cluster.SetParametersAsync(new Dictionary<string, string> { ["max_standby_streaming_delay"] = "0" });
        await Wait.UntilAsync("the replica's reload", async () =>
            await reads.Cluster.QueryAsync<string>("show max_standby_streaming_delay", process: "replica-0") == "0");
        await client.SendAsync(Query($"begin read only; select n, {Where} from t, pg_sleep(1); commit"));
        await SleepingAsync(reads.Cluster);
        await reads.Cluster.ExecuteAsync("alter table t add column more int");
        Assert.Equal("0 off I", await client.ReadAsync());
    }

    private static Task SleepingAsync(TestCluster cluster) => Wait.UntilAsync("a read to sleep on the replica", () =>
        cluster.QueryAsync<bool>("select exists (select from pg_stat_activity where wait_event = 'PgSleep')", process: "replica-0"));

    private static async Task ReadOnlyRoutesOnlyReadOnlyTransactionsAsync(ReadsCluster reads, WireClient client)
    {
        Assert.Equal("0 off I", await client.AskAsync(Read));
        Assert.Equal("0 off I", await client.AskAsync($"begin; {Read}; commit"));
        Assert.Equal("0 off I", await client.AskAsync($"begin isolation level serializable read only; {Read}; commit"));
        Assert.Equal("0 off T", await client.AskAsync($"begin read only; {Read}"));
        Assert.Equal("I", await client.AskAsync("commit; set redoubt.replica_transactions = on"));

        // As psycopg sends it, and as pgjdbc does.
        await Wait.UntilAsync("a driver's transaction on a replica", async () =>
            $"{await client.AskAsync("BEGIN READ ONLY")} {await client.AskAsync(Read)} {await client.AskAsync("COMMIT")}" == "T 0 on T I");
        await ExpectAsync(client, "0 on I", Parse("BEGIN READ ONLY"), Run(rows: 1), Parse(Read), Run(), Parse("COMMIT"), Run(), Sync);
        using var byDefault = await ConnectAsync(reads.Ports[1], "-c default_transaction_read_only=on -c redoubt.read_consistency=session");
        await ExpectAsync(byDefault, "0 on I", Read);
        Assert.Equal("22023 I", await client.AskAsync("set redoubt.read_consistency = strong"));
        var refusal = await Assert.ThrowsAsync<PostgresException>(
            () => reads.Cluster.ExecuteAsync("set redoubt.read_consistency = strong"));
        Assert.Equal("22023", refusal.SqlState);
    }

    private static async Task EveryStatementSeesEarlierCommitsAsync(WireClient client, WireClient other)
    {
        foreach (string commit in (string[])["on", "off"])
        {
            int onReplica = 0;
            await other.AskAsync($"set synchronous_commit = {commit}");
            for (int n = 1; n <= 20; n++)
            {
                await BeginAsync(client, "select n from t");
                await other.AskAsync($"update t set n = {n}");
                string second = await client.AskAsync(Read);
                Assert.StartsWith($"{n} ", second, StringComparison.Ordinal);
                onReplica += second == $"{n} on T" ? 1 : 0;
                await client.AskAsync("commit");
            }

            Assert.InRange(onReplica, 5, 20);
        }

        await other.AskAsync("reset synchronous_commit; update t set n = 0");
        await client.SendAsync(Query(Read), Parse("update t set n = 5"), Run(), Sync, Parse("select n from t"), Run(), Sync);
        Assert.Matches("^0 (on|off) I,I,5 I$", $"{await client.ReadAsync()},{await client.ReadAsync()},{await client.ReadAsync()}");
        Assert.Equal("5 off 6 I", await client.AskAsync(Parse(Read), Run(), Parse("select bumps()"), Run(), Sync));
        Assert.Equal("6 I", await client.AskAsync("select n from t; update t set n = 0"));
    }

    private static async Task WhatOnlyThePrimaryCanAnswerIsLeftToItAsync(WireClient client, WireClient other)
    {
        await other.AskAsync("select pg_advisory_lock(1); listen news");
        (string Sql, string Value)[] cases =
        [
            ("pg_try_advisory_lock(1)", "f"), ("locks()", "f"), ("hides()", "f"), ("peeks()", "7"), ("inlined()", "t"),
            ("(select last_value from s)", "1"), ("(table last)", "1"), ("(table u)", "7"), ("pg_current_xact_id() is null", "f"),
            ("pg_current_xact_id_if_assigned() is null", "t"), ("pg_export_snapshot() is null", "f"),
            ("pg_notify('news', '') is null", "f"), ("(select xmax is null from t)", "f"),
            ("(select count(*) > 0 from pg_stat_user_tables)", "t"), ("pg_backend_pid() > 0", "t"), ("current_setting('port') > ''", "t"),
        ];
        foreach (var (sql, value) in cases)
        {
            Assert.Equal($"{sql}: {value} off I", $"{sql}: {await client.AskAsync($"select {sql}, {Where}")}");
            await BeginAsync(client);
            Assert.Equal($"{sql}: {value} off T", $"{sql}: {await client.AskAsync($"select {sql}, {Where}")}");
            Assert.Equal("I", await client.AskAsync("commit"));
        }

        await BeginAsync(client);
        Assert.Equal("off I", await client.AskAsync($"notify news; select {Where}; commit"));
        Assert.Equal("1 on T", await BeginAsync(client, $"select counts(), {Where}"));
        Assert.Equal("25006 E", await client.AskAsync("select bumps()"));
        Assert.Equal("I", await client.AskAsync("rollback"));
        Assert.Equal("f off I", await client.AskAsync("select pg_is_in_recovery(), current_setting('transaction_read_only')"));
        Assert.Equal("0 off I", await client.AskAsync($"{Read} for update"));
        Assert.Equal("22012 I", await client.AskAsync("select 1 / n from t"));
        Assert.EndsWith("x off I", await client.AskAsync($"select repeat('x', 5000000), {Where}"), StringComparison.Ordinal);
        Assert.Equal("0 off I", await other.AskAsync(Read));
        await other.AskAsync("select pg_advisory_unlock_all(); unlisten *");
    }

    private static async Task StateFollowsTheSessionAsync(ReadsCluster reads, WireClient client)
    {
        const string Who = $"select current_user, current_setting('app.tenant', true), {Where}";
        await client.AskAsync("set role clerk; set app.tenant = 'a'");
        await ExpectAsync(client, "clerk a on I", Who);
        using var fresh = await ConnectAsync(reads.Ports[1]);
        await ExpectAsync(fresh, "postgres  on I", Who);

        // What a replica has prepared or set is there on the primary.
        await BeginAsync(client, "set app.tenant = 'b'");
        Assert.Equal("T", await client.AskAsync(Parse(Who, "who"), Sync));
        Assert.Equal("I", await client.AskAsync("commit"));
        Assert.Equal("clerk b off I", await client.AskAsync(Parse("begin"), Run(), Run("who"), Parse("commit"), Run(), Sync));
        Assert.Equal("I", await client.AskAsync(Parse("select 3"), Sync));
        Assert.Equal("3 I", await client.AskAsync(Run(), Sync));
        await client.AskAsync("discard all");

        // With a password and TLS. Npgsql resets a pooled connection in front of the next statement.
        await using var source = NpgsqlDataSource.Create(
            new NpgsqlConnectionStringBuilder(TenantClient.ConnectionString(reads.Ports[0])) { Pooling = true });
        await (await source.OpenConnectionAsync()).DisposeAsync();
        await Wait.UntilAsync("Npgsql to read on a replica", async () =>
        {
            await using var command = source.CreateCommand($"select {Where}");
            return await command.ExecuteScalarAsync() is "on";
        });
    }

    // As the copy shares a snapshot between more sessions than the pool has backends, and as the verification reads.
    private static async Task AnImportReadsOnThePrimaryAndWaitsForNoPoolAsync(ReadsCluster reads)
    {
        const string Begin = $"begin {Snapshot} read only";
        var source = new Server(
            "source", $"Host=127.0.0.1;Port={reads.Ports[1]};Username=postgres;Options=-c redoubt.read_consistency=eventual");
        await using NpgsqlConnection leader = await source.OpenAsync(null, default), first = await source.OpenAsync(null, default),
            second = await source.OpenAsync(null, default);
        Assert.Equal("off", await AskAsync(leader, $"select {Where}"));
        object? snapshot = await AskAsync(leader, $"{Begin}; select pg_export_snapshot()");
        foreach (var worker in (NpgsqlConnection[])[first, second])
        {
            Assert.Equal("off", await AskAsync(worker, $"{Begin}; set transaction snapshot '{snapshot}'; select {Where}"));
        }

        static async Task<object?> AskAsync(NpgsqlConnection session, string sql)
        {
            await using var command = new NpgsqlCommand(sql, session);
            return await Wait.ForAsync("an answer", command.ExecuteScalarAsync());
        }
    }

    private static async Task TransactionsMoveToThePrimaryAsync(WireClient client, WireClient other)
    {
        const string Move = "select pg_backend_pid() > 0";
        string began = await BeginAsync(client, "set local app.x = 'kept'; savepoint p; select now(), n from t");
        await other.AskAsync("update t set n = n + 1");
        Assert.Equal("t kept 1 T", await client.AskAsync($"{Move}, current_setting('app.x'), n from t; rollback to p"));
        Assert.Equal(began, await client.AskAsync("select now(), 0"));
        await client.AskAsync("commit");

        await BeginAsync(client);
        Assert.Equal("1 T", await client.AskAsync(Parse("select generate_series(1, 3)"), Run(rows: 1), Sync));
        Assert.Equal("2 3 I", await client.AskAsync(Fetch(0), Parse("commit"), Run(), Sync));

        // A ROLLBACK succeeds although the primary cannot repeat the transaction.
        await other.AskAsync("create table gone ()");
        await BeginAsync(client, "table gone");
        await other.AskAsync("drop table gone");
        Assert.Equal("t I", await client.AskAsync(Parse("rollback"), Run(), Parse(Move), Run(), Sync));
    }

    private static async Task OneSnapshotNeverDependsOnAReplicaAsync(WireClient client, WireClient other)
    {
        await ExpectAsync(client, "1 on I", $"begin {Snapshot} read only; declare c cursor for {Read}; fetch 1 from c; commit");
        string[][] beginnings =
        [
            [$"begin {Snapshot} read only"], [$"begin {Snapshot} read only; select from t"],
            ["begin read only", $"set transaction {Snapshot}"],
            ["set default_transaction_isolation = 'repeatable read'", "begin read only"],
        ];
        foreach (string[] requests in beginnings)
        {
            await other.AskAsync("update t set n = 1");
            foreach (string sql in requests)
            {
                await client.AskAsync(sql);
            }

            Assert.Equal("1 off T", await client.AskAsync(Read));
            await other.AskAsync("update t set n = 0");
            Assert.Equal("t 1 I", await client.AskAsync("select pg_backend_pid() > 0, n from t; commit"));
        }

        await ExpectAsync(client, "0 on I", Read);
        await client.AskAsync("reset default_transaction_isolation");
    }

    private static async Task CancelsAndTimeoutsEndAReadAsync(ReadsCluster reads, WireClient client)
    {
        await BeginAsync(client, "set local redoubt.read_consistency = eventual");
        await client.SendAsync(Query("select pg_sleep(600)"));
        await SleepingAsync(reads.Cluster);
        await client.CancelAsync();
        Assert.Equal("57014 E", await client.ReadAsync());
        Assert.Equal("25P02 E", await client.AskAsync("select 1"));
        Assert.Equal("I", await client.AskAsync("rollback"));

        await BeginAsync(client, "set local statement_timeout = 300");
        Assert.Equal("57014 E", await client.AskAsync("select pg_sleep(600)"));
        Assert.Equal("I", await client.AskAsync("commit"));

        await BeginAsync(client, "set statement_timeout = 300");
        Assert.Equal("57014 I", await client.AskAsync("commit; select count(*) from (select generate_series(1, 10000000000)) s"));
        Assert.Equal("300ms I", await client.AskAsync("show statement_timeout; reset statement_timeout"));

        using var idle = await ConnectAsync(reads.Ports[1], "-c idle_in_transaction_session_timeout=500");
        await BeginAsync(idle);
        Assert.Equal("25P03", await idle.ReadAsync());
    }

    private static async Task AReplicaThatIsBehindCostsNoErrorAsync(ReadsCluster reads, WireClient client, WireClient other)
    {
        // The replay waits for this transaction's lock.
        await BeginAsync(client, "select n from t");
        await other.AskAsync("alter table t add column more int; update t set n = 8");
        Assert.Equal("8 off I", await client.AskAsync($"{Read}; commit"));

        using var relaxed = await ConnectAsync(reads.Ports[1], "-c redoubt.read_consistency=eventual");
        using var own = await ConnectAsync(reads.Ports[1], "-c redoubt.read_consistency=session");
        await ExpectAsync(relaxed, "8 on I", Read);
        await ExpectAsync(own, "8 on I", Read);
        using var chained = await ConnectAsync(reads.Ports[0]);
        await BeginAsync(chained, "select n from t");
        await PauseReplayAsync(reads.Cluster);
        await own.AskAsync("update t set n = 9");

        Assert.Equal("T", await chained.AskAsync(Parse("commit and chain"), Run(), Parse(Read, "next"), Sync));
        Assert.Equal("9 off T", await chained.AskAsync(Run("next"), Sync));
        Assert.Equal("I", await chained.AskAsync("commit"));
        Assert.Equal("9 off I", await own.AskAsync(Read));
        Assert.Equal("9 off I", await client.AskAsync(Read));
        Assert.Equal("9 off I", await relaxed.AskAsync($"begin read only; set local redoubt.read_consistency = global; {Read}; commit"));
        await ExpectAsync(relaxed, "9 off I", Read);
        await reads.Cluster.QueryAsync<string>("select pg_wal_replay_resume()::text", process: "replica-0");
        await ExpectAsync(client, "9 on I", Read);
    }

    private static async Task ALockThatOnlyTheReplicaStillHasDelaysNoReadAsync(ReadsCluster reads, WireClient client, WireClient other)
    {
        const string Locked = "select count(*) = 2 from pg_locks where mode = 'AccessExclusiveLock' and locktype = 'relation'";
        await other.AskAsync("""
            create table w as select 4 n; create table held ();
            create function in_worker() returns int stable parallel safe language plpgsql as 'begin return (table w); end'
            """);
        using var parallel = await ConnectAsync(reads.Ports[0], "-c debug_parallel_query=on -c redoubt.read_consistency=eventual");
        using var open = await ConnectAsync(reads.Ports[0]);
        await ExpectAsync(parallel, "4 on I", $"select in_worker(), {Where}");
        await BeginAsync(open);
        await other.AskAsync("begin; lock w, held");
        await reads.Cluster.ExecuteAsync("update t set n = n");
        await Wait.UntilAsync("the replayed locks", () => reads.Cluster.QueryAsync<bool>(Locked, process: "replica-0"));
        await PauseReplayAsync(reads.Cluster);
        await other.AskAsync("rollback");
        Assert.Equal("4 off I", await parallel.AskAsync($"select in_worker(), {Where}"));
        Assert.Equal("0 off I", await client.AskAsync($"select count(*), {Where} from held"));
        Assert.Equal("0 off T", await open.AskAsync($"select count(*), {Where} from held"));
        await reads.Cluster.QueryAsync<string>("select pg_wal_replay_resume()::text", process: "replica-0");
    }

    private static async Task PauseReplayAsync(TestCluster cluster)
    {
        await cluster.QueryAsync<string>("select pg_wal_replay_pause()::text", process: "replica-0");
        await Wait.UntilAsync("the pause", () =>
            cluster.QueryAsync<bool>("select pg_get_wal_replay_pause_state() = 'paused'", process: "replica-0"));
    }
}
