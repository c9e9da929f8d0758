using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>Handovers between sessions whose requests or settings are unusual.</summary>
public sealed class HandoverTests(ShimDatabases databases) : PoolTestBase(databases, 18)
{
    [Fact]
    public async Task Messages_without_an_answer_leave_nothing_to_the_next_session()
    {
        await PoolAsync();
        var (late, next, holder) = (await LogInAsync(), await LogInAsync(), await LogInAsync());
        await late.ScalarAsync("set app.tenant = late");
        await holder.ScalarAsync("begin");
        await late.SendAsync(CopyData("the rest of a COPY that has failed\n"), CopyDone);
        await WaitingAsync(1);
        await next.SendAsync(Query("select current_setting('app.tenant', true) is null"));
        await WaitingAsync(2);
        await holder.ScalarAsync("commit");
        Assert.Equal("t", await next.OutcomeAsync());
        Assert.Equal("late", await late.ScalarAsync("show app.tenant"));
        Assert.Equal(0, Gateway.Metrics.FailedHandovers.Value);
    }

    [Fact]
    public async Task Exit_on_error_follows_its_session_and_does_not_let_a_failed_handover_go_on()
    {
        await AdministerAsync("create role pool_dropped; grant pool_dropped to app");
        await PoolAsync();
        var (strict, lenient, other) = (await LogInAsync(), await LogInAsync(), await LogInAsync());
        await strict.ScalarAsync("set exit_on_error = on");
        await lenient.ScalarAsync("set exit_on_error = off; set role pool_dropped");
        Assert.Equal("on", await strict.ScalarAsync("show exit_on_error"));
        Assert.Equal("22012", await other.OutcomeAsync(Query("select 1 / 0")));
        Assert.Equal(0, Gateway.Metrics.FailedHandovers.Value);

        await AdministerAsync("drop role pool_dropped");
        await lenient.SendAsync(Sync, Query("create table pool_unmade ()"));
        await AssertEndedAsync(lenient, "pool_dropped");
        Assert.Equal("0", await Database.ScalarAsync("select count(*) from pg_class where relname = 'pool_unmade'"));
    }

    [Fact]
    public async Task A_library_that_another_session_has_loaded_does_not_end_one_that_has_set_its_parameters()
    {
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        await a.ScalarAsync("set plpgsql.print_strict_params = on; set plpgsql.check_asserts = wrong; set plpgsql.unknown = 1");
        await a.ScalarAsync("set plpgsql.variable_conflict = use_column");
        await b.ScalarAsync("do $$ begin end $$; set plpgsql.check_asserts = off");
        const string Values = "select string_agg(setting, ' ' order by name) from pg_settings where name ~ '^plpgsql.(check|print|var)'";
        Assert.Equal("on on error", await a.ScalarAsync(Values));
        Assert.Equal("off off error", await b.ScalarAsync(Values));
        Assert.Equal(0, Gateway.Metrics.FailedHandovers.Value);
    }

    [Fact]
    public async Task Lastval_is_not_misled_by_memory_that_another_sessions_sequence_had()
    {
        await Database.ExecuteAsync("create sequence pool_a; create sequence pool_b start 100; grant all on pool_a, pool_b to app");
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        await a.ScalarAsync("select nextval('pool_a')");
        foreach (string sql in new[] { "select setval('pool_b', 200)", "select setval('pool_b', 300, false)", "select currval('pool_b')" })
        {
            await b.ScalarAsync("select nextval('pool_b')");
            await a.ScalarAsync(sql);
            Assert.Equal("1", await a.ScalarAsync("select lastval()"));
        }
    }

    [Fact]
    public async Task A_large_request_outlives_a_handover_that_a_reload_has_failed()
    {
        await PoolAsync();
        var (named, plain) = (await LogInAsync("app", false, "application_name", "web"), await LogInAsync());
        string? loaded = await named.ScalarAsync("select pg_conf_load_time()");
        await Database.ExecuteAsync("select pg_reload_conf()");
        await Wait.UntilAsync("the reload", async () => await named.ScalarAsync("select pg_conf_load_time()") != loaded);
        Assert.Equal("9000000", await plain.ScalarAsync($"select length('{new string('x', 9_000_000)}')"));
        Assert.Equal(1, Gateway.Metrics.FailedHandovers.Value);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public async Task Logins_queue_at_a_connection_limit(int limit)
    {
        await AdministerAsync($"create role pool_limit{limit} login password '{TestDatabase.Password}' connection limit {limit}");
        await PoolAsync(size: 2);
        var clients = await Task.WhenAll(Enumerable.Range(0, 20).Select(async _ =>
        {
            var client = await PooledServer.LogInAsync(Gateway.Port, $"pool_limit{limit}", "postgres", []);
            Assert.Equal("1", await client.ScalarAsync("select 1 from pg_sleep(0.01)"));
            return client;
        }));
        await AdministerAsync($"alter role pool_limit{limit} connection limit 0");
        using var late = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal("53300", await late.LogInAsync(RawClient.Startup($"pool_limit{limit}")));
        Assert.Equal("1", await clients[0].ScalarAsync("select 1"));
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Two_pools_take_turns_at_one_connection_limit()
    {
        await AdministerAsync($"create role pool_single login password '{TestDatabase.Password}'");
        await PoolAsync();
        var (plain, secure) = (await LogInAsync("pool_single"), await LogInAsync("pool_single", tls: true));
        await AdministerAsync("alter role pool_single connection limit 1");
        await Agent.DrainAsync();
        await Agent.ReadyAsync();
        Assert.Equal(("1", "2"), (await plain.ScalarAsync("select 1"), await secure.ScalarAsync("select 2")));
    }

    [Fact]
    public async Task A_statement_keeps_the_meaning_of_its_last_analysis()
    {
        await PoolAsync();
        var other = await LogInAsync();
        using var twins = await TwinsAsync();
        await twins.RunAsync(@"prepare p as select timestamptz '2020-01-01', E'a\'b'");
        await twins.RunAsync("set timezone = 'Asia/Tokyo'; set client_encoding = SJIS; discard plans; execute p");
        await other.ScalarAsync("select 1");
        await twins.RunAsync("execute p");
    }

    [Fact]
    public async Task A_custom_parameter_has_the_spelling_of_its_own_session()
    {
        await PoolAsync();
        using var a = await TwinsAsync();
        using var b = await TwinsAsync();
        await a.RunAsync("select set_config('App.Tenant', 'a', false)");
        await b.RunAsync("set app.tenant = b");
        await a.RunAsync("show app.tenant");
        await b.RunAsync("show app.tenant");
    }
}
