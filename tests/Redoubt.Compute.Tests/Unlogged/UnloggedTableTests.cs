using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Compute.Tests.Sleep;
using Redoubt.Compute.Unlogged;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Unlogged;

/// <summary>Unlogged relations outlast a clean stop on any disk, and nothing else.</summary>
[Full]
public sealed class UnloggedTableTests
{
    private const string Carts = "CREATE UNLOGGED TABLE carts (id serial PRIMARY KEY); INSERT INTO carts SELECT generate_series(1, 1000)";
    private const string CountCarts = "SELECT count(*) FROM carts";

    /// <summary>About 45 MB, which is several batches and WAL files.</summary>
    private const string Large = """
        CREATE UNLOGGED TABLE large WITH (fillfactor = 10, autovacuum_enabled = off) AS
        SELECT i, repeat('x', 700) AS pad FROM generate_series(1, 5500) i
        """;

    private const string CountLarge = "SELECT count(*) FROM large";

    private const string Everything = """
        CREATE EXTENSION bloom; CREATE EXTENSION amcheck;
        CREATE UNLOGGED TABLE mixed (id serial PRIMARY KEY, n int, place point, tags int[], body text) WITH (autovacuum_enabled = off);
        ALTER TABLE mixed ALTER body SET STORAGE EXTERNAL;
        CREATE INDEX ON mixed USING gist (place); CREATE INDEX ON mixed USING spgist (place); CREATE INDEX ON mixed USING gin (tags);
        CREATE INDEX ON mixed USING hash (n); CREATE INDEX ON mixed USING brin (n); CREATE INDEX ON mixed USING bloom (n) TABLESPACE far;
        INSERT INTO mixed (n, place, tags, body)
        SELECT i, point(i, i % 70), ARRAY[i % 9], repeat('b', CASE WHEN i % 500 = 0 THEN 30000 ELSE 1 END) FROM generate_series(1, 5000) i;
        CREATE UNLOGGED TABLE empty (i int)
        """;

    /// <summary>Every fork of every unlogged relation, byte for byte.</summary>
    private const string Files = """
        SELECT string_agg(path || ' ' || md5(pg_read_binary_file(path, true)), E'\n' ORDER BY path)
        FROM pg_class, unnest(ARRAY['', '_fsm', '_vm']) fork, concat(pg_relation_filepath(oid), fork) path WHERE relpersistence = 'u'
        """;

    [Theory]
    [InlineData(1, 17)]
    [InlineData(3, 18)]
    public async Task Another_disk_gets_every_fork_and_the_fake_LSN_and_only_changes_are_saved_again(int groups, int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups), version);
        string parameters = volume.WriteFile("parameters", "allow_in_place_tablespaces = on\n");
        var first = await volume.StartAgentAsync("first", new Dictionary<string, string> { ["REDOUBT_PARAMETERS_FILE"] = parameters });
        await first.ExecuteAsync("CREATE TABLESPACE far LOCATION ''");
        await first.ExecuteAsync($"{Everything}; {Large}");
        await first.ExecuteAsync("SELECT pg_create_physical_replication_slot('behind', true)");
        await first.ExecuteAsync("VACUUM (FREEZE) mixed, large");
        byte[] generation = Generation(first);
        Assert.Equal(0, await first.StopAsync());
        Assert.InRange(LastSaved(first), 40_000_000, 60_000_000);
        ulong fakeLsn = FakeLsn(first);
        Assert.True(fakeLsn > 5000);

        // The local WAL has gone, except for its end.
        var same = await volume.StartAgentAsync("first");
        await same.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal("reserved", await same.QueryAsync("SELECT wal_status FROM pg_replication_slots"));
        string files = await same.QueryAsync(Files);
        Assert.Equal(0, await same.StopAsync());
        Assert.Equal((0, fakeLsn), (LastSaved(same), FakeLsn(same)));

        var second = await volume.StartAgentAsync("second");
        Assert.Equal(files, await second.QueryAsync(Files));
        Assert.Equal(generation, Generation(second));
        Assert.Equal("5001", await second.QueryAsync("SELECT nextval('mixed_id_seq')"));
        await second.ExecuteAsync("DELETE FROM large WHERE i > 3000 OR i = 7");
        await second.ExecuteAsync("VACUUM large");
        Assert.Equal(0, await second.StopAsync());
        Assert.InRange(LastSaved(second), 1, 2_000_000);
        Assert.Equal(fakeLsn, FakeLsn(second));

        var third = await volume.StartAgentAsync("third");
        Assert.Equal("2999", await third.QueryAsync(CountLarge));
        Assert.Equal("5000 300000", await third.QueryAsync("SELECT count(*) || ' ' || sum(length(body) / 10 * 10) FROM mixed"));
        await third.ExecuteAsync("SELECT bt_index_parent_check('mixed_pkey', true)");

        ulong FakeLsn(RealAgent agent) => ControlState
            .FromControlFile((PgVersion)version, File.ReadAllBytes(Path.Combine(agent.Folder, "pgdata/global/pg_control"))).UnloggedLsn;

        static byte[] Generation(RealAgent agent) => File.ReadAllBytes(Path.Combine(agent.Folder, "pgdata", UnloggedFiles.GenerationPath));
    }

    [Theory]
    [InlineData("first")]
    [InlineData("other")]
    public async Task A_crash_without_any_WAL_brings_no_saved_rows_back(string disk)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var first = await volume.StartAgentAsync("first");
        await first.ExecuteAsync(Carts);
        Assert.Equal(0, await first.StopAsync());
        var crashing = await volume.StartAgentAsync(disk);
        Assert.Equal("1", await crashing.QueryAsync("SELECT nextval('carts_id_seq')"));
        crashing.Kill();

        var after = await volume.StartAgentAsync(disk);
        Assert.Equal("0 1", await after.QueryAsync("SELECT count(*) || ' ' || nextval('carts_id_seq') FROM carts"));
        Assert.Equal(0, await after.StopAsync());
        Assert.Equal("0", await (await volume.StartAgentAsync("last")).QueryAsync(CountCarts));
    }

    [Theory]
    [InlineData("first")]
    [InlineData("other")]
    public async Task A_start_that_PostgreSQL_refuses_keeps_them(string disk)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        const string Rule = "host all all 127.0.0.1/32 trust\n";
        var settings = new Dictionary<string, string> { ["REDOUBT_HBA_FILE"] = volume.WriteFile("hba", Rule) };
        var first = await volume.StartAgentAsync("first", settings);
        await first.ExecuteAsync(Carts);
        Assert.True((await first.StatusAsync()).GetProperty("unsavedUnlogged").GetBoolean());
        Assert.Equal(0, await first.StopAsync());

        // Only the server itself looks at its access rules.
        volume.WriteFile("hba", Rule + "host all all ::1/128 truss\n");
        var next = await volume.StartAgentAsync(disk, settings);
        Assert.Contains("postgres exited with status 1", next.Log, StringComparison.Ordinal);
        Assert.Equal(0, await next.StopAsync());
        Assert.Equal("1000", await (await volume.StartAgentAsync("last")).QueryAsync(CountCarts));
    }

    [Fact]
    public async Task Sequences_of_a_database_that_was_copied_file_by_file_are_exact_too()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var first = await volume.StartAgentAsync("first");
        await first.ExecuteAsync("CREATE SEQUENCE s; SELECT nextval('s'), nextval('s')");
        await first.AskAsync("CREATE DATABASE copied TEMPLATE postgres STRATEGY file_copy", "postgres");
        Assert.Equal(0, await first.StopAsync());
        Assert.Equal("3", await (await volume.StartAgentAsync("other")).AskAsync("SELECT nextval('s')", "postgres", database: "copied"));
    }

    [Fact]
    public async Task A_branch_begins_empty_and_keeps_its_own_rows()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var parent = await volume.StartAgentAsync("parent");
        await parent.ExecuteAsync(Carts);
        Assert.Equal(0, await parent.StopAsync());
        var settings = await BranchAsync(volume, maxBytes: 0);

        var branch = await volume.StartAgentAsync("branch", settings);
        Assert.Equal("0", await branch.QueryAsync(CountCarts));
        await branch.ExecuteAsync("INSERT INTO carts DEFAULT VALUES");
        Assert.Equal(0, await branch.StopAsync());
        Assert.Equal("1", await (await volume.StartAgentAsync("branch-again", settings)).QueryAsync(CountCarts));
        Assert.Equal("1000", await (await volume.StartAgentAsync("parent-again")).QueryAsync(CountCarts));
    }

    [Fact]
    public async Task A_table_that_takes_the_place_of_a_dropped_one_is_saved_whole()
    {
        const string Copy = "CREATE DATABASE copied TEMPLATE postgres OID 50000 STRATEGY wal_log";
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var first = await volume.StartAgentAsync("first");
        await first.ExecuteAsync(Carts);
        await first.ExecuteAsync("VACUUM (FREEZE, ANALYZE) carts");
        await first.AskAsync(Copy, "postgres");
        Assert.Equal(0, await first.StopAsync());

        var second = await volume.StartAgentAsync("first");
        await second.AskAsync("DROP DATABASE copied", "postgres");
        await second.AskAsync(Copy, "postgres");
        Assert.Equal(0, await second.StopAsync());
        Assert.Equal("1000", await (await volume.StartAgentAsync("other")).AskAsync(CountCarts, "postgres", database: "copied"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Saving_that_is_cut_short_leaves_all_rows_on_this_disk_and_none_on_another(bool keepsDisk)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        Assert.Equal(0, await (await volume.StartAgentAsync("parent")).StopAsync());
        var settings = await BranchAsync(volume, maxBytes: 1);
        settings["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings());
        var agent = await volume.StartAgentAsync("branch", settings);

        // Above its size limit, a branch can still grow each table to 1 MiB.
        await agent.WhenLoggedAsync("tables cannot grow");
        await agent.ExecuteAsync($"{Carts}; CREATE UNLOGGED TABLE more AS SELECT generate_series(1, 25000)");
        Assert.True((await agent.SleepAsync()).GetProperty("unsavedUnlogged").GetBoolean());
        await agent.WhenLoggedAsync("Unlogged tables are not saved");
        Assert.Equal(0, await agent.StopAsync());
        var next = await volume.StartAgentAsync(keepsDisk ? "branch" : "other", settings);
        Assert.Equal(keepsDisk ? "1000" : "0", await next.QueryAsync(CountCarts));
    }

    [Fact]
    public async Task A_sleeping_primary_can_lose_its_disk()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        var settings = new Dictionary<string, string> { ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()) };
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.ExecuteAsync(Carts);
        await agent.SleepAsync();
        await agent.WakeAsync();
        await agent.ExecuteAsync("INSERT INTO carts VALUES (0)");
        Assert.Equal(ProcessStates.Sleeping, (await agent.SleepAsync()).Text("state"));
        agent.KillAndWipe();
        Assert.Equal("1001", await (await volume.StartAgentAsync("compute", settings)).QueryAsync(CountCarts));
    }

    private static async Task<Dictionary<string, string>> BranchAsync(RealVolume volume, ulong maxBytes)
    {
        using var channel = volume.Channel(0);
        var request = new CreateBranchRequest
        {
            Root = volume.Id,
            ParentVolume = volume.Id,
            Name = "dev",
            Volume = Guid.NewGuid().ToString(),
            MaxBytes = maxBytes,
        };
        var client = new BranchService.BranchServiceClient(channel);
        return volume.SettingsOf(await client.CreateAsync(request, cancellationToken: TestContext.Current.CancellationToken));
    }

    private static long LastSaved(RealAgent agent) =>
        long.Parse(Regex.Matches(agent.Log, @"saved to storage: (\d+) bytes")[^1].Groups[1].Value, CultureInfo.InvariantCulture);
}
