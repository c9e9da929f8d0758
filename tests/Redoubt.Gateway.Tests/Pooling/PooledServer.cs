using Redoubt.Control.Gateway;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A PostgreSQL with pgshim and room for many direct connections, behind a gateway with pools of two backends.</summary>
internal sealed class PooledServer(TestDatabase database, TestGateway gateway, TestAgent agent) : IAsyncDisposable
{
    public TestDatabase Database => database;

    public TestGateway Gateway => gateway;

    public static async Task<PooledServer> StartAsync(int major)
    {
        string shim = await SharedSetup.RunAsync(() => PgShim.EnsureAsync(default));
        var database = await TestDatabase.CreateAsync(major, created => created.Server.ServerEnvironment["LD_PRELOAD"] = shim);
        var gateway = new TestGateway();
        var agent = await TestAgent.LinkAsync(gateway, database);
        agent.FixedLogins = await database.ReadLoginsAsync();
        await agent.SetAsync(agent.State with { Pool = new PoolPolicy(2, 100, 600_000) });
        return new PooledServer(database, gateway, agent);
    }

    /// <param name="pooled">False: not through the gateway.</param>
    /// <param name="user">The role.</param>
    /// <param name="name">The database.</param>
    /// <param name="parameters">Further names and values of the startup packet, in turn.</param>
    /// <param name="tls">Clients with and without it have separate pools.</param>
    public Task<RawClient> LogInAsync(bool pooled, string user, string name, string[] parameters, bool tls = false) =>
        LogInAsync(pooled ? gateway.Port : database.Server.Port, user, name, parameters, tls);

    public static async Task<RawClient> LogInAsync(int port, string user, string name, string[] parameters, bool tls = false)
    {
        var client = await RawClient.ConnectAsync(port);
        await (tls ? client.StartTlsAsync() : Task.CompletedTask);
        string[] texts = ["user", user, "database", name, .. parameters];
        var startup = texts.Aggregate(new MessageBuilder().Int32(RequestCodes.Protocol30), (packet, text) => packet.Text(text));
        Assert.Null(await client.LogInAsync(startup.Byte('\0').ToArray()));
        return client;
    }

    /// <summary>Runs some work while three clients with a state of their own keep both backends of a pool busy.</summary>
    public async Task BesideCompetitorsAsync(string user, Func<Task> work, bool tls = true)
    {
        bool isDone = false;
        Task[] competitors = [.. Enumerable.Range(0, 3).Select(CompeteAsync)];
        try
        {
            await work();
        }
        finally
        {
            Volatile.Write(ref isDone, true);
            await Task.WhenAll(competitors);
        }

        async Task CompeteAsync(int number)
        {
            using var client = await LogInAsync(pooled: true, user, "postgres", ["DateStyle", "German", "client_encoding", "LATIN1"], tls);
            await client.ScalarAsync($"set app.tenant = other{number}; set search_path = nowhere; set timezone = 'Asia/Tokyo'");

            // The names that pgjdbc, psycopg, asyncpg and Npgsql give their first statements.
            foreach (string name in new[] { "S_1", "_pg3_0", "__asyncpg_stmt_1__", "_p1" })
            {
                await client.ScalarAsync($"""prepare "{name}" as select current_setting('app.tenant'), pg_sleep(0.002)""");
            }

            while (!Volatile.Read(ref isDone))
            {
                Assert.Equal($"other{number}", await client.ScalarAsync("execute _pg3_0"));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        agent.Dispose();
        try
        {
            await gateway.DisposeAsync();
        }
        finally
        {
            await database.DisposeAsync();
        }
    }
}
