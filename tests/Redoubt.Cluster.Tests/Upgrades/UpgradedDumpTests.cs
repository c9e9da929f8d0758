using Redoubt.Cluster.Tests.Imports;
using Redoubt.Control.Upgrades;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>Stock pg_upgrade on a base backup of the cluster is the oracle for the cluster's own upgrade.</summary>
public sealed class UpgradedDumpTests
{
    private const string Database = Everything.Database;

    private const string IndexKinds = """
        CREATE EXTENSION amcheck; CREATE EXTENSION bloom;
        CREATE TABLE kinds AS SELECT i, i % 50 AS n, point(i, i % 7) AS p, ARRAY[i % 13] AS tags, md5(i::text) AS word
          FROM generate_series(1, 5000) i;
        CREATE UNIQUE INDEX ON kinds (i);
        CREATE INDEX ON kinds USING hash (word); CREATE INDEX ON kinds USING gist (p); CREATE INDEX ON kinds USING spgist (word);
        CREATE INDEX ON kinds USING gin (tags); CREATE INDEX ON kinds USING brin (i); CREATE INDEX ON kinds USING bloom (n);
        """;

    private const string IndexScans = """
        SET enable_seqscan = off;
        SELECT concat_ws(' ', (SELECT i FROM kinds WHERE word = md5('7')), (SELECT count(*) FROM kinds WHERE p <@ box '(0,0),(99,3)'),
          (SELECT count(*) FROM kinds WHERE word ^@ 'ab'), (SELECT count(*) FROM kinds WHERE tags @> '{3}'),
          (SELECT count(*) FROM kinds WHERE n = 4), (SELECT sum(n) FROM kinds WHERE i < 900))
        """;

    /// <summary>A locker and an updating subtransaction make a multixact, which decides whether the old row is visible.</summary>
    private const string MultiXacts = """
        BEGIN; SELECT FROM kinds WHERE i <= 300 FOR KEY SHARE; SAVEPOINT s; UPDATE kinds SET n = n + 1 WHERE i <= 200; RELEASE s;
        SAVEPOINT t; UPDATE kinds SET n = -1 WHERE i BETWEEN 201 AND 300; ROLLBACK TO t; COMMIT
        """;

    /// <summary>Otherwise sequences skip up to 32 values when the primary is killed.</summary>
    private const string LogSequences =
        "SELECT count(setval(format('%I.%I', schemaname, sequencename), last_value)) FROM pg_sequences WHERE last_value IS NOT NULL";

    [Fact]
    public async Task A_database_with_everything_dumps_as_after_a_stock_upgrade_and_passes_amcheck_also_on_a_wiped_compute()
    {
        var backup = await BaseBackup.RequireAsync();
        string bin = await PostgresBinaries.EnsureAsync(18);
        await using var cluster = await ClusterToUpgrade.StartAsync("autovacuum: 'off'");
        await cluster.SqlAsync("postgres", $"CREATE ROLE {SourceServer.Admin} LOGIN");
        await Everything.CreateAsync((sql, database, user) => cluster.SqlAsync(database, $"{RoleOf(user)}{sql}"), spatial: false);
        await cluster.SqlAsync(Database, IndexKinds, "VACUUM ANALYZE", Everything.Write, MultiXacts);
        Assert.NotEqual("1", await cluster.SqlAsync(Database, "CHECKPOINT", "SELECT next_multixact_id::text FROM pg_control_checkpoint()"));
        string? found = await cluster.SqlAsync(Database, IndexScans);

        await using var stock = await StockServer.MakeAsync();
        await backup.TakeAsync(new Uri(await cluster.UriAsync()).Port, stock.Postgres.DataFolder);
        var expected = await DumpAfterStockUpgradeAsync(stock.Postgres, bin);
        Assert.Contains(expected, line => line.Contains("USING bloom", StringComparison.Ordinal));
        Assert.Contains(expected, line => line.Contains("setval('public.tickets'", StringComparison.Ordinal));

        var result = await cluster.UpgradeAsync("--force");
        Assert.Single(result.Findings, finding => finding.Kind != UpgradeFindingKinds.Notice);
        Assert.Contains("public.scratch", ClusterToUpgrade.Findings(result, UpgradeFindingKinds.Unlogged), StringComparison.Ordinal);
        Assert.Contains("\"amcheck\"", ClusterToUpgrade.Findings(result, UpgradeFindingKinds.Notice), StringComparison.Ordinal);
        Assert.Contains("ALTER EXTENSION \"amcheck\" UPDATE", result.Output, StringComparison.Ordinal);
        await Wait.UntilAsync(
            "the extended statistics, which pg_upgrade leaves out",
            async () => await cluster.SqlAsync(Database, "SELECT count(*) FROM pg_statistic_ext_data") == "1");

        for (int pass = 0; pass < 2; pass++)
        {
            await (pass == 0 ? Task.CompletedTask : cluster.WipeAsync());
            Assert.Equal(expected, await Everything.DumpAsync(bin, await cluster.UriAsync(Database)));
            Assert.Equal(found, await cluster.SqlAsync(Database, IndexScans));
            await cluster.AmcheckAsync(Database);
        }

        // The new version's WAL changes pages of the old one, and new catalogs can be copied.
        await cluster.SqlAsync(Database, Everything.Write, "TRUNCATE scratch", MultiXacts, "VACUUM", LogSequences);
        await cluster.SqlAsync(Database, "CREATE DATABASE fresh TEMPLATE template0");
        var written = await Everything.DumpAsync(bin, await cluster.UriAsync(Database));
        await cluster.WipeAsync();
        await cluster.SqlAsync("fresh", "CREATE TABLE t AS SELECT 1");
        await cluster.AmcheckAsync(Database);
        Assert.Equal(written, await Everything.DumpAsync(bin, await cluster.UriAsync(Database)));
    }

    private static string RoleOf(string user) => user == "postgres" ? "" : $"SET ROLE {user}; ";

    private static async Task<List<string>> DumpAfterStockUpgradeAsync(StockPostgres old, string bin)
    {
        var quick = new Dictionary<string, string> { ["fsync"] = "off" };
        old.OwnData();
        await old.StartAsync(quick, default);
        await old.StopAsync(fast: true, default);
        await using var upgraded = new StockPostgres(PgVersion.Pg18, bin, old.MakeFolder("18")) { TcpPort = FreePorts.Take(1)[0] };
        await upgraded.InitDbAsync(checksums: false, default);
        string[] command =
        [
            .. OsAccount.ForPostgres().Prefix(), Path.Combine(bin, "pg_upgrade"), "--link", "--no-sync", "-U", "postgres",
            "-b", old.BinFolder, "-d", old.DataFolder, "-D", upgraded.DataFolder, "-s", upgraded.Folder,
        ];
        var run = await Tool.RunAsync(command[0], command[1..], upgraded.Folder);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        await upgraded.StartAsync(quick, default);
        return await Everything.DumpAsync(bin, $"postgresql://postgres@127.0.0.1:{upgraded.Port}/{Database}");
    }
}
