using Redoubt.Local.Children;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>What outlives the loss of storage disks, and what is refused when nothing does.</summary>
public sealed class LostDiskTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-lost-").FullName;

    public LostDiskTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact, Full]
    public async Task After_the_loss_of_all_disks_no_empty_database_starts_and_the_disks_can_be_put_back()
    {
        string dir = Path.Combine(_home, "demo");
        string[] copies = ["storage-0", "storage-1", "storage-2"];
        try
        {
            await ExecuteAsync(await ClusterTemplate.UpAsync(dir, copies: 3), "CREATE TABLE t AS SELECT 7 AS i");
            await StopAsync(dir);
            Array.ForEach(copies, copy => Directory.Move(Path.Combine(dir, copy), Path.Combine(_home, copy)));

            var refused = await RunAsync("up", "--dir", dir, "--detach");
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("its storage copies are empty now", refused.Error, StringComparison.Ordinal);

            await StopAsync(dir);
            foreach (string copy in copies)
            {
                Folders.Delete(Path.Combine(dir, copy));
                Directory.Move(Path.Combine(_home, copy), Path.Combine(dir, copy));
            }

            await SucceedAsync("up", "--dir", dir, "--detach");
            Assert.Equal(7, await ExecuteAsync(await UriAsync(dir), "SELECT i FROM t"));
        }
        finally
        {
            await SucceedAsync("down", "--dir", dir, "--destroy");
        }

        Assert.False(Path.Exists(dir), "destroy left something that Redoubt had made");
    }

    [Fact]
    public async Task A_slot_outlives_the_rebuilding_of_every_copy_in_turn()
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        foreach (var storage in cluster.Supervisor.Definitions.Where(d => d.Role == "storage"))
        {
            var environment = (Dictionary<string, string>)storage.Environment;
            (environment["REDOUBT_LOG_FILE_MB"], environment["REDOUBT_LOG_RETENTION_MB"]) = ("1", "8");
            await RestartAsync(cluster, "kill", storage.Name);
        }

        // Once the log's beginning is gone everywhere, an emptied copy is rebuilt from pages.
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await TestCluster.UntilAsync(
            async () =>
            {
                await cluster.WriteLogAsync(4);
                return Enumerable.Range(0, 3)
                    .All(copy => cluster.LogOf($"storage-{copy}").Contains("removed log up to", StringComparison.Ordinal));
            },
            "every copy to trim its log");

        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')");
        await cluster.ExecuteAsync("INSERT INTO t SELECT generate_series(1, 1000)");
        await cluster.ExecuteAsync("SELECT pg_switch_wal()");
        await cluster.ExecuteAsync("CHECKPOINT");
        for (int copy = 0; copy < 3; copy++)
        {
            await RestartAsync(cluster, "wipe", $"storage-{copy}");
            await cluster.LoggedAsync($"storage-{copy}", "rebuilt");
            await cluster.DrillAsync("wipe", "compute");
            Assert.Equal(1000, await cluster.QueryAsync<long>(
                "SELECT count(*) FROM pg_logical_slot_peek_changes('cdc', NULL, NULL) WHERE data LIKE 'table public.t: INSERT%'"));
        }
    }

    private static async Task RestartAsync(TestCluster cluster, string drill, string copy)
    {
        await cluster.DrillAsync(drill, copy);
        await cluster.WaitForAsync($"{copy} to be back", s => s.Phase == "Ready" && s.Processes.All(p => p.State == "ready"));
    }
}
