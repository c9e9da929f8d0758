using Npgsql;
using Redoubt.Cluster.Tests.Gateway;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>After a bad edit, no server runs with less protection than the last accepted settings gave.</summary>
public sealed class FailClosedTests
{
    private const string Rules = "host all leaver all reject\n";

    private static readonly Dictionary<string, string> Guards = new()
    {
        ["shared_preload_libraries"] = "auto_explain",
        ["auto_explain.log_min_duration"] = "7s",
        ["log_statement"] = "ddl",
        ["idle_session_timeout"] = "1h",
    };

    [Theory]
    [InlineData("host all ops 10.0.0.0/8 scram-sha256\n", "log_statement", "ddl")]
    [InlineData("", "log_statement", "dll")]
    [InlineData("", "shared_preload_libraries", "auto_explain, pgaudi")]
    [InlineData("", "auto_explain.log_min_duration", "7 secs")]
    [InlineData("", "auto_explain.log_min_duraton", "7s")]
    public async Task Every_guard_stays_through_a_new_disk_a_failover_and_a_sleep(string rule, string name, string value)
    {
        int port = FreePorts.Take(1)[0];
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, replicas: 1, parameters: Guards, change: spec => spec.WithGateway(port));
        await cluster.ExecuteAsync("CREATE ROLE leaver LOGIN");

        // The rule comes by a reload, so that the settings of the first start would be too weak.
        await EditAsync(cluster, Rules, Guards);
        await EditAsync(cluster, Rules + rule, new Dictionary<string, string>(Guards) { [name] = value });
        await AssertGuardedAsync(cluster, port);

        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
        await AssertGuardedAsync(cluster, port);

        await cluster.StopAsync();
        foreach (string data in Directory.GetDirectories(cluster.Paths.Folder, "pgdata", SearchOption.AllDirectories))
        {
            Directory.Delete(Path.GetDirectoryName(data)!, recursive: true);
        }

        await cluster.DownAndUpAsync();
        await AssertGuardedAsync(cluster, port);

        await cluster.SleepAsync();
        await AssertRejectedAsync(new NpgsqlConnectionStringBuilder(cluster.ConnectionString()) { Port = port }.ConnectionString);
        await using var waking = new NpgsqlConnection($"Host=127.0.0.1;Port={port};Username=postgres;Pooling=false;Timeout=600");
        await waking.OpenAsync();
        Assert.Equal("ddl", await waking.ScalarAsync("SHOW log_statement"));
        await AssertGuardedAsync(cluster, port);
    }

    private static async Task EditAsync(TestCluster cluster, string hba, IReadOnlyDictionary<string, string> parameters)
    {
        var spec = ClusterSpec.Load(cluster.Paths.Spec)! with { Hba = hba, Parameters = parameters };
        spec.Save(cluster.Paths.Spec);
        string hash = ClusterFiles.WriteConfiguration(spec, cluster.Paths);
        cluster.Supervisor.Reload();
        await cluster.WaitForAsync("the edit to be read", s => s.Processes.All(p => p.PostgresPid is null || p.ParametersHash == hash));
    }

    private static async Task AssertGuardedAsync(TestCluster cluster, int gateway)
    {
        var status = await cluster.WaitForAsync(
            "both computes to serve, and to name the fault",
            s => s.Processes.Count(p => p is { State: "ready", ParametersRejected.Count: > 0 }) == 2);
        foreach (var compute in status.Processes.Where(p => p.ParametersRejected is not null))
        {
            foreach (var (name, value) in Guards)
            {
                Assert.Equal(value, await cluster.QueryAsync<string>($"SHOW {name}", process: compute.Name));
            }

            await AssertRejectedAsync(cluster.ConnectionString(process: compute.Name));
        }

        await AssertRejectedAsync(new NpgsqlConnectionStringBuilder(cluster.ConnectionString()) { Port = gateway }.ConnectionString);
    }

    private static async Task AssertRejectedAsync(string address)
    {
        await using var connection = new NpgsqlConnection(address + ";Username=leaver");
        var refusal = await Assert.ThrowsAsync<PostgresException>(connection.OpenAsync);
        Assert.Equal(PostgresErrorCodes.InvalidAuthorizationSpecification, refusal.SqlState);
    }
}
