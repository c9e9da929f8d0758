using System.Net;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>What wakes a database, what keeps it awake, and what a crash leaves of the gateway's sessions.</summary>
public sealed class SleepTests
{
    [Fact]
    public async Task Only_a_client_that_has_logged_in_wakes_it_and_a_direct_session_keeps_it_awake()
    {
        var (started, port) = await GatewayCluster.StartAsync();
        await using var cluster = started;
        await using (var direct = await cluster.ConnectAsync())
        {
            await cluster.Supervisor.Host.SetGatewayAsync(cluster.Supervisor.Host.Stored.WithOption("sleepAfter", "1s"));
            await cluster.WaitForAsync("a reason to stay awake", s => s.Processes[0].KeptAwakeBy is not null);
            if (Tier.IsSoak)
            {
                var refusal = await Assert.ThrowsAsync<CliException>(cluster.Supervisor.Host.SleepAsync);
                Assert.Contains("stays awake, because", refusal.Message, StringComparison.Ordinal);
            }

            Assert.Equal(1, await direct.ScalarAsync("SELECT 1"));
        }

        var asleep = await cluster.WaitForAsync("it to fall asleep by itself", s => s.Phase == ClusterPhases.Sleeping);
        int directPort = new Uri(asleep.Endpoints!.Primary!).Port;
        foreach (byte[] probe in (byte[][])[[], "GET / HTTP/1.0\r\n\r\n"u8.ToArray(), [0, 0, 0, 8, 4, 210, 22, 47]])
        {
            await ProbeAsync(port, probe);
            await ProbeAsync(directPort, probe);
        }

        Assert.Equal(PostgresErrorCodes.InvalidPassword, await RefusalAsync(TenantClient.ConnectionString(port, "wrong")));
        Assert.Equal(
            PostgresErrorCodes.InvalidAuthorizationSpecification,
            await RefusalAsync(TenantClient.ConnectionString(port) + ";SSL Mode=Disable;Channel Binding=Disable"));
        Assert.Equal(PostgresErrorCodes.CannotConnectNow, await RefusalAsync(Commands.ConnectionString(asleep.Endpoints.Primary!)));

        var still = await cluster.WaitForAsync("a sleep", s => s.Phase == ClusterPhases.Sleeping && s.Processes[0].SleepingMs > 0);
        Assert.Equal(asleep.Epoch, still.Epoch);
        await using var client = await TenantClient.OfNpgsqlAsync(port);
        await client.OrderAsync();
    }

    [Fact]
    public async Task After_a_crash_idle_sessions_live_on_and_nothing_under_way_is_repeated()
    {
        var (started, port) = await GatewayCluster.StartAsync();
        await using var cluster = started;

        // The session sends one request only, so the gateway's first save is of its last state.
        await using var source = new NpgsqlDataSourceBuilder(TenantClient.ConnectionString(port))
            .ConfigureTypeLoading(loading => loading.EnableTypeLoading(false)).Build();
        await using var idle = await source.OpenConnectionAsync();
        await idle.ScalarAsync("SET app.tenant = 'another'; SET ROLE clerk");
        await TestCluster.UntilAsync(
            async () => (await cluster.MetricsAsync("gateway"))["redoubt_gateway_saves_total"] > 0, "the state to be saved");
        await cluster.ExecuteAsync("CREATE TABLE attempts (n int)");
        await using var busy = await Commands.OpenAsync(LocalDatabase.Uri($"{port}"));
        var underWay = busy.ScalarAsync("DO $$ BEGIN INSERT INTO attempts VALUES (1); COMMIT; PERFORM pg_sleep(600); END $$");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM attempts") == 1, "the commit");

        await cluster.DrillAsync("kill", "compute");

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => underWay);
        Assert.Equal("another", await idle.ScalarAsync("SELECT tenant FROM orders"));
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM attempts"));

        // A new gateway has the same port, and learns from the sleeping agent who may log in.
        await cluster.SleepAsync();
        await cluster.DrillAsync("stop", "gateway");
        await cluster.WaitForAsync(
            "the gateway to be missed",
            s => s is { Phase: ClusterPhases.Unavailable, Message: "the database sleeps, and the gateway is stopped" });
        await cluster.DrillAsync("start", "gateway");
        await cluster.WaitForAsync("the new gateway", s => s.Phase == ClusterPhases.Sleeping);
        await using var later = TenantClient.OfPool(port);
        await later.OrderAsync();
    }

    [Soak]
    [Fact]
    public async Task Many_wakes_grow_nothing()
    {
        var (started, port) = await GatewayCluster.StartAsync(copies: 3);
        await using var cluster = started;
        await using var client = await TenantClient.OfNpgsqlAsync(port);

        var before = await WakeAndMeasureAsync(SessionMoveTests.Rounds / 2);
        var after = await WakeAndMeasureAsync(SessionMoveTests.Rounds);

        TestContext.Current.TestOutputHelper!.WriteLine(
            string.Join('\n', after.Select(now => $"{now.Key}: {before[now.Key]}, {now.Value}")));
        Assert.DoesNotContain(after, now => now.Value > (before[now.Key] * 1.25) + 16);
        await cluster.VerifyAsync();

        async Task<Dictionary<string, double>> WakeAndMeasureAsync(int wakes)
        {
            for (int i = 0; i < wakes; i++)
            {
                await cluster.SleepAsync();
                await client.OrderAsync();
            }

            var figures = (await cluster.SleepAsync()).Processes.SelectMany(Figures).ToDictionary();
            await client.OrderAsync();
            return figures;
        }
    }

    private static IEnumerable<(string, double)> Figures(ClusterStatus.Member process)
    {
        yield return ($"{process.Name}: resident MiB", ProcFile.MemoryMiB(process.Pid, "VmRSS"));
        yield return ($"{process.Name}: descriptors", Directory.GetFileSystemEntries($"/proc/{process.Pid}/fd").Length);
        yield return ($"{process.Name}: threads", Directory.GetDirectories($"/proc/{process.Pid}/task").Length);
        yield return ($"{process.Name}: files", Directory.GetFiles(process.DataDir, "*", SearchOption.AllDirectories).Length);
        if (process.Role == ProcessRoles.Storage)
        {
            var segment = new FileInfo(Path.Combine(process.DataDir, "group-0", "segment"));
            yield return ($"{process.Name}: bytes of epoch history", segment.Length);
        }
    }

    private static async Task<string> RefusalAsync(string connectionString)
    {
        await using var connection = new NpgsqlConnection(connectionString);
        return (await Assert.ThrowsAsync<PostgresException>(connection.OpenAsync)).SqlState;
    }

    /// <summary>Sends some bytes to one of the cluster's own ports, and waits until the other side has closed the connection.</summary>
    private static async Task ProbeAsync(int port, byte[] bytes)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        await socket.SendAsync(bytes);
        try
        {
            socket.Shutdown(SocketShutdown.Send);
            await using var stream = new NetworkStream(socket);
            await Wait.ForAsync("the port to close the connection", stream.CopyToAsync(Stream.Null));
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // A reset closes it too.
        }
    }
}
