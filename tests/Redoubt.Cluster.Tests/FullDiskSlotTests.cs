using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests;

/// <summary>A slot without a consumer fills storage's disk.</summary>
[Full]
public sealed class FullDiskSlotTests
{
    private const string Status = "SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'abandoned'";

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_slot_keeps_its_WAL_until_the_disk_is_critically_low_and_then_says_that_it_is_lost(int postgres)
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, 512);
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: postgres, prepare: disks.Mount, parameters: new Dictionary<string, string> { ["wal_level"] = "logical" });
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('abandoned', 'test_decoding')");
        await cluster.ExecuteAsync("INSERT INTO t VALUES (1)");
        await cluster.WriteLogAsync(220);
        await cluster.ExecuteAsync("CHECKPOINT");
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal(1, await cluster.QueryAsync<long>(
            "SELECT count(*) FROM pg_logical_slot_peek_changes('abandoned', NULL, NULL) WHERE starts_with(data, 'table public.t')"));

        await cluster.ExecuteAsync("SELECT pg_create_physical_replication_slot('recent', true)");
        await Wait.UntilAsync("the slot to be lost", async () =>
        {
            await cluster.WriteLogAsync(5);
            return await cluster.QueryAsync<string>(Status) == "lost";
        });

        await cluster.ExecuteAsync("SELECT pg_replication_slot_advance('recent', pg_current_wal_lsn())");
        await cluster.ExecuteAsync("CHECKPOINT");
        await cluster.WaitForAsync(
            "free space", s => s.Processes.Single(p => p.Role == ProcessRoles.Storage).Disk?.State == DiskStates.Ample);
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal("abandoned lost, recent reserved", await cluster.QueryAsync<string>(
            "SELECT string_agg(slot_name || ' ' || wal_status, ', ' ORDER BY slot_name) FROM pg_replication_slots"));
    }
}
