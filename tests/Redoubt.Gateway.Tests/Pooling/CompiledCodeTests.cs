using Redoubt.Gateway.Tests.Sessions;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>What one session has compiled on a backend never decides another's answer.</summary>
public abstract class CompiledCodeTests(ShimDatabases databases, int major) : PoolTestBase(databases, major)
{
    private const string Rounded = """
        create table pay (amount numeric(10, 0)); create schema @b create table pay (amount numeric(10, 2));
        create function f() returns numeric language plpgsql as 'declare v pay.amount%type := 9.49; begin return v; end';
        create function g() returns numeric language plpgsql set search_path = @b, @ as 'begin return f(); end'
        """;

    private const string Cascade = Rounded + """
        ; create role @b superuser; create table parent (id int primary key); insert into parent values (1);
        create table child (id int references parent on delete cascade); insert into child values (1); alter table child owner to @b;
        create function calls() returns trigger language plpgsql as 'begin perform f(); return old; end';
        create trigger calls before delete on child for each row execute function calls()
        """;

    private const string Fits = "create or replace function fits(int) returns bool immutable return $1 > ";

    /// <summary>An @ stands for the schema of both sessions.</summary>
    [Theory]
    [InlineData(Rounded, "select f()", "", "set search_path = @b, @; select f()")]
    [InlineData(Rounded, "select f()", "", "select g()")]
    [InlineData(Rounded, "select g()", "", "select f()")]
    [InlineData(Rounded, "select f()", "alter table pay alter amount type numeric", "select f()")]
    [InlineData(Fits + "0; create domain d int check (fits(value))", "select 5::d", Fits + "9", "select 5::d")]
    [InlineData(
        "create function f() returns timestamptz language plpgsql as $$begin return 'now'::timestamptz; end$$",
        "select f()", "", "select f() = now()")]
    [InlineData(
        "create function g() returns timestamptz language sql as $$select 'now'::timestamptz$$;"
        + "create function f() returns timestamptz language plpgsql as 'begin return g(); end'",
        "select f()", "", "select f() = now()")]
    [InlineData(
        "create table rate as select 1 n; create function g() returns int immutable return (table rate);"
        + "create function f() returns int language plpgsql as 'begin return g(); end'",
        "select f()", "update rate set n = 2", "select f()")]
    [InlineData(Cascade, "delete from parent", "", "select f()")]
    public async Task A_first_call_answers_as_on_a_backend_of_its_own(string schema, string first, string change, string second)
    {
        string name = $"code_{Guid.NewGuid():N}";
        string Named(string sql) => sql.Replace("@", name, StringComparison.Ordinal);
        await PoolAsync();
        using var b = await TwinsAsync("postgres", false, "search_path", $"\"$user\",{name}");
        using var a = await TwinsAsync("postgres", false, "search_path", $"\"$user\",{name}");
        await a.Direct.ScalarAsync(Named($"create schema @; {schema}"));
        await a.RunAsync("select");
        await b.RunAsync("select");
        await a.Pooled.ScalarAsync(first);
        await a.Direct.ScalarAsync(change);
        await b.RunAsync(Named(second));
    }

    [Fact]
    public async Task A_new_session_gets_no_plan_from_before_its_login()
    {
        await Database.ExecuteAsync("""
            create table code_rate as select 1 n; create function code_rate() returns int immutable return (table code_rate);
            create function code_price() returns int language plpgsql as 'begin return code_rate(); end'
            """);
        await PoolAsync();
        var (old, other) = (await LogInAsync("postgres"), await LogInAsync("postgres"));
        await other.ScalarAsync("select 1");
        await old.ScalarAsync("select code_price(); update code_rate set n = 2");
        Assert.Equal("2", await (await LogInAsync("postgres")).ScalarAsync("select code_price()"));
    }

    [Fact]
    public async Task A_backend_parses_only_the_statements_that_are_used()
    {
        const string Sources = "select count(*) from pg_backend_memory_contexts where name = 'CachedPlanSource'";
        await PoolAsync();
        var (many, other) = (await LogInAsync("postgres"), await LogInAsync("postgres"));
        await many.AskAsync([.. Enumerable.Range(0, 3000).Select(n => Parse($"select {n}", $"s{n}")), Sync]);
        await other.ScalarAsync("select 1");
        Assert.Equal("7", await many.OutcomeAsync(Bind("s7"), Execute, Sync));
        Assert.Equal("1", await many.ScalarAsync(Sources));
        await many.ScalarAsync("do 'begin execute ''deallocate s8''; end'");
        Assert.Equal("42P05", await many.OutcomeAsync(Parse("select", "s9"), Sync));
        Assert.Equal("2999", await many.ScalarAsync("select count(*) from pg_prepared_statements"));
        Assert.Equal("t", await other.ScalarAsync($"select ({Sources}) < 2048"));
        await many.ScalarAsync("deallocate all");
        await other.ScalarAsync("select 1");
        Assert.Equal("26000", await many.OutcomeAsync(Bind("s7"), Execute, Sync));
    }

    [Fact]
    public async Task A_module_follows_its_session_to_a_new_backend()
    {
        await Database.ExecuteAsync("create extension if not exists pg_trgm");
        await PoolAsync();
        var client = await LogInAsync();
        await client.ScalarAsync("select similarity('a', 'b')");
        await Agent.DrainAsync();
        await Agent.ReadyAsync();
        Assert.Equal("0.3", await client.ScalarAsync("show pg_trgm.similarity_threshold"));
    }

    [Full]
    public sealed class On17(ShimDatabases databases) : CompiledCodeTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : CompiledCodeTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : CompiledCodeTests(databases, 19);
}
