using System.Text;
using Redoubt.Gateway.Tests.Harness;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>What a session keeps when it gets another backend, and what keeps it from getting one.</summary>
public abstract class StateMoveTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    private const string AllSettings = "select string_agg(name || '=' || setting, ',' order by name) from pg_settings";

    [Fact]
    public async Task Row_security_never_shows_another_tenants_row()
    {
        await Database.ExecuteAsync(
            """
            create table orders as select tenant from unnest('{a,b,c,d,""}'::text[]) tenant;
            alter table orders enable row level security;
            create policy own on orders using (tenant = current_setting('app.tenant'));
            grant select on orders to app;
            create function enter(t text) returns text language plpgsql as $$ begin return set_config('app.tenant', t, false); end $$
            """);
        string[] tenants = ["a", "b", "c", "d", "", "42704"];
        string[] ways = ["set app.tenant = 'a'", "select set_config('App.Tenant', 'b', false)", "select enter('c')", "select 1"];
        var clients = new List<RawClient>();
        foreach (string way in ways.Append("begin; set local app.tenant = 'a'; commit").Append("select 1"))
        {
            clients.Add(await LogInAsync("app", clients.Count == 1, clients.Count is 2 or 3 ? ["options", "-c app.tenant=d"] : []));
            await clients[^1].ScalarAsync(way);
        }

        for (int move = 0; move < 3; move++)
        {
            var seen = await Task.WhenAll(clients.Select(c => c.OutcomeAsync(Query("select string_agg(tenant, '+') from orders"))));
            Assert.Equal(tenants, seen);
            await MoveAsync();
        }

        Assert.Equal("d", await clients[2].ScalarAsync("reset app.tenant; select tenant from orders"));
    }

    [Fact]
    public async Task Settings_and_roles_are_the_same_on_the_next_backend()
    {
        await AdministerAsync(
            """
            create role outer_role; create role inner_role; grant inner_role to outer_role;
            create schema hostile; grant usage on schema hostile to public;
            create function hostile.eq(text, text) returns bool language plpgsql as $$ begin raise 'called'; end $$;
            create operator hostile.= (function = hostile.eq, leftarg = text, rightarg = text)
            """);
        var client = await LogInAsync("postgres");
        await client.ScalarAsync(
            """
            set log_min_duration_statement = '1h'; set work_mem = '7MB'; set random_page_cost = 1.23456789; set timezone = 'Asia/Tokyo';
            set app.text = E'ä %41 '' \n"'; set search_path = hostile, pg_catalog; set statement_timeout = '5min';
            set default_transaction_read_only = on; set default_transaction_isolation = serializable; set client_min_messages = debug5;
            set session authorization outer_role; set role inner_role; set client_encoding = latin1
            """);
        const string Who = "select concat_ws(' ', session_user, current_user, convert_to(current_setting('app.text'), 'utf8'))";
        string?[] before = [await client.ScalarAsync(AllSettings), await client.ScalarAsync(Who)];
        string? pid = await client.ScalarAsync("set client_min_messages = debug5; select pg_backend_pid()");
        await MoveAsync();

        Assert.DoesNotContain('S', (await client.AskAsync(Query("select"))).Types());
        Assert.Equal(before[0], await client.ScalarAsync(AllSettings));
        Assert.Equal(before[1], await client.ScalarAsync(Who));
        Assert.Equal(pid, await client.ScalarAsync("select pg_backend_pid()"));
        Assert.Contains(" 1.2345678", await client.ScalarAsync("show redoubt.session_state"), StringComparison.Ordinal);
        Assert.Equal("postgres", await client.ScalarAsync("reset session authorization; select current_user"));
    }

    [Fact]
    public async Task A_changed_default_of_the_role_does_not_change_a_session()
    {
        await AdministerAsync(
            $"create role changing login password '{TestDatabase.Password}'; alter role changing set app.tenant = 'old';"
            + "alter role changing set work_mem = '9MB'");
        var client = await LogInAsync("changing");
        string? before = await client.ScalarAsync(AllSettings);
        await Database.ExecuteAsync(
            "alter role changing set app.tenant = 'new'; alter role changing reset work_mem; alter role changing set enable_sort = off;"
            + "alter role changing set timezone = 'Asia/Tokyo'; alter role changing set role = changing");
        await MoveAsync();
        Assert.Equal(before, await client.ScalarAsync(AllSettings));
        Assert.Equal("old none", await client.ScalarAsync("select current_setting('app.tenant') || ' ' || current_setting('role')"));

        // RESET gives the values of the login too, on every later backend.
        await client.ScalarAsync("set app.tenant = own; set work_mem = '1MB'");
        await MoveAsync();
        await client.ScalarAsync("discard all");
        Assert.Equal(before, await client.ScalarAsync(AllSettings));
        Assert.Equal("old none", await client.ScalarAsync("select current_setting('app.tenant') || ' ' || current_setting('role')"));

        // A placeholder cannot be made not to exist.
        await Database.ExecuteAsync("alter role changing set app.admin = 'yes'");
        await MoveAsync();
        await client.SendAsync(Query("select"));
        await AssertEndedAsync(client, "app.admin");
    }

    [Fact]
    public async Task Prepared_statements_move_as_the_server_has_them()
    {
        await Database.ExecuteAsync("create table once (n int); grant all on once to app");
        var client = await LogInAsync();
        await client.ScalarAsync("insert into once values (1); prepare plus(int) as select $1 + 1; insert into once values (2)");
        await client.ScalarAsync("do $$ begin execute 'prepare inside as select ''ä;'''; end $$; prepare gone as select; deallocate gone");
        await client.AskAsync(Parse("select 'kept'", "kept"), Parse("select", "closed"), Close("closed"), Parse("", "empty"), Sync);
        await client.AskAsync(Parse("execute plus(1)", "nested"), Parse("select 'unnamed'"), Sync);
        await client.AskAsync(Parse("select 'other'", "kept"), Parse("select 'skipped'"), Parse("select", "skipped"), Sync);
        for (int move = 0; move < 2; move++)
        {
            await MoveAsync();
            Assert.Equal("unnamed", await client.OutcomeAsync(Bind(), Execute, Sync));
            Assert.Equal("kept", await client.OutcomeAsync(Bind("kept"), Execute, Sync));
            Assert.Equal("2", await client.OutcomeAsync(Bind("nested"), Execute, Sync));
        }

        const string Names = "select string_agg(name, ' ' order by name) from pg_prepared_statements";
        Assert.Equal("empty inside kept nested plus", await client.ScalarAsync(Names));
        Assert.Equal("ä;", await client.ScalarAsync("execute inside"));
        Assert.Equal("2", await client.ScalarAsync("select count(*) from once"));
        await client.ScalarAsync("discard all");
        await MoveAsync();
        Assert.Equal("26000", await client.OutcomeAsync(Bind(), Execute, Sync));
        Assert.Null(await client.ScalarAsync(Names));
    }

    [Fact]
    public async Task A_statement_keeps_the_meaning_that_it_was_prepared_with()
    {
        var client = await LogInAsync();
        const string Instant = "select extract(epoch from timestamptz '01/02/2020')::bigint";
        await client.ScalarAsync($"set timezone = 'Asia/Tokyo'; set datestyle = dmy; prepare tokyo as {Instant}; set timezone = utc");
        await client.AskAsync(Parse(Instant, "utc"), Parse(Instant), Sync);
        await client.AskAsync(Parse("set datestyle = mdy", "change"), Bind("change"), Execute, Sync);
        for (int move = 0; move < 3; move++)
        {
            Assert.Equal("1580482800", await client.OutcomeAsync(Bind("tokyo"), Execute, Sync));
            Assert.Equal("1580515200", await client.OutcomeAsync(Bind("utc"), Execute, Sync));
            Assert.Equal("1580515200", await client.OutcomeAsync(Bind(), Execute, Sync));
            await MoveAsync();
        }

        Assert.Equal("1577923200", await client.ScalarAsync(Instant));
    }

    [Theory]
    [InlineData("create temp table t ()", "drop table t", "temporary objects")]
    [InlineData("select pg_advisory_lock(1)", "select pg_advisory_unlock(1)", "advisory lock")]
    [InlineData("declare c cursor with hold for select", "close c", "WITH HOLD")]
    [InlineData("listen news", "unlisten *", "notifications")]
    [InlineData("set redoubt.session_moves = off", "reset all", "session_moves")]
    [InlineData("begin", "commit", "transaction")]
    [InlineData("select setseed(0.5)", null, "seed")]
    [InlineData("begin; set local seed = 0.5; rollback", null, "seed")]
    [InlineData("select pg_create_physical_replication_slot('s', false, true)", "select pg_drop_replication_slot('s')", "slot")]
    [InlineData("select pg_backup_start('redoubt_import_' || md5(''), true)", "select pg_backup_stop(false)", "base backup")]
    [InlineData(
        "create extension if not exists dblink; select dblink_connect('host=127.0.0.1 user=postgres port=' || current_setting('port'))",
        "select dblink_disconnect()",
        "dblink")]
    [InlineData(
        "reset all; create function c() returns bool as '$libdir/isn', 'weak_input_status' language c; select c(); drop function c",
        "set redoubt.stateless_libraries = 'other, isn'",
        "\"isn\"")]
    [InlineData(
        "create language pl handler plpgsql_call_handler; create function f() returns int language pl as 'begin return 1; end';"
        + "select f(); drop language pl cascade",
        null,
        "\"pl\"")]
    [InlineData(
        "create language pl handler plpgsql_call_handler;"
        + "create function f() returns int language pl security definer as 'begin return 1; end'; select f(); drop language pl cascade",
        null,
        "\"pl\"")]
    [InlineData(
        "create function c() returns bool as '$libdir/isn', 'weak_input_status' language c immutable parallel restricted;"
        + "select c(); drop function c",
        null,
        "\"isn\"")]
    [InlineData("load 'auto_explain'", null, "LOAD")]
    [InlineData("set dynamic_library_path = '$libdir'; set role app", "reset role", "may not read or set")]
    public async Task What_cannot_move_keeps_its_backend_until_a_forced_drain(string make, string? undo, string reason)
    {
        var client = await LogInAsync("postgres");
        if (undo is not null)
        {
            await client.ScalarAsync(make);
            Assert.Equal(1, (await Agent.DrainAsync(force: false, deadlineMs: make == "begin" ? 0 : 60_000)).Remaining);
            Assert.Equal(1, (await Agent.GetActivityAsync()).Busy);
            await Agent.ReadyAsync();
            await client.ScalarAsync(undo);
            await MoveAsync();
        }

        await client.ScalarAsync(make);
        await Agent.DrainAsync(force: false, deadlineMs: make == "begin" ? 0 : 60_000);
        Assert.Equal(0, (await Agent.DrainAsync(force: true, deadlineMs: 0)).Remaining);
        await AssertEndedAsync(client, reason);
    }

    [Fact]
    public async Task Stateless_extensions_and_languages_let_a_session_move()
    {
        var client = await LogInAsync("postgres");
        await client.ScalarAsync(
            """
            begin; create extension pgcrypto; create extension citext; create extension bloom; create table b (n int);
            create index on b using bloom (n); select gen_random_bytes(1), 'a'::citext = 'A', to_tsvector('english', 'cats'), random();
            do $$ begin end $$; rollback
            """);
        await MoveAsync();
    }

    [Fact]
    public async Task The_branch_option_is_an_error_where_it_cannot_select_a_branch()
    {
        var client = await LogInAsync();
        Assert.Equal("55P02", await client.OutcomeAsync(Query("set redoubt.branch = dev")));
        Assert.Equal("55P02", await client.OutcomeAsync(Query("show redoubt.branch")));
        using var direct = await RawClient.ConnectAsync(Database.Server.Port);
        Assert.Equal("55P02", await direct.LogInAsync(RawClient.Startup("app", parameters: ["options", "-c redoubt.branch=dev"])));
    }

    [Fact]
    public async Task The_list_is_hidden_read_only_and_reveals_nothing_that_show_would_not()
    {
        await AdministerAsync(
            $"create role watched login password '{TestDatabase.Password}'; alter role watched set dynamic_library_path = '$libdir:/top'");
        var client = await LogInAsync("watched");
        Assert.Equal("55P02", await client.OutcomeAsync(Query("set redoubt.session_state = '1'")));
        Assert.Equal("0", await client.ScalarAsync("set app.b = b; select count(*) from pg_settings where name like 'redoubt.%'"));
        Assert.Equal("55P02", await client.OutcomeAsync(Query("select set_config('redoubt.session_restore', 'D search_path x', false)")));
        Assert.Equal("42501", await client.OutcomeAsync(Query("show dynamic_library_path")));
        string? state = await client.ScalarAsync("show redoubt.session_state");
        Assert.Contains("\ns app.b b", state, StringComparison.Ordinal);
        Assert.DoesNotContain("/top", state, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_parameter_that_the_server_has_changed_is_reported()
    {
        var client = await LogInAsync();
        await client.ScalarAsync("select 1");
        await MoveAsync();
        await Database.ExecuteAsync("alter system set intervalstyle = iso_8601");
        try
        {
            Database.Server.Reload();
            await Eventually.TrueAsync(async () => await Database.ScalarAsync("show intervalstyle") == "iso_8601");
            var reported = Assert.Single(await client.AskAsync(Query("select")), message => message.Type == 'S');
            Assert.Equal("IntervalStyle\0iso_8601\0", Encoding.ASCII.GetString(reported.Body));
        }
        finally
        {
            await Database.ExecuteAsync("alter system reset intervalstyle");
            Database.Server.Reload();
            await Eventually.TrueAsync(async () => await Database.ScalarAsync("show intervalstyle") == "postgres");
        }
    }

    public sealed class On17(ShimDatabases databases) : StateMoveTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : StateMoveTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : StateMoveTests(databases, 19);
}
