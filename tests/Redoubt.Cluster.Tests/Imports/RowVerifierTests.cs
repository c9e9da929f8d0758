using Redoubt.Migration.Verification;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.Imports;

public sealed class RowVerifierTests
{
    private const string Tables = """
        CREATE TABLE accounts (id int PRIMARY KEY, balance numeric, note text);
        CREATE TABLE counter (id int PRIMARY KEY, n int, big text);
        ALTER TABLE counter ALTER big SET STORAGE EXTERNAL;
        CREATE TABLE tally (n int);
        CREATE TABLE history (what text);
        CREATE TABLE queue (id bigserial PRIMARY KEY);
        ALTER TABLE tally REPLICA IDENTITY FULL;
        ALTER TABLE history REPLICA IDENTITY FULL;
        """;

    private const string Rows = """
        INSERT INTO accounts SELECT i, 1.0, 'note' FROM generate_series(1, 5000) i;
        INSERT INTO counter VALUES (1, 0, repeat('x', 5000));
        INSERT INTO tally VALUES (0);
        INSERT INTO history VALUES ('twin'), ('twin'), ('single');
        """;

    private const string Write = """
        UPDATE accounts SET balance = balance + 1 WHERE id = (SELECT 100 + (random() * 4000)::int);
        UPDATE counter SET n = n + 1;
        UPDATE tally SET n = n + 1;
        INSERT INTO history VALUES (clock_timestamp()), ('again');
        DELETE FROM queue;
        INSERT INTO queue VALUES (DEFAULT);
        """;

    [Theory]
    [InlineData(14, 18)]
    [InlineData(15, 17)]
    public async Task Equal_tables_are_equal_under_writes_and_each_altered_row_is_named(int source, int target)
    {
        await using var pair = await FollowingAsync(source, target);
        await using var writer = await BusyWriter.StartAsync(pair.Source, Write);
        long before = writer.Commits;
        var equal = await pair.VerifyAsync();
        Assert.Empty(equal.Differences);
        Assert.Equal(5, equal.Tables);
        Assert.InRange(equal.Rows, 5006, long.MaxValue);
        Assert.True(writer.Commits > before);

        await pair.Target.ExecuteAsync("""
            UPDATE accounts SET balance = 1.00 WHERE id = 7;
            UPDATE accounts SET note = NULL WHERE id = 8;
            DELETE FROM accounts WHERE id = 9;
            INSERT INTO accounts VALUES (-1, 0, '');
            DELETE FROM history WHERE ctid = (SELECT min(ctid) FROM history WHERE what = 'twin');
            INSERT INTO history VALUES ('single'), ('single');
            """);
        Assert.Equal(
            [
                "accounts (id)=(-1) Extra", "accounts (id)=(7) Changed", "accounts (id)=(8) Changed", "accounts (id)=(9) Missing",
                "history (single) Extra", "history (twin) Missing",
            ],
            Names(await pair.VerifyAsync()));
    }

    [Fact]
    public async Task A_row_that_changes_all_the_time_is_compared_too()
    {
        await using var pair = await FollowingAsync(17, 17);
        await using var writer = await BusyWriter.StartAsync(pair.Source, Write);

        // An update does not send a large value that it leaves alone, and is skipped where its row is missing.
        await pair.Target.ExecuteAsync("UPDATE counter SET big = 'other'; TRUNCATE tally");
        var found = (await pair.VerifyAsync()).Differences;
        Assert.Equal(["public.counter", "public.tally"], found.Select(difference => difference.Table));
        Assert.Equal("(id)=(1)", found[0].Row);

        await pair.Target.ExecuteAsync("DELETE FROM counter");
        Assert.Equal("counter (id)=(1) Missing", Names(await pair.VerifyAsync())[0]);
    }

    [Fact]
    public async Task A_target_that_is_far_behind_is_not_different_and_may_truncate_meanwhile()
    {
        await using var pair = await FollowingAsync(17, 17);
        int calls = 0;
        var result = await pair.VerifyAsync(
            async () =>
            {
                if (++calls > 1)
                {
                    await pair.Target.ExecuteAsync("ALTER SUBSCRIPTION redoubt_test ENABLE");
                    await StockPair.CatchUpAsync(pair.Source, pair.Target);
                    return;
                }

                await pair.Target.ExecuteAsync("ALTER SUBSCRIPTION redoubt_test DISABLE");
                await Wait.UntilAsync(
                    "the worker's end", () => pair.Source.QueryAsync<bool>("SELECT NOT active FROM pg_replication_slots"));
                await pair.Source.ExecuteAsync("TRUNCATE accounts; INSERT INTO accounts SELECT generate_series(3000, 9000)");
            },
            batchRows: 500);
        Assert.Empty(result.Differences);
        Assert.True(calls > 1);
    }

    [Fact]
    public async Task A_truncation_that_waits_for_the_aligning_lock_makes_no_difference()
    {
        await using var pair = await FollowingAsync(17, 17);
        var (from, to) = pair.Request();
        var truncation = Task.CompletedTask;
        const string Locked = "SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'tally'::regclass AND mode = ";
        var verifier = new RowVerifier(from, to!, async (_, _) =>
        {
            if (await pair.Source.QueryAsync<bool>(Locked + "'ShareLock')"))
            {
                truncation = pair.Source.ExecuteAsync("TRUNCATE tally; INSERT INTO tally VALUES (1)");
                await Wait.UntilAsync("the truncation to wait", () => pair.Source.QueryAsync<bool>(Locked + "'AccessExclusiveLock')"));
            }
        })
        { Aligns = true, Only = [("postgres", "public.tally")] };

        var result = await verifier.RunAsync(["postgres"], TestContext.Current.CancellationToken);
        await truncation;
        Assert.Empty(result.Differences);
        Assert.Equal([("postgres", "public.tally")], result.Changing);
    }

    [Fact]
    public async Task Small_batches_find_every_difference_and_too_many_end_the_comparison()
    {
        await using var pair = await StockPair.StartAsync(17, 17);
        await pair.OnBothAsync(Tables + Rows);
        await pair.Target.ExecuteAsync("DELETE FROM accounts WHERE id % 50 = 0");
        var all = await pair.VerifyAsync(() => Task.CompletedTask, batchRows: 20);
        Assert.Equal(Enumerable.Range(1, 100).Select(i => $"accounts (id)=({i * 50}) Missing").Order(), Names(all).Order());
        Assert.False(all.More);

        await pair.Target.ExecuteAsync("TRUNCATE accounts");
        var some = await pair.VerifyAsync(() => Task.CompletedTask, batchRows: 20);
        Assert.Equal((RowVerifier.Limit, true), (some.Differences.Count, some.More));
    }

    [Fact]
    public async Task Every_kind_of_key_names_its_row_whatever_the_servers_settings()
    {
        (string Type, string Value)[] keys =
        [
            ("citext", "Ab"), ("ltree", "a.b"), ("mood", "glad"), ("feeling", "glad"), ("char(4)", "ab  "), ("varchar(3)", "é\\"),
            ("bit(3)", "101"), ("int[]", "{1,NULL}"), ("pair", "(1,)"), ("timestamptz", "2024-02-01 00:00:00+00"), ("bytea", @"\x00ff"),
            ("float8", "0.30000000000000004"), ("interval", "-1 days +02:00:00"), ("inet", "10.0.0.1"), ("int4range", "[1,3)"),
            ("money", "$1.50"), ("jsonb", "{\"a\": 1.0}"), ("regclass", "public.pair"), ("bool", "t"), ("name", "n"),
            ("text COLLATE \"POSIX\"", "p"), ("text[] COLLATE ucs_basic", "{u}"),
        ];
        await using var pair = await StockPair.StartAsync(15, 18);
        await pair.Target.ExecuteAsync("CREATE TYPE shift_oids AS ENUM ()");
        await pair.OnBothAsync("""
            CREATE EXTENSION citext; CREATE EXTENSION ltree; CREATE TYPE mood AS ENUM ('glad'); CREATE TYPE pair AS (a int, b int);
            CREATE DOMAIN feeling AS mood; CREATE TABLE no_columns (); INSERT INTO no_columns DEFAULT VALUES;
            """ + string.Concat(keys.Select((key, i) => $"""
            CREATE TABLE t{i:00} (t int, "K k" {key.Type}, i float8, PRIMARY KEY ("K k", t) INCLUDE (i));
            INSERT INTO t{i:00} VALUES (1, '{key.Value}', 0.3);
            """)) + "ALTER DOMAIN feeling ADD CHECK (false) NOT VALID");
        await pair.Source.ExecuteAsync("""
            ALTER ROLE admin SET extra_float_digits = 0; ALTER ROLE admin SET DateStyle = 'German'; ALTER ROLE admin SET TimeZone = 'Japan';
            ALTER ROLE admin SET IntervalStyle = sql_standard; ALTER ROLE admin SET bytea_output = escape;
            ALTER ROLE admin SET statement_timeout = 1;
            """);
        Assert.Empty((await pair.VerifyAsync(() => Task.CompletedTask)).Differences);

        await pair.Target.ExecuteAsync(string.Concat(keys.Select((_, i) => $"UPDATE t{i:00} SET i = 0.1::float8 + 0.2;")));
        Assert.Equal(
            keys.Select((key, i) => $"t{i:00} (\"K k\", t)=({key.Value}, 1) Changed"),
            Names(await pair.VerifyAsync(() => Task.CompletedTask)));

        // This byte has no equivalent in UTF-8.
        const string Create = "CREATE DATABASE old ENCODING WIN1252 LOCALE 'C' TEMPLATE template0";
        await pair.Source.ExecuteAsync(Create);
        await pair.Target.ExecuteAsync(Create);
        await pair.Target.ExecuteAsync("CREATE TABLE keyed (k text PRIMARY KEY); CREATE TABLE keyless (k text)", "old");
        await pair.Source.ExecuteAsync(
            "CREATE TABLE keyless AS SELECT chr(129) AS k; CREATE TABLE keyed AS TABLE keyless; ALTER TABLE keyed ADD PRIMARY KEY (k)",
            "old");
        var (from, to) = pair.Request();
        Assert.Equal(
            [@"keyed (k)=(\x81) Missing", @"keyless (\x81) Missing"],
            Names(await new RowVerifier(from, to!, (_, _) => Task.CompletedTask).RunAsync(["old"], Wait.Token())));
    }

    [Fact]
    public async Task Tables_are_compared_by_column_name_and_without_their_children_and_hidden_rows_are_an_error()
    {
        await using var pair = await StockPair.StartAsync(17, 17);
        await pair.OnBothAsync("""
            CREATE TABLE parent (id int); CREATE TABLE child () INHERITS (parent); CREATE UNLOGGED TABLE scratch (id int);
            CREATE TABLE wider (id int); CREATE TABLE secrets (id int); INSERT INTO secrets VALUES (1);
            ALTER TABLE secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            """);
        await pair.Source.ExecuteAsync(
            """
            CREATE TABLE turned AS SELECT 1 AS a, 2 AS b; CREATE TABLE ours (); INSERT INTO child VALUES (1); INSERT INTO scratch VALUES (1)
            """,
            user: SourceServer.Admin);
        await pair.Target.ExecuteAsync("""
            CREATE TABLE turned AS SELECT 2 AS b, 1 AS a; CREATE TABLE theirs (); INSERT INTO parent VALUES (1); ALTER TABLE wider ADD x int
            """);
        Assert.Equal(
            ["child (1) Missing", "ours  Table", "parent (1) Extra", "wider  Table", "theirs  Table"],
            Names(await pair.VerifyAsync(() => Task.CompletedTask)));

        await pair.Source.ExecuteAsync("ALTER ROLE admin NOBYPASSRLS");
        var refusal = await Assert.ThrowsAsync<CliException>(() => pair.VerifyAsync(() => Task.CompletedTask));
        Assert.Matches("secrets.*BYPASSRLS", refusal.Message);
    }

    private static async Task<StockPair> FollowingAsync(int source, int target)
    {
        var pair = await StockPair.StartAsync(source, target);
        await pair.OnBothAsync(Tables);
        await StockPair.SubscribeAsync(pair.Source, pair.Target, copy: false);
        await pair.Source.ExecuteAsync(Rows);
        await StockPair.CatchUpAsync(pair.Source, pair.Target);
        return pair;
    }

    private static string[] Names(VerifyResult result) =>
        [.. result.Differences.Select(difference => $"{difference.Table["public.".Length..]} {difference.Row} {difference.Kind}")];
}
