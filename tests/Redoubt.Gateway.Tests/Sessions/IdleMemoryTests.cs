using Redoubt.Gateway.Tests.Harness;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>
/// The managed heap that idle sessions take, their clients in this process included, so no other test may run meanwhile.
/// <c>bench gateway</c> measures the resident memory of the real program.
/// </summary>
[CollectionDefinition(nameof(IdleMemoryTests), DisableParallelization = true)]
[Collection(nameof(IdleMemoryTests))]
[Full]
public sealed class IdleMemoryTests
{
    [Fact]
    public async Task An_idle_session_takes_less_than_32_kilobytes()
    {
        await using var databases = new ShimDatabases();
        var database = await databases.GetAsync(17);
        await database.ExecuteAsync("create role trusted login");
        await using var gateway = new TestGateway();
        using var agent = await TestAgent.LinkAsync(gateway, database);
        agent.FixedLogins = await database.ReadLoginsAsync();
        await agent.SetAsync(agent.State with { Connections = ShimDatabases.MaxConnections - 3 });

        // Both ends of each connection count against this process's limit of open files.
        var clients = new RawClient?[Tier.IsSoak ? 9000 : 150];
        long before = GC.GetTotalMemory(forceFullCollection: true);
        try
        {
            await Parallel.ForAsync(0, clients.Length, async (i, _) =>
            {
                var client = clients[i] = await RawClient.ConnectAsync(gateway.Port);
                Assert.Null(await client.LogInAsync(RawClient.Startup("trusted")));
                await client.ScalarAsync($"set app.tenant = {i}; select repeat('x', 100000)");
            });
            await agent.DrainAsync();
            Assert.Equal(clients.Length, gateway.Served.Sessions.Count);
            Assert.InRange((GC.GetTotalMemory(forceFullCollection: true) - before) / clients.Length, long.MinValue, 32 << 10);
        }
        finally
        {
            Array.ForEach(clients, client => client?.Dispose());
        }
    }
}
