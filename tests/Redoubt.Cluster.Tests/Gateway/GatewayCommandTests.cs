using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Gateway;

/// <summary>The commands on a cluster with a gateway, as a person runs them.</summary>
public sealed class GatewayCommandTests
{
    private const string Name = "source";

    [Full]
    [Fact]
    public async Task A_session_of_the_gateway_outlives_a_sleep()
    {
        await using var clusters = new CommandClusters();
        await clusters.PlaceAsync(Name);
        string printed = await clusters.OnAsync(Name, "up", "--sleep-after", "1h", "--copies", "1", "--port", FreePort(), "--detach");
        string uri = (await clusters.StatusAsync(Name)).Endpoints!.Gateway!;
        Assert.Contains(uri, printed.Split('\n'));
        await using var session = await OpenAsync(uri);
        await session.ScalarAsync("SET app.tenant = 'a'");

        Assert.StartsWith("source is sleeping;", await clusters.OnAsync(Name, "sleep"), StringComparison.Ordinal);

        await Wait.UntilAsync("the phase Sleeping", async () => (await clusters.StatusAsync(Name)).Phase == ClusterPhases.Sleeping);
        var status = await JsonAsync("status", "--dir", clusters.Dir(Name), "-o", "json");
        Assert.Equal(ClusterPhases.Sleeping, status.GetProperty("phase").GetString());
        Assert.Equal(uri, status.GetProperty("endpoints").GetProperty("gateway").GetString());
        Assert.Single(status.GetProperty("processes").EnumerateArray(), p => p.GetProperty("role").GetString() == "gateway");
        Assert.Equal("a", await session.ScalarAsync("SHOW app.tenant"));

        await clusters.OnAsync(Name, "down", "--destroy");
        Assert.False(Directory.Exists(clusters.Dir(Name)));
    }

    [Fact]
    public async Task Up_adds_changes_and_removes_the_gateway_of_a_running_cluster()
    {
        await using var clusters = new CommandClusters();
        await clusters.PlaceAsync(Name);
        await clusters.OnAsync(Name, "up", "--copies", "1", "--port", FreePort(), "--detach");
        var refused = await RunAsync("sleep", "--dir", clusters.Dir(Name));
        Assert.True(refused.ExitCode == 1 && refused.Error.Contains("has no gateway", StringComparison.Ordinal), refused.Error);

        string manifest = clusters.Dir("manifest.yaml");
        async Task ApplyAsync(int buffers)
        {
            await File.WriteAllTextAsync(manifest, "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, metadata: {name: source}, "
                + $"spec: {{gateway: {{}}, postgres: {{parameters: {{shared_buffers: {buffers}MB}}}}}}}}");
            await clusters.OnAsync(Name, "up", "-f", manifest);
        }

        await ApplyAsync(buffers: 24);
        string uri = (await clusters.OnAsync(Name, "uri")).Trim();
        Assert.Equal((await clusters.StatusAsync(Name)).Endpoints!.Gateway, uri);
        await using var session = await OpenAsync(uri);
        await session.ScalarAsync("SET work_mem = '7MB'");

        await clusters.OnAsync(Name, "sleep");
        Assert.Equal("source is awake.\n", await clusters.OnAsync(Name, "wake"));
        Assert.Equal(ProcessStates.Ready, (await clusters.StatusAsync(Name)).Processes.Single(p => p.Role == ProcessRoles.Primary).State);

        // A parameter that needs a restart is in force after the next sleep, in the same session.
        await clusters.OnAsync(Name, "sleep");
        await ApplyAsync(buffers: 40);
        await clusters.OnAsync(Name, "sleep");
        Assert.Equal("40MB", await session.ScalarAsync("SHOW shared_buffers"));
        Assert.Equal("7MB", await session.ScalarAsync("SHOW work_mem"));

        await clusters.OnAsync(Name, "sleep");
        await clusters.OnAsync(Name, "up", "--gateway", "off");
        Assert.Null((await clusters.StatusAsync(Name)).Endpoints!.Gateway);

        // The command does not wait for a primary that is starting, as one is whose wake has taken more than two seconds.
        Assert.Equal("1", await clusters.SqlAsync(Name, "SELECT 1"));
    }

    [Soak]
    [Fact]
    public async Task Every_command_works_on_a_sleeping_cluster()
    {
        await using var clusters = new CommandClusters();
        await clusters.OnAsync(
            Name, "up", "--sleep-after", "1s", "--copies", "3", "--port", FreePort(), "--archive", clusters.Archive, "--detach");
        string uri = (await clusters.OnAsync(Name, "uri")).Trim();
        await ExecuteAsync(uri, "CREATE TABLE t AS SELECT 1 AS i");
        await using var session = await OpenAsync(uri);

        ulong epoch = (await AsleepAsync()).Epoch;
        foreach (string reading in (string[])["status", "sleep", "uri", "logs gateway", "replica list", "snapshot list", "up"])
        {
            await clusters.OnAsync(Name, reading.Split(' '));
            Assert.Equal(epoch, (await AsleepAsync()).Epoch);
        }

        string[] changing =
        [
            "verify cluster", "snapshot create first", "archive status", "archive check", "replica add", "switchover", "failover",
            "verify cluster", "replica add --as-of first", "storage replace storage-0", "storage replace storage-1",
            "storage replace storage-2", "drill wipe storage-1", "drill kill storage-2", "drill wipe compute",
            $"snapshot restore first {string.Join(' ', clusters.As("copy"))}",
        ];
        foreach (var (index, command) in changing.Index())
        {
            await AsleepAsync();
            await clusters.OnAsync(Name, command.Split(' '));
            Assert.Equal(index + 2, await session.ScalarAsync("UPDATE t SET i = i + 1 RETURNING i"));
        }

        string copy = (await clusters.OnAsync("copy", "uri")).Trim();
        Assert.NotEqual(uri, copy);
        Assert.Equal(2, await ExecuteAsync(copy, "TABLE t"));

        await AsleepAsync();
        await clusters.OnAsync(Name, "down");
        await clusters.OnAsync(Name, "up", "--detach");
        await AsleepAsync();
        Assert.Equal(changing.Length + 1, await ExecuteAsync(uri, "TABLE t"));

        async Task<ClusterStatus> AsleepAsync()
        {
            ClusterStatus? status = null;
            await TestCluster.UntilAsync(
                async () => (status = await clusters.StatusAsync(Name)).Phase == ClusterPhases.Sleeping, "the cluster to sleep");
            return status!;
        }
    }

    [Soak]
    [Fact]
    public async Task The_benchmark_has_a_figure_in_every_row()
    {
        var report = await JsonAsync(
            "bench", "gateway", "--copies", "1", "--seconds", "1", "--wakes", "2", "--connections", "300", "-o", "json");

        var rows = report.GetProperty("rows").EnumerateArray().ToList();
        Assert.Equal(35, rows.Count);
        Assert.All(
            rows.Where(row => row.GetProperty("unit").GetString() is "ms" or "tps" or "MiB"),
            row => Assert.True(row.GetProperty("redoubt").GetDouble() > 0, row.ToString()));
    }
}
