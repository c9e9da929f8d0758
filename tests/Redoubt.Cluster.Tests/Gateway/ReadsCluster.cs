using System.Net.Http.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>A cluster with replicas and two gateways, which send reads there.</summary>
internal sealed class ReadsCluster : IAsyncDisposable
{
    /// <summary>An expression for where a statement runs: <c>on</c> a replica, or <c>off</c>.</summary>
    public const string Where = "current_setting('in_hot_standby')";

    private readonly int[] _second = FreePorts.Take(3);
    private readonly LogFile _log;
    private readonly ManagedProcess _process;
    private readonly GatewaySettings _settings;

    private ReadsCluster(TestCluster cluster, int port)
    {
        (Cluster, Ports, _log) = (cluster, [port, _second[0]], new LogFile(cluster.Paths.LogOf("gateway-b")));
        var environment = new GatewayEnvironment
        {
            Name = "gateway-b",
            Volume = cluster.Volume.ToString(),
            TlsDir = cluster.Paths.TlsOf(ClusterPaths.GatewayRole),
            ServerTlsDir = cluster.Paths.TlsOf(ClusterPaths.ServerRole),
            Listen = $"127.0.0.1:{_second[0]}",
            LinkListen = $"127.0.0.1:{_second[1]}",
            HttpListen = $"127.0.0.1:{_second[2]}",
        };
        var variables = new Dictionary<string, string>(environment.ToVariables()) { ["REDOUBT_GATEWAY_STOP_DELAY_MS"] = "0" };
        var definition = new ManagedProcess.Definition(
            "gateway-b", ProcessRoles.Gateway, null, cluster.Paths.Process("gateway-b"), environment.HttpListen, null,
            RepositoryLayout.Service("Redoubt.Gateway"), [], ClusterDefinition.Merge(ClusterDefinition.Runtime(), variables));
        _process = new ManagedProcess(definition, new Spawner(), _log);
        var first = GatewaySettings.Parse(File.ReadAllText(cluster.Paths.Gateway));
        _settings = first with { Gateways = [.. first.Gateways, environment.LinkListen] };
    }

    public TestCluster Cluster { get; }

    /// <summary>Of the gateways, for clients.</summary>
    public int[] Ports { get; }

    public static async Task<ReadsCluster> StartAsync(GatewayReads reads, int? pool, int copies = 1, int replicas = 1, int? postgres = null)
    {
        var (cluster, port) = await GatewayCluster.StartAsync(copies, replicas, postgres);
        var started = new ReadsCluster(cluster, port);
        try
        {
            await started._process.StartAsync();
            await started.SetAsync(reads, pool);
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns when the second gateway reports it, and both send reads to a replica.</summary>
    public async Task SetAsync(GatewayReads reads, int? pool)
    {
        WholeFile.Replace(Cluster.Paths.Gateway, (_settings with { Reads = reads, PoolSize = pool }).ToJson());
        await Wait.UntilAsync("the setting", async () => (await ReportAsync())?.Mode == $"{reads}");
        await RoutingAsync();
    }

    /// <summary>That of the second gateway.</summary>
    public async Task<ReadsReport?> ReportAsync()
    {
        using var http = new HttpClient();
        try
        {
            return (await http.GetFromJsonAsync($"http://127.0.0.1:{_second[2]}/status", StatusJson.Gateway))!.Reads;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public Task RoutingAsync() => Task.WhenAll(Ports.Select(port => Wait.UntilAsync("reads on a replica", async () =>
    {
        using var client = await WireClient.ConnectAsync(port);
        return await client.AskAsync($"begin read only; select {Where}; commit") == "on I";
    })));

    /// <summary>Sends a request until it gets that answer: on a busy machine, any read may be left to the primary.</summary>
    public static Task ExpectAsync(WireClient client, string expected, params byte[][] request) =>
        Wait.ForAsync($"the answer {expected}", () => client.AskAsync(request), answer => answer == expected);

    public static Task ExpectAsync(WireClient client, string expected, string sql) => ExpectAsync(client, expected, WireClient.Query(sql));

    /// <summary>Opens a transaction on a replica, and returns the rest of the answer to a statement in it.</summary>
    public static async Task<string> BeginAsync(WireClient client, string sql = "")
    {
        await client.AskAsync("set redoubt.replica_transactions = on");
        string answer = await Wait.ForAsync("a transaction on a replica", async () =>
        {
            string seen = await client.AskAsync($"begin read only; select {Where}; {sql}");
            return seen.StartsWith("on ", StringComparison.Ordinal) ? seen : await client.AskAsync("rollback");
        }, seen => seen != "I");
        return answer["on ".Length..];
    }

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync(TimeSpan.FromSeconds(30));
        _log.Dispose();
        await Cluster.DisposeAsync();
    }
}
