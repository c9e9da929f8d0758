using Redoubt.Control.Environments;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>What stock PostgreSQL keeps for slots, followers and prepared transactions outlives the primary's disk.</summary>
[Full]
public sealed class NeededWalTests
{
    private const string Slots = "SELECT string_agg(concat_ws(' ', slot_name, restart_lsn, confirmed_flush_lsn, catalog_xmin), ', ' "
        + "ORDER BY slot_name) FROM pg_replication_slots";

    /// <summary>Storage keeps next to no WAL that nobody holds.</summary>
    private static readonly Dictionary<string, string> Trimming = new()
    {
        ["REDOUBT_LOG_FILE_MB"] = "1",
        ["REDOUBT_LOG_RETENTION_MB"] = "2",
    };

    [Fact]
    public async Task A_slot_holds_its_WAL_before_its_position_is_saved()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1), storageSettings: Trimming);
        var agent = await volume.StartAgentAsync("one");
        string files = Directory.CreateDirectory(agent.Folder + "-received").FullName;
        await agent.ExecuteAsync("SELECT pg_create_physical_replication_slot('follower')");
        string began = await ReceiveAsync(agent, files, "-S", "follower");
        await WhenHeldAsync(volume);
        await WriteFilesAsync(volume, agent, 4);

        await agent.ExecuteAsync("CHECKPOINT");
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("two");
        await AssertUnbrokenAsync(files, began, await ReceiveAsync(agent, files, "-S", "follower"));

        await agent.ExecuteAsync("SELECT pg_drop_replication_slot('follower')");
        await agent.ExecuteAsync("CHECKPOINT");
        await volume.WhenStorageAsync(0, 0, "the WAL to be removed", s => s.LogStart > Lsn.Parse(began).Value);
    }

    [Fact]
    public async Task The_files_of_wal_keep_size_outlive_the_disk()
    {
        Dictionary<string, string> history = new() { [Variables.HistoryWindowMs] = "3600000" };
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: history);
        var agent = await StartAsync(volume, "one", "wal_keep_size = 128");
        string files = Directory.CreateDirectory(agent.Folder + "-received").FullName, began = await ReceiveAsync(agent, files);
        await WriteFilesAsync(volume, agent, 3);
        agent.KillAndWipe();
        agent = await StartAsync(volume, "two", "wal_keep_size = 128");
        await AssertUnbrokenAsync(files, began, await ReceiveAsync(agent, files));
    }

    [Fact]
    public async Task The_current_file_is_whole_in_a_new_cluster_in_a_branch_and_on_an_empty_disk()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 2), storageSettings: Trimming);
        var agent = await volume.StartAgentAsync("one");
        await AssertWholeAsync(agent);

        // Storage removes the beginning of the file.
        string file = await agent.QueryAsync("SELECT pg_current_wal_lsn()::text");
        await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'test', repeat('x', 100000)) FROM generate_series(1, 60)");
        await volume.WhenStorageAsync(0, 0, "the WAL to be removed", s => s.LogStart > Lsn.Parse(file).Value);
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("two");
        await AssertWholeAsync(agent);

        await AssertWholeAsync(await volume.StartAgentAsync("dev", await BranchAsync(volume)));

        static async Task AssertWholeAsync(RealAgent primary)
        {
            string files = Directory.CreateDirectory(primary.Folder + "-received").FullName;
            string ended = await ReceiveAsync(primary, files);
            await AssertUnbrokenAsync(files, WalAddress.SegmentStart(Lsn.Parse(ended)).ToString(), ended);
        }
    }

    [Fact]
    public async Task A_logical_slot_of_a_new_branch_outlives_the_disk()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var parent = await StartAsync(volume, "one", "wal_level = logical");
        await parent.ExecuteAsync("CREATE TABLE t (i int)");
        var settings = await BranchAsync(volume);
        settings[Variables.ParametersFile] = volume.WriteFile("parameters", "wal_level = logical\n");
        var agent = await volume.StartAgentAsync("dev-0", settings);
        await agent.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        for (int rows = 1; rows <= 2; rows++)
        {
            await agent.ExecuteAsync("INSERT INTO t VALUES (1)");
            agent.KillAndWipe();
            agent = await volume.StartAgentAsync($"dev-{rows}", settings);
            Assert.Equal($"{rows}", await agent.QueryAsync(
                "SELECT count(*) FROM pg_logical_slot_peek_changes('consumer', NULL, NULL) WHERE data LIKE 'table%'"));
        }
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Replication_origins_are_on_another_disk_as_a_checkpoint_has_saved_them(int version)
    {
        const string Progress = "SELECT string_agg(external_id || ' ' || remote_lsn, ', ' ORDER BY external_id) "
            + "FROM pg_replication_origin_status";
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), version);
        var agent = await StartAsync(volume, "one", "max_prepared_transactions = 2");
        await agent.ExecuteAsync("CREATE TABLE t (i int)");
        await agent.ExecuteAsync("SELECT pg_replication_origin_create(unnest('{advanced,committed,finished,prepared,undone}'::text[]))");
        await agent.ExecuteAsync("SELECT pg_replication_origin_advance('advanced', '1/1')");
        await ApplyAsync("committed", "1/2", "INSERT INTO t VALUES (1)");
        await ApplyAsync("prepared", "1/3", "BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION 'open'");
        await agent.ExecuteAsync("BEGIN; INSERT INTO t VALUES (3); PREPARE TRANSACTION 'next'");
        await ApplyAsync("finished", "1/4", "COMMIT PREPARED 'next'");
        await agent.ExecuteAsync("BEGIN; INSERT INTO t VALUES (4); PREPARE TRANSACTION 'next'");
        await ApplyAsync("undone", "1/5", "ROLLBACK PREPARED 'next'");
        await agent.ExecuteAsync("CHECKPOINT");
        string saved = await agent.QueryAsync(Progress);
        Assert.Equal("advanced 1/1, committed 1/2, finished 1/4, prepared 1/3, undone 1/5", saved);

        agent.KillAndWipe();
        agent = await StartAsync(volume, "two", "max_prepared_transactions = 2");
        Assert.Equal(saved, await agent.QueryAsync(Progress));

        async Task ApplyAsync(string origin, string lsn, string sql) => await RunAsync("psql", [
            .. await LoginAsync(agent), "-X", "-v", "ON_ERROR_STOP=1", "-c", $"SELECT pg_replication_origin_session_setup('{origin}')",
            "-c", $"SELECT pg_replication_origin_xact_setup('{lsn}', now())", "-c", sql]);
    }

    [Fact]
    public async Task Slots_are_on_another_disk_as_a_clean_stop_has_saved_them()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume, "one", "wal_level = logical");
        await agent.ExecuteAsync("CREATE TABLE t (i int)");
        await agent.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        await agent.ExecuteAsync("SELECT pg_copy_logical_replication_slot('consumer', 'copied')");
        await agent.ExecuteAsync("SELECT pg_create_physical_replication_slot('advanced', true)");
        await agent.ExecuteAsync("INSERT INTO t VALUES (1)");
        await agent.ExecuteAsync("SELECT pg_replication_slot_advance('advanced', pg_current_wal_lsn())");

        // Only the shutdown checkpoint saves what a WAL sender's client has confirmed.
        string end = await agent.QueryAsync("SELECT pg_current_wal_lsn()::text");
        await RunAsync("pg_recvlogical", [.. await LoginAsync(agent), "-d", "postgres", "-S", "consumer", "--start", "-E", end, "-f", "-"]);
        await Wait.UntilAsync("the consumer to leave", async () =>
            await agent.QueryAsync("SELECT count(*) FROM pg_replication_slots WHERE active") == "0");
        string slots = await agent.QueryAsync(Slots);
        Assert.Equal(0, await agent.StopAsync());

        agent = await StartAsync(volume, "two", "wal_level = logical");
        Assert.Equal(slots, await agent.QueryAsync(Slots));
        Assert.Equal(("0", "1"), (await InsertsAsync("consumer"), await InsertsAsync("copied")));

        Task<string> InsertsAsync(string slot) =>
            agent.QueryAsync($"SELECT count(*) FROM pg_logical_slot_get_changes('{slot}', NULL, NULL) WHERE data LIKE 'table%'");
    }

    [Fact]
    public async Task A_slot_whose_WAL_was_only_on_the_lost_disk_says_that_it_is_lost()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1), storageSettings: Trimming);
        var agent = await volume.StartAgentAsync("one");
        var redo = Lsn.Parse(await agent.QueryAsync("SELECT redo_lsn::text FROM pg_control_checkpoint()"));
        await WriteFilesAsync(volume, agent, 2);
        await volume.WhenStorageAsync(0, 0, "the WAL to be removed", s => s.LogStart > redo.Value);
        await agent.ExecuteAsync("SELECT pg_create_physical_replication_slot('late', true)");
        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("two");
        Assert.Equal(
            "lost wal_removed", await agent.QueryAsync("SELECT wal_status || ' ' || invalidation_reason FROM pg_replication_slots"));
    }

    [Fact]
    public async Task Several_long_prepared_transactions_keep_their_records_and_no_other_WAL()
    {
        const string Parameters = "max_prepared_transactions = 3\nmax_locks_per_transaction = 1024";
        Dictionary<string, string> history = new() { [Variables.HistoryWindowMs] = "3600000", [Variables.HistoryMaxBytes] = "1073741824" };
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: history);
        var agent = await StartAsync(volume, "one", Parameters);
        await agent.ExecuteAsync("CREATE TABLE t (i int)");
        List<string> files = [];
        for (int i = 0; i < 3; i++)
        {
            await WriteFilesAsync(volume, agent, 1);
            files.Add(await agent.QueryAsync(
                "SELECT current_setting('data_directory') || '/pg_wal/' || pg_walfile_name(pg_current_wal_lsn())"));
            await agent.ExecuteAsync($"BEGIN; INSERT INTO t VALUES ({i}); "
                + $"SELECT count(pg_advisory_xact_lock({i}, n)) FROM generate_series(1, 20000) n; PREPARE TRANSACTION 'p{i}'");
        }

        await WriteFilesAsync(volume, agent, 3);
        await Wait.UntilAsync("the other WAL to be discarded", () => files.TrueForAll(file => IsEmpty(file, page: 200)));
        Assert.DoesNotContain(files, file => IsEmpty(file, page: 30));
        await agent.ExecuteAsync("COMMIT PREPARED 'p0'");
        await agent.ExecuteAsync("CHECKPOINT");
        await agent.ExecuteAsync("COMMIT PREPARED 'p1'");
        agent.KillAndWipe();
        agent = await StartAsync(volume, "two", Parameters);
        await agent.ExecuteAsync("COMMIT PREPARED 'p2'");
        Assert.Equal("3", await agent.QueryAsync("SELECT count(*) FROM t"));

        static bool IsEmpty(string file, int page)
        {
            using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            byte[] bytes = new byte[WalAddress.PageSize];
            RandomAccess.Read(handle, bytes, (long)page * WalAddress.PageSize);
            return !bytes.AsSpan().ContainsAnyExcept((byte)0);
        }
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, string name, string parameters) => volume.StartAgentAsync(
        name, new Dictionary<string, string> { [Variables.ParametersFile] = volume.WriteFile("parameters", parameters + "\n") });

    /// <returns>The settings of its agents.</returns>
    private static async Task<Dictionary<string, string>> BranchAsync(RealVolume volume)
    {
        using var channel = volume.Channel(0);
        var branch = await new BranchService.BranchServiceClient(channel).CreateAsync(
            new CreateBranchRequest { Root = volume.Id, ParentVolume = volume.Id, Name = "dev", Volume = Guid.NewGuid().ToString() },
            cancellationToken: Wait.Token());
        return new Dictionary<string, string>(volume.SettingsOf(branch));
    }

    private static Task WhenHeldAsync(RealVolume volume) => Wait.UntilAsync(
        "storage to hold the WAL",
        () => File.ReadAllText(Path.Combine(volume.StorageFolder(0), "group-0", "segment")).Contains("HeldWal", StringComparison.Ordinal));

    /// <summary>Adds 3 MB to each, and waits until storage has applied that.</summary>
    private static async Task WriteFilesAsync(RealVolume volume, RealAgent agent, int files)
    {
        for (; files > 0; files--)
        {
            await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'test', repeat('x', 100000)) FROM generate_series(1, 30)");
            await agent.ExecuteAsync("SELECT pg_switch_wal()");
        }

        var end = Lsn.Parse(await agent.QueryAsync("SELECT pg_logical_emit_message(true, 'test', '')::text"));
        await volume.WhenStorageAsync(0, 0, "the WAL to be applied", s => s.Applied >= end.Value);
    }

    /// <summary>Runs <c>pg_receivewal</c> to the end of the current file.</summary>
    /// <returns>The end of that file's last record.</returns>
    private static async Task<string> ReceiveAsync(RealAgent agent, string files, params string[] options)
    {
        string message = await agent.QueryAsync("SELECT pg_logical_emit_message(true, 'last', '')::text");
        var end = WalAddress.SwitchEnd(Lsn.Parse(message));
        var receiving = RunAsync("pg_receivewal", [.. await LoginAsync(agent), "-D", files, "-n", $"--endpos={end}", .. options]);
        await Wait.UntilAsync("pg_receivewal to catch up", async () => receiving.IsCompleted
            || await agent.QueryAsync($"SELECT count(*) FROM pg_stat_replication WHERE sent_lsn >= '{message}'") == "1");
        await agent.ExecuteAsync("SELECT pg_switch_wal()");
        await agent.ExecuteAsync("SELECT pg_logical_emit_message(true, 'next file', '')");
        await receiving;
        return message;
    }

    private static Task AssertUnbrokenAsync(string files, string from, string to) =>
        RunAsync("pg_waldump", ["-q", "-p", files, "-s", from, "-e", to]);

    private static async Task<string[]> LoginAsync(RealAgent agent) =>
        ["-h", "127.0.0.1", "-p", await agent.QueryAsync("SHOW port"), "-U", "postgres"];

    private static async Task RunAsync(string program, string[] arguments)
    {
        var result = await Tool.RunAsync(Path.Combine(await PostgresBinaries.EnsureAsync(17), program), arguments);
        Assert.True(result.ExitCode == 0, result.Error);
    }
}
