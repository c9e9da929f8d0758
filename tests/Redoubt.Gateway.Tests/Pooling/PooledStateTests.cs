using System.Globalization;
using System.Text;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>Sessions that share one backend have their own state, and nobody else's.</summary>
public abstract class PooledStateTests(ShimDatabases databases, int major) : PoolTestBase(databases, major)
{
    private const string Everything =
        """
        select current_setting('app.tenant', true), current_setting('app.login', true), session_user, current_user;
        select name, setting, source, reset_val from pg_settings
        where context in ('user', 'superuser') and name !~ '^(plpgsql|transaction)';
        select name, statement, parameter_types, result_types, from_sql from pg_prepared_statements order by 1
        """;

    [Fact]
    public async Task Settings_roles_and_defaults_follow_their_session()
    {
        await AdministerAsync("create role pool_reader; grant pool_reader to app");
        await PoolAsync();
        using var a = await TwinsAsync(
            "app", false, "application_name", "first", "options", "-c app.login=a -c work_mem=7MB", "DateStyle", "German");
        using var b = await TwinsAsync("app", false, "client_encoding", "LATIN1", "TimeZone", "Asia/Tokyo");
        await InTurnsAsync(
            a,
            b,
            "set app.tenant = 'é'", "begin; set work_mem = '9MB'; set app.tenant = lost; rollback", "set local app.tenant = local",
            "do $$ begin perform set_config('search_path', 'x, public', false); end $$", "set role pool_reader", "select 1 / 0",
            "set random_page_cost = 1.23456789; set timezone = 'Europe/Berlin'; set application_name = second", "reset all",
            "set client_encoding = 'WIN1252'; set default_transaction_read_only = on", "set work_mem = '8MB'; select 1 / 0",
            "reset role", "set datestyle = 'SQL'", "discard all");
        Assert.Equal((1, 0), ((await ReportAsync()).Pools!.Single().Backends, Gateway.Metrics.FailedHandovers.Value));

        using var c = await TwinsAsync("postgres");
        using var d = await TwinsAsync("postgres");
        await InTurnsAsync(
            c, d, "set log_min_messages = error", "set session authorization app", "set role pool_reader", "reset session authorization");
    }

    [Fact]
    public async Task Prepared_statements_keep_their_names_types_and_meaning()
    {
        await Database.ExecuteAsync("create table pooled_rows as select 1 as n; grant all on pooled_rows to app");
        await PoolAsync();
        using var a = await TwinsAsync(tls: true);
        using var b = await TwinsAsync(tls: true);
        await a.AskAsync(Parse("select 'a'", "s"), Parse("", "empty"), Parse("begin", "begin"), Parse("show work_mem", "show"), Sync);
        await b.AskAsync(Parse("select 'b', 2", "s"), Parse("select 'b', 2", "twin"), Parse("table pooled_rows", "rows"), Sync);
        await a.RunAsync("select 1; prepare q(int) as select $1 + n from pooled_rows; prepare d as select '01/02/2003'::date");
        string[] statements = ["s", "twin", "empty", "show", "rows", "d", "begin"];
        foreach (string change in new[] { "", "set datestyle = 'ISO, DMY'", "deallocate s", "prepare s as select 3", "deallocate all" })
        {
            await InTurnsAsync(a, b, change, "execute q(1)");
            foreach (string name in statements)
            {
                await a.AskAsync(Describe(name), Bind(name), Execute, Sync);
                await a.RunAsync("rollback");
                await b.AskAsync(Describe(name), Bind(name), Execute, Sync);
            }

            await Database.ExecuteAsync(change == "deallocate s" ? "alter table pooled_rows add m int" : "select");
        }

        await b.AskAsync(Close("twin"), Parse("select 4", "twin"), Sync);
        await InTurnsAsync(a, b, "execute twin");
    }

    [Fact]
    public async Task The_unnamed_statement_is_the_sessions_own()
    {
        await Database.ExecuteAsync("create table pooled_shape as select 1 as n; grant all on pooled_shape to app");
        await PoolAsync();
        using var a = await TwinsAsync();
        using var b = await TwinsAsync();
        using var c = await TwinsAsync();
        await a.AskAsync(Parse("select 'of a'"), Sync);
        await b.AskAsync(Parse("table pooled_shape"), Sync);
        await EachBindsAsync();
        await EachBindsAsync();
        await Database.ExecuteAsync("alter table pooled_shape add m int");
        await EachBindsAsync();
        await a.AskAsync(Parse("nonsense"), Sync);
        await b.RunAsync("select");
        await EachBindsAsync();

        // PostgreSQL refuses this text before it drops the unnamed statement.
        await a.AskAsync(Parse("select 'of a'"), Sync);
        await c.AskAsync([(byte)'Q', 0, 0, 0, 6, 0xFF, 0]);
        await c.AskAsync(Bind(), Execute, Sync);

        async Task EachBindsAsync()
        {
            foreach (var twins in new[] { a, b, c })
            {
                await twins.AskAsync(Describe(""), Bind(), Execute, Sync);
            }
        }
    }

    [Fact]
    public async Task Describe_after_a_handover_leaves_the_snapshot_to_the_first_query()
    {
        await Database.ExecuteAsync("create table pooled_late (n int); grant all on pooled_late to app");
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        await b.ScalarAsync("set work_mem = '9MB'");
        await a.AskAsync(Parse("select count(*) from pooled_late", "s"), Sync);
        int rows = 0;
        foreach (string level in new[] { "read committed", "repeatable read", "serializable" })
        {
            await b.ScalarAsync("select 1");
            await a.ScalarAsync($"begin isolation level {level}");
            Assert.Equal("tTZ", (await a.AskAsync(Describe("s"), Sync)).Types());
            Assert.Equal(level, await a.ScalarAsync("show transaction_isolation"));
            Assert.Null(await a.OutcomeAsync(Query("set transaction isolation level repeatable read, not deferrable")));
            await Database.ExecuteAsync("insert into pooled_late values (1)");
            Assert.Equal($"{++rows}", await a.OutcomeAsync(Bind("s"), Execute, Sync));

            // One that a query has taken stays.
            await Database.ExecuteAsync("insert into pooled_late values (2)");
            Assert.Equal($"{rows++}", await a.OutcomeAsync(Describe("s"), Bind("s"), Execute, Sync));
            Assert.Equal("25001", await a.OutcomeAsync(Query("set transaction isolation level serializable")));
            await a.ScalarAsync("rollback");
        }
    }

    [Fact]
    public async Task The_same_text_has_the_types_of_its_own_parse()
    {
        await Database.ExecuteAsync("create table pooled_types (n int); grant all on pooled_types to app");
        await PoolAsync();
        using var a = await TwinsAsync();
        using var b = await TwinsAsync();
        byte[][] prepare = [Parse("table pooled_types", "rows"), Parse("select 1 from pooled_types where n = $1", "values"), Sync];
        await a.AskAsync(prepare);
        await EachDescribesAsync();
        await Database.ExecuteAsync("alter table pooled_types alter n type bigint");
        await b.AskAsync(prepare);
        await EachDescribesAsync();
        await EachDescribesAsync();

        async Task EachDescribesAsync()
        {
            foreach (var twins in new[] { b, a })
            {
                await twins.AskAsync(Describe("values"), Describe("rows"), Sync);
            }
        }
    }

    [Fact]
    public async Task A_literal_now_keeps_the_time_of_its_own_parse()
    {
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        const string Sql = "select 'now'::timestamptz::text || ' ' || (now() >= 'now'::timestamptz)";
        string? first = await a.OutcomeAsync(Parse(Sql, "s"), Bind("s"), Execute, Sync);
        string? second = await b.OutcomeAsync(Parse(Sql, "s"), Bind("s"), Execute, Sync);
        string? unnamed = await a.OutcomeAsync(Parse(Sql), Bind(), Execute, Sync);
        Assert.Equal(3, new[] { first, second, unnamed }.Distinct().Count());
        Assert.Equal(second, await b.OutcomeAsync(Bind("s"), Execute, Sync));
        Assert.Equal(unnamed, await a.OutcomeAsync(Bind(), Execute, Sync));
        Assert.Equal(first, await a.OutcomeAsync(Bind("s"), Execute, Sync));
        Assert.Empty((await ReportAsync()).Pinned!);
    }

    [Theory]
    [InlineData("set app.tenant = '{0}'; {1}")]
    [InlineData("begin; set local app.tenant = '{0}'; {1}; commit")]
    [InlineData("begin; do $$ begin perform set_config('app.tenant', '{0}', true); end $$; {1}; commit")]
    public async Task No_session_gets_a_plan_that_was_made_under_anothers_settings(string script)
    {
        await Database.ExecuteAsync(
            """
            create or replace function pool_tenant() returns text immutable language sql as $$ select current_setting('app.tenant') $$;
            create or replace function pool_inner() returns text language plpgsql as $$ begin return pool_tenant(); end $$
            """);
        await PoolAsync();
        RawClient[] clients = [await LogInAsync(), await LogInAsync(), await LogInAsync()];
        foreach (var client in clients)
        {
            await client.ScalarAsync("set app.tenant = none");
            await client.ScalarAsync("prepare p as select pool_tenant() || pool_inner()");
        }

        Assert.Equal("nonenone", await clients[2].ScalarAsync("execute p"));
        for (int i = 0; i < 4; i++)
        {
            string sql = string.Format(CultureInfo.InvariantCulture, script, i % 2, "execute p");
            Assert.Equal($"{i % 2}{i % 2}", await clients[i % 2].ScalarAsync(sql));
        }

        Assert.Equal("nonenone", await clients[2].ScalarAsync("execute p"));
    }

    [Fact]
    public async Task Currval_and_lastval_follow_their_session()
    {
        await Database.ExecuteAsync(
            """
            create sequence pool_s; create sequence pool_t start 100;
            create table pool_ids (id int generated always as identity (start 50));
            grant all on pool_s, pool_t, pool_ids, pool_ids_id_seq to app
            """);
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        (string Sql, string Last, string Current)[] steps =
        [
            ("select setval('pool_s', 5)", "55000", "5"), ("select nextval('pool_s')", "6", "6"),
            ("insert into pool_ids default values", "50", "6"), ("select nextval('pool_s'), nextval('pool_t')", "100", "7"),
            ("select nextval('pool_t'), nextval('pool_s'); select 1 / 0", "8", "8"), ("select setval('pool_s', 20)", "20", "20"),
            ("discard sequences", "55000", "55000"),
        ];
        foreach (var (sql, last, current) in steps)
        {
            await a.AskAsync(Query(sql));
            Assert.Equal("55000", await b.OutcomeAsync(Query("select lastval()")));
            Assert.Equal(last, await a.OutcomeAsync(Query("select lastval()")));
            Assert.Equal("55000", await b.OutcomeAsync(Query("select currval('pool_s')")));
            Assert.Equal(current, await a.OutcomeAsync(Query("select currval('pool_s')")));
        }

        await a.ScalarAsync("select nextval('pool_s')");
        await b.ScalarAsync("select 1");
        await Database.ExecuteAsync("revoke all on pool_s from app");
        Assert.Equal("42501", await a.OutcomeAsync(Query("select lastval()")));
    }

    [Theory]
    [InlineData("create temp table t (n int)", "drop table t", "temporary objects")]
    [InlineData("select pg_advisory_lock(55)", "select pg_advisory_unlock(55)", "advisory lock")]
    [InlineData("declare c cursor with hold for select 1", "close c", "WITH HOLD")]
    [InlineData("do $$ begin listen pooled; end $$", "discard all", "listens")]
    [InlineData("select pg_create_physical_replication_slot('pool', false, true)", "select pg_drop_replication_slot('pool')", "slot")]
    [InlineData("set redoubt.session_moves = off", "reset all", "session_moves")]
    [InlineData("select setseed(0.5)", null, "seed")]
    public async Task What_cannot_follow_pins_its_session_while_it_lasts(string pins, string? unpins, string reason)
    {
        await PoolAsync();
        var (a, b) = (await LogInAsync("postgres", false, "application_name", "pinner"), await LogInAsync("postgres"));
        await a.ScalarAsync(pins);
        Assert.Equal("0", await b.ScalarAsync("select pg_my_temp_schema()::int + (select count(*) from pg_cursors)"));
        var pinned = Assert.Single((await ReportAsync()).Pinned!);
        Assert.Equal(await a.ScalarAsync("select pg_backend_pid()"), $"{pinned.ProcessId}");
        Assert.Equal(("postgres", "postgres", "pinner"), (pinned.Database, pinned.Role, pinned.Application));
        Assert.Contains(reason, pinned.Reason, StringComparison.Ordinal);
        Assert.Equal((1, 1), (await ReportAsync()).Pools!.Select(pool => (pool.Backends, pool.Pinned)).Single());

        await a.ScalarAsync(unpins ?? "discard all");
        Assert.Equal(unpins is null ? 1 : 0, (await ReportAsync()).Pinned!.Count);
        await a.ScalarAsync("begin; create temp table gone (n int) on commit drop; select pg_advisory_xact_lock(55); commit");
        Assert.Equal("0", await b.ScalarAsync("select pg_my_temp_schema()"));
        Assert.Equal(unpins is null ? 1 : 0, (await ReportAsync()).Pinned!.Count);
    }

    [Fact]
    public async Task A_process_id_names_its_session_and_nobody_else()
    {
        await PoolAsync();
        var (a, b, listener) = (await LogInAsync(), await LogInAsync(), await LogInDirectlyAsync());
        string? id = await a.ScalarAsync("select pg_backend_pid()");
        await listener.ScalarAsync("listen pooled");
        await listener.ScalarAsync("begin");
        await a.ScalarAsync("notify pooled, 'x'; select pg_notify('pooled', 'y')");
        await b.SendAsync(Query("select pg_sleep(1000)"));
        await SleepingAsync(1);
        Assert.Equal("0", await Database.ScalarAsync($"select (pg_cancel_backend({id}) or pg_terminate_backend({id}))::int"));
        var senders = (await listener.AskAsync(Query("commit"))).Where(message => message.Type == 'A');
        Assert.Equal([id, id], senders.Select(message => $"{System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(message.Body)}"));

        await CancelAsync(a);
        await SleepingAsync(1);
        await CancelAsync(b);
        Assert.Equal("57014", RawClient.ErrorOf(await b.ReadUntilReadyAsync()));
        Assert.Equal(id, await a.ScalarAsync("select pg_backend_pid()"));

        // A backend that was signalled refuses the next session, whose statement then runs once on another.
        await Database.ExecuteAsync($"create sequence pool_once; grant all on pool_once to app; select pg_cancel_backend({id})");
        Assert.Equal("1", await b.ScalarAsync("select nextval('pool_once')"));
        Assert.Equal(1, Gateway.Metrics.FailedHandovers.Value);
    }

    [Fact]
    public async Task A_reload_reaches_every_session_and_what_its_options_had_covered()
    {
        await PoolAsync();
        var (a, b, c) = (await LogInAsync(), await LogInAsync(), await LogInAsync("app", false, "IntervalStyle", "sql_standard"));
        using var covered = await TwinsAsync();
        try
        {
            await Database.ExecuteAsync("alter system set intervalstyle = iso_8601");
            await c.ScalarAsync("select 1");
            await ReloadAsync("iso_8601");
            foreach (var client in new[] { a, b })
            {
                var reported = Assert.Single(await client.AskAsync(Query("select")), message => message.Type == 'S');
                Assert.Equal("IntervalStyle\0iso_8601\0", Encoding.ASCII.GetString(reported.Body));
                Assert.Equal("TDCZ", (await c.AskAsync(Query("select"))).Types());
                Assert.Equal("sql_standard", await c.ScalarAsync("reset all; show intervalstyle"));
            }

            await covered.RunAsync(Everything);
        }
        finally
        {
            await Database.ExecuteAsync("alter system reset intervalstyle");
            await ReloadAsync("postgres");
        }

        Task ReloadAsync(string expected)
        {
            Database.Server.Reload();
            return Eventually.TrueAsync(async () => await Database.ScalarAsync("show intervalstyle") == expected);
        }
    }

    private static async Task InTurnsAsync(Twins changer, Twins other, params string[] statements)
    {
        foreach (string sql in statements)
        {
            await changer.RunAsync(sql);
            await other.RunAsync(Everything);
            await changer.RunAsync(Everything);
            await other.RunAsync("select");
        }
    }

    public sealed class On18(ShimDatabases databases) : PooledStateTests(databases, 18);

    [Full]
    public sealed class On17(ShimDatabases databases) : PooledStateTests(databases, 17);

    [Full]
    public sealed class On19(ShimDatabases databases) : PooledStateTests(databases, 19);
}
