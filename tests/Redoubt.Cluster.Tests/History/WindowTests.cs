using System.Globalization;
using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.History;

/// <summary><c>up --history</c> (docs/operating/history-window.md).</summary>
[Full]
public sealed class WindowTests
{
    private const string Name = "window";

    [Fact]
    public async Task Branches_and_replicas_reach_back_through_a_restart_and_new_disks_until_the_window_ends()
    {
        await using var clusters = new CommandClusters();
        string dir = clusters.Dir(Name), file = new ClusterPaths(dir).Spec;
        await clusters.PlaceAsync(Name, copies: 3);
        var settings = new Dictionary<string, int> { ["REDOUBT_HORIZON_AGE_MS"] = 1000, ["REDOUBT_LOG_FILE_MB"] = 1 };
        (ClusterSpec.Load(file)! with { Settings = settings }).Save(file);
        await clusters.OnAsync(Name, "up", "--history", "1h", "--history-max-size", "2GiB", "--port", FreePort(), "--detach");
        await clusters.SqlAsync(Name, "CREATE TABLE t AS SELECT i FROM generate_series(1, 5000) i");
        string time = DateTime.UtcNow.ToString("O", CultureInfo.InvariantCulture);
        var lsn = Lsn.Parse(await clusters.SqlAsync(Name, "SELECT pg_current_wal_flush_lsn()::text"));
        await clusters.SqlAsync(Name, "DROP TABLE t; CREATE TABLE big AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)");

        await clusters.OnAsync(Name, "down");
        await clusters.OnAsync(Name, "up", "--detach");
        foreach (string copy in (string[])["storage-0", "storage-1"])
        {
            string?[] old = [.. (await clusters.StatusAsync(Name)).Processes.Where(p => p.Name == copy).Select(p => $"{p.Pid}")];
            await DrillAsync(dir, "wipe", copy);
            await Wait.ForAsync(
                $"{copy} to be rebuilt",
                () => clusters.StatusAsync(Name),
                s => s.Phase == ClusterPhases.Ready && s.Processes.All(p => !old.Contains($"{p.Pid}")),
                s => (s.Phase, s.Message));
        }

        var history = (await JsonAsync("status", "--dir", dir, "-o", "json")).GetProperty("history");
        Assert.Equal(("1h", 2L << 30), (history.GetProperty("window").GetString(), history.GetProperty("maxBytes").GetInt64()));
        Assert.True(Lsn.Parse(history.GetProperty("fromLsn").GetString()) < lsn && history.GetProperty("bytes").GetInt64() > 16 << 20);
        Assert.Contains("history from 20", await clusters.OnAsync(Name, "status"), StringComparison.Ordinal);

        using var branch = JsonDocument.Parse(await clusters.OnAsync(Name, "branch", "create", "then", "--at", time, "-o", "json"));
        var uri = new UriBuilder(branch.RootElement.GetProperty("uri").GetString()!) { Path = "postgres" };
        Assert.Equal("5000", await BranchCluster.SqlAsync(uri.Uri.ToString(), "SELECT count(*) FROM t"));
        await clusters.OnAsync(Name, "replica", "add", "--as-of", time);
        string replica = Assert.Single((await clusters.StatusAsync(Name)).Endpoints!.Replicas);
        Assert.Equal(5000L, await ExecuteAsync(replica, "SELECT count(*) FROM t"));

        string said = await clusters.OnAsync(Name, "up", "--history", "off", "--detach");
        Assert.Contains("(the history window)", said, StringComparison.Ordinal);
        Assert.Equal(default, WindowSettings.Of(ClusterSpec.Load(file)!));
    }
}
