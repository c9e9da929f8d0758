using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd.Gateways;

/// <summary>Clients that never retry keep their sessions while the pods behind the gateways change, stop and go.</summary>
public sealed class SessionTests(InstalledFixture installed)
{
    private const string Manifest = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: tenants}
        spec:
          replicas: 1
          gateway: {releasePodAfter: 1s}
          storage: {copies: 1, size: 1Gi}
          deletionPolicy: Delete
        """;

    /// <summary>Switchovers, and as many sleeps: <c>REDOUBT_GATEWAY_ROUNDS</c>, else by the tier.</summary>
    private static readonly int Rounds = Environment.GetEnvironmentVariable("REDOUBT_GATEWAY_ROUNDS") is { Length: > 0 } rounds
        ? int.Parse(rounds, CultureInfo.InvariantCulture) : Tier.IsSoak ? 10 : 2;

    [Fact]
    public async Task Psql_npgsql_and_jdbc_work_through_switchovers_sleeps_and_an_upgrade_without_an_error()
    {
        var target = installed.Target;
        string? program = Tool.OnPath("psql");
        Assert.SkipUnless(
            program is not null && File.Exists(TenantClient.JdbcDriver) && File.Exists("/usr/bin/javac"),
            "psql, the JDK or its driver is missing; install postgresql-client, default-jdk-headless and libpostgresql-jdbc-java");
        var database = new Database(target, $"{installed.Namespace}-tenants", "tenants");
        await target.MakeNamespaceAsync(database.Namespace);
        Assert.Contains("created", await database.ApplyAsync(Manifest), StringComparison.Ordinal);
        await database.IsWholeAsync();
        await UntilAsync(database, "two gateways", s => (int?)s["gateway"]?["readyInstances"] == 2);
        await database.PluginAsync("psql", "--superuser", "--", "-v", "ON_ERROR_STOP=1", "-c", TenantClient.Schema);
        string[] gateways = [.. (await database.PodsAsync("gateway")).Select(p => p.Uid())];

        // First, as it waits until the Service leads to the gateways. Every new primary sets this role's password from the Secret.
        await using var app = await database.ConnectPatientlyAsync(service: "gateway");
        var (host, port) = (await target.ReachAsync(database.Namespace, "tenants-gateway"))!.Value;
        await using TenantClient psql = TenantClient.OfPsql(program!, port, host), jdbc = TenantClient.OfJdbc(port, host),
            npgsql = await TenantClient.OfNpgsqlAsync(port, host);
        TenantClient[] clients = [psql, jdbc, npgsql];
        try
        {
            await Task.WhenAll(clients.Select(client => client.OrderAsync()));
            for (int round = 0; round < Rounds; round++)
            {
                await UntilAsync(database, "a replica", s => (string?)s["replicasReady"] == "1/1");
                using var turn = await target.KeepOperatorAsync();
                await OrderThroughAsync("a switchover", clients, database.PluginAsync("switchover"));

                // A replica that starts would wake the primary, and one that runs keeps its pod.
                bool hasPod = round < Rounds - 1;
                await database.PatchAsync(hasPod ? "{}" : """{"replicas": 0}""");
                await UntilAsync(database, "the replicas", s => (string?)s["replicasReady"] == (hasPod ? "1/1" : "0/0"));
                await SleepAndWakeAsync(database, clients[round % clients.Length], hasPod);
                await Task.WhenAll(clients.Select(client => client.OrderAsync()));
            }

            if (await target.OtherImagesAsync(database) is var (storage, compute))
            {
                // The only copy of storage must be back within the primary's lease, which takes a machine that does nothing else.
                string more = Tier.IsSoak ? $", \"storage\": \"{storage}\"" : "";
                await database.PatchAsync($$"""{"images": {"compute": "{{compute}}"{{more}} } }""");
                await OrderThroughAsync("an upgrade", clients, UntilAsync(
                    database, "the upgrade", s => (string?)s["lastGoodComputeImage"] == compute && (string?)s["phase"] == "Ready"));
                Assert.Equal(Tier.IsSoak ? "Outdated" : "AcceptingConnections", (await database.ConditionAsync("GatewayReady")).Reason);
            }

            await using var whoAmI = new NpgsqlCommand("SELECT current_user::text", app);
            Assert.Equal("app", await whoAmI.ExecuteScalarAsync());
            await PoolAndReadOnAReplicaAsync(database);
            await Task.WhenAll(clients.Select(client => client.OrderAsync()));
            Assert.Equal(gateways, (await database.PodsAsync("gateway")).Select(p => p.Uid()));
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{e.Message}\n{await database.StoryAsync()}", e);
        }

        await database.DeleteNamespaceAsync();
    }

    /// <summary>Turns both on while the gateways run. The sessions from before are pinned.</summary>
    private static async Task PoolAndReadOnAReplicaAsync(Database database)
    {
        await database.PatchAsync("""{"gateway": {"pool": {"size": 1}, "reads": "Auto"}}""");
        await UntilAsync(database, "a pool at each gateway", s => s["gateway"]?["pooling"] is { } pooling
            && pooling["message"] is null && (int?)pooling["pinned"] >= 4);
        Assert.Contains("the cluster has no replica", await database.PluginAsync("status", "tenants"), StringComparison.Ordinal);
        await database.PatchAsync("""{"replicas": 1}""");
        await UntilAsync(database, "a replica that takes reads", s => s["gateway"]?["reads"]?["replicas"]?.AsArray().Count == 1);

        await using var writer = await database.ConnectAsync(service: "gateway");
        await using var reader = await database.ConnectAsync(service: "gateway");
        await ScalarAsync(writer, "CREATE TABLE marks (n int)");
        await ScalarAsync(reader, "SET app.tenant = 'reader'");
        int written = 0;
        await database.UntilAsync("reads on the replica in the status", async () =>
        {
            await ScalarAsync(writer, $"INSERT INTO marks VALUES ({++written})");
            Assert.Equal(written, await ScalarAsync(reader, "SELECT max(n) FROM marks"));
            return (long?)(await database.ReadAsync())["status"]?["gateway"]?["reads"]?["onReplicas"] > 0;
        });
        Assert.Equal("reader", await ScalarAsync(reader, "SHOW app.tenant"));
        Assert.Equal(DBNull.Value, await ScalarAsync(writer, "SELECT current_setting('app.tenant', true)"));
        string status = await database.PluginAsync("status", "tenants");
        Assert.Contains("it logged in while the server offered no pooling", status, StringComparison.Ordinal);
    }

    private static async Task<object?> ScalarAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        return await command.ExecuteScalarAsync();
    }

    private static async Task SleepAndWakeAsync(Database database, TenantClient client, bool hasPod)
    {
        await database.PluginAsync("sleep");
        await database.UntilAsync("the pod to be released", async () => hasPod || (await database.PodsAsync("compute")).Count == 0);
        Assert.Equal("Sleeping", (string?)(await database.ReadAsync())["status"]!["phase"]);
        long began = Stopwatch.GetTimestamp();
        await client.OrderAsync();
        Print($"first answer after a sleep {(hasPod ? "with" : "without")} a pod", Stopwatch.GetElapsedTime(began));
        await UntilAsync(database, "the wake in the status", s => (string?)s["phase"] == "Ready");
    }

    private static async Task OrderThroughAsync(string what, TenantClient[] clients, Task change)
    {
        var waits = await Task.WhenAll(clients.Select(async client =>
        {
            var longest = TimeSpan.Zero;
            for (bool isLast = false; !isLast; await Wait.AtMostAsync(change, 100))
            {
                isLast = change.IsCompleted;
                long began = Stopwatch.GetTimestamp();
                await client.OrderAsync();
                longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
            }

            return longest;
        }));
        await change;
        Print($"longest wait of a client during {what}", waits.Max());
    }

    private static void Print(string what, TimeSpan time) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what}: {time.TotalSeconds:0.00} s"));

    private static Task UntilAsync(Database database, string what, Func<JsonNode, bool> holds) =>
        database.UntilAsync(what, async () => (await database.ReadAsync())["status"] is { } status && holds(status));
}
