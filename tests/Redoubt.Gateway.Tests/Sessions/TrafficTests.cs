using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>The relay under COPY, pipelines, long messages and bad ones, and what a drain makes of traffic.</summary>
[Full]
public sealed class TrafficTests(ShimDatabases databases) : SessionTestBase(databases, 18)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Long_messages_and_copy_pass_in_both_directions(bool tls)
    {
        var client = await LogInAsync("app", tls);
        string text = new Random(1).GetHexString(Tier.IsSoak ? 200 << 20 : 8 << 20);
        await client.ScalarAsync("create temp table copied (t text); alter table copied alter t set storage external");
        Assert.Equal("GCZ", (await client.AskAsync(Query("copy copied from stdin"), CopyData(text + "\n"), Sync, CopyDone)).Types());
        var answers = await client.AskAsync(Query("copy copied to stdout"));
        Assert.Equal("HdcCZ", answers.Types());
        Assert.True(answers[1].Bytes.AsSpan().SequenceEqual(CopyData(text + "\n")));
        await client.ScalarAsync("drop table copied");
        await MoveAsync();
        Assert.True(text == await client.ScalarAsync($"select '{text}'"));
    }

    [Fact]
    public async Task A_session_is_idle_exactly_when_postgresql_has_answered_everything()
    {
        await Database.ExecuteAsync("create table numbers (n int); grant all on numbers to app");
        var client = await LogInAsync();
        byte[][] copy = [Parse("copy numbers from stdin"), Bind(), Execute, Sync];

        await client.SendAsync(Parse("select"), Bind(), Flush);
        Assert.Equal(('1', '2'), ((await client.ReadAsync())?.Type, (await client.ReadAsync())?.Type));
        Assert.Equal(1, (await Agent.GetActivityAsync()).Busy);
        await client.AskAsync(Sync);
        await MoveAsync();

        Assert.Equal("12GCZ", (await client.AskAsync([.. copy, CopyData("1\n"), CopyDone, Sync])).Types());
        await MoveAsync();

        Assert.Equal("EZ", (await client.AskAsync(Parse("nonsense"), Query("select"), Bind(), Sync)).Types());
        await MoveAsync();

        Assert.Equal("GEZ", (await client.AskAsync(Query("copy numbers from stdin"), CopyData("x\n"), CopyDone)).Types());
        await MoveAsync();

        // Only the next answer shows that the first Sync was ignored.
        Assert.Equal("12GEZ", (await client.AskAsync([.. copy, CopyData("x\n"), CopyDone, Sync])).Types());
        Assert.Equal("1", await client.ScalarAsync("select count(*) from numbers"));
        await MoveAsync();
    }

    [Fact]
    public async Task A_client_that_waits_for_nothing_lets_the_database_sleep()
    {
        await Database.ExecuteAsync("create table copies (n int); grant all on copies to app");
        var (preparing, copying, large) = (await LogInAsync(), await LogInAsync(), await LogInAsync());
        await preparing.SendAsync(Parse("select 'kept'", "p"), Flush);
        Assert.Equal('1', (await preparing.ReadAsync())?.Type);
        byte[][] failedCopy = [Parse("copy copies from stdin"), Bind(), Execute, Sync, CopyData("x\n"), CopyDone, Sync];
        Assert.Equal("12GEZ", (await copying.AskAsync(failedCopy)).Types());
        Assert.Equal("1", await large.OutcomeAsync(Parse("select 1" + new string(' ', 2 << 20)), Bind(), Execute, Sync));

        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()) is { Busy: 0, IdleMs: > 1000 });
        await MoveAsync();
        Assert.Equal("2DCZ", (await preparing.AskAsync(Bind("p"), Execute, Sync)).Types());
        Assert.Equal("TDCZ", (await copying.AskAsync(Query("select"))).Types());
        Assert.Equal("26000", await large.OutcomeAsync(Bind(), Execute, Sync));
        await MoveAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pipeline_that_never_pauses_loses_and_repeats_nothing_through_drains(bool tls)
    {
        var client = await LogInAsync("app", tls);
        await client.ScalarAsync("set app.n = 0");
        await client.AskAsync(Parse("select set_config('app.n', (current_setting('app.n')::int + 1)::text, false)", "next"), Sync);
        byte[][] step = [Bind("next"), Execute, Sync];
        byte[][] transaction = [Query("begin"), .. step, Query("commit")];
        await client.SendAsync([.. Enumerable.Repeat(transaction, 20).SelectMany(messages => messages)]);
        int count = 0;
        var moves = Task.Run(async () =>
        {
            for (int move = 0; move < 5; move++)
            {
                int seen = Volatile.Read(ref count);
                await Eventually.TrueAsync(() => Volatile.Read(ref count) > seen + 50);
                await Agent.DrainAsync();
                Assert.Empty((await Agent.GetActivityAsync()).Backends);
                await Agent.ReadyAsync();
            }
        });
        while (!moves.IsCompleted)
        {
            Assert.Equal("CZ", (await client.AskAsync(transaction)).Types());
            Assert.Equal($"{Interlocked.Increment(ref count)}", await client.OutcomeAsync());
            Assert.Equal("CZ", (await client.AskAsync()).Types());
        }

        await moves;
    }

    [Fact]
    public async Task Notifications_reach_an_idle_client()
    {
        var client = await LogInAsync();
        await client.ScalarAsync("listen news");
        await Database.ExecuteAsync("notify news");
        Assert.Equal('A', (await client.ReadAsync())?.Type);
    }

    [Theory]
    [InlineData("3F00000004", false)]
    [InlineData("5100000003", false)]
    [InlineData("517FFFFFFF", true)]
    [InlineData("5300100000", true)]
    public async Task An_invalid_message_ends_the_session_and_wakes_nothing(string header, bool asleep)
    {
        var client = await LogInAsync();
        if (asleep)
        {
            await Agent.DrainAsync();
            await Agent.SleepAsync();
        }

        Assert.Equal("08P01", await client.OutcomeAsync(Convert.FromHexString(header)));
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Busy == 0);
        Assert.Equal(0, Agent.WakeRequests);
    }

    [Fact]
    public async Task A_statement_wakes_a_sleeping_database_and_a_terminate_does_not()
    {
        var (leaving, staying) = (await LogInAsync(), await LogInAsync());
        await Agent.DrainAsync(force: false);
        await Agent.SleepAsync();
        Assert.Empty(await leaving.AskAsync(Terminate));
        await Agent.GetActivityAsync();
        Assert.Equal(0, Agent.WakeRequests);

        Agent.OnWake = Agent.ReadyAsync;
        Assert.Equal("1", await staying.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task More_idle_clients_than_postgresql_has_connections_keep_their_settings()
    {
        await AdministerAsync("create role trusted login");
        await Agent.SetAsync(Agent.State with { Connections = ShimDatabases.MaxConnections - 3 });
        var clients = new RawClient[Tier.IsSoak ? 2000 : 3 * ShimDatabases.MaxConnections];
        await Parallel.ForAsync(0, clients.Length, async (i, _) =>
        {
            clients[i] = await LogInBesideOthersAsync("trusted");
            await clients[i].ScalarAsync($"set app.tenant = {i}");
        });
        var seen = await Task.WhenAll(clients.Select(client => client.ScalarAsync("show app.tenant")));
        Assert.Equal(Enumerable.Range(0, clients.Length).Select(i => $"{i}"), seen);
    }
}
