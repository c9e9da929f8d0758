using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>What the agent's pg_upgrade may read, on a cluster that has much that stock pg_upgrade refuses or trips over.</summary>
public sealed class UpgradeHolesTests
{
    /// <summary>pg_prewarm registers a background worker, as pg_cron does.</summary>
    private const string Parameters = "shared_preload_libraries: 'pg_prewarm,pg_stat_statements', max_prepared_transactions: '2', "
        + "track_commit_timestamp: 'on', allow_in_place_tablespaces: 'on'";

    private const string Shape = """
        SELECT concat_ws(' ', (SELECT string_agg(concat(datname, ':', datallowconn), ' ' ORDER BY datname) FROM pg_database),
          (SELECT concat(rolname, ':', rolcanlogin) FROM pg_authid WHERE oid = 10), (SELECT sum(i) FROM big), (SELECT sum(i) FROM placed),
          convert_from(lo_get(4711), 'UTF8'), (SELECT last_value FROM counter))
        """;

    private static readonly string[] Setup =
    [
        "CREATE EXTENSION pg_stat_statements",
        "CREATE TABLE big AS SELECT i, repeat('x', 500) FROM generate_series(1, 20000) i",
        "CREATE TABLESPACE place LOCATION ''",
        "CREATE TABLE placed TABLESPACE place AS SELECT generate_series(1, 1000) i",
        "CREATE DATABASE closed TABLESPACE place",
        "CREATE SEQUENCE counter; ALTER SEQUENCE counter RESTART; SELECT setval('counter', 77), lo_from_bytea(4711, 'large')",

        // Rewritten catalogs have the file numbers of users' tables.
        "VACUUM FULL pg_class, pg_constraint, pg_rewrite, pg_database, pg_largeobject",
        "CREATE FUNCTION peek() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.big LIMIT 1; END'",
        "CREATE EVENT TRIGGER at_login ON login EXECUTE FUNCTION peek()",
        "CREATE EVENT TRIGGER at_ddl ON ddl_command_end EXECUTE FUNCTION peek()",
        "CREATE ROLE boss SUPERUSER; SET SESSION AUTHORIZATION boss; ALTER ROLE postgres RENAME TO \"Founder's\"; "
            + "ALTER ROLE \"Founder's\" NOLOGIN; CREATE ROLE postgres SUPERUSER LOGIN",
        "BEGIN; CREATE TABLE undecided (i int); PREPARE TRANSACTION 'open'",
    ];

    [Fact]
    public async Task No_table_can_be_read_and_no_worker_runs_while_an_unusual_cluster_is_upgraded()
    {
        await using var cluster = await ClusterToUpgrade.StartAsync(Parameters, groups: 2);
        await cluster.SqlAsync("template1", "ALTER DATABASE postgres RENAME TO first", "CREATE DATABASE postgres");
        await cluster.SqlAsync("postgres", Setup);
        await cluster.SqlAsync("closed", "CREATE TABLE inside AS SELECT 42 AS i");
        Assert.Contains("1 prepared transaction", (await cluster.TryUpgradeAsync()).Failure, StringComparison.Ordinal);
        await cluster.SqlAsync("postgres", "ROLLBACK PREPARED 'open'", "CREATE TABLE refused (p regproc)");
        var refused = await cluster.TryUpgradeAsync();
        Assert.True(Regex.IsMatch(refused.Failure!, @"failed: Your installation contains .*reg\*.*public\.refused\.p"), refused.Failure);
        Assert.Contains("tables_using_reg.txt:", refused.Output, StringComparison.Ordinal);
        await cluster.SqlAsync("postgres", "DROP TABLE refused", "ALTER DATABASE closed ALLOW_CONNECTIONS false");
        await cluster.SqlAsync("postgres", "UPDATE pg_database SET datistemplate = false WHERE oid = 1", "DROP DATABASE template1");
        string? shape = await cluster.SqlAsync("postgres", Shape);
        const string Files = "SELECT concat_ws(' ', pg_relation_filepath('big'), pg_relation_filepath('pg_largeobject'))";
        string[] tables = (await cluster.SqlAsync("postgres", Files))!.Split(' ');

        var upgrading = cluster.UpgradeAsync();
        string? log = null;
        await Wait.UntilAsync(
            "pg_upgrade's servers",
            () => Task.FromResult(upgrading.IsCompleted || (log = Look(cluster.Dir, tables)) is not null));
        ClusterToUpgrade.AssertNeedsNoConsentOrRebuild(await upgrading);
        Assert.Contains("too many background workers", log, StringComparison.Ordinal);

        await cluster.WipeAsync();
        Assert.Equal(shape, await cluster.SqlAsync("postgres", Shape));
        Assert.Equal("True", await cluster.SqlAsync("postgres", "SELECT count(*) > 0 FROM pg_stat_statements"));
        Assert.Equal(
            (RuntimeInformation.ProcessArchitecture == Architecture.X64).ToString(),
            await cluster.SqlAsync("postgres", "SELECT default_char_signedness FROM pg_control_init()"));
        await cluster.SqlAsync("postgres", "ALTER DATABASE closed ALLOW_CONNECTIONS true");
        Assert.Equal("42", await cluster.SqlAsync("closed", "TABLE inside"));

        // No file of the old version is left in it.
        await cluster.SqlAsync("postgres", "DROP DATABASE closed", "DROP TABLE placed", "DROP TABLESPACE place");
    }

    /// <summary>Once pg_upgrade has started a server: checks that the tables are holes that nobody may open, and gives its log.</summary>
    private static string? Look(string dir, string[] tables)
    {
        try
        {
            var logs = Directory.EnumerateFiles(dir, "pg_upgrade_server.log", new EnumerationOptions { RecurseSubdirectories = true });
            if (logs.FirstOrDefault() is not { } path
                || File.ReadAllText(path) is var log && !log.Contains("ready", StringComparison.Ordinal))
            {
                return null;
            }

            string old = path[..path.LastIndexOf("/new/", StringComparison.Ordinal)] + "/old";
            Assert.All(tables.Select(table => new FileInfo(Path.Combine(old, table))), file =>
            {
                Assert.True(file.Length > 0);
                Assert.Equal(UnixFileMode.None, file.UnixFileMode);
            });
            return log;
        }
        catch (IOException)
        {
            return null; // files come and go
        }
    }
}
