using System.Globalization;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Processes;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>Backends that end without a drain.</summary>
public abstract class CrashTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    private const int SigCont = 18, SigStop = 19;

    [Theory]
    [InlineData("backend")]
    [InlineData("server")]
    [InlineData("successor")]
    public async Task Idle_sessions_live_on_and_nothing_under_way_is_repeated(string lost)
    {
        var (fresh, idle, open, running) = (await LogInAsync(), await LogInAsync(tls: true), await LogInAsync(), await LogInAsync());
        await SavedAsync(4);
        await open.ScalarAsync("begin");
        await running.SendAsync(Query("select pg_sleep(1000)"));
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy == 2);
        string? pid = await idle.ScalarAsync(
            "set app.tenant = a; prepare p as select current_setting('app.tenant'); set redoubt.show_os_pids = on;"
            + "select pg_backend_pid()");
        await SavedAsync(5);

        using var successor = lost == "successor" ? await TestAgent.LinkAsync(Gateway, Database, "successor", epoch: 2) : null;
        if (lost == "backend")
        {
            ProcessTree.Signal(int.Parse(pid!, CultureInfo.InvariantCulture), ProcessTree.SigKill);
        }
        else if (lost == "server")
        {
            await Database.StopAsync(fast: false);
            await Database.StartAsync();
        }

        Assert.DoesNotContain('Z', (await running.ReadUntilReadyAsync()).Types());
        Assert.DoesNotContain('Z', (await open.ReadUntilReadyAsync()).Types());
        await Eventually.TrueAsync(async () => (await (successor ?? Agent).GetActivityAsync()).Backends.Count == 0);
        Assert.Equal("TDCZ", (await fresh.AskAsync(Query("select 1"))).Types());
        Assert.Equal("a", await idle.ScalarAsync("execute p"));
        await Database.ExecuteAsync("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");
    }

    [Fact]
    public async Task A_session_that_outlives_a_crash_has_its_asynchronous_commits()
    {
        await Database.ExecuteAsync("create table unflushed (i int); grant all on unflushed to app");
        var client = await LogInAsync();
        await SavedAsync(1);
        string? writer = await Database.ScalarAsync("select pid from pg_stat_activity where backend_type = 'walwriter'");
        int pid = int.Parse(writer!, CultureInfo.InvariantCulture);
        await Wait.UntilAsync("the WAL writer to be stopped while it holds no lock", async () =>
        {
            ProcessTree.Signal(pid, SigStop);
            return await Database.ScalarAsync($"select wait_event from pg_stat_activity where pid = {pid}") == "WalWriterMain"
                || !ProcessTree.Signal(pid, SigCont);
        });
        await client.ScalarAsync("set synchronous_commit = off; insert into unflushed values (1)");
        await SavedAsync(2);

        ProcessTree.Signal(pid, ProcessTree.SigKill);
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Backends.Count == 0);
        Assert.Equal("1", await client.ScalarAsync("select count(*) from unflushed"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_statement_that_may_still_commit_gets_no_error_when_the_gateway_ends_its_session(bool stops)
    {
        var (client, open) = (await LogInAsync(), await LogInAsync());
        await open.ScalarAsync("begin; select pg_advisory_xact_lock(7)");
        await client.SendAsync(Query("select pg_advisory_xact_lock(7)"));
        await Eventually.TrueAsync(async () => await Database.ScalarAsync("select count(*) from pg_locks where not granted") == "1");

        await (stops ? Gateway.Served.Sessions.StopAsync(TimeSpan.Zero) : Agent.DrainAsync(force: true, deadlineMs: 0));
        Assert.Equal("N", (await client.ReadUntilReadyAsync()).Types());
        await AssertEndedAsync(open, "terminating connection");
        await Eventually.TrueAsync(async () => await Database.ScalarAsync("select count(*) from pg_locks where objid = 7") == "0");
    }

    [Fact]
    public async Task A_terminated_backend_ends_its_session()
    {
        var client = await LogInAsync();
        await SavedAsync(1);
        string? pid = await client.ScalarAsync("select pg_backend_pid()");
        await SavedAsync(2);
        Assert.Equal("select pg_backend_pid()", await Database.ScalarAsync($"select query from pg_stat_activity where pid = {pid}"));
        await Database.ExecuteAsync($"select pg_terminate_backend({pid})");
        await AssertEndedAsync(client, "administrator command");
    }

    [Fact]
    public async Task The_idle_timeout_ends_a_session_with_or_without_a_backend()
    {
        foreach (bool drained in new[] { false, true })
        {
            var client = await LogInAsync();
            await client.ScalarAsync("set idle_session_timeout = 300");
            await (drained ? Agent.DrainAsync() : Task.CompletedTask);
            Assert.Equal("57P05", await client.OutcomeAsync());
        }
    }

    private Task SavedAsync(int times) => Eventually.TrueAsync(() => Gateway.Metrics.Saves.Value >= times);

    public sealed class On17(ShimDatabases databases) : CrashTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : CrashTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : CrashTests(databases, 19);
}
