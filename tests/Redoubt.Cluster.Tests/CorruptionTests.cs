using System.Text.RegularExpressions;

namespace Redoubt.Cluster.Tests;

/// <summary>Damaged bytes are found, said, repaired from peers, and never served.</summary>
public sealed class CorruptionTests
{
    [Fact]
    public async Task A_corrupt_segment_log_is_found_and_repaired()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        var bank = new Bank(cluster, scale: 1);
        await bank.CreateAsync();
        await cluster.DrillAsync("corrupt", "storage-1", 64);
        // A new start reads the whole log.
        await cluster.DrillAsync("kill", "storage-1");
        await cluster.WaitForAsync("storage-1 to be repaired", s => s.Phase == "Ready");
        await cluster.LoggedAsync("storage-1", "(?i)(crc|corrupt|damaged)");
        await bank.RunForAsync(clients: 2, commits: 200);
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
    }

    /// <summary>A page that was wrong in memory gets a right checksum: only a comparison with storage tells.</summary>
    [Fact]
    public async Task Wrong_pages_that_a_compute_has_written_are_found()
    {
        const int pageSize = 8192;
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i, repeat('x', 100) AS pad FROM generate_series(1, 1000) i; ALTER TABLE t SET (autovacuum_enabled = off)");
        string relation = await cluster.QueryAsync<string>("SELECT pg_relation_filepath('t')");
        await cluster.VerifyAsync();
        await cluster.ExecuteAsync("CHECKPOINT"); // hint bits that amcheck has set

        foreach (var (before, process) in ((string[])["replica-0", "compute"]).Index())
        {
            // A row, LSNs that are too new and too old, and a page that was lost.
            string path = Path.Combine(cluster.Paths.Process(process), "pgdata", relation);
            WrongPages.Write(path, (1 * pageSize) - 50, "y"u8);
            WrongPages.Write(path, (2 * pageSize) + 0, [1]);
            WrongPages.Write(path, (3 * pageSize) + 4, [0, 0, 0, 1]);
            WrongPages.Write(path, 4 * pageSize, new byte[pageSize]);

            var (mismatches, said) = await cluster.CompareAsync();
            Assert.True(mismatches == 4 * (before + 1), said);
            Assert.All([0, 2, 3, 4], block => Assert.Equal(before + 1, Regex.Count(said, $@"(?m)^t \(.* block {block}\): PostgreSQL's page")));
        }
    }
}
