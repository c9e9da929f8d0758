using System.Globalization;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using Redoubt.Processes;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>Pools through logins, changes of roles, drains, sleep and crashes.</summary>
public sealed class PoolLifeTests(ShimDatabases databases) : PoolTestBase(databases, 18)
{
    private const int SigCont = 18, SigStop = 19;
    private const string State = "set app.tenant = a; prepare p as select current_setting('app.tenant')";

    [Fact]
    public async Task A_login_gets_what_a_new_backend_would_get()
    {
        await AdministerAsync(
            $"create role pool_user login password '{TestDatabase.Password}'; alter role pool_user set work_mem = '5MB'");
        await Database.ExecuteAsync("create database pool_closed");
        await Database.ExecuteAsync("revoke connect on database pool_closed from public");
        await PoolAsync();
        var before = await LogInAsync("pool_user");
        await Database.ExecuteAsync("alter role pool_user set work_mem = '6MB'; alter role pool_user set lock_timeout = '7s'");
        var (after, secure) = (await LogInAsync("pool_user"), await LogInAsync("pool_user", tls: true));
        const string Look = "reset all; select current_setting('work_mem') || current_setting('lock_timeout') || ssl from pg_stat_ssl"
            + " where pid = pg_backend_pid()";
        Assert.Equal("6MB7sfalse", await after.ScalarAsync(Look));
        Assert.Equal("5MB0false", await before.ScalarAsync(Look));
        Assert.Equal("6MB7strue", await secure.ScalarAsync(Look));

        (string Change, string Error)[] refusals =
            [("connection limit 1", "53300"), ("connection limit -1 nologin", "28P01"), ("login valid until '2001-01-01'", "28P01")];
        foreach (var (change, error) in refusals)
        {
            await AdministerAsync($"alter role pool_user {change}");
            using var refused = await RawClient.ConnectAsync(Gateway.Port);
            Assert.Equal(error, await refused.LogInAsync(RawClient.Startup("pool_user")));
        }

        var denied = await Assert.ThrowsAsync<Npgsql.PostgresException>(() => Gateway.OpenAsync("app", "Database=pool_closed"));
        Assert.Equal("42501", denied.SqlState);

        // A session outlives its password only as long as the backends from before do.
        await AdministerAsync("alter role pool_user password 'changed' valid until '2999-01-01'");
        Assert.Equal("1", await after.ScalarAsync("select 1"));
        await Database.ExecuteAsync("select pg_terminate_backend(pid, 60000) from pg_stat_activity where usename = 'pool_user'");
        await using var successor = await Gateway.OpenAsync("pool_user", "Password=changed");
        Assert.Equal("57P01", await after.OutcomeAsync());
        Assert.Equal("28P01", await before.OutcomeAsync(Query("select 1")));

        // No backend outlives the sessions of its database.
        await (await Gateway.OpenAsync("postgres", "Database=pool_closed")).DisposeAsync();
        await Database.ExecuteAsync("drop database pool_closed");
    }

    [Fact]
    public async Task A_cutover_locks_a_session_that_had_no_backend_to_end()
    {
        await AdministerAsync($"create role pool_locked login password '{TestDatabase.Password}'");
        await PoolAsync();
        var (parked, holder) = (await LogInAsync("pool_locked"), await LogInAsync("pool_locked"));
        Assert.Equal("off", await parked.ScalarAsync("show transaction_read_only"));
        Assert.Equal("off", await holder.ScalarAsync("show transaction_read_only"));

        await Database.ExecuteAsync("alter role pool_locked set default_transaction_read_only = on");
        await Database.ExecuteAsync("select pg_terminate_backend(pid, 60000) from pg_stat_activity where usename = 'pool_locked'");
        Assert.Equal("57P01", await holder.OutcomeAsync());
        Assert.Equal("on", await parked.ScalarAsync("show transaction_read_only"));
    }

    [Fact]
    public async Task A_session_keeps_what_the_login_trigger_gave_it()
    {
        await Database.ExecuteAsync(
            """
            create sequence pool_logins; grant all on pool_logins to public;
            create function pool_greet() returns event_trigger language plpgsql as $$ begin
              if session_user = 'app' then
                perform set_config('app.login', nextval('pool_logins')::text, false);
                execute format('prepare login as select %s', lastval());
              end if;
            end $$;
            create event trigger pool_greet on login execute function pool_greet()
            """);
        try
        {
            await PoolAsync();
            var (a, b) = (await LogInAsync(), await LogInAsync());
            foreach (var (client, number) in new[] { (a, "1"), (b, "2"), (a, "1"), (b, "2") })
            {
                foreach (string sql in new[] { "show app.login", "execute login", "select lastval()" })
                {
                    Assert.Equal(number, await client.ScalarAsync(sql));
                }

                await (client == b ? MoveAsync() : Task.CompletedTask);
            }
        }
        finally
        {
            await Database.ExecuteAsync("drop event trigger pool_greet");
        }
    }

    [Fact]
    public async Task A_state_that_cannot_be_restored_ends_its_session_before_anything_runs()
    {
        await AdministerAsync(
            "create role pool_gone; grant pool_gone to app; create sequence pool_never; grant all on pool_never to public");
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        await a.ScalarAsync("set role pool_gone");
        await b.ScalarAsync(State);
        await Database.ExecuteAsync("drop role pool_gone; create role pool_gone; grant pool_gone to app");
        await a.SendAsync(Query("select nextval('pool_never')"));
        await AssertEndedAsync(a, "now belongs to another one");
        Assert.Equal(("a", "1"), (await b.ScalarAsync("execute p"), await b.ScalarAsync("select nextval('pool_never')")));
    }

    [Fact]
    public async Task A_drain_takes_every_backend_and_a_statement_wakes_the_database()
    {
        await PoolAsync();
        var (a, b, idle) = (await LogInAsync(), await LogInAsync(), await LogInAsync());
        await b.ScalarAsync(State);
        await a.ScalarAsync("begin");
        await b.SendAsync(Query("execute p"));
        await WaitingAsync(1);
        var drain = Agent.DrainAsync();
        await Eventually.TrueAsync(() => !Gateway.Served.Routes.Cluster.IsReady);
        await Agent.GetActivityAsync();
        await WaitingAsync(1);
        await a.ScalarAsync("commit");
        Assert.Equal(1, (await drain).Remaining);
        Assert.Empty((await Agent.GetActivityAsync()).Backends);
        await Agent.ReadyAsync();
        Assert.Equal("a", await b.OutcomeAsync());

        await idle.ScalarAsync("set idle_session_timeout = 300");
        await b.ScalarAsync("select 1");
        Assert.Equal("57P05", await idle.OutcomeAsync());
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy == 0);
        Assert.Equal(0, (await Agent.DrainAsync(force: false)).Remaining);
        await Agent.SleepAsync();
        Agent.OnWake = Agent.ReadyAsync;
        Assert.Equal("a", await b.ScalarAsync("execute p"));
        Assert.Equal(1, Agent.WakeRequests);
    }

    [Fact]
    public async Task Idle_sessions_outlive_a_crash_at_once_unless_it_has_taken_something_of_theirs()
    {
        await Database.ExecuteAsync(
            "create table pool_async (n int); create unlogged table pool_unlogged (n int); grant all on pool_async, pool_unlogged to app");
        await PoolAsync();
        var (a, hasty, user) = (await LogInAsync(), await LogInAsync(), await LogInAsync());
        var (pinned, running) = (await LogInAsync(), await LogInAsync());
        await pinned.ScalarAsync("listen pooled");
        string? writer = await Database.ScalarAsync("select pid from pg_stat_activity where backend_type = 'walwriter'");
        int pid = int.Parse(writer!, CultureInfo.InvariantCulture);
        await Wait.UntilAsync("the WAL writer to be stopped while it holds no lock", async () =>
        {
            ProcessTree.Signal(pid, SigStop);
            return await Database.ScalarAsync($"select wait_event from pg_stat_activity where pid = {pid}") == "WalWriterMain"
                || !ProcessTree.Signal(pid, SigCont);
        });
        await a.ScalarAsync(State);

        // The backend goes straight on to a statement that never ends, so the gateway cannot flush the commit.
        await hasty.ScalarAsync("begin; set local synchronous_commit = off; insert into pool_async values (1)");
        await running.SendAsync(Query("select pg_sleep(1000)"));
        await WaitingAsync(1);
        await hasty.ScalarAsync("commit");
        await SleepingAsync(1);
        ProcessTree.Signal(pid, ProcessTree.SigKill);

        Assert.DoesNotContain('Z', (await running.ReadUntilReadyAsync()).Types());
        await AssertEndedAsync(pinned, "listens");
        Assert.Equal("a", await a.ScalarAsync("execute p"));
        await hasty.SendAsync(Query("table pool_async"));
        await AssertEndedAsync(hasty, "asynchronous commits");
        await user.ScalarAsync("select 1");
        Assert.Equal("0", await (await LogInAsync()).ScalarAsync("select count(*) from pool_unlogged"));
        await user.SendAsync(Query("table pool_unlogged"));
        await AssertEndedAsync(user, "was reset");

        // A drain flushes them, so the session outlives the change of the server.
        await a.ScalarAsync("set synchronous_commit = off; insert into pool_async values (2)");
        Assert.Equal(0, (await Agent.DrainAsync()).Remaining);
        await Database.StopAsync(fast: false);
        await Database.StartAsync();
        await Agent.ReadyAsync();
        Assert.Equal("2", await a.ScalarAsync("select max(n) from pool_async"));
    }

    [Fact]
    public async Task Each_branch_has_its_own_pools_and_earlier_sessions_stay_pinned()
    {
        var dev = new BranchRoute("dev", Guid.NewGuid().ToString());
        Gateway.List(dev);
        using var branch = await TestAgent.LinkAsync(Gateway, Database, "branch", route: dev);
        await branch.SetAsync(branch.State with { Pool = new PoolPolicy(1, 10, 600_000) });
        var earlier = await LogInAsync();
        await PoolAsync();
        var (parent, child) = (await LogInAsync(), await LogInAsync("app", false, "redoubt.branch", "dev"));
        await parent.ScalarAsync("begin");
        await child.ScalarAsync("begin");
        await earlier.ScalarAsync("begin");
        var report = await ReportAsync();
        Assert.Equal([(null, 1, 1), ("dev", 1, 0)], report.Pools!.Select(pool => (pool.Branch, pool.Busy, pool.Pinned)));
        Assert.Contains("no pooling", Assert.Single(report.Pinned!).Reason, StringComparison.Ordinal);

        var waiting = await LogInAsync("app", false, "redoubt.branch", "dev");
        await waiting.SendAsync(Query("select"));
        await WaitingAsync(1);
        Gateway.List();
        Assert.Equal("57P01", await waiting.OutcomeAsync());
        await parent.ScalarAsync("commit");
    }
}
