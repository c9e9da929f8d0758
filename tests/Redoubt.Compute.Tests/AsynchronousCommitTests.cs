using System.Globalization;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

[Full]
public sealed class AsynchronousCommitTests
{
    [Fact]
    public async Task They_share_flushes_as_in_stock_PostgreSQL_and_reach_storage_without_another_commit()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("one");
        Assert.Equal("True", await agent.QueryAsync("SELECT setting = boot_val FROM pg_settings WHERE name = 'wal_writer_flush_after'"));
        await agent.ExecuteAsync("CREATE TABLE t (n int)");
        await agent.ExecuteAsync("""
            DO $$ BEGIN
              SET synchronous_commit = off;
              FOR n IN 1..5000 LOOP INSERT INTO t VALUES (n); COMMIT; END LOOP;
            END $$
            """);
        ulong end = ulong.Parse(await agent.QueryAsync("SELECT (pg_current_wal_insert_lsn() - '0/0')::text"), CultureInfo.InvariantCulture);

        // At the end of a page, the insert position is behind the next page's header.
        const ulong PageHeaderBytes = 24;
        await volume.WhenStorageAsync(0, 0, "the last commit", state => state.Vdl + PageHeaderBytes >= end);
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("two");
        Assert.Equal("5000", await agent.QueryAsync("SELECT count(*) FROM t"));
    }
}
