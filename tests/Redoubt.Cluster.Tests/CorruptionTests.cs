namespace Redoubt.Cluster.Tests;

/// <summary>Damaged bytes are found, said, repaired from peers, and never served.</summary>
public sealed class CorruptionTests
{
    [Fact, Quick]
    public async Task A_corrupt_segment_log_is_found_and_repaired()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3);
        var bank = new Bank(cluster, scale: 1);
        await bank.CreateAsync();
        await cluster.DrillAsync("corrupt", "storage-1", 64);
        // A new start reads the whole log.
        await cluster.DrillAsync("kill", "storage-1");
        await cluster.WaitForAsync("storage-1 to be repaired", s => s.Phase == "Ready");
        await cluster.LoggedAsync("storage-1", "(?i)(crc|corrupt|damaged)");
        await bank.RunForAsync(2, TimeSpan.FromSeconds(3));
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
    }

    /// <summary>PostgreSQL reads its own disk and believes it: only a comparison with storage tells.</summary>
    [Theory]
    [InlineData("replica-0")]
    [InlineData("compute")]
    public async Task Damaged_pages_on_a_computes_disk_are_found(string process)
    {
        const int pageSize = 8192;
        await using var cluster = await TestCluster.StartAsync(replicas: 1);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i, repeat('x', 100) AS pad FROM generate_series(1, 1000) i; ALTER TABLE t SET (autovacuum_enabled = off)");
        string relation = await cluster.QueryAsync<string>("SELECT pg_relation_filepath('t')");
        string folder = (await cluster.StatusAsync()).Processes.Single(p => p.Name == process).DataDir;
        await cluster.VerifyAsync();
        await cluster.ExecuteAsync("CHECKPOINT"); // hint bits that amcheck has set

        // A row, LSNs that are too new and too old, and a page that was lost.
        using (var file = File.OpenHandle(Path.Combine(folder, "pgdata", relation), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "y"u8, (1 * pageSize) - 50);
            RandomAccess.Write(file, [1], (2 * pageSize) + 0);
            RandomAccess.Write(file, [0, 0, 0, 1], (3 * pageSize) + 4);
            RandomAccess.Write(file, new byte[pageSize], 4 * pageSize);
        }

        var (mismatches, said) = await cluster.CompareAsync();
        Assert.True(mismatches == 4, said);
        Assert.All([0, 2, 3, 4], block => Assert.Matches($@"(?m)^t \(.* block {block}\): PostgreSQL's page", said));
    }
}
