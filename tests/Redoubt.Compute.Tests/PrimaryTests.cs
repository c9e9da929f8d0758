using System.Diagnostics;
using Npgsql;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>The agent with real storage processes and a stock PostgreSQL.</summary>
[Full]
public class PrimaryTests
{
    private const string Setup = """
        CREATE EXTENSION amcheck;
        CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL, note text);
        INSERT INTO account SELECT g, g, repeat(md5(g::text), 10) FROM generate_series(1, 20000) g;
        CREATE UNLOGGED TABLE scratch (id int PRIMARY KEY);
        INSERT INTO scratch SELECT generate_series(1, 100);
        CREATE SEQUENCE ticket;
        SELECT nextval('ticket');
        CREATE DATABASE copied STRATEGY FILE_COPY;
        UPDATE account SET balance = balance + 1 WHERE id % 3 = 0;
        """;

    private const string Check = """
        SELECT count(bt_index_check(c.oid, true)) || '/' || (SELECT count(*) FROM pg_class t, LATERAL verify_heapam(t.oid) WHERE t.relkind IN ('r', 'm', 't') AND t.relpersistence = 'p')
        FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam
        WHERE a.amname = 'btree' AND c.relpersistence = 'p' AND i.indisready AND i.indisvalid
        """;

    [Theory]
    [InlineData(3, 1, 17)]
    [InlineData(1, 3, 17)]
    [InlineData(1, 1, 18)]
    [InlineData(1, 1, 19)]
    public async Task What_was_committed_is_there_after_the_agent_is_killed_and_its_disk_is_gone(int copies, int groups, int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(copies, groups), version);
        var first = await volume.StartAgentAsync("compute");
        foreach (string statement in Setup.Split(";\n", StringSplitOptions.RemoveEmptyEntries))
        {
            await first.ExecuteAsync(statement);
        }

        // A transaction that never ends: it must not have happened.
        await using var open = new NpgsqlConnection(first.ConnectionString);
        await open.OpenAsync(TestContext.Current.CancellationToken);
        await using (var begin = new NpgsqlCommand("BEGIN; DELETE FROM account WHERE id > 100", open))
        {
            await begin.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }

        await first.ExecuteAsync("UPDATE account SET note = 'last' WHERE id = 7");
        string sum = await first.QueryAsync("SELECT sum(balance::bigint * id) FROM account");
        long epoch = (await first.StatusAsync()).GetProperty("epoch").GetInt64();
        first.KillAndWipe();

        var second = await volume.StartAgentAsync("compute");
        Assert.True((await second.StatusAsync()).GetProperty("epoch").GetInt64() > epoch);
        Assert.Equal(sum, await second.QueryAsync("SELECT sum(balance::bigint * id) FROM account"));
        Assert.Equal("20000", await second.QueryAsync("SELECT count(*) FROM account"));
        Assert.Equal("last", await second.QueryAsync("SELECT note FROM account WHERE id = 7"));
        Assert.Equal("0", await second.QueryAsync("SELECT count(*) FROM scratch"));
        Assert.True(long.Parse(await second.QueryAsync("SELECT nextval('ticket')"), System.Globalization.CultureInfo.InvariantCulture) > 1);
        Assert.EndsWith("/0", await second.QueryAsync(Check), StringComparison.Ordinal);
        await second.ExecuteAsync("INSERT INTO scratch SELECT generate_series(1, 10)");
        Assert.Equal(0, await second.StopAsync());

        var third = await volume.StartAgentAsync("compute");
        Assert.Equal(sum, await third.QueryAsync("SELECT sum(balance::bigint * id) FROM account"));
        Assert.Contains("redoubt_commit_stage_seconds_count{stage=\"quorum\"}", await third.MetricsAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 17)]
    [InlineData(3, 18)]
    public async Task After_a_clean_stop_nothing_is_missing_and_after_anything_else_the_directory_is_made_anew(int groups, int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups), version);
        var first = await volume.StartAgentAsync("compute");
        await first.ExecuteAsync("CREATE TABLE t (i int); CREATE UNLOGGED TABLE scratch (i int); CREATE SEQUENCE ticket");
        await first.ExecuteAsync("INSERT INTO t SELECT generate_series(1, 5000); INSERT INTO scratch SELECT generate_series(1, 100); SELECT pg_stat_force_next_flush()");
        Assert.Equal("1", await first.QueryAsync("SELECT nextval('ticket')"));
        await first.ExecuteAsync("SELECT pg_create_physical_replication_slot('kept', true)");
        const string Inserted = "SELECT n_tup_ins FROM pg_stat_user_tables WHERE relname = 't'";
        Assert.Equal("5000", await first.QueryAsync(Inserted));
        Assert.Equal(0, await first.StopAsync());

        var second = await volume.StartAgentAsync("compute");
        Assert.Equal("2", await second.QueryAsync("SELECT nextval('ticket')"));
        Assert.Equal("5000", await second.QueryAsync(Inserted));
        Assert.Equal("100", await second.QueryAsync("SELECT count(*) FROM scratch"));
        Assert.Equal("kept", await second.QueryAsync("SELECT slot_name FROM pg_replication_slots"));
        Assert.Equal("5000", await second.QueryAsync("SELECT count(*) FROM t"));
        await second.ExecuteAsync("INSERT INTO t SELECT generate_series(1, 5000)");
        await second.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal(1, GoingOn(second));
        await second.ExecuteAsync("CREATE EXTENSION bloom; CREATE INDEX past_the_log ON scratch USING bloom (i)");

        // A kill leaves no word of a clean end, nor does what was before it count any more.
        second.Kill();
        var third = await volume.StartAgentAsync("compute");
        Assert.Equal("0", await third.QueryAsync("SELECT count(*) FROM scratch"));
        Assert.Equal("10000", await third.QueryAsync("SELECT count(*) FROM t"));
        await third.ExecuteAsync("INSERT INTO scratch SELECT generate_series(1, 100)");
        Assert.Equal(0, await third.StopAsync());
        Assert.DoesNotContain("was rebuilt", third.Log, StringComparison.Ordinal);

        // Somebody else had the volume meanwhile: with another disk, and with what PostgreSQL had counted.
        var other = await volume.StartAgentAsync("other");
        Assert.Equal("100", await other.QueryAsync("SELECT n_tup_ins FROM pg_stat_user_tables WHERE relname = 'scratch'"));
        await other.ExecuteAsync("INSERT INTO t VALUES (0)");
        Assert.Equal(0, await other.StopAsync());
        var fourth = await volume.StartAgentAsync("compute");
        Assert.Equal("10001", await fourth.QueryAsync("SELECT count(*) FROM t"));
        Assert.Equal("100", await fourth.QueryAsync("SELECT count(*) FROM scratch"));
        Assert.Equal(0, await fourth.StopAsync());

        // A copy of the folder, in which holes may be zeros.
        string data = Path.Combine(fourth.Folder, "pgdata");
        Run("cp", "-a", "--sparse=never", data, data + ".copy");
        Run("rm", "-r", data);
        Run("mv", data + ".copy", data);
        var fifth = await volume.StartAgentAsync("compute");
        Assert.Equal("10001", await fifth.QueryAsync("SELECT count(*) FROM t"));
        Assert.EndsWith("/0", await fifth.QueryAsync("SELECT count(*) || '/' || count(*) FILTER (WHERE i IS NULL) FROM t"), StringComparison.Ordinal);
        Assert.Equal(1, GoingOn(fifth));

        static int GoingOn(RealAgent agent) => agent.Log.Split("Reusing the data directory").Length - 1;

        static void Run(string program, params string[] arguments)
        {
            using var process = Process.Start(program, arguments);
            process.WaitForExit();
            Assert.Equal(0, process.ExitCode);
        }
    }

    [Theory]
    [InlineData(1, 17)]
    [InlineData(3, 18)]
    public async Task Sequences_are_exact_on_another_disk_after_a_clean_stop_and_repeat_no_value_after_a_crash(int groups, int version)
    {
        const string Next = "SELECT concat_ws(' ', nextval('up'), nextval('down'), nextval('rewritten'), nextval('unlogged'))";
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups), version);
        var first = await volume.StartAgentAsync("compute");
        await first.ExecuteAsync("CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -2 CACHE 5; CREATE SEQUENCE rewritten");
        await first.ExecuteAsync("CREATE SEQUENCE dropped; CREATE UNLOGGED SEQUENCE unlogged");
        await first.ExecuteAsync("SELECT nextval('dropped'), nextval('rewritten')");
        await first.ExecuteAsync("DROP SEQUENCE dropped; ALTER SEQUENCE rewritten RESTART 100");
        Assert.Equal("1 -1 100 1", await first.QueryAsync(Next));
        Assert.Equal(0, await first.StopAsync());

        var other = await volume.StartAgentAsync("other");
        Assert.Equal("2 -11 101 2", await other.QueryAsync(Next));
        Assert.Equal(0, await other.StopAsync());

        // The local page still counts on the values that the stop has given back.
        var again = await volume.StartAgentAsync("other");
        await again.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal("3 -21 102 3", await again.QueryAsync(Next));
        again.KillAndWipe();
        var last = await volume.StartAgentAsync("other");
        Assert.Equal("36", await last.QueryAsync("SELECT nextval('up')"));
    }

    [Fact]
    public async Task A_second_writer_fences_the_first_which_acknowledges_nothing_more_and_ends_with_status_3()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(3));
        var old = await volume.StartAgentAsync("compute-a");
        await old.ExecuteAsync("CREATE TABLE t (id int)");
        int postgres = (await old.StatusAsync()).GetProperty("postgresPid").GetInt32();
        var next = await volume.StartAgentAsync("compute-b");
        Assert.Equal(3, await old.WhenEndedAsync());
        Assert.False(Directory.Exists($"/proc/{postgres}"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => old.ExecuteAsync("INSERT INTO t VALUES (1)"));
        await next.ExecuteAsync("INSERT INTO t VALUES (2)");
        Assert.Equal("1", await next.QueryAsync("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task Commits_wait_without_a_write_quorum_and_go_on_when_it_returns()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(3));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE TABLE t (id int)");
        await RealVolume.FreezeAsync(volume.Storage(0));
        await agent.ExecuteAsync("INSERT INTO t VALUES (1)");
        await RealVolume.FreezeAsync(volume.Storage(1));
        var waiting = agent.ExecuteAsync("INSERT INTO t VALUES (2)");
        await Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync("a commit without a quorum", waiting, TimeSpan.FromSeconds(2)));
        ProcessTree.Resume(volume.Storage(1).Id);
        ProcessTree.Resume(volume.Storage(0).Id);
        await waiting;
        Assert.Equal("2", await agent.QueryAsync("SELECT count(*) FROM t"));
    }
}
