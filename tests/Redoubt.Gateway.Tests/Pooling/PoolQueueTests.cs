using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Tests.Sessions;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>Who gets a backend and when, and what those get who do not.</summary>
public sealed class PoolQueueTests(ShimDatabases databases) : PoolTestBase(databases, 18)
{
    [Fact]
    public async Task The_queue_is_served_in_order_and_what_leaves_it_never_runs()
    {
        await Database.ExecuteAsync("create sequence pool_turns; grant all on pool_turns to app");
        await PoolAsync(queueLength: 4);
        var holder = await LogInAsync();
        await holder.ScalarAsync("begin");
        List<RawClient> clients = [];
        for (int i = 1; i <= 5; i++)
        {
            clients.Add(await LogInAsync());
            await clients[^1].SendAsync(Parse("select nextval('pool_turns')"), Bind(), Execute, Sync);
            await WaitingAsync(Math.Min(i, 4));
        }

        Assert.Equal("53300", await clients[4].OutcomeAsync());
        await CancelAsync(clients[1]);
        Assert.Equal("57014", await clients[1].OutcomeAsync());
        clients[2].Dispose();
        await WaitingAsync(2);
        Assert.Equal((1, 1), (await ReportAsync()).Pools!.Select(pool => (pool.Backends, pool.Busy)).Single());

        await holder.ScalarAsync("commit");
        Assert.Equal(("1", "2"), (await clients[0].OutcomeAsync(), await clients[3].OutcomeAsync()));

        await PoolAsync(timeoutMs: 50);
        await holder.ScalarAsync("begin");
        Assert.Equal("53300", await clients[1].OutcomeAsync(Query("select nextval('pool_turns')")));
        await PoolAsync();
        await holder.ScalarAsync("commit");
        Assert.Equal("3", await clients[1].ScalarAsync("select nextval('pool_turns')"));
        Assert.Equal("4", await clients[4].ScalarAsync("select nextval('pool_turns')"));
    }

    [Fact]
    public async Task A_backend_returns_after_a_failed_copy_a_flush_and_an_endless_pipeline()
    {
        await Database.ExecuteAsync("create table pool_copied (n int); grant all on pool_copied to app");
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        foreach (byte[][] end in new byte[][][] { [CopyData("x\n"), CopyDone, Sync], [new MessageBuilder('f').Text("no").ToArray(), Sync] })
        {
            await a.SendAsync(Parse("copy pool_copied from stdin"), Bind(), Execute, Sync);
            while (await a.ReadAsync() is not { Type: 'G' })
            {
            }

            Assert.Equal("EZ", (await a.AskAsync(end)).Types());
            Assert.Equal("0", await b.ScalarAsync("select count(*) from pool_copied"));
        }

        await a.SendAsync(Parse("select 7"), Flush);
        Assert.Equal('1', (await a.ReadAsync())?.Type);
        Assert.Equal("1", await b.ScalarAsync("select 1"));
        Assert.Equal("7", await a.OutcomeAsync(Bind(), Execute, Sync));

        await a.SendAsync(Query("select pg_sleep(0.02)"));
        var other = b.ScalarAsync("select 2");
        await Wait.UntilAsync("the other session's turn", async () =>
            await a.AskAsync(Query("select pg_sleep(0.02)")) is [.., { Type: 'Z' }] && other.IsCompleted);
        Assert.Equal("2", await other);
    }

    [Fact]
    public async Task More_clients_than_connections_work_at_once_within_the_size()
    {
        await PoolAsync(size: 3);
        List<RawClient> clients = [];
        while (clients.Count < 2 * ShimDatabases.MaxConnections)
        {
            clients.Add(await LogInAsync("postgres"));
        }

        var processes = await Task.WhenAll(clients.Select(async (client, number) =>
        {
            await client.ScalarAsync($"set redoubt.show_os_pids = on; set app.n = {number}");
            await client.AskAsync(Parse($"select current_setting('app.n') || ' {number % 3} ' || pg_backend_pid()", "s"), Sync);
            HashSet<string> seen = [];
            for (int i = 0; i < 20; i++)
            {
                string[] fields = (await client.OutcomeAsync(Bind("s"), Execute, Sync))!.Split(' ');
                Assert.Equal(($"{number}", $"{number % 3}"), (fields[0], fields[1]));
                seen.Add(fields[2]);
            }

            return seen;
        }));
        Assert.InRange(processes.SelectMany(seen => seen).Distinct().Count(), 1, 3);

        await PoolAsync(size: 1);
        await Eventually.TrueAsync(async () => (await Agent.GetActivityAsync()).Backends.Count == 1);
        await Agent.SetAsync(Agent.State with { Pool = null });
        await clients[0].ScalarAsync("begin");
        Assert.Equal("1", await clients[1].ScalarAsync("show app.n"));
        Assert.Null((await ReportAsync()).Pools);
    }

    [Fact]
    public async Task A_driver_needs_no_option()
    {
        await PoolAsync(size: 2);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async number =>
        {
            await using var connection = await Gateway.OpenAsync(
                "app", $"SSL Mode=Require;Max Auto Prepare=2;Auto Prepare Min Usages=1;Application Name=n{number};Search Path=s{number}");
            for (int i = 0; i < 30; i++)
            {
                await using var transaction = i % 4 == 0 ? await connection.BeginTransactionAsync() : null;
                string sql = $"select current_setting('search_path') || current_setting('application_name') || ($1 + {i / 2 % 3})";
                await using var command = new Npgsql.NpgsqlCommand(sql, connection) { Parameters = { new() { Value = i } } };
                Assert.Equal($"s{number}n{number}{i + (i / 2 % 3)}", await command.ExecuteScalarAsync());
            }
        }));
        Assert.Equal(0, Gateway.Metrics.FailedHandovers.Value);
    }

    [Fact]
    public async Task Statements_beyond_a_backends_library_and_long_ones_follow_too()
    {
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        string text = new('x', 300_000);
        foreach (var (client, name) in new[] { (a, "a"), (b, "b"), (a, "c"), (b, "d") })
        {
            await client.AskAsync([.. Enumerable.Range(0, 400).Select(n => Parse($"select '{name}{n}'", $"{name}{n}")), Sync]);
            await client.AskAsync(Parse($"select length('{text}') || '{name}'"), Sync);
        }

        Assert.Equal("300000c", await a.OutcomeAsync(Bind(), Execute, Sync));
        Assert.Equal("300000d", await b.OutcomeAsync(Bind(), Execute, Sync));
        Assert.Equal(("a7", "d9"), (await a.ScalarAsync("execute a7"), await b.ScalarAsync("execute d9")));
        Assert.Equal("26000", await a.OutcomeAsync(Query("execute d9")));
    }

    [Fact]
    public async Task A_client_can_neither_ask_for_reports_nor_send_a_handover()
    {
        await PoolAsync();
        var (a, b) = (await LogInAsync(), await LogInAsync());
        Assert.Equal("55P02", await a.OutcomeAsync(Query("set redoubt.pooled = off")));
        Assert.Equal("08P01", await a.OutcomeAsync(Flush, new MessageBuilder('y').ToArray()));
        Assert.Equal("1", await b.ScalarAsync("select 1"));
        using var asking = await RawClient.ConnectAsync(Gateway.Port);
        Assert.Equal("22023", await asking.LogInAsync(RawClient.Startup("app", RequestCodes.Protocol30, "redoubt.pooled", "on")));
    }
}
