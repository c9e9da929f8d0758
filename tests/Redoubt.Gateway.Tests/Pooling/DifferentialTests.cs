using Redoubt.Gateway.Tests.Parsing;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// Many clients at once on few backends get the answers of direct connections, byte for byte. Each has a twin that sends the same
/// requests to a copy of the database. <c>REDOUBT_SEED</c> repeats the requests, but not their timing.
/// </summary>
public sealed class DifferentialTests
{
    private const int Clients = 16;

    [Theory]
    [Full]
    [InlineData(17, 5000)]
    [InlineData(18, 20_000)]
    [InlineData(19, 5000)]
    public async Task Random_statements_answer_as_on_direct_connections(int major, int statements)
    {
        await using var server = await PooledServer.StartAsync(major);
        await CompareAsync((server.Database.Server.Port, server.Gateway.Port), statements, ofTenants: 0);
        var metrics = server.Gateway.Metrics;
        TestContext.Current.TestOutputHelper?.WriteLine($"{metrics.Handovers.Value} handovers");
        Assert.True(metrics.Handovers.Value > statements / 10, $"only {metrics.Handovers.Value} handovers");
        Assert.Equal(0, metrics.FailedHandovers.Value);
    }

    [Theory]
    [Full]
    [InlineData(17, 4000, 2000)]
    [InlineData(18, 4000, 2000)]
    public async Task Tenants_and_routed_reads_answer_as_on_direct_connections(int major, int statements, int ofTenants)
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(major);
        await CompareAsync(cluster.Ports, statements, ofTenants);
        var reads = await cluster.ReadsAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(reads.ToJsonString());
        Assert.True((long)reads["onReplicas"]! > 20, reads.ToJsonString());
    }

    [Fact]
    [Soak]
    public Task A_million_random_statements_answer_as_on_direct_connections() =>
        Tenants_and_routed_reads_answer_as_on_direct_connections(18, 950_000, 50_000);

    private static async Task CompareAsync((int Direct, int Gateway) ports, int statements, int ofTenants)
    {
        var seeds = new Fuzzer().Random;
        using var administrator = await PooledServer.LogInAsync(ports.Direct, "postgres", "postgres", []);
        await administrator.ScalarAsync("create role reader; grant reader to app");
        await administrator.ScalarAsync("create database direct");
        using (var owner = await PooledServer.LogInAsync(ports.Direct, "postgres", "direct", []))
        {
            await owner.ScalarAsync(RandomSession.Schema(Clients));
        }

        await administrator.ScalarAsync("create database pooled template direct");
        var topics = ofTenants == 0 ? [] : Enum.GetValues<RandomTenants.Topic>();
        List<Task> clients = [];

        // Alone, because the others' DDL would drop the caches in which faults hide.
        foreach (var topic in topics.Where(topic => topic != RandomTenants.Topic.All))
        {
            clients.Add(RandomTenants.RunAsync(ports, topic, new Random(seeds.Next()), ofTenants / topics.Length));
            await clients[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        clients.AddRange(topics.Where(topic => topic == RandomTenants.Topic.All)
            .Select(topic => RandomTenants.RunAsync(ports, topic, new Random(seeds.Next()), ofTenants / topics.Length)));
        clients.AddRange(Enumerable.Range(0, Clients).Select(number => new RandomSession(number, new Random(seeds.Next())))
            .Select(session => Task.Run(() => RunAsync(ports, session, statements / Clients))));
        await Task.WhenAll(clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(
            clients.All(client => client.IsCompletedSuccessfully),
            string.Join("\n\n", clients.Select(client => client.Exception?.InnerException).OfType<Exception>()));
    }

    private static async Task RunAsync((int Direct, int Gateway) ports, RandomSession session, int statements)
    {
        using var twins = await TwinSession.OpenAsync(ports, session.IsSuperuser ? "postgres" : "app", session.Parameters);
        while (session.Statements < statements)
        {
            await twins.CompareAsync(session.Next(twins.Status));
        }
    }
}
