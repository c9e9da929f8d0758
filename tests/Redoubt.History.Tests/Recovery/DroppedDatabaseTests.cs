using Redoubt.History.Recovery;
using Redoubt.History.Recovery.Scopes;
using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Recovery;

/// <summary><c>recover database</c>. A database under another name stands for the past one, because a copy lacks the settings.</summary>
[Full]
public sealed class DroppedDatabaseTests(StockServers servers)
{
    private const string Temporary = "SELECT datname::text FROM pg_database WHERE datname ~ '^redoubt_recovering'";

    [Theory]
    [InlineData(17, "ENCODING 'LATIN1' LOCALE 'C'", "")]
    [InlineData(17, "ENCODING 'SQL_ASCII' LOCALE 'C'", "DROP SCHEMA public CASCADE")]
    [InlineData(18, "ENCODING 'UTF8' LOCALE_PROVIDER builtin BUILTIN_LOCALE 'C.UTF-8'", "ALTER SCHEMA public OWNER TO CURRENT_USER")]
    public async Task Database_comes_back_as_pg_dump_showed_it(int major, string options, string more)
    {
        string role = Mistake.Role();
        var past = await servers.CreateAsync(Application.Script(role), major, $"{options} CONNECTION LIMIT 9");
        var live = past with { Name = $"{past.Name}_back" };
        await past.RunAsync($"""
            ALTER DATABASE {past.Name} OWNER TO {role}; REVOKE CONNECT ON DATABASE {past.Name} FROM PUBLIC;
            COMMENT ON DATABASE {past.Name} IS 'd'; ALTER DATABASE {past.Name} SET search_path = "A b", public;
            ALTER ROLE {role} IN DATABASE {past.Name} SET work_mem = '5MB'; CREATE PUBLICATION feed FOR TABLE t;
            SELECT lo_from_bytea(5001, 'large'); GRANT SELECT ON LARGE OBJECT 5001 TO {role};
            REVOKE ALL ON FUNCTION pg_sleep FROM PUBLIC; ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC; {more}
            """);
        string dump = await Mistake.DumpAsync(past, "--create");

        var report = await RecoverAsync(past, live.Name);

        Assert.Empty(report.LeftOut);
        Mistake.AssertSame(dump.Replace(past.Name, live.Name, StringComparison.Ordinal), await Mistake.DumpAsync(live, "--create"));
        await new Mistake(past, live).DisposeAsync();
    }

    [Fact]
    public async Task Present_database_is_kept_and_a_failure_leaves_no_temporary_one()
    {
        await using var mistake = await Mistake.MakeAsync(servers, "CREATE TABLE t AS SELECT 1 n", "UPDATE t SET n = 2");
        var (past, live) = (mistake.Before, mistake.Live);
        await live.RunAsync("CREATE DATABASE redoubt_recovering_7 CONNECTION LIMIT 0");

        Assert.Contains("exists; add --as", await RefusalAsync(past, live.Name), StringComparison.Ordinal);
        var report = await RecoverAsync(past, $"{live.Name} --replace");
        await past.RunAsync("CREATE EXTENSION citext; ALTER EXTENSION citext ADD TABLE t");
        Assert.Contains("its table public.t", await RefusalAsync(past, $"{live.Name} --replace"), StringComparison.Ordinal);

        var kept = live with { Name = report.Notes[0].Split(' ', ';')[6] };
        Assert.Equal(["2"], await kept.TextsAsync("SELECT n::text FROM t"));
        Assert.Equal("1", await mistake.ReadAsync("TABLE t"));
        Assert.Empty(await live.TextsAsync(Temporary));
        await StockServers.DropAsync(kept);
    }

    [Fact]
    public async Task A_copy_admits_only_superusers_until_the_printed_statements_are_run()
    {
        await using var mistake = await Mistake.MakeAsync(servers, "CREATE TABLE t (); GRANT SELECT ON t TO PUBLIC", "DELETE FROM t");
        var copy = mistake.Live with { Name = $"{mistake.Live.Name}_copy" };
        string admits = $"SELECT has_database_privilege('public', '{copy.Name}', 'CONNECT')";

        var report = await RecoverAsync(mistake.Before, $"{mistake.Live.Name} --as {copy.Name}");

        Assert.Equal("false", await mistake.ReadAsync(admits));
        await mistake.Live.RunAsync(Assert.Single(report.LeftOut).Sql!);
        Assert.Equal("true", await mistake.ReadAsync(admits));
        await StockServers.DropAsync(copy);
    }

    private static Task<RecoveryReport> RecoverAsync(Database past, string arguments) => DatabaseRecovery.RunAsync(
        past, past with { Name = "postgres" }, Mistake.Parse($"database {arguments}"), new Mistake(past, past), default);

    private static async Task<string> RefusalAsync(Database past, string arguments) =>
        (await Assert.ThrowsAsync<HistoryException>(() => RecoverAsync(past, arguments))).Message;
}
