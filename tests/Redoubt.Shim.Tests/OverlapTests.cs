using System.Collections.Concurrent;
using Npgsql;
using NpgsqlTypes;

namespace Redoubt.Shim.Tests;

/// <summary>Flushes that give <c>WALWriteLock</c> up while they wait for the quorum (overlap.c).</summary>
[Full]
public sealed class OverlapTests
{
    private const string Waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'WalSync' AND backend_type = 'client backend'";
    private const string Shown = "SELECT coalesce(string_agg(i::text, ' ' ORDER BY i), '') FROM t";
    private const string Flushed = "SELECT pg_current_wal_flush_lsn()";

    /// <summary>No process but the clients writes WAL, and no WAL file goes.</summary>
    private static readonly string[] Settings =
        ["fsync=on", "autovacuum=off", "wal_level=minimal", "max_wal_senders=0", "wal_keep_size=1GB", "wal_init_zero=off"];

    public static TheoryData<int> Majors => Tier.IsQuick ? [18] : [17, 18, 19];

    [Theory]
    [MemberData(nameof(Majors))]
    public async Task Each_commit_returns_with_its_own_round_and_no_later_one_shows(int major)
    {
        await using var server = await TestPostgres.InitializeAsync(major);
        using var quorum = await StartAsync(server, major, "wal_writer_delay=10s");
        await quorum.RunDuring(server.QueryAsync("CREATE TABLE t (i int); SELECT pg_switch_wal()"));
        await quorum.RunDuring(server.QueryAsync("INSERT INTO t VALUES (0)"));

        List<Task> commits = [];
        List<NpgsqlLogSequenceNumber> starts = [];
        for (int i = 1; i <= 3; i++)
        {
            starts.Add((NpgsqlLogSequenceNumber)(await server.QueryAsync("SELECT pg_current_wal_insert_lsn()"))!);
            commits.Add(server.QueryAsync($"INSERT INTO t VALUES ({i})"));
            await Wait.UntilAsync("one more flush to wait", async () => (long)(await server.QueryAsync(Waiting))! == i);
            Assert.True(quorum.Begin());
        }

        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(string.Join(' ', Enumerable.Range(0, i + 1)), await server.QueryAsync(Shown));
            Assert.True((NpgsqlLogSequenceNumber)(await server.QueryAsync(Flushed))! <= starts[i]);
            Assert.DoesNotContain(commits[i..], commit => commit.IsCompleted);
            Assert.True(quorum.End());
            await Wait.ForAsync("the commit of that round", commits[i]);
        }

        await quorum.RunDuring(server.StopAsync());
        Assert.DoesNotContain("pgshim:", server.Log, StringComparison.Ordinal);
    }

    /// <summary>The oracle is stock PostgreSQL's recovery, from the WAL of the rounds that had ended.</summary>
    [Theory, Full]
    [InlineData(17, "64kB")]
    [InlineData(18, "32kB")]
    [InlineData(19, "4MB")]
    public async Task A_crash_loses_nothing_that_was_acknowledged_or_shown(int major, string walBuffers)
    {
        await using var server = await TestPostgres.InitializeAsync(major);
        using var quorum = await StartAsync(server, major, $"wal_buffers={walBuffers}", "commit_delay=400", "wal_writer_delay=5ms");
        await quorum.RunDuring(server.QueryAsync("CREATE TABLE t (i int); CREATE TABLE bulk (v text)"));
        var (known, random) = (new ConcurrentBag<int>(), new Random(major));
        int last = 0, deepest = 0, switches = 0;
        (NpgsqlLogSequenceNumber Write, NpgsqlLogSequenceNumber Flush) before = default;
        Task[] clients =
        [
            .. Enumerable.Range(0, 8).Select(_ => ClientAsync(server, async session =>
            {
                int i = Interlocked.Increment(ref last);
                await ScalarAsync(session, $"INSERT INTO t VALUES ({i})");
                known.Add(i);
            })),
            ClientAsync(server, session => ScalarAsync(
                session,
                "SET synchronous_commit = off; INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 200); "
                + "SELECT pg_sleep(random() / 20)")),
            ClientAsync(server, async session =>
            {
                await ScalarAsync(session, "SELECT pg_sleep(0.7)");
                await ScalarAsync(session, ++switches % 2 == 0 ? "CHECKPOINT" : "SELECT pg_switch_wal()");
            }),
            ClientAsync(server, async session =>
            {
                known.Add((int)(await ScalarAsync(session, "SELECT coalesce(max(i), 0) FROM t"))!);
                var flush = (NpgsqlLogSequenceNumber)(await ScalarAsync(session, Flushed))!;
                var write = (NpgsqlLogSequenceNumber)(await ScalarAsync(session, "SELECT pg_current_wal_lsn() FROM pg_sleep(0.002)"))!;
                Assert.True(write >= flush && write >= before.Write && flush >= before.Flush, $"{write} and {flush} after {before}");
                before = (write, flush);
            }),
        ];

        var enough = Wait.UntilAsync("commits", () => (known.Count > 4000 && switches > 3) || clients.Any(client => client.IsCompleted));
        await quorum.RunDuring(enough, () =>
        {
            quorum.Overlaps = random.Next(20) > 0;
            quorum.Begin();
            deepest = Math.Max(deepest, quorum.InFlight);
            _ = random.Next(10) < quorum.InFlight && quorum.End();
        });

        // The quorum is gone. Whoever could go on without it gets the time to do so.
        await Task.Delay(300, TestContext.Current.CancellationToken);
        string log = server.Log;
        await server.CrashAsync();
        await Task.WhenAll(clients);
        Assert.DoesNotMatch("pgshim:|PANIC|ERROR", log);
        Assert.InRange(deepest, 4, int.MaxValue);

        foreach (string file in Directory.GetFiles(Path.Combine(server.Data, "pg_wal"), "0*"))
        {
            string durable = Path.Combine(quorum.Durable, Path.GetFileName(file));
            await File.WriteAllBytesAsync(file, File.Exists(durable) ? await File.ReadAllBytesAsync(durable) : new byte[16 << 20]);
        }

        await server.StartAsync();
        Assert.Empty(known.Except([0, .. (int[])(await server.QueryAsync("SELECT array_agg(i) FROM t"))!]));
        Assert.True((NpgsqlLogSequenceNumber)(await server.QueryAsync(Flushed))! >= before.Flush - (1 << 13));
    }

    [Fact]
    public async Task Another_layout_leaves_one_flush_at_a_time_and_says_so()
    {
        await using var server = await TestPostgres.InitializeAsync(18);
        string shim = await AlteredShim.CompileAsync(server, ("? 264 : 256", "? 256 : 264"));
        using var quorum = new QuorumModel(server);
        await quorum.RunDuring(server.StartAsync(await EnvironmentAsync(server, 18, quorum, shim), Settings));
        await quorum.RunDuring(server.QueryAsync("CREATE TABLE t (i int)"));

        var commits = Task.WhenAll(server.QueryAsync("INSERT INTO t VALUES (1)"), server.QueryAsync("INSERT INTO t VALUES (2)"));
        const string Queued = "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'WALWrite' AND wait_event_type = 'LWLock'";
        await Wait.UntilAsync("a flush to wait for the other", async () => (bool)(await server.QueryAsync(Queued))!);
        await quorum.RunDuring(commits);
        await quorum.RunDuring(server.StopAsync());
        Assert.Contains(
            "pgshim: WARNING:  Commits do not overlap, so one can wait for two round trips to storage: this PostgreSQL has an unexpected "
            + "layout of XLogCtlData",
            server.Log, StringComparison.Ordinal);
    }

    private static async Task<Dictionary<string, string>> EnvironmentAsync(
        TestPostgres server, int major, QuorumModel quorum, string? shim = null)
    {
        var environment = await new SharedFiles(server.Folder, major).EnvironmentAsync(shim);
        environment["REDOUBT_SHIM_LOG"] = quorum.PagePath;
        environment.Remove("REDOUBT_SHIM_MARKS");
        return environment;
    }

    private static async Task<QuorumModel> StartAsync(TestPostgres server, int major, params string[] settings)
    {
        var quorum = new QuorumModel(server);
        await quorum.RunDuring(server.StartAsync(await EnvironmentAsync(server, major, quorum), [.. Settings, .. settings]));
        return quorum;
    }

    /// <summary>Repeats some work until the server is gone.</summary>
    private static Task ClientAsync(TestPostgres server, Func<NpgsqlConnection, Task> work) => Task.Run(async () =>
    {
        await using var session = new NpgsqlConnection(server.ConnectionString());
        await session.OpenAsync();
        try
        {
            while (true)
            {
                await work(session);
            }
        }
        catch (NpgsqlException) when (session.State != System.Data.ConnectionState.Open)
        {
            // The crash.
        }
    });

    private static async Task<object?> ScalarAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        return await command.ExecuteScalarAsync();
    }
}
