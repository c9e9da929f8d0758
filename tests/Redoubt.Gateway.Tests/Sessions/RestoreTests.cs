using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>Moves while the database changes around the session.</summary>
public sealed class RestoreTests(ShimDatabases databases) : SessionTestBase(databases, 17)
{
    private const string Login = $"login password '{TestDatabase.Password}'";

    [Fact]
    public async Task A_session_does_not_move_into_another_database_of_the_same_name()
    {
        await Database.ExecuteAsync("create database shop");
        using var client = await RawClient.ConnectAsync(Gateway.Port);
        var startup = new MessageBuilder().Int32(RequestCodes.Protocol30).Text("user").Text("app").Text("database").Text("shop");
        Assert.Null(await client.LogInAsync(startup.Byte('\0').ToArray()));
        await LoginsEndedAsync();
        await MoveAsync();
        await Database.ExecuteAsync("alter database shop rename to former_shop");
        await Database.ExecuteAsync("create database shop");
        await client.SendAsync(Query("select"));
        await AssertEndedAsync(client, "its database now belongs");
    }

    [Theory]
    [InlineData("trusted", "select 1")]
    [InlineData("postgres", "set role trusted")]
    [InlineData("postgres", "set session authorization trusted")]
    public async Task A_session_does_not_become_another_role_of_the_same_name(string user, string sql)
    {
        await AdministerAsync("create role trusted login");
        var client = await LogInAsync(user);
        await client.ScalarAsync(sql);
        await MoveAsync();
        await AdministerAsync("drop role trusted; create role trusted login");
        await client.SendAsync(Query("select"));
        await AssertEndedAsync(client, "now belongs to another one");
        await Database.ExecuteAsync("drop role trusted");
    }

    [Fact]
    public async Task What_a_login_trigger_made_and_the_client_discarded_stays_away()
    {
        const string State = "select concat_ws('|', current_user, current_setting('app.tenant'), current_setting('work_mem'),"
            + " current_setting('timezone'), (select count(*) from pg_prepared_statements))";
        await AdministerAsync(
            $"""
            create role greeted {Login}; grant app to greeted; create sequence logins; grant all on logins to app;
            create function greet() returns event_trigger language plpgsql as $$ begin if session_user = 'greeted' then
                set app.tenant = a; set work_mem = '9MB'; set timezone = 'Asia/Tokyo'; set role app; execute 'prepare p as select';
                perform nextval('logins');
            end if; end $$;
            create event trigger greet on login execute function greet()
            """);
        var (keeping, discarding) = (await LogInAsync("greeted"), await LogInAsync("greeted"));
        await discarding.ScalarAsync("discard all");
        string? before = await discarding.ScalarAsync(State);
        await MoveAsync();
        Assert.Equal(before, await discarding.ScalarAsync(State));
        Assert.Equal("app|a|9MB|Asia/Tokyo|1", await keeping.ScalarAsync(State));
        Assert.Equal("55000", await keeping.OutcomeAsync(Query("select lastval()")));
        await Database.ExecuteAsync("drop event trigger greet");
    }

    [Fact]
    public async Task A_session_that_has_sent_nothing_keeps_the_values_of_its_login()
    {
        await AdministerAsync($"create role silent {Login}; alter role silent set app.tenant = 'old'");
        var client = await LogInAsync("silent");
        await Eventually.TrueAsync(() => Gateway.Metrics.Saves.Value >= 1);

        // With a share of one connection, the next login takes its backend.
        await Agent.SetAsync(Agent.State with { Connections = 1 });
        await LogInAsync();
        const string Backends = "select count(*) from pg_stat_activity where usename = 'silent'";
        await Eventually.TrueAsync(async () => await Database.ScalarAsync(Backends) == "0");
        await Database.ExecuteAsync("alter role silent set app.tenant = 'new'");
        Assert.Equal("old", await client.ScalarAsync("show app.tenant"));
    }

    [Fact]
    public async Task A_lock_delays_a_move_whatever_the_timeouts_of_the_role()
    {
        await AdministerAsync($"create role hasty {Login}; alter role hasty set lock_timeout = 1; create table migrated ()");
        var (client, migration) = (await LogInAsync("hasty"), await LogInAsync("postgres"));
        await client.ScalarAsync("prepare p as select from migrated");
        await MoveAsync();
        await migration.ScalarAsync("begin; lock migrated");
        await client.SendAsync(Query("select current_setting('lock_timeout') || count(*) from pg_prepared_statements"));
        const string Waiting = "select count(*) from pg_locks where not granted and waitstart < now() - interval '50 ms'";
        await Eventually.TrueAsync(async () => await Database.ScalarAsync(Waiting) == "1");
        await migration.ScalarAsync("commit");
        Assert.Equal("1ms1", await client.OutcomeAsync());
    }

    [Fact]
    public async Task Statements_that_are_gone_leave_room_for_the_settings_of_new_ones()
    {
        var client = await LogInAsync();
        for (int round = 0; round < 34; round++)
        {
            var queries = Enumerable.Range(0, 500).Select(i => Query($"set search_path = s{i}; prepare p as select; deallocate p"));
            await client.SendAsync([.. queries]);
            for (int i = 0; i < 500; i++)
            {
                await client.ReadUntilReadyAsync();
            }

            await client.ScalarAsync("show redoubt.session_state");
        }

        await client.ScalarAsync("set search_path = a; prepare a as select 1");
        await client.ScalarAsync("set search_path = b; prepare b as select 2");
        await MoveAsync();
        Assert.Equal("1", await client.ScalarAsync("execute a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_state_that_could_not_be_read_is_read_again(bool byDrain)
    {
        await Database.ExecuteAsync("revoke execute on function current_setting(text, bool) from public");
        try
        {
            await LogInAsync();
            await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy == 1);
        }
        finally
        {
            await Database.ExecuteAsync("grant execute on function current_setting(text, bool) to public");
        }

        await Eventually.TrueAsync(async () => byDrain || ((await Agent.GetActivityAsync()).Busy == 0 && Gateway.Metrics.Saves.Value > 1));
        await MoveAsync();
    }
}
