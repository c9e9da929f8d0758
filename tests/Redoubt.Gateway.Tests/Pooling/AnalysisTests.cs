using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A prepared statement's literals get new values exactly when they do on a direct connection.</summary>
public abstract class AnalysisTests(ShimDatabases databases, int major) : PoolTestBase(databases, major)
{
    private const string Schema = """
        drop schema if exists an, an2 cascade; drop role if exists an_a, an_b; create role an_a; create role an_b;
        create schema an; create schema an2; set search_path = an; grant usage on schema an, an2 to public;
        create table plain as select 1 n, '2020-01-02 00:00+00' t; create table an2.plain as table plain; create table other (n int);
        create table secured as table plain; alter table secured enable row level security; create policy every on secured using (true);
        create index first on plain (n); create view seen as select n from plain; create function f() returns int return 1;
        grant select on all tables in schema an, an2 to public; reset search_path
        """;

    private const string Change = "set timezone = 'Asia/Tokyo'; set datestyle = dmy; set intervalstyle = sql_standard;"
        + "set array_nulls = off; set transform_null_equals = on";

    private const string Instant = "extract(epoch from timestamptz '2020-01-01')";

    // A step with "!" is another session's. "use" runs the statements.
    private static readonly (bool IsRenewed, string Table, string Steps)[] Scripts =
    [
        (false, "plain", Change),
        (false, "plain", $"{Change}|set role an_b|set row_security = off"),
        (false, "plain", $"{Change}|set search_path = an, missing"),
        (false, "plain", $"{Change}|!alter table an.other add m int|!create function an.g() returns int return 1"),
        (false, "secured", $"{Change}|set role an_b|set role an_a"),
        (false, "secured", $"set role an_b|use|{Change}"),
        (false, "plain", $"!alter table an.plain add m int|use|{Change}"),
        (false, "plain", $"discard plans|use|{Change}"),
        (false, "plain", $"begin; discard plans; execute sql; set work_mem = '5MB'; commit|use|{Change}"),
        (true, "secured", $"{Change}|set role an_b"),
        (true, "secured", $"{Change}|set session authorization an_b"),
        (true, "secured", $"{Change}|begin; set local role an_b; execute sql; execute named; commit"),
        (true, "secured", $"reset role|use|{Change}|set row_security = off"),
        (true, "secured", $"{Change}|!alter policy every on an.secured using (n = 1)"),
        (true, "plain", $"{Change}|set search_path = an2, an"),
        (true, "plain", $"discard plans|{Change}"),
        (true, "plain", $"!alter table an.plain add m int|{Change}"),
        (true, "plain", $"{Change}|!create index on an.plain (n)"),
        (true, "plain", $"{Change}|!drop index an.first"),
        (true, "plain", $"{Change}|!insert into an.plain values (2)|!analyze an.plain"),
        (true, "seen", $"{Change}|!grant insert on an.plain to an_b"),
        (true, "plain", $"{Change}|!create or replace function an.f() returns int return 2 - 1"),
        (true, "plain", $"{Change}|!grant create on schema an2 to an_b"),
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_statement_is_analyzed_again_exactly_when_it_is_on_a_direct_connection(bool pooled)
    {
        var other = await BeginAsync(pooled);
        foreach (var (isRenewed, table, steps) in Scripts)
        {
            await Database.ExecuteAsync(Schema);
            using var twins = await TwinsAsync("postgres", false, "search_path", "an", "TimeZone", "UTC");
            string sql = $"select {Instant} from {table} where n = f()";
            await twins.RunAsync($"set role an_a; prepare sql as {sql}");
            await twins.AskAsync(Parse(sql, "named"), Sync);
            foreach (string step in $"{steps}|use|use".Split('|'))
            {
                await DisplaceAsync(other);
                await (step switch
                {
                    "use" => UseAsync(twins),
                    ['!', .. var command] => Database.ExecuteAsync(command),
                    _ => twins.RunAsync(step),
                });
            }

            string? instant = await twins.Direct.ScalarAsync("execute sql");
            Assert.True(instant == (isRenewed ? "1577804400.000000" : "1577836800.000000"), $"{steps} gives {instant}");
            await twins.Pooled.SendAsync(Terminate);
            Assert.Null(await twins.Pooled.ReadAsync());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_kind_of_literal_keeps_its_value_until_the_next_analysis(bool pooled)
    {
        string[] values =
        [
            "date '01/02/2020' - date '2020-01-01'", "extract(epoch from interval '-1 2:00')", "('{NULL}'::text[])[1] is null", "n = null",
            "extract(epoch from lower('[2020-01-01,)'::tstzrange))", "extract(epoch from timetz '10:00')", "t = '2020-01-02'",
            $@"'a\b' || {Instant}",
        ];
        var other = await BeginAsync(pooled);
        await Database.ExecuteAsync(Schema);
        using var twins = await TwinsAsync("postgres", false, "search_path", "an", "TimeZone", "UTC");
        await twins.AskAsync([.. values.Select((value, i) => Parse($"select {value} from plain", $"s{i}")), Sync]);
        await twins.RunAsync(Change);
        await twins.RunAsync("set standard_conforming_strings = off"); // PostgreSQL 19 refuses it
        foreach (string change in (string[])["select 1", "alter table an.plain alter t type timestamptz using t::timestamptz", "select 1"])
        {
            await DisplaceAsync(other);
            await Database.ExecuteAsync(change);
            await twins.AskAsync([.. values.SelectMany((_, i) => new[] { Bind($"s{i}"), Execute }), Sync]);
            await twins.RunAsync(change == "select 1" ? "select 1" : "reset all");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Now_outlasts_a_restart_and_changes_with_its_table(bool pooled)
    {
        await BeginAsync(pooled);
        await Database.ExecuteAsync(Schema);
        var client = await LogInAsync("postgres");
        string? first = await client.OutcomeAsync(Parse("select timestamptz 'now' from an.plain", "s"), Bind("s"), Execute, Sync);
        Assert.Equal(0, (await Agent.DrainAsync(force: false)).Remaining);
        await Database.StopAsync();
        await Database.StartAsync();
        await Agent.ReadyAsync();
        Assert.Equal(first, await client.OutcomeAsync(Bind("s"), Execute, Sync));

        await DisplaceAsync(null);
        await Database.ExecuteAsync("alter table an.plain add m int");
        await client.ScalarAsync("select 1");
        string? now = await client.ScalarAsync("begin; select now()");
        Assert.Equal(now, await client.OutcomeAsync(Bind("s"), Execute, Sync));
        await client.ScalarAsync("commit");
        await DisplaceAsync(null);
        Assert.Equal(now, await client.OutcomeAsync(Bind("s"), Execute, Sync));
    }

    [Fact]
    public async Task An_analysis_sees_the_change_whose_lock_it_has_waited_for()
    {
        var other = await BeginAsync(pooled: true);
        await Database.ExecuteAsync(Schema);
        var (client, owner) = (await LogInAsync("postgres"), await LogInDirectlyAsync());
        await client.ScalarAsync($"set timezone = utc; prepare sql as select {Instant} from an.plain; set timezone = 'Asia/Tokyo'");
        await DisplaceAsync(other);
        await owner.ScalarAsync("begin; alter table an.plain add m int");
        await client.SendAsync(Query("execute sql"));
        await Eventually.TrueAsync(async () => await Database.ScalarAsync("select count(*) from pg_locks where not granted") == "1");
        await owner.ScalarAsync("commit");
        Assert.Equal("1577804400.000000", await client.OutcomeAsync());
    }

    [Fact]
    public async Task The_unnamed_statement_is_analyzed_again_as_a_named_one_is()
    {
        var other = await BeginAsync(pooled: true);
        await Database.ExecuteAsync(Schema);
        using var twins = await TwinsAsync("postgres", false, "TimeZone", "UTC");
        await twins.AskAsync(Parse("set timezone = 'Asia/Tokyo'", "zone"), Parse($"select {Instant} from an.plain"), Sync);
        await twins.AskAsync(Bind("zone"), Execute, Sync);
        foreach (string change in (string[])["select 1", "alter table an.plain add m int"])
        {
            await DisplaceAsync(other);
            await Database.ExecuteAsync(change);
            await twins.AskAsync(Bind(), Execute, Sync);
        }
    }

    private static async Task UseAsync(Twins twins)
    {
        await twins.RunAsync("execute sql");
        await twins.AskAsync(Bind("named"), Execute, Sync);
    }

    /// <returns>A session that competes for the pool's one backend; null without a pool.</returns>
    private async Task<RawClient?> BeginAsync(bool pooled)
    {
        await (pooled ? PoolAsync() : Task.CompletedTask);
        return pooled ? await LogInAsync("postgres") : null;
    }

    /// <summary>By a handover to that session, or else by a drain.</summary>
    private async Task DisplaceAsync(RawClient? other)
    {
        if (other is not null)
        {
            await other.ScalarAsync("select 1");
            return;
        }

        Assert.Equal(0, (await Agent.DrainAsync(force: false)).Remaining);
        await Agent.ReadyAsync();
    }

    [Full]
    public sealed class On17(ShimDatabases databases) : AnalysisTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : AnalysisTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : AnalysisTests(databases, 19);
}
