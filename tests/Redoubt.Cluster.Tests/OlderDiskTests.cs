using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>Storage disks of a local cluster are put back from copies of themselves.</summary>
public sealed class OlderDiskTests
{
    private static readonly string[] Copies = ["storage-0", "storage-1", "storage-2"];

    [Fact]
    public async Task The_volume_waits_for_the_copy_that_has_what_an_older_disk_has_forgotten()
    {
        await using var cluster = await ClusterTemplate.StartAsync();
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");

        // Of those who are asked later, only the supervisor's record knows better.
        await DrillAsync(cluster, "stop", "compute", "storage-2", "storage-0");
        await SaveAsync(cluster, "storage-0");
        await DrillAsync(cluster, "start", "storage-0", "compute");
        await cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
        await DrillAsync(cluster, "stop", "compute", "storage-0", "storage-1");
        PutBack(cluster, "storage-0");
        await DrillAsync(cluster, "start", "storage-0", "storage-2", "compute");
        await cluster.LoggedAsync("compute", "storage-0: its disk was put back");

        await DrillAsync(cluster, "start", "storage-1");
        await UntilReadyAsync(cluster, "the disk of storage-0 was put back to an older state, and has been rebuilt");
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task All_disks_open_under_a_record_that_names_their_successors()
    {
        await using var cluster = await ClusterTemplate.StartAsync();
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        await DrillAsync(cluster, "stop", ["compute", .. Copies]);
        await SaveAsync(cluster, Copies);
        await DrillAsync(cluster, "start", Copies);
        foreach (int copy in (int[])[0, 1])
        {
            await DrillAsync(cluster, "wipe", Copies[copy]);
            await cluster.LoggedAsync("membership", $"configuration {3 + (2 * copy)}:");
        }

        await DrillAsync(cluster, "stop", Copies);
        PutBack(cluster, Copies);
        await DrillAsync(cluster, "start", [.. Copies, "compute"]);
        await UntilReadyAsync(cluster, "the storage disks were put back to an older state, and the volume continues from there");
        Assert.Equal(2, await cluster.QueryAsync<int>("UPDATE t SET i = i + 1 RETURNING i"));
    }

    private static async Task DrillAsync(TestCluster cluster, string kind, params string[] targets)
    {
        foreach (string target in targets)
        {
            await cluster.DrillAsync(kind, target);
        }
    }

    private static async Task SaveAsync(TestCluster cluster, params string[] copies)
    {
        foreach (string disk in copies.Select(cluster.Paths.Process))
        {
            Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", disk, $"{disk}.older"])).ExitCode);
        }
    }

    private static void PutBack(TestCluster cluster, params string[] copies)
    {
        foreach (string disk in copies.Select(cluster.Paths.Process))
        {
            Folders.Delete(disk);
            Directory.Move($"{disk}.older", disk);
        }
    }

    private static Task<ClusterStatus> UntilReadyAsync(TestCluster cluster, string message) => cluster.WaitForAsync(
        $"the status to say '{message}'", s => s.Phase == "Ready" && s.Message?.Contains(message, StringComparison.Ordinal) == true);
}
