using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Migration.Physical;
using Redoubt.Postgres.Libpq;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A physical import of a stock server that is written, changed, crashed and failed over meanwhile.</summary>
public sealed partial class PhysicalImportTests
{
    private const string Rows = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT i, 0 FROM generate_series(1, 20000) i";
    private const int StopSignal = 19;

    [Theory]
    [InlineData(17, "off", true)]
    [InlineData(18, "zstd", false)]
    public async Task A_server_under_pgbench_and_ddl_arrives_whole(int major, string compression, bool intoShards)
    {
        await using var rig = await PhysicalRig.StartAsync(
            major, "max_connections=150", "track_commit_timestamp=on", "shared_buffers=2MB", $"wal_compression={compression}");
        var source = rig.Source;
        await Everything.CreateAsync(source);
        await source.ExecuteAsync("ALTER TABLE scratch SET LOGGED; CREATE UNLOGGED TABLE cache (k int PRIMARY KEY)", Everything.Database);
        await source.ExecuteAsync($"CREATE TABLESPACE far LOCATION '{source.Postgres.MakeFolder("far")}'");
        await source.ExecuteAsync("CREATE DATABASE bank");
        string bank = source.Uri(database: "bank");
        Assert.Equal(0, (await rig.ProgramAsync("pgbench", "-i", "-s", "1", "--index-tablespace=far", bank)).ExitCode);
        await source.ExecuteAsync("SELECT pg_replication_origin_create('feed'), pg_replication_origin_advance('feed', '1/23')");
        await source.ExecuteAsync("BEGIN; INSERT INTO counters VALUES (9, 9); PREPARE TRANSACTION 'early'", Everything.Database);
        var pgbench = rig.ProgramAsync("pgbench", "-n", "-c", "2", "-R", "200", "-T", "3600", bank);
        if (intoShards)
        {
            await rig.SucceedAsync("up", "--page-copies", "3", "--page-shards", "2", "--port", Commands.FreePort(), "--detach");
        }

        await rig.ImportAsync();
        await source.ExecuteAsync("COMMIT PREPARED 'early'", Everything.Database);
        await source.ExecuteAsync("ALTER TABLE counters ADD r real DEFAULT random(); CREATE INDEX ON counters (n)", Everything.Database);
        await source.ExecuteAsync("VACUUM FREEZE", "bank");
        await rig.CaughtUpAsync();
        Assert.Contains("awaiting-cutover", await rig.SucceedAsync("status", "-o", "json"));
        await source.ExecuteAsync("CREATE DATABASE late STRATEGY FILE_COPY");
        await source.ExecuteAsync(Rows, "late");
        await source.ExecuteAsync("VACUUM FULL pg_class", "late");

        // The source writes no WAL for the last two values.
        await source.ExecuteAsync("CREATE DATABASE altered");
        await source.ExecuteAsync("CREATE SEQUENCE s; SELECT nextval('s'); ALTER SEQUENCE s START 1", "altered");
        await source.ExecuteAsync("SELECT nextval('s'), nextval('s')", "altered");
        await rig.SucceedAsync("import", "cutover");
        Assert.Equal("34", await rig.SqlAsync("SELECT nextval('s')::text", "altered"));

        var bench = await pgbench;
        long acknowledged = long.Parse(Processed().Match(bench.Output).Groups[1].Value, CultureInfo.InvariantCulture);
        Assert.InRange(long.Parse((await rig.SqlAsync("SELECT count(*) FROM pgbench_history", "bank"))!, CultureInfo.InvariantCulture),
            Math.Max(1, acknowledged), acknowledged + 2);
        const string Late = "BEGIN READ WRITE; SELECT lo_create(0); COMMIT";
        Assert.Equal("55000", (await Assert.ThrowsAsync<PostgresException>(() => source.ExecuteAsync(Late, "bank"))).SqlState);
        Assert.Equal("off 1/23 9", await rig.SqlAsync(
            "SELECT concat_ws(' ', current_setting('data_checksums'), pg_replication_origin_progress('feed', false), max(n)) FROM counters",
            Everything.Database));
        await rig.AssertSameAsync(Everything.Database, "bank", "late");

        await rig.SqlAsync("INSERT INTO cache VALUES (1);" + Everything.Write, Everything.Database);
        await rig.SucceedAsync("replica", "add");
        await rig.SucceedAsync("failover");
        Assert.Equal("201", await rig.SqlAsync("SELECT count(*) FROM customers", Everything.Database));
    }

    [Fact]
    public async Task It_resumes_after_a_kill_in_each_phase()
    {
        await using var rig = await PhysicalRig.StartAsync();
        var source = rig.Source;
        await source.ExecuteAsync(Rows);
        await rig.SucceedAsync("up", "--copies", "1", "--groups", "2", "--port", Commands.FreePort(), "--detach");

        // The backup waits for its checkpoint, until storage is slow enough for a kill in the middle of the copy.
        int checkpointer = await source.QueryAsync<int>("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
        ProcessTree.Signal(checkpointer, StopSignal);
        try
        {
            await rig.ImportAsync();
            await ControlClient.AskAsync(rig.Paths, new ControlRequest.Drill("slow", "storage-0", 2000), default);
        }
        finally
        {
            ProcessTree.Resume(checkpointer);
        }

        await rig.UntilAsync("the copy", status => status is { Phase: ImportPhases.Copying, BytesCopied: > 0 });
        await rig.DrillAsync("kill", "compute");
        await rig.DrillAsync("kill", "storage-0");
        await rig.CaughtUpAsync();

        await source.ExecuteAsync("UPDATE t SET n = 1");
        await rig.DrillAsync("kill", "compute");
        await source.ExecuteAsync("UPDATE t SET n = n + 1 WHERE id % 2 = 0");
        await rig.DrillAsync("kill", "storage-0");
        await rig.CaughtUpAsync();
        await rig.SucceedAsync("down");
        await rig.SucceedAsync("up", "--detach");

        // An agent that dies right after the commit that closes the source leaves this.
        await rig.DrillAsync("stop", "compute");
        await source.ExecuteAsync("DELETE FROM t WHERE id > 19000");
        var dead = new PhysicalSource(Conninfo.Parse(source.Uri()), $"{ClusterSpec.Load(rig.Paths.Spec)!.Volume}");
        Assert.Null(await SourceClosure.CloseAsync(dead, () => { }, (_, _) => Task.FromResult<string?>(null), default));
        await rig.DrillAsync("start", "compute");
        await rig.AssertSameAsync("postgres");

        await rig.SqlAsync("DELETE FROM t WHERE id > 100");
        await rig.DrillAsync("kill", "compute");
        await source.ExecuteAsync("TRUNCATE t");
        Assert.Equal("150", await rig.SqlAsync("SELECT sum(n) FROM t"));
    }

    [Fact]
    public async Task It_follows_the_source_through_a_crash_and_a_failover()
    {
        await using var rig = await PhysicalRig.StartAsync(18, "wal_buffers=64kB", "wal_writer_delay=10s", "wal_keep_size=128MB");
        var source = rig.Source;
        await source.ExecuteAsync(Rows);
        await PromoteAsync(source);
        await rig.ImportAsync();
        await rig.CaughtUpAsync();

        // A record whose end is still in the WAL buffers is torn by the crash.
        await rig.DrillAsync("stop", "compute");
        await source.ExecuteAsync("SELECT pg_logical_emit_message(false, 'torn', repeat('x', 1000000))");
        await source.Postgres.StopAsync(fast: false, default);
        await source.RestartAsync();
        await source.ExecuteAsync("UPDATE t SET n = 1 WHERE id % 3 = 0");
        await source.ExecuteAsync("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
        await PromoteAsync(source);
        await source.ExecuteAsync("DELETE FROM t WHERE id % 7 = 0");
        await rig.DrillAsync("start", "compute");
        await rig.CaughtUpAsync();
        Assert.Contains("earlier primary", Assert.Single((await rig.UntilAsync("a warning", s => s.Warnings is [_, ..])).Warnings!));

        await PromoteAsync(source);
        await source.ExecuteAsync("UPDATE t SET n = n + 1 WHERE id % 5 = 0");
        await rig.CaughtUpAsync();
        await rig.DrillAsync("kill", "compute");
        await rig.SucceedAsync("import", "cutover");
        await rig.AssertSameAsync("postgres");
        Assert.Equal(4, await source.QueryAsync<int>("SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)::int"));
        Assert.Equal("1", await rig.SqlAsync("SELECT timeline_id FROM pg_control_checkpoint()"));
        await rig.SucceedAsync("replica", "add");
    }

    /// <summary>Begins a timeline, as a failover does.</summary>
    private static async Task PromoteAsync(SourceServer source)
    {
        await source.Postgres.StopAsync(fast: true, default);
        await File.WriteAllTextAsync(Path.Combine(source.Postgres.DataFolder, "standby.signal"), "");
        await source.RestartAsync();
        Assert.True(await source.QueryAsync<bool>("SELECT pg_promote()"));
    }

    [GeneratedRegex(@"actually processed: (\d+)")]
    private static partial Regex Processed();
}
