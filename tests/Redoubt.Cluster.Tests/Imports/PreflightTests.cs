using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.Imports;

public sealed class PreflightTests
{
    [Theory]
    [InlineData(14)]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_hosted_database_passes_and_the_check_writes_nothing_and_waits_for_no_lock(int major)
    {
        await using var pair = await StockPair.StartAsync(major, 18, "autovacuum=off");
        await Everything.CreateAsync(pair.Source);
        await pair.Source.ExecuteAsync("ANALYZE", Everything.Database);
        await using var locker = await pair.Source.OpenAsync(Everything.Database);
        await locker.ExecuteAsync("BEGIN; LOCK customers, events, scratch, sales.orders", default);
        const string NextXid = "SELECT txid_current()";
        long before = await pair.Source.QueryAsync<long>(NextXid);

        var result = await Preflight.RunAsync(pair.Request(SourceServer.Admin), Wait.Token());
        Assert.Equal(before + 1, await pair.Source.QueryAsync<long>(NextXid));
        Assert.Empty(Codes(result, Severity.Blocker));
        Assert.Equal(major >= 16 ? [] : ["subscription-right"], Codes(result, Severity.ReverseBlocker));
        Assert.Equal(
            ["host-list", "materialized-view", "passwords", "schema-change", "superuser-session", "truncate", "wal-retention"],
            Codes(result, Severity.Warning).Except(["extension-version"]));
        Assert.Equal([Everything.Database], result.Databases);
        Assert.Equal(15, result.Tables);
        Assert.InRange(result.Bytes, 100_000, 10_000_000);
    }

    [Fact]
    public async Task Each_missing_right_is_named_and_the_statements_of_the_fixes_are_enough()
    {
        await using var pair = await StockPair.StartAsync(17, 17);
        await pair.Source.ExecuteAsync("CREATE DATABASE closed");
        await pair.Source.ExecuteAsync($"""
            REVOKE CONNECT ON DATABASE closed FROM PUBLIC;
            CREATE ROLE "Mover" LOGIN PASSWORD $${SourceServer.Password}$$;
            CREATE ROLE app; CREATE SCHEMA app AUTHORIZATION app; CREATE TABLE of_root (id int PRIMARY KEY);
            CREATE TABLE forced (id int PRIMARY KEY);
            ALTER TABLE forced OWNER TO "Mover", ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE TABLE unforced (id int PRIMARY KEY); ALTER TABLE unforced OWNER TO "Mover", ENABLE ROW LEVEL SECURITY;
            SET ROLE app; CREATE TABLE app.t (id serial PRIMARY KEY); SELECT lo_create(5);
            """);
        var result = await Preflight.RunAsync(pair.Request("Mover"), default);
        Assert.Equal(
            ["connect-right", "database-owner", "large-object-right", "read-right", "replication-right", "row-security", "table-owner"],
            Codes(result, Severity.Blocker));
        Assert.Contains(
            "public.forced", Assert.Single(result.Obstacles, one => one.Code == "row-security").Problem, StringComparison.Ordinal);
        Assert.Contains("signal-right", Codes(result, Severity.Warning));
        Assert.Contains("large-object-owner", Codes(result, Severity.ReverseBlocker));

        // The closed database shows its own obstacle only after the first round.
        for (int round = 0; round < 2; round++)
        {
            foreach (var obstacle in result.Obstacles.Where(one => one.Severity != Severity.Warning))
            {
                await pair.Source.ExecuteAsync(obstacle.Fix.Split(": ", 2)[1]);
            }

            result = await Preflight.RunAsync(pair.Request("Mover"), default);
        }

        Assert.True(result.CanStart && result.CanReverse, string.Join('\n', result.Obstacles));
    }

    [Fact]
    public async Task Parameters_versions_and_transactions_that_are_in_the_way_are_named()
    {
        await using var pair = await StockPair.StartAsync(
            18, 17, "wal_level=replica", "max_replication_slots=1", "max_wal_senders=1", "synchronous_standby_names=ANY 1 (a, *)",
            "synchronous_commit=local", "max_slot_wal_keep_size=1GB");
        await pair.Target.RestartAsync("max_logical_replication_workers=0", "max_worker_processes=1");
        await pair.Source.ExecuteAsync("SELECT pg_create_physical_replication_slot('standby')");
        await pair.Source.ExecuteAsync("BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'forgotten'");
        var result = await Preflight.RunAsync(pair.Request() with { Databases = ["postgres", "absent"] }, default);
        Assert.Equal(
            [
                "database", "max-logical-replication-workers", "max-replication-slots", "max-wal-senders", "max-worker-processes",
                "synchronous-standby", "version", "wal-level",
            ],
            Codes(result, Severity.Blocker));
        Assert.Equal(
            ["host-list", "prepared-transaction", "schema-change", "source-failover", "wal-retention"], Codes(result, Severity.Warning));
        Assert.Equal("Set max_replication_slots = 2 on the source, and restart it.", Fix(result, "max-replication-slots"));
        Assert.Contains("spec.postgres.parameters", Fix(result, "max-worker-processes"), StringComparison.Ordinal);

        await pair.Source.ExecuteAsync("ROLLBACK PREPARED 'forgotten'");
        await File.WriteAllTextAsync(Path.Combine(pair.Source.Postgres.DataFolder, "standby.signal"), "");
        await pair.Source.RestartAsync();
        result = await Preflight.RunAsync(pair.Request() with { Target = null, TargetMajor = 18 }, default);
        Assert.Contains("standby", Codes(result, Severity.Blocker));
        Assert.Contains("no-target", Codes(result, Severity.Warning));
    }

    [Fact]
    public async Task What_the_target_lacks_or_cannot_reproduce_is_named()
    {
        await using var pair = new StockPair(await SourceServer.StartExtendedAsync(), await SourceServer.StartAsync(18));
        await pair.Source.ExecuteAsync("""
            CREATE EXTENSION postgis; CREATE EXTENSION pageinspect; CREATE EXTENSION hstore VERSION '1.7';
            CREATE TYPE mood AS ENUM (); CREATE TABLE moods (m mood) PARTITION BY HASH (m);
            CREATE TABLE queue (id int); ALTER EXTENSION hstore ADD TABLE queue;
            CREATE COLLATION rare (locale = 'C.utf8');
            UPDATE pg_collation SET collcollate = 'xx_XX.utf8' WHERE collname = 'rare';
            """);
        var result = await Preflight.RunAsync(pair.Request(), default);
        Assert.Equal(
            [
                "Table public.moods is partitioned by the hash of an enum, which differs between servers.",
                "The target lacks the extension postgis.", "The target lacks the locale xx_XX.utf8.",
            ],
            result.Obstacles.Where(one => one.Severity == Severity.Blocker).Select(one => one.Problem));
        Assert.Contains("extension-version", Codes(result, Severity.Warning));
        Assert.Contains("extension-table", Codes(result, Severity.Warning));

        await pair.Target.ExecuteAsync("ALTER ROLE admin NOCREATEROLE NOREPLICATION; REVOKE pg_create_subscription FROM admin");
        await pair.Target.ExecuteAsync("ALTER DATABASE postgres OWNER TO postgres");
        result = await Preflight.RunAsync(pair.Request(targetUser: SourceServer.Admin) with { Export = true }, default);
        Assert.Equal(
            ["collation", "create-right", "drop-right", "extension", "extension-right", "hash-partition", "subscription-right"],
            Codes(result, Severity.Blocker));
        Assert.Equal(["replication-right"], Codes(result, Severity.ReverseBlocker));
    }

    [Fact]
    public async Task A_target_is_empty_only_without_objects_of_a_user_and_an_export_looks_only_at_its_databases()
    {
        await using var pair = await StockPair.StartAsync(17, 17);
        await pair.Target.ExecuteAsync("CREATE DATABASE other");
        await pair.Target.ExecuteAsync("CREATE EXTENSION pg_buffercache; CREATE EXTENSION hstore", "other");
        (string Create, string Drop, string Name)[] objects =
        [
            ("CREATE TABLE t (id serial)", "DROP TABLE t", "table public.t"),
            ("CREATE TABLE p (id int) PARTITION BY LIST (id)", "DROP TABLE p", "table public.p"),
            ("CREATE SEQUENCE s", "DROP SEQUENCE s", "sequence public.s"),
            ("CREATE FUNCTION f() RETURNS int RETURN 1", "DROP FUNCTION f", "function public.f()"),
            ("SELECT lo_create(5)", "SELECT lo_unlink(5)", "large object 5"),
        ];
        foreach (var (create, drop, name) in objects)
        {
            Assert.True((await Preflight.RunAsync(pair.Request(), default)).CanStart);
            await pair.Target.ExecuteAsync(create, "other");
            var obstacle = (await Preflight.RunAsync(pair.Request(), default)).Obstacles[0];
            Assert.Equal(
                (Severity.Blocker, $"The cluster is not empty: database \"other\" has {name}."), (obstacle.Severity, obstacle.Problem));
            Assert.True((await Preflight.RunAsync(pair.Request() with { Export = true }, default)).CanStart);
            await pair.Target.ExecuteAsync(drop, "other");
        }

        // A database that takes no connections cannot show that it is empty, and the copy would drop it.
        await pair.Source.ExecuteAsync("CREATE DATABASE other");
        await pair.Target.ExecuteAsync("ALTER DATABASE other ALLOW_CONNECTIONS false");
        Assert.Equal(["not-empty"], Codes(await Preflight.RunAsync(pair.Request() with { Export = true }, default), Severity.Blocker));
        await pair.Source.ExecuteAsync("ALTER DATABASE other ALLOW_CONNECTIONS false");
        Assert.Contains("closed-database", Codes(await Preflight.RunAsync(pair.Request(), default), Severity.Warning));

        // The rows of an extension's configuration table are the user's too, as the jobs of pg_cron are.
        await pair.Target.ExecuteAsync("""
            CREATE EXTENSION hstore; CREATE TABLE jobs (id int); ALTER EXTENSION hstore ADD TABLE jobs; INSERT INTO jobs VALUES (0);
            UPDATE pg_extension SET extconfig = ARRAY['jobs'::regclass], extcondition = '{WHERE id > 0}' WHERE extname = 'hstore'
            """);
        Assert.True((await Preflight.RunAsync(pair.Request() with { Export = true }, default)).CanStart);
        await pair.Target.ExecuteAsync("INSERT INTO jobs VALUES (1)");
        Assert.False((await Preflight.RunAsync(pair.Request() with { Export = true }, default)).CanStart);
        Assert.True((await Preflight.RunAsync(pair.Request() with { Started = true }, default)).CanReverse);
    }

    [Fact]
    public async Task A_source_that_cannot_be_entered_gets_one_sentence_without_the_password()
    {
        await using var source = await SourceServer.StartAsync();
        string at = $"The source at 127.0.0.1:{source.Port}";
        async Task RefusedAsync(string connectionString, string start)
        {
            var refusal = await Assert.ThrowsAsync<CliException>(
                () => Preflight.RunAsync(new CheckRequest(new Server("source", connectionString), null), default));
            Assert.StartsWith(start, refusal.Message, StringComparison.Ordinal);
            Assert.DoesNotMatch(@"\. |\n", refusal.Message);
            Assert.DoesNotContain("s3cret", refusal.ToString(), StringComparison.Ordinal);
        }

        await source.ExecuteAsync("ALTER ROLE admin NOLOGIN");
        await RefusedAsync(source.ConnectionString(password: "s3cret but wrong"), $"{at} refused the password of user \"postgres\";");
        await RefusedAsync(source.ConnectionString(password: null), $"{at} asks for the password of user \"postgres\";");
        await RefusedAsync(source.ConnectionString(database: "absent"), $"{at} has no database \"absent\";");
        await RefusedAsync(source.ConnectionString(SourceServer.Admin), $"{at} refused the login (role \"admin\" is not permitted");
        await RefusedAsync(source.ConnectionString() + ";SSL Mode=Require", "TLS to the source");
        await source.Postgres.StopAsync(fast: true, default);
        await RefusedAsync(source.ConnectionString(), $"{at} cannot be reached (Connection refused);");
    }

    [Fact]
    public async Task The_timeouts_of_the_sources_role_do_not_reach_a_session()
    {
        string[] timeouts = ["statement", "lock", "transaction", "idle_session", "idle_in_transaction_session"];
        await using var source = await SourceServer.StartAsync();
        await source.ExecuteAsync(string.Concat(timeouts.Select(name => $"ALTER ROLE admin SET {name}_timeout = '1h';")));
        await using var session = await new Server("source", source.ConnectionString(SourceServer.Admin)).OpenAsync(null, default);
        foreach (string name in timeouts)
        {
            Assert.Equal("0", await session.ScalarAsync<string>($"SHOW {name}_timeout", default));
        }
    }

    private static string[] Codes(CheckResult result, Severity severity) =>
        [.. result.Obstacles.Where(one => one.Severity == severity).Select(one => one.Code).Distinct().Order(StringComparer.Ordinal)];

    private static string Fix(CheckResult result, string code) => result.Obstacles.Single(one => one.Code == code).Fix;
}
