using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Migration.Physical;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Libpq;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>What a physical import refuses, and what it leaves behind then.</summary>
public sealed class PhysicalRefusalTests
{
    [Fact]
    public async Task The_check_names_what_cannot_be_copied_and_a_start_changes_nothing()
    {
        await using var rig = await PhysicalRig.StartAsync(17, "synchronous_standby_names=*", "synchronous_commit=local", "timezone=CET");
        var source = rig.Source;
        await source.ExecuteAsync("""
            CREATE UNLOGGED TABLE cache (k serial); INSERT INTO cache DEFAULT VALUES; CREATE UNLOGGED TABLE unused (k int);
            CREATE UNLOGGED SEQUENCE forwarded; SELECT setval('forwarded', 5000, false); CREATE UNLOGGED SEQUENCE fresh START 7;
            CREATE EXTENSION hstore; CREATE EXTENSION citext; CREATE COLLATION german (provider = icu, locale = 'de');
            UPDATE pg_extension SET extversion = '9.9' WHERE extname = 'hstore';
            UPDATE pg_extension SET extname = 'absent' WHERE extname = 'citext';
            UPDATE pg_proc SET probin = '$libdir/absent' WHERE proname = 'citext_cmp';
            CREATE COLLATION rare (locale = 'C'); UPDATE pg_collation SET collctype = 'xx_XX.utf8' WHERE collname = 'rare';
            """);
        await source.ExecuteAsync("CREATE DATABASE shut ALLOW_CONNECTIONS false");
        await File.WriteAllTextAsync(
            Path.Combine(source.Postgres.DataFolder, "pg_hba.conf"), "local all all trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
        await source.RestartAsync("max_prepared_transactions=7");
        await rig.UpAsync();
        await rig.SqlAsync("CREATE TABLE mine (n int)");
        var volume = ClusterSpec.Load(rig.Paths.Spec)!.Volume;

        string said = await rig.FailAsync("import", "check", "--physical", "--from", source.Uri());
        string[] obstacles =
        [
            "not empty", "synchronous_standby_names", "refuses a replication connection", "table public.cache", "public.cache_k_seq",
            "hstore 9.9", "extension absent", "library $libdir/absent", "locale xx_XX.utf8", "public.forwarded", "would lose: shut",
        ];
        string[] named = [.. said.Split('\n').Where(line => line.StartsWith("Obstacle", StringComparison.Ordinal))];
        Assert.All(obstacles, obstacle => Assert.Single(named, line => line.Contains(obstacle, StringComparison.Ordinal)));
        Assert.Equal(obstacles.Length, named.Length);
        Assert.Contains("max_prepared_transactions = '7'", said);

        Assert.Contains("no superuser", await rig.FailAsync("import", "start", "--physical", "--from", source.Uri(SourceServer.Admin)));
        Assert.Equal((volume, 0, "0"),
            (ClusterSpec.Load(rig.Paths.Spec)!.Volume, await rig.SlotsAsync(), await rig.SqlAsync("SELECT count(*) FROM mine")));
    }

    [Fact]
    public async Task Another_version_build_or_collation_is_an_obstacle()
    {
        await using var server = await SourceServer.StartAsync();
        await server.ExecuteAsync("CREATE COLLATION german (provider = icu, locale = 'de')");
        var source = new PhysicalSource(Conninfo.Parse(server.Uri()), "volume");

        // The target is the source, but for what it says about these.
        async Task<IReadOnlyList<string?>> AskAsync(IReadOnlyList<string> queries, CancellationToken cancellation)
        {
            await using var session = await source.OpenAsync(cancellation);
            List<string?> answers = [];
            foreach (string query in queries)
            {
                await session.ExecuteAsync("BEGIN", cancellation);
                object? answer = await session.ScalarAsync<object>(query, cancellation);
                await session.ExecuteAsync("ROLLBACK", cancellation);
                answers.Add(query.Contains("'de'", StringComparison.Ordinal) ? "1.0"
                    : answer?.ToString()?.Replace("names of 64", "names of 128"));
            }

            return answers;
        }

        var other = await PhysicalCheck.RunAsync(source, new PhysicalTarget(18, AskAsync), default);
        Assert.Contains("PostgreSQL 17 and the cluster 18", Assert.Single(other.Findings).Problem);
        Assert.Collection(
            (await PhysicalCheck.RunAsync(source, new PhysicalTarget(17, AskAsync), default)).Findings.Where(finding => finding.Blocks),
            build => Assert.Contains("built differently", build.Problem),
            collation => Assert.Matches("collation de has version .+ on the source and 1.0 in the cluster", collation.Problem));
        var named = await PhysicalCheck.RunAsync(source, new PhysicalTarget(17, AskAsync) { AppDatabase = "absent" }, default);
        Assert.Single(named.Findings, finding => finding.Problem.Contains("no open database \"absent\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_refused_cutover_leaves_the_source_open_and_a_cancel_leaves_both_as_they_were()
    {
        await using var rig = await PhysicalRig.StartAsync();
        var source = rig.Source;
        await source.ExecuteAsync("CREATE TABLE t (n int); CREATE UNLOGGED TABLE cache (k int)");
        await rig.ImportAsync();
        await rig.CaughtUpAsync();
        Assert.Contains("no reverse replication", await rig.FailAsync("import", "cutover", "--reverse"));
        Assert.Contains("no rows to compare", await rig.FailAsync("import", "verify"));
        await source.ExecuteAsync("INSERT INTO cache VALUES (1)");
        Assert.Contains("public.cache", await rig.FailAsync("import", "cutover"));
        await source.ExecuteAsync("TRUNCATE cache");
        await source.ExecuteAsync("CREATE DATABASE shut ALLOW_CONNECTIONS false");
        await source.ExecuteAsync((await rig.FailAsync("import", "cutover")).Split("Run there: ")[1].Split('\n')[0]);
        await source.ExecuteAsync("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'open'");
        Assert.Contains("prepared transaction 'open'", await rig.FailAsync("import", "cutover"));

        // Nobody has asked the next agent to cut over.
        await rig.DrillAsync("stop", "compute");
        await source.ExecuteAsync("COMMIT PREPARED 'open'");
        await rig.DrillAsync("start", "compute");
        await rig.UntilAsync("the next agent", status => status.Refusal?.Contains("before the primary restarted") == true);
        await rig.CaughtUpAsync();

        await rig.SucceedAsync("import", "cancel");
        Assert.Equal((0, 1), (await rig.SlotsAsync(), await source.QueryAsync<long>("SELECT count(*) FROM t")));
        Assert.Equal("", await rig.SqlAsync("CREATE TABLE mine (n int); SELECT to_regclass('t')::text"));
        await rig.SucceedAsync("import", "cancel");
        Assert.Equal("0", await rig.SqlAsync("SELECT count(*) FROM mine"));

        // An agent that falls silent in the pause holds a login back only for a while.
        var silent = new PhysicalSource(Conninfo.Parse(source.Uri()), "silent");
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => SourceClosure.CloseAsync(silent, () => { }, LogInAsync, default));
        Assert.Equal(2, await source.QueryAsync<long>("SELECT count(*) FROM t"));

        async Task<string?> LogInAsync(SourceClosure closure, Wal.Lsn flushed)
        {
            await source.ExecuteAsync("INSERT INTO t VALUES (2)");
            return null;
        }
    }

    [Fact]
    public async Task A_corrupt_page_and_lost_wal_fail_the_import()
    {
        await using var rig = await PhysicalRig.StartAsync();
        var source = rig.Source;
        await source.ExecuteAsync("CREATE TABLE rotten AS SELECT generate_series(1, 1000)");
        string file = await source.QueryAsync<string>("SELECT pg_relation_filepath('rotten')");
        await source.Postgres.StopAsync(fast: true, default);
        using (var pages = File.OpenHandle(Path.Combine(source.Postgres.DataFolder, file), FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(pages, "rot"u8, (2 * 8192) + 8000);
        }

        await source.RestartAsync("autovacuum=off");
        await rig.RunAsync("import", "start", "--physical", "--from", source.Uri(), "--copies", "1", "--port", Commands.FreePort());
        Assert.Contains($"Block 2 of the source's file {file}", (await rig.UntilAsync("a failure", IsFailed)).Problem);
        await rig.SucceedAsync("import", "cancel");

        await source.ExecuteAsync("DROP TABLE rotten");
        await rig.ImportAsync();
        await rig.CaughtUpAsync();
        await rig.DrillAsync("stop", "compute");
        await source.RestartAsync("max_slot_wal_keep_size=0");
        for (int i = 0; i < 2; i++)
        {
            await source.ExecuteAsync("SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal(); CHECKPOINT");
        }

        await rig.DrillAsync("start", "compute");
        Assert.Contains("has removed the WAL", (await rig.UntilAsync("a failure", IsFailed)).Problem);
        await Wait.UntilAsync("the slot to be dropped", async () => await rig.SlotsAsync() == 0);
        Assert.Contains("has removed the WAL", await rig.FailAsync("import", "cutover"));

        static bool IsFailed(ImportStatus status) => status.Phase == ImportPhases.Failed;
    }
}
