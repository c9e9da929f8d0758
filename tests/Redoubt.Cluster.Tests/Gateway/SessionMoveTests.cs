using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>Real clients keep their sessions while the server behind the gateway changes.</summary>
public sealed class SessionMoveTests
{
    /// <summary>Switchovers, and as many sleeps: <c>REDOUBT_GATEWAY_ROUNDS</c>, else by the tier.</summary>
    internal static int Rounds { get; } = Environment.GetEnvironmentVariable("REDOUBT_GATEWAY_ROUNDS") is { Length: > 0 } rounds
        ? int.Parse(rounds, CultureInfo.InvariantCulture) : Tier.IsSoak ? 100 : 3;

    [Fact]
    public async Task Psql_npgsql_and_jdbc_work_through_switchovers_and_sleeps_without_an_error()
    {
        Assert.SkipUnless(
            File.Exists(TenantClient.JdbcDriver) && File.Exists("/usr/bin/javac"),
            "the JDK or its PostgreSQL driver is missing; install default-jdk-headless and libpostgresql-jdbc-java");
        var (started, port) = await GatewayCluster.StartAsync(copies: Tier.IsSoak ? 3 : 1, replicas: 1);
        await using var cluster = started;
        await using TenantClient psql = TenantClient.OfPsql(PostgresBinaries.RequireClient("psql"), port), jdbc = TenantClient.OfJdbc(port),
            pool = TenantClient.OfPool(port), npgsql = await TenantClient.OfNpgsqlAsync(port);
        TenantClient[] clients = [psql, jdbc, pool, npgsql];
        await Task.WhenAll(clients.Select(client => client.OrderAsync()));

        for (int round = 0; round < Rounds; round++)
        {
            var before = await cluster.WaitForAsync("the replica", s => s.Phase == ClusterPhases.Ready);
            var switchover = cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
            await Task.WhenAll([switchover, .. clients.Select((client, seed) => OrderThroughAsync(client, switchover, seed))]);

            var asleep = await cluster.SleepAsync();
            Assert.NotEqual(before.Processes[0].Name, asleep.Processes[0].Name);

            // Each kind of client is the one that wakes it, in turn.
            await clients[round % clients.Length].OrderAsync();
            await Task.WhenAll(clients.Select(client => client.OrderAsync()));
        }

        await (Tier.IsSoak ? cluster.VerifyAsync() : Task.CompletedTask);
    }

    private static async Task OrderThroughAsync(TenantClient client, Task switchover, int seed)
    {
        var pauses = new Random(seed);
        while (!switchover.IsCompleted)
        {
            await client.OrderAsync();
            await Wait.AtMostAsync(switchover, pauses.Next(20));
        }

        await client.OrderAsync();
    }
}
