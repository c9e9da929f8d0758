using System.Buffers.Binary;
using System.Text.Json;
using Npgsql;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary><c>verify cluster</c> finds what a query can see, prints a fix that works, and passes what it cannot check.</summary>
public sealed class VerifyClusterTests : IAsyncLifetime
{
    private const int PageSize = 8192;
    private const int HeaderSize = 24;

    private readonly string _folder = SharedFolders.Create();
    private string _uri = "";

    private string Dir => Path.Combine(_folder, "main");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await StopAsync(Dir);

    [Fact]
    public async Task BRIN_indexes_that_are_wrong_on_both_sides_are_found_and_fixed()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        (string Name, string Definition)[] stale =
        [
            ("number", "(n)"), ("words", "(\"a text\" COLLATE \"C\")"), ("nulls", "(maybe)"), ("multi", "(n int4_minmax_multi_ops)"),
            ("boxes", "(box(point(n, n)))"), ("ranges", "(r)"), ("addresses", "(address)"), ("second", "(id, n)"),
        ];
        await RunSqlAsync(
            "SET allow_in_place_tablespaces = on", "CREATE TABLESPACE other LOCATION ''",
            """
            CREATE TABLE t (id int, n int, "a text" varchar(20), maybe date, r int4range, address cidr)
                WITH (fillfactor = 20, autovacuum_enabled = off);
            INSERT INTO t SELECT i, i, 'w' || i, date '2020-01-01' + i, int4range(i, i + 2), ('10.0.0.0'::inet + i)::cidr
                FROM generate_series(1, 300) i;
            CREATE FUNCTION mine(int) RETURNS int LANGUAGE sql IMMUTABLE RETURN $1;
            CREATE INDEX orphans ON t USING brin (n int4_bloom_ops) WITH (pages_per_range = 1);
            CREATE INDEX partial ON t USING brin (n) WITH (pages_per_range = 1) WHERE id > 150;
            SELECT brin_desummarize_range('partial', 0);
            CREATE INDEX own_code ON t USING brin (mine(n));
            CREATE INDEX separator ON t USING brin ((id::text || ' .. '));
            """,
            string.Join(';', stale.Select(i => $"CREATE INDEX {i.Name} ON t USING brin {i.Definition} WITH (pages_per_range = 2)")),
            "CHECKPOINT");
        var files = new Dictionary<string, byte[]>();
        foreach (string name in stale.Select(index => index.Name))
        {
            files[name] = await File.ReadAllBytesAsync(await PathOfAsync(name), TestContext.Current.CancellationToken);
        }

        await RunSqlAsync("UPDATE t SET n = -1, \"a text\" = 'A', maybe = NULL, r = 'empty', address = '11.0.0.0/8' WHERE id = 100");
        var healthy = await VerifyAsync(status: 0);
        Assert.Contains(NotChecked(healthy), line => line.Contains("code that is not built in", StringComparison.Ordinal));

        // A move to another tablespace logs the file as it is on the disk, so storage gets the same wrong pages.
        await RunSqlAsync("CHECKPOINT");
        foreach (var (name, contents) in files)
        {
            WrongPages.Write(await PathOfAsync(name), 0, contents);
        }

        WrongPages.Write(await PathOfAsync("orphans"), PageSize + HeaderSize, new byte[PageSize - HeaderSize - 8]);
        string[] damaged = [.. files.Keys, "orphans"];
        await RunSqlAsync([.. damaged.Select(name => $"ALTER INDEX {name} SET TABLESPACE other")]);

        var found = await VerifyAsync(status: 1);
        Assert.Equal(0, found.GetProperty("mismatches").GetInt32());
        Assert.Equal(damaged.Select(name => $"REINDEX INDEX public.{name};").Order(), Fixes(found).Order());
        await RunSqlAsync(Fixes(found));
        await VerifyAsync(status: 0);
    }

    [Fact]
    public async Task A_sequence_that_would_repeat_a_value_is_a_warning_with_a_fix()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        await RunSqlAsync(
            """
            CREATE TABLE "it's up" (id serial PRIMARY KEY);
            CREATE TABLE down (id int GENERATED ALWAYS AS IDENTITY (INCREMENT -2) PRIMARY KEY) PARTITION BY HASH (id);
            CREATE TABLE part PARTITION OF down FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            CREATE TABLE fine (id serial);
            INSERT INTO "it's up" SELECT FROM generate_series(1, 15);
            INSERT INTO down SELECT FROM generate_series(1, 15);
            INSERT INTO fine VALUES (DEFAULT), (1000000);
            DELETE FROM "it's up" WHERE id = 6;
            SELECT setval('"it''s up_id_seq"', 5), setval('down_id_seq', -5);
            """);
        var found = await VerifyAsync(status: 0);
        Assert.Equal(2, found.GetProperty("warnings").GetInt32());

        await RunSqlAsync(Fixes(found));
        Assert.Equal(16, await ExecuteAsync(_uri, "INSERT INTO \"it's up\" DEFAULT VALUES RETURNING id"));
        Assert.Equal(-31, await ExecuteAsync(_uri, "INSERT INTO down DEFAULT VALUES RETURNING id"));
        Assert.Empty(Fixes(await VerifyAsync(status: 0)));
    }

    [Fact]
    public async Task A_sequence_that_is_stored_with_reserved_values_is_found_and_fixed()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        await RunSqlAsync("CREATE EXTENSION pg_surgery; CREATE TABLE alias (i int); CREATE SEQUENCE kept; CREATE SEQUENCE lost");

        // One has gone back already. The other is still right on the compute.
        await LoseValuesAsync("lost");
        await WipeAsync();
        await LoseValuesAsync("kept");
        var found = await VerifyAsync(status: 1);
        Assert.Equal((1, 2), (found.GetProperty("mismatches").GetInt32(), found.GetProperty("warnings").GetInt32()));

        await RunSqlAsync(Fixes(found));
        Assert.Empty(Fixes(await VerifyAsync(status: 0)));
        await WipeAsync();
        Assert.Equal(true, await ExecuteAsync(_uri, "SELECT least(nextval('kept'), nextval('lost')) > 15"));

        // pg_surgery logs the page as it is, with its log_cnt, as release 0.4.0 logged a new file.
        Task LoseValuesAsync(string sequence) => RunSqlAsync($$"""
            BEGIN;
            SELECT nextval('{{sequence}}') FROM generate_series(1, 5);
            SAVEPOINT alias;
            UPDATE pg_class SET relfilenode = pg_relation_filenode('{{sequence}}') WHERE oid = 'alias'::regclass;
            SELECT heap_force_freeze('alias', '{"(0,1)"}');
            ROLLBACK TO alias;
            SELECT nextval('{{sequence}}') FROM generate_series(1, 10);
            COMMIT;
            """);
    }

    [Fact]
    public async Task An_unlogged_index_that_has_lost_its_init_fork_is_a_warning_with_a_fix()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        await RunSqlAsync("CREATE EXTENSION bloom; CREATE UNLOGGED TABLE u (i int); CREATE INDEX b ON u USING bloom (i)", "CHECKPOINT");
        WrongPages.Cut(await PathOfAsync("b") + "_init", 0);

        string[] fixes = Fixes(await VerifyAsync(status: 0));
        Assert.Equal(["REINDEX INDEX public.b;"], fixes);
        await RunSqlAsync(fixes);
        Assert.Empty(Fixes(await VerifyAsync(status: 0)));
    }

    [Fact]
    public async Task A_sequence_and_a_visibility_map_that_differ_from_storage_are_mismatches()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        await RunSqlAsync(
            """
            CREATE SEQUENCE s;
            SELECT nextval('s');
            CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) AS i;
            """,
            TestCluster.AwaitOlderSnapshots, "VACUUM t", "DELETE FROM t WHERE i = 1");
        await VerifyAsync(status: 0);

        // The server is at 100, and calls the page of the deleted row all-visible.
        await RunSqlAsync("CHECKPOINT");
        byte[] value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, 100);
        WrongPages.Write(await PathOfAsync("s"), PageSize - 32, value);
        WrongPages.Write(await PathOfAsync("t") + "_vm", HeaderSize, [0b01_01_01_01]);

        var found = await VerifyAsync(status: 1);
        string[] relations = [.. found.GetProperty("messages").EnumerateArray().Select(message => message.GetString()!.Split(' ')[0])];
        Assert.Equal(["s", "t"], relations.Order());
    }

    [Fact]
    public async Task Each_corrupt_B_tree_is_reported()
    {
        static string Function(string result) => $"CREATE OR REPLACE FUNCTION f(i int) RETURNS int IMMUTABLE RETURN {result}";

        _uri = await ClusterTemplate.UpAsync(Dir);
        await RunSqlAsync(
            "CREATE TABLE t AS SELECT generate_series(1, 10) i", Function("i"), "CREATE INDEX one ON t (f(i))",
            "CREATE INDEX two ON t (f(i))", Function("-i"));

        var run = await RunAsync("verify", "cluster", "--dir", Dir);
        Assert.Equal(1, run.ExitCode);
        Assert.Matches(@"(?s)public\.one: heap tuple.*public\.two: heap tuple.* 2 amcheck errors", run.Output + run.Error);
    }

    [Fact]
    public async Task What_cannot_be_checked_is_reported_and_fails_nothing()
    {
        string manifest = Path.Combine(_folder, "main.yaml");
        await File.WriteAllTextAsync(
            manifest,
            """
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: main}
            spec: {postgres: {parameters: {max_prepared_transactions: 1}}}
            """,
            TestContext.Current.CancellationToken);
        _uri = await ClusterTemplate.UpAsync(Dir, options: ["-f", manifest, "--copies", "1"]);
        await RunSqlAsync(
            "CREATE DATABASE closed ALLOW_CONNECTIONS false", "CREATE SCHEMA tools", "CREATE EXTENSION amcheck SCHEMA tools",
            "CREATE TABLE locked (i int)",
            "BEGIN; CREATE TABLE t AS SELECT 1 AS i; INSERT INTO t VALUES (2); LOCK locked; PREPARE TRANSACTION 'p'");
        await RunSqlAsync(
            "ALTER DATABASE template1 SET default_transaction_read_only = on",
            "ALTER DATABASE postgres SET default_transaction_read_only = on");

        string[] lines = NotChecked(await VerifyAsync(status: 0));
        Assert.Contains("databases 1: database \"closed\" takes no connections, so only its pages are compared", lines);
        Assert.Contains("tables and indexes 1: another transaction holds a lock on the relation", lines);
        Assert.Contains(lines, line => line.Contains("the relation is not committed", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains("amcheck", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_standby_cluster_runs_amcheck_where_it_is_installed()
    {
        string archive = $"file://{_folder}/archive";
        string standby = Path.Combine(_folder, "standby");
        _uri = await ClusterTemplate.UpAsync(Dir, options: ["--archive", archive]);
        await RunSqlAsync("CREATE EXTENSION amcheck; CREATE UNLOGGED TABLE u (id serial)");
        await Archives.BegunAsync(Dir);
        try
        {
            await SucceedAsync(
                "restore", "--from", archive, "--as", "standby", "--as-dir", standby, "--port", FreePort(), "--follow", "--detach");
            string uri = await UriAsync(standby);
            await Wait.UntilAsync("the table", async () => await ExecuteAsync(uri, "SELECT to_regclass('u') IS NOT NULL") is true);
            string said = await SucceedAsync("verify", "cluster", "--dir", standby);
            Assert.Matches(@"amcheck in postgres: [1-9]\d+ tables", said);
            Assert.Matches(@"Not checked: in database ""template1"", a standby cannot create the extension amcheck.*: [1-9]\d+\)", said);
            Assert.Contains("Not checked: a standby cannot read unlogged relations (sequences: 1)", said, StringComparison.Ordinal);
        }
        finally
        {
            await StopAsync(standby);
        }
    }

    [Fact]
    public async Task A_false_hint_and_a_short_file_in_the_cache_are_found()
    {
        _uri = await ClusterTemplate.UpAsync(Dir);
        string[] tables = ["hidden", "deleted", "short"];
        await RunSqlAsync([
            .. tables.Select(table => $"CREATE TABLE {table} WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 1000) i"),
            "BEGIN; DELETE FROM deleted WHERE i = 1; ROLLBACK", "CHECKPOINT",
        ]);
        await VerifyAsync(0);

        // The first row of a page is its last 32 bytes. The high byte of its t_infomask has the hints.
        const int Hints = PageSize - 32 + 21;
        WrongPages.Write(await PathOfAsync("hidden"), Hints, [0x0A]);
        WrongPages.Write(await PathOfAsync("deleted"), Hints, [0x05]);
        WrongPages.Cut(await PathOfAsync("short"), 2 * PageSize);

        var run = await RunAsync("verify", "cluster", "--dir", Dir);
        Assert.Equal(1, run.ExitCode);
        Assert.All(
            ["hidden .*pg_xact contradicts", "deleted .*pg_xact contradicts", "short .*file ends before"],
            finding => Assert.Matches(finding, run.Output + run.Error));
    }

    private static string[] Fixes(JsonElement result) =>
        [.. result.GetProperty("fixes").EnumerateArray().Select(fix => fix.GetProperty("sql").GetString()!)];

    private static string[] NotChecked(JsonElement result) =>
    [
        .. result.GetProperty("notChecked").EnumerateArray()
            .Select(entry => $"{entry.GetProperty("what")} {entry.GetProperty("count")}: {entry.GetProperty("reason")}"),
    ];

    private async Task<JsonElement> VerifyAsync(int status)
    {
        var run = await RunAsync("verify", "cluster", "--dir", Dir, "-o", "json");
        Assert.True(run.ExitCode == status, run.Error + run.Output);
        return JsonSerializer.Deserialize<JsonElement>(run.Output);
    }

    private async Task WipeAsync()
    {
        await DrillAsync(Dir, "wipe", "compute");
        await Wait.UntilAsync("the primary", async () => (await ClusterStatusAsync(Dir)).Phase == "Ready");
    }

    private async Task<string> PathOfAsync(string relation) =>
        Path.Combine(Dir, "compute", "pgdata", (string)(await ExecuteAsync(_uri, $"SELECT pg_relation_filepath('{relation}')"))!);

    /// <summary>In one session, each in a request of its own.</summary>
    private async Task RunSqlAsync(params string[] statements)
    {
        await using var connection = await OpenAsync(_uri);
        foreach (string statement in statements)
        {
            await using var command = new NpgsqlCommand(statement, connection);
            await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }
    }
}
