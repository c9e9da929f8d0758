using System.Diagnostics;
using Npgsql;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>A PostgreSQL whose files are all holes behaves like the one whose pages it gets, on every path by which it reads files.</summary>
public sealed class ColdPostgresTests
{
    private const string Schema = """
        CREATE EXTENSION amcheck;
        CREATE EXTENSION pg_prewarm;
        CREATE TABLE accounts (aid int PRIMARY KEY, bid int NOT NULL, abalance int NOT NULL, filler text NOT NULL);
        INSERT INTO accounts SELECT i, i % 20, 0, repeat(md5(i::text), 3) FROM generate_series(1, 60000) i;
        CREATE INDEX ON accounts (bid);
        CREATE TABLE history (aid int, delta int, at timestamptz DEFAULT now());
        CREATE TABLE wide (id int PRIMARY KEY, doc text);
        ALTER TABLE wide ALTER doc SET STORAGE EXTERNAL;
        INSERT INTO wide SELECT i, repeat(md5(i::text), 500) FROM generate_series(1, 60) i;
        CREATE UNLOGGED TABLE scratch AS SELECT generate_series(1, 1000) i;
        CREATE TABLE locked (id int PRIMARY KEY, v int);
        INSERT INTO locked SELECT i, 0 FROM generate_series(1, 100) i;
        VACUUM (ANALYZE) accounts;
        DELETE FROM accounts WHERE aid % 7 = 0 AND aid < 20000;
        """;

    /// <summary>PostgreSQL 18 reads in more ways, and most other tests of the quick tier run on 17.</summary>
    public static TheoryData<int> Majors => Tier.IsQuick ? [18] : [17, 18, 19];

    [Theory]
    [MemberData(nameof(Majors))]
    public async Task Cold_files_serve_everything_that_warm_files_did(int major)
    {
        await using var warm = await TestPostgres.InitializeAsync(major);
        await warm.StartAsync();
        foreach (string statement in Schema.Split(";\n"))
        {
            await warm.QueryAsync(statement);
        }

        await LockSharedAsync(warm);
        object? expected = await warm.QueryAsync(DigestOfAll);
        await warm.StopAsync();

        await using var cold = await warm.CopySparseAsync();
        string socket = Path.Combine(cold.Folder, "agent.sock");
        string locks = Path.Combine(cold.Folder, "locks");
        await File.WriteAllBytesAsync(locks, new byte[256 * 1024]);
        File.SetUnixFileMode(locks, (UnixFileMode)0b110_110_110);
        await using var server = new PageServer(socket, warm.Data);
        await cold.StartAsync(
            new Dictionary<string, string>
            {
                ["LD_PRELOAD"] = await PgShim.EnsureAsync(default),
                ["REDOUBT_SHIM_SOCKET"] = socket,
                ["REDOUBT_SHIM_LOCKS"] = locks,
                ["REDOUBT_SHIM_TIMEOUT_MS"] = "60000",
            },
            "allow_in_place_tablespaces=on",
            "autovacuum=off");

        Assert.Equal(expected, await cold.QueryAsync(DigestOfAll));
        // A sequential scan asks for runs of pages, not for single ones.
        Assert.Contains(server.Gets.Values.SelectMany(q => q), get => get.Count >= 8);

        // Bitmap scans announce their pages; what is already data is not asked for.
        await cold.QueryAsync("SELECT pg_prewarm('wide', 'prefetch')");
        Assert.NotNull(await cold.QueryAsync("SELECT sum(length(doc)) FROM wide"));

        await TrafficAsync(cold);
        await cold.QueryAsync("CREATE INDEX accounts_balance ON accounts (abalance, aid)");
        await cold.QueryAsync("CREATE INDEX accounts_hash ON accounts USING hash (aid)");
        Assert.Equal(1L, await cold.QueryAsync("SET enable_seqscan = off; SET enable_indexonlyscan = off; DROP INDEX accounts_balance; SELECT count(*) FROM accounts WHERE aid = 30001"));
        Assert.Equal(0L, await cold.QueryAsync("SELECT (SELECT sum(abalance) FROM accounts) - (SELECT coalesce(sum(delta), 0) FROM history)"));
        await cold.QueryAsync("VACUUM accounts");
        await cold.QueryAsync("UPDATE locked SET v = v + 1");
        await CheckAsync(cold, "postgres");

        // Both ways of copying a database, and moving a table: PostgreSQL copies files by itself.
        long copied = (long)(await cold.QueryAsync("SELECT count(*) FROM accounts"))!;
        await cold.QueryAsync("CREATE DATABASE by_file TEMPLATE template1 STRATEGY file_copy");
        await cold.QueryAsync("CREATE DATABASE by_log TEMPLATE template1 STRATEGY wal_log");
        await CheckAsync(cold, "by_file", create: true);
        await CheckAsync(cold, "by_log", create: true);
        await cold.QueryAsync("CREATE TABLESPACE place LOCATION ''");
        await cold.QueryAsync("ALTER TABLE accounts SET TABLESPACE place");
        await cold.QueryAsync("ALTER DATABASE by_file SET TABLESPACE place");
        Assert.Equal(copied, await cold.QueryAsync("SELECT count(*) FROM accounts"));
        await CheckAsync(cold, "by_file");
        await CheckAsync(cold, "postgres");

        // Nothing that PostgreSQL itself made, copied or extended is a hole: with storage gone it is all still there.
        server.FailWith = 2;
        await cold.QueryAsync("SELECT pg_prewarm('accounts'), pg_prewarm('history'), pg_prewarm('accounts_hash')");
        await cold.StopAsync();
        Assert.DoesNotContain("pgshim: no answer", cold.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("PANIC", cold.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_an_answer_a_read_fails_and_goes_on_when_storage_is_back()
    {
        await using var warm = await TestPostgres.InitializeAsync(17);
        await warm.StartAsync();
        await warm.QueryAsync("CREATE TABLE t AS SELECT i FROM generate_series(1, 50000) i");
        await warm.StopAsync();
        await using var cold = await warm.CopySparseAsync();
        string socket = Path.Combine(cold.Folder, "agent.sock");
        await using var server = new PageServer(socket, warm.Data);
        await cold.StartAsync(new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = await PgShim.EnsureAsync(default),
            ["REDOUBT_SHIM_SOCKET"] = socket,
            ["REDOUBT_SHIM_TIMEOUT_MS"] = "10000",
        });
        await using var connection = new NpgsqlConnection(cold.ConnectionString());
        await connection.OpenAsync();
        await using var count = new NpgsqlCommand("SELECT count(*) FROM t", connection);
        await using var plan = new NpgsqlCommand("EXPLAIN SELECT count(*) FROM t", connection);
        await plan.ExecuteNonQueryAsync();

        server.FailWith = 11;
        var failure = await Assert.ThrowsAsync<PostgresException>(() => count.ExecuteScalarAsync());
        Assert.Equal(PostgresErrorCodes.IoError, failure.SqlState);

        server.FailWith = 0;
        Assert.Equal(50000L, await cold.QueryAsync("SELECT count(*) FROM t"));
        await cold.StopAsync(); // the log is whole only then
        Assert.True(cold.Log.Contains("pgshim: no answer from storage for block 0", StringComparison.Ordinal), cold.Log);
    }

    [Theory, Exclusive]
    [InlineData(17, "")]
    [InlineData(18, "io_method=worker")]
    [InlineData(18, "io_method=sync")]
    [InlineData(19, "io_method=worker")]
    public async Task A_read_that_waits_for_storage_ends_when_its_session_is_told_to(int major, string setting)
    {
        await using var warm = await TestPostgres.InitializeAsync(major);
        await warm.StartAsync();
        await warm.QueryAsync("CREATE TABLE t AS SELECT i FROM generate_series(1, 50000) i");
        await warm.StopAsync();
        await using var cold = await warm.CopySparseAsync();
        string socket = Path.Combine(cold.Folder, "agent.sock");
        await using var server = new PageServer(socket, warm.Data);
        await cold.StartAsync(
            new Dictionary<string, string> { ["LD_PRELOAD"] = await PgShim.EnsureAsync(default), ["REDOUBT_SHIM_SOCKET"] = socket, ["REDOUBT_SHIM_TIMEOUT_MS"] = "60000" },
            ["autovacuum=off", .. setting.Length > 0 ? [setting] : Array.Empty<string>()]);
        await using var other = new NpgsqlConnection(cold.ConnectionString());
        await other.OpenAsync();
        async Task RunAsync(NpgsqlConnection on, string sql)
        {
            await using var command = new NpgsqlCommand(sql, on);
            await command.ExecuteScalarAsync();
        }

        // What the sessions need besides the table is read before.
        await RunAsync(other, "SELECT pg_terminate_backend(0), pg_cancel_backend(0), count(*) FROM pg_stat_activity WHERE pid = 1 AND state = 'active' AND wait_event IS NOT NULL");
        var sessions = new List<NpgsqlConnection>();
        for (int i = 0; i < 3; i++)
        {
            sessions.Add(new NpgsqlConnection(cold.ConnectionString()));
            await sessions[i].OpenAsync();
            await RunAsync(sessions[i], "EXPLAIN SELECT count(*) FROM t");
        }

        var answers = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Before = (_, _) => answers.Task;
        await RunAsync(sessions[0], "SET statement_timeout = 500");
        var (began, clock) = (FairClock.Now, Stopwatch.StartNew());
        await EndsAsync(() => RunAsync(sessions[0], "SELECT count(*) FROM t"), "57014");
        Assert.InRange(clock.ElapsedMilliseconds, 450, long.MaxValue);
        Assert.InRange((FairClock.Now - began).TotalMilliseconds, 0, 5000);
        var waits = new List<double>(); // from the request on
        foreach (var (session, call, state) in new[] { (sessions[1], "pg_cancel_backend", "57014"), (sessions[2], "pg_terminate_backend", "57P01") })
        {
            var reading = EndsAsync(() => RunAsync(session, "SELECT count(*) FROM t"), state);
            await using (var reads = new NpgsqlCommand($"SELECT count(*) FROM pg_stat_activity WHERE pid = {session.ProcessID} AND state = 'active' AND wait_event IS NOT NULL", other))
            {
                await Wait.UntilAsync("the read to wait", async () => await reads.ExecuteScalarAsync() is 1L);
            }

            began = FairClock.Now;
            await RunAsync(other, $"SELECT {call}({session.ProcessID})");
            await Wait.ForAsync("the read to end", reading);
            waits.Add((FairClock.Now - began).TotalMilliseconds);
        }

        // 200 ms, and the clock's step of 100 ms.
        Assert.All(waits, wait => Assert.InRange(wait, 0, 300));

        if (setting != "io_method=sync")
        {
            await RunAsync(sessions[1], "SELECT 1");
        }

        sessions.ForEach(s => s.Dispose());
        answers.SetResult();
        Assert.Equal(50000L, await cold.QueryAsync("SELECT count(*) FROM t"));
        await cold.StopAsync();
        Assert.DoesNotContain("PANIC", cold.Log, StringComparison.Ordinal);

        // Where PostgreSQL 18 reads within a critical section of its own, the read ends with the error of a read, after which Npgsql gives the session up.
        async Task EndsAsync(Func<Task> query, string state)
        {
            var error = await Assert.ThrowsAnyAsync<NpgsqlException>(query);
            Assert.True(error.SqlState == state || (setting == "io_method=sync" && error.SqlState == PostgresErrorCodes.IoError), $"{error.SqlState} {error.Message}");
        }
    }

    [Fact]
    public async Task Reading_a_file_by_name_reads_pages()
    {
        await using var warm = await TestPostgres.InitializeAsync(17);
        await warm.StartAsync(null, "allow_in_place_tablespaces=on");
        await warm.QueryAsync("CREATE TABLESPACE place LOCATION ''");
        await warm.QueryAsync("CREATE EXTENSION pg_prewarm; CREATE TABLE t AS SELECT i FROM generate_series(1, 5000) i; CREATE TABLE lines (line text)");
        const string Read = "SELECT md5(pg_read_binary_file(pg_relation_filepath('t'))) || md5(pg_read_binary_file(pg_relation_filepath('t'), 8000, 9000))";

        // A program opens a file itself, gets it from its shell, names it by a folder that it has open, or is elsewhere: each has a file that nobody has read.
        // Half of them are in a tablespace.
        string[] programs =
        [
            "md5sum {0}/{1}", "md5sum < {0}/{1}", "gzip -c {0}/{1} | gunzip | md5sum", "cd {0} && md5sum {1}", "cat {0}/{1} | md5sum", "dd if={0}/{1} bs=1M status=none | md5sum",
            "cp {0}/{1} copied && md5sum copied", "tar -cf - {0}/{1} | tar -xOf - | md5sum",
        ];
        int half = programs.Length;
        programs = [.. programs, .. programs];
        string[] modes = ["prefetch", "read", "buffer"];
        var digests = new object?[programs.Length];
        for (int i = 0; i < programs.Length; i++)
        {
            await warm.QueryAsync($"CREATE TABLE p{i} TABLESPACE {(i < half ? "pg_default" : "place")} AS SELECT i FROM generate_series(1, 5000) i");
        }

        foreach (string mode in modes)
        {
            await warm.QueryAsync($"CREATE TABLE {mode}_default AS SELECT i FROM generate_series(1, 5000) i; CREATE TABLE {mode}_place TABLESPACE place AS TABLE {mode}_default");
        }

        // The server reads these by paths that it would not make itself.
        string[] readers =
        [
            "pg_read_binary_file('/proc/self/cwd/' || {0})", Imported("'/proc/self/cwd/' || {0}"), Imported("'base/../' || {0}"),
            Imported("replace({0}, '/', '//')"),
        ];
        static string Imported(string path) => $"loread(lo_open(lo_import({path}), x'60000'::int), 1000000)";
        for (int i = 0; i < readers.Length; i++)
        {
            await warm.QueryAsync($"CREATE TABLE r{i} AS SELECT i FROM generate_series(1, 5000) i");
        }

        await warm.QueryAsync("CHECKPOINT");
        string ReadWith(Func<string, string> way) => "SELECT " + string.Join(
            " || ", readers.Select((reader, i) => $"md5({way(reader).Replace("{0}", $"pg_relation_filepath('r{i}')")})"));
        object? plainly = await warm.QueryAsync(ReadWith(_ => "pg_read_binary_file({0})"));
        for (int i = 0; i < programs.Length; i++)
        {
            digests[i] = await warm.QueryAsync($"SELECT md5(pg_read_binary_file(pg_relation_filepath('p{i}')))");
        }

        object? expected = await warm.QueryAsync(Read);
        await warm.StopAsync();
        await using var cold = await warm.CopySparseAsync();
        string socket = Path.Combine(cold.Folder, "agent.sock");
        await using var server = new PageServer(socket, warm.Data);
        await cold.StartAsync(new Dictionary<string, string> { ["LD_PRELOAD"] = await PgShim.EnsureAsync(default), ["REDOUBT_SHIM_SOCKET"] = socket, ["REDOUBT_SHIM_DATA"] = cold.Data });
        Assert.Equal(expected, await cold.QueryAsync(Read));
        Assert.Equal(plainly, await cold.QueryAsync(ReadWith(reader => reader)));
        foreach (string table in modes.SelectMany(m => new[] { m + "_default", m + "_place" }))
        {
            await cold.QueryAsync($"SELECT pg_prewarm('{table}', '{table.Split('_')[0]}')");
            Assert.Equal(5000L * 5001 / 2, await cold.QueryAsync($"SELECT sum(i) FROM {table}"));
        }

        for (int i = 0; i < programs.Length; i++)
        {
            string path = (string)(await cold.QueryAsync($"SELECT pg_relation_filepath('p{i}')"))!;
            string program = string.Format(System.Globalization.CultureInfo.InvariantCulture, programs[i], Path.GetDirectoryName(path), Path.GetFileName(path));
            await cold.QueryAsync($"TRUNCATE lines; COPY lines FROM PROGRAM '{program}'");
            Assert.Equal(digests[i], await cold.QueryAsync("SELECT left(line, 32) FROM lines"));
        }

        await cold.StopAsync();
    }

    private const string DigestOfAll = """
        SELECT md5(string_agg(part, '|')) FROM (
          SELECT md5(string_agg(a::text, ',' ORDER BY aid)) part FROM accounts a UNION ALL
          SELECT md5(string_agg(md5(w::text), ',' ORDER BY id)) FROM wide w UNION ALL
          SELECT md5(string_agg(l::text, ',' ORDER BY id)) FROM locked l UNION ALL
          SELECT count(*)::text FROM scratch UNION ALL
          SELECT md5(string_agg(relname || relpages, ',' ORDER BY oid)) FROM pg_class) parts
        """;

    /// <summary>Two transactions lock the same rows, so that their xmax is a multixact.</summary>
    private static async Task LockSharedAsync(TestPostgres postgres)
    {
        await using var one = new NpgsqlConnection(postgres.ConnectionString());
        await using var two = new NpgsqlConnection(postgres.ConnectionString());
        await one.OpenAsync();
        await two.OpenAsync();
        await using var first = await one.BeginTransactionAsync();
        await using var second = await two.BeginTransactionAsync();
        foreach (var connection in new[] { one, two })
        {
            await using var command = new NpgsqlCommand("SELECT count(*) FROM (SELECT 1 FROM locked FOR KEY SHARE) l", connection);
            await command.ExecuteScalarAsync();
        }

        await first.CommitAsync();
        await second.CommitAsync();
    }

    private static async Task TrafficAsync(TestPostgres postgres)
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
        {
            var random = new Random(client);
            await using var connection = new NpgsqlConnection(postgres.ConnectionString());
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(
                "WITH u AS (UPDATE accounts SET abalance = abalance + $2 WHERE aid = $1 RETURNING aid) INSERT INTO history (aid, delta) SELECT aid, $2 FROM u",
                connection);
            command.Parameters.Add(new NpgsqlParameter<int>());
            command.Parameters.Add(new NpgsqlParameter<int>());
            for (int transaction = 0; transaction < 1_000; transaction++)
            {
                ((NpgsqlParameter<int>)command.Parameters[0]).TypedValue = random.Next(1, 60001);
                ((NpgsqlParameter<int>)command.Parameters[1]).TypedValue = random.Next(-5000, 5001);
                await command.ExecuteNonQueryAsync();
            }
        }));
    }

    private static async Task CheckAsync(TestPostgres postgres, string database, bool create = false)
    {
        if (create)
        {
            await postgres.QueryAsync("CREATE EXTENSION amcheck", database);
        }

        await postgres.QueryAsync(
            "SELECT count(bt_index_check(c.oid, heapallindexed => true)) FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE amname = 'btree' AND relkind = 'i' AND relpersistence = 'p'",
            database);
        Assert.Equal(
            0L,
            await postgres.QueryAsync("SELECT count(*) FROM pg_class c, LATERAL verify_heapam(c.oid) WHERE relkind IN ('r', 't', 'm') AND relpersistence = 'p'", database));
    }
}
