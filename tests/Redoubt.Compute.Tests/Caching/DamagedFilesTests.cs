using System.Text;
using Npgsql;
using Redoubt.Processes;
using Redoubt.Protocol;
using static Redoubt.Compute.Tests.Caching.CacheProbe;

namespace Redoubt.Compute.Tests.Caching;

/// <summary>Damage to the files of the data directory that hold no pages of relations.</summary>
[Full]
public sealed class DamagedFilesTests
{
    private const string Parameters = "wal_level = logical\nmax_prepared_transactions = 5\nlogical_decoding_work_mem = 64kB\n";
    private const string CreateSlot = "SELECT pg_create_logical_replication_slot('s', 'pgoutput')";
    private const string Changes = """
        SELECT count(*) FROM pg_logical_slot_peek_binary_changes('s', NULL, NULL, 'proto_version', '1', 'publication_names', 'p')
        WHERE get_byte(data, 0) = ascii('I')
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(17, false)]
    [InlineData(18, false)]
    [InlineData(17, true)]
    public async Task A_commit_whose_WAL_is_damaged_before_it_is_shipped_is_not_acknowledged(int version, bool replacesFile)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), version);
        var agent = await StartAsync(volume, "one");
        await agent.RunAsync("CREATE TABLE t (v text)", "SELECT pg_switch_wal()", "INSERT INTO t VALUES ('first')");
        string wal = await CurrentWalAsync(agent);
        await using var session = new NpgsqlConnection(agent.ConnectionString);
        await session.OpenAsync(Cancel);

        await RealVolume.FreezeAsync(agent.Process);
        if (replacesFile)
        {
            // The agent keeps the old file open, and the new session writes to the copy.
            File.Copy(wal, wal + ".copy");
            File.SetUnixFileMode(wal + ".copy", (UnixFileMode)0b110_110_110);
            File.Move(wal + ".copy", wal, overwrite: true);
        }

        var commit = session.RunAsync("INSERT INTO t VALUES ('PAYMENT')");
        await Wait.UntilAsync("the commit's write", () => Find(wal, "PAYMENT") >= 0);
        if (!replacesFile)
        {
            Flip(wal, Find(wal, "PAYMENT"));
        }

        ProcessTree.Resume(agent.Process.Id);
        bool isAcknowledged = await Record.ExceptionAsync(() => commit) is null;
        agent.Kill();
        var other = await StartAsync(volume, "other");
        Assert.Equal(isAcknowledged ? "2" : "1", await other.QueryAsync("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task A_decoder_gets_damaged_WAL_from_storage()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await StartAsync(volume, "one");
        await agent.RunAsync("CREATE TABLE t (v text)", "CREATE PUBLICATION p FOR TABLE t", "SELECT pg_switch_wal()", CreateSlot);
        await agent.RunAsync("INSERT INTO t VALUES ('NEEDLE')", "INSERT INTO t SELECT 'x' FROM generate_series(1, 500)");
        string wal = await CurrentWalAsync(agent);
        Flip(wal, Find(wal, "NEEDLE"));
        Assert.Equal("501", await agent.QueryAsync(Changes));
    }

    [Fact]
    public async Task A_decoder_whose_spill_file_was_deleted_fails_and_leaves_out_no_row()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await StartAsync(volume, "one");
        await agent.RunAsync("CREATE TABLE t (v text)", "CREATE TABLE first (v text)", "CREATE PUBLICATION p FOR TABLE t, first");
        await agent.RunAsync(CreateSlot);

        // A small transaction commits within the large one. Decoding it needs a catalog that another session has locked.
        await using var large = new NpgsqlConnection(agent.ConnectionString);
        await using var holder = new NpgsqlConnection(agent.ConnectionString);
        await Task.WhenAll(large.OpenAsync(Cancel), holder.OpenAsync(Cancel));
        await large.RunAsync("BEGIN; INSERT INTO t SELECT 'x' FROM generate_series(1, 5000)");
        await agent.RunAsync("INSERT INTO first VALUES ('x')");
        await large.RunAsync("COMMIT");
        await holder.RunAsync("BEGIN; LOCK pg_publication_rel");
        var decoding = agent.QueryAsync(Changes);
        await Wait.UntilAsync("the decoder", async () => await agent.QueryAsync("SELECT count(*) FROM pg_locks WHERE NOT granted") == "1");
        File.Delete(Assert.Single(Directory.GetFiles(PathIn(agent, "pg_replslot/s"), "*.spill")));
        await holder.RunAsync("COMMIT");

        await Assert.ThrowsAsync<NpgsqlException>(() => decoding);
        Assert.Equal("5001", await agent.QueryAsync(Changes));
        await agent.ExecuteAsync("SELECT pg_drop_replication_slot('s')");
    }

    [Theory]
    [InlineData("older")]
    [InlineData("deleted")]
    [InlineData("flipped")]
    public async Task A_reused_directory_gets_its_small_files_from_storage(string accident)
    {
        static string Progress(string lsn) => $"SELECT pg_replication_origin_advance('o', '{lsn}')";

        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await StartAsync(volume, "one");
        await agent.RunAsync("CREATE TABLE t AS SELECT 100 AS v", "SELECT pg_replication_origin_create('o')", Progress("0/100"));
        await agent.RunAsync("SELECT pg_create_physical_replication_slot('dropped')", CreateSlot);
        await agent.RunAsync("BEGIN; UPDATE t SET v = 0; PREPARE TRANSACTION 'ended'", "CHECKPOINT");
        var older = SmallFiles(agent).ToDictionary(path => path, File.ReadAllBytes);
        await agent.RunAsync("ROLLBACK PREPARED 'ended'", "SELECT pg_drop_replication_slot('dropped')", "VACUUM FULL pg_proc");
        await agent.RunAsync(Progress("0/200"), "BEGIN; UPDATE t SET v = v + 50; PREPARE TRANSACTION 'pay'");
        Assert.Equal(0, await agent.StopAsync());

        foreach (string path in SmallFiles(agent))
        {
            Flip(path, 0);
            if (accident != "flipped")
            {
                File.Delete(path);
            }
        }

        foreach (var (path, contents) in accident == "older" ? older : [])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, contents);
        }

        Directory.Delete(PathIn(agent, "pg_snapshots"));
        agent = await StartAsync(volume, "one");
        await agent.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal("pay s 0/200", await agent.QueryAsync("""
            SELECT concat_ws(' ', (SELECT string_agg(gid, ',') FROM pg_prepared_xacts),
                (SELECT string_agg(slot_name, ',') FROM pg_replication_slots), pg_replication_origin_progress('o', true))
            """));
        await agent.RunAsync("COMMIT PREPARED 'pay'", "SELECT pg_export_snapshot()");
        Assert.Equal("150", await agent.QueryAsync("SELECT v FROM t"));
    }

    [Fact]
    public async Task A_clean_stop_never_stores_a_damaged_slot()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await StartAsync(volume, "one");
        await agent.RunAsync("SELECT pg_create_physical_replication_slot('s')", "CHECKPOINT");
        Flip(PathIn(agent, "pg_replslot/s/state"), 40);
        Assert.Equal(0, await agent.StopAsync());
        var other = await StartAsync(volume, "other");
        Assert.Equal("s", await other.QueryAsync("SELECT slot_name FROM pg_replication_slots"));
    }

    [Fact]
    public async Task A_damaged_snapshot_is_not_imported()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await StartAsync(volume, "one");
        await using var exporter = new NpgsqlConnection(agent.ConnectionString);
        await exporter.OpenAsync(Cancel);
        await exporter.RunAsync("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_export_snapshot()");
        string file = Assert.Single(Directory.GetFiles(PathIn(agent, "pg_snapshots")));
        string import = $"BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '{Path.GetFileName(file)}'";
        await agent.ExecuteAsync(import);

        byte[] contents = File.ReadAllBytes(file);
        contents[Find(file, "xmax:") + "xmax:".Length] = (byte)'9';
        File.WriteAllBytes(file, contents);
        await Assert.ThrowsAsync<NpgsqlException>(() => agent.ExecuteAsync(import));
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, string name) => volume.StartSmallAsync(name, parameters: Parameters);

    private static string PathIn(RealAgent agent, string name) => Path.Combine(agent.Folder, "pgdata", name);

    private static async Task<string> CurrentWalAsync(RealAgent agent) =>
        PathIn(agent, "pg_wal/" + await agent.QueryAsync("SELECT pg_walfile_name(pg_current_wal_lsn())"));

    private static int Find(string path, string text) => File.ReadAllBytes(path).AsSpan().IndexOf(Encoding.ASCII.GetBytes(text));

    private static string[] SmallFiles(RealAgent agent) =>
    [
        .. ((string[])["pg_twophase", "pg_logical", "pg_replslot"])
            .SelectMany(folder => Directory.GetFiles(PathIn(agent, folder), "*", SearchOption.AllDirectories)),
        PathIn(agent, "base/5/pg_filenode.map"), PathIn(agent, "base/5/PG_VERSION"),
    ];
}
