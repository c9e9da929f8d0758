using Npgsql;
using Npgsql.Replication;
using Redoubt.Control.Imports;
using Redoubt.Local.Toolchain;
using Redoubt.Migration.Fencing;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>After a cutover the old server commits nothing for any client, until the user lifts the fence as the status says.</summary>
public sealed class FenceTests
{
    private const string Schema = $"""
        CREATE ROLE web LOGIN PASSWORD $${Password}$$ ROLE {Admin}; CREATE ROLE guest;
        GRANT CONNECT ON DATABASE postgres TO web WITH GRANT OPTION;
        SET ROLE web; GRANT CONNECT ON DATABASE postgres TO guest;
        SET ROLE {Admin}; CREATE TABLE t (id serial PRIMARY KEY); GRANT ALL ON t, t_id_seq TO web; GRANT CREATE ON SCHEMA public TO web
        """;

    private const string State = """
        SELECT concat_ws(' ', ARRAY(SELECT unnest(datacl)::text ORDER BY 1), to_regnamespace('redoubt_import'),
          ARRAY(SELECT unnest(setconfig) FROM pg_db_role_setting ORDER BY 1), (SELECT count(*) FROM pg_trigger),
          (SELECT count(*) FROM pg_subscription))
        FROM pg_database WHERE datname = 'postgres'
        """;

    private static readonly string[] Writes =
    [
        "INSERT INTO t DEFAULT VALUES", "TRUNCATE t", "CREATE TABLE late (); DROP TABLE late", "SELECT nextval('t_id_seq')",
        "SELECT lo_from_bytea(0, 'a')",
    ];

    [Theory]
    [InlineData(14, "postgres", ImportDirection.Import, false)]
    [InlineData(17, Admin, ImportDirection.Import, false)]
    [InlineData(17, Admin, ImportDirection.Import, true)]
    [InlineData(17, "postgres", ImportDirection.Export, true)]
    public async Task No_role_writes_until_the_printed_statements_put_everything_back(
        int major, string user, ImportDirection direction, bool reverse)
    {
        await using var import = await StockImport.StartAsync(major, user);
        var (old, @new) = direction == ImportDirection.Export ? (import.Cluster, import.Other) : (import.Other, import.Cluster);
        await old.ExecuteAsync($"ALTER SCHEMA public OWNER TO {Admin}; {Schema}");
        string before = await old.QueryAsync<string>(State);
        await using var earlier = new NpgsqlConnection(old.ConnectionString("web"));
        await earlier.OpenAsync(TestContext.Current.CancellationToken);
        import.Change(order => order with { Id = "moved", Direction = direction, Reverse = reverse });
        if (direction == ImportDirection.Export)
        {
            var membership = Assert.Single(await import.ObstaclesAsync());
            import.Skip(membership.Skip);
            await import.FollowAsync();
            await @new.ExecuteAsync($"BEGIN READ WRITE; {membership.Fix.Split("after the start: ")[1].Split(" To ")[0]} COMMIT");
        }

        var report = await import.ReachAsync(ImportGoal.Cutover, reverse ? ImportPhases.Reversing : ImportPhases.Complete);

        await using var late = new NpgsqlCommand("BEGIN READ WRITE; SELECT lo_create(0); COMMIT", earlier);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => late.ExecuteNonQueryAsync(TestContext.Current.CancellationToken));
        await old.RestartAsync();
        await AssertFencedAsync(old);
        await @new.ExecuteAsync(Writes[0]);
        if (reverse)
        {
            await Wait.UntilAsync("the way back", () => old.QueryAsync<bool>("SELECT is_called AND EXISTS (TABLE t) FROM t_id_seq"));
            await @new.Postgres.StopAsync(fast: true, default);
        }

        await LiftAsync(old, user, report);
        Assert.Equal(before, await old.QueryAsync<string>(State));
        await WriteAsync(old, "web", string.Join("; ", Writes));
    }

    [Fact]
    public async Task A_rollback_moves_the_fence_and_a_fenced_database_does_not_move_again()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync(Schema);
        string before = await import.Other.QueryAsync<string>(State);
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.AssertEqualAsync();
        await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);

        await AssertFencedAsync(import.Cluster);
        Assert.Equal(before, await import.Other.QueryAsync<string>(State));
        await WriteAsync(import.Other, "web", string.Join("; ", Writes));
        import.Change(order => order with { Id = "out", Direction = ImportDirection.Export, VerifyRequest = null });
        Assert.Contains(await import.ObstaclesAsync(), obstacle => obstacle.Problem.Contains("has fenced it", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_fence_holds_while_rights_are_carried_back()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync(Schema);
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await using (var reader = await import.Other.OpenAsync())
        {
            await using var read = new NpgsqlCommand("BEGIN; TABLE t", reader);
            await read.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            await import.Cluster.ExecuteAsync("ALTER TABLE t OWNER TO web");
            await Wait.UntilAsync("the change of the owner to wait", () => import.Other.QueryAsync<bool>(
                "SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND mode = 'AccessExclusiveLock')"));
            var refused = await Assert.ThrowsAsync<PostgresException>(
                () => WriteAsync(import.Other, "web", Writes[^1], $";Options={LoginFence.Pass}"));
            Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, refused.SqlState);
        }

        await Wait.UntilAsync(
            "the new owner", () => import.Other.QueryAsync<bool>("SELECT tableowner = 'web' FROM pg_tables WHERE tablename = 't'"));
        await AssertFencedAsync(import.Other);
    }

    [Fact]
    public async Task A_fence_that_somebody_would_pass_refuses_the_cutover()
    {
        await using var import = await StockImport.StartAsync(17, Admin);
        await import.Other.ExecuteAsync(
            $"{Schema}; RESET ROLE; CREATE ROLE root SUPERUSER; ALTER ROLE root SET local_preload_libraries FROM CURRENT");
        string refusal = await import.RefusalAsync();
        Assert.StartsWith("Role root would pass the fence", refusal, StringComparison.Ordinal);
        await import.Other.ExecuteAsync(refusal.Split("run ")[1].Split(',')[0]);

        string uri = import.Uri;
        import.Uri = $"{uri}?options={Uri.EscapeDataString(LoginFence.Pass)}";
        Assert.Contains("still admits a login", await import.RefusalAsync(), StringComparison.Ordinal);
        await WriteAsync(import.Other, "web", Writes[0]);

        import.Uri = uri;
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await AssertFencedAsync(import.Other);
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData(Admin)]
    public async Task A_cutover_ends_a_session_that_holds_a_slot_and_an_idle_replication_connection(string user)
    {
        const string Sessions = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'web'";
        await using var import = await StockImport.StartAsync(17, user);
        await import.Other.ExecuteAsync($"{Schema}; RESET ROLE; ALTER ROLE web REPLICATION");
        await using var poller = new NpgsqlConnection(import.Other.ConnectionString("web"));
        await poller.OpenAsync(TestContext.Current.CancellationToken);
        await using var slot = new NpgsqlCommand("SELECT FROM pg_create_logical_replication_slot('polled', 'pgoutput', true)", poller);
        await slot.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var idle = new LogicalReplicationConnection(import.Other.ConnectionString("web"));
        await idle.Open(TestContext.Current.CancellationToken);
        Assert.Equal(2, await import.Other.QueryAsync<long>(Sessions));

        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal(0, await import.Other.QueryAsync<long>(Sessions));
    }

    /// <summary>Runs psql as the warning says.</summary>
    private static async Task LiftAsync(SourceServer old, string user, ImportReport report)
    {
        string[] advice = Assert.Single(report.Warnings!, w => w.Contains("stays locked", StringComparison.Ordinal))
            .Split("PGOPTIONS=\"")[1].Split("\": ", 2);
        var psql = await Tool.RunAsync(
            Path.Combine(old.Postgres.BinFolder, "psql"), ["-Xc", advice[1], old.Uri(user)],
            environment: new Dictionary<string, string> { ["PGOPTIONS"] = advice[0] });
        Assert.True(psql.ExitCode == 0, psql.Error);
    }

    private static async Task AssertFencedAsync(SourceServer old)
    {
        const string Override = ";Options=-c default_transaction_read_only=off";
        foreach (string write in Writes)
        {
            await Assert.ThrowsAsync<PostgresException>(() => WriteAsync(old, "web", write, $"{Override} {LoginFence.Pass}"));
            await Assert.ThrowsAsync<PostgresException>(() => WriteAsync(old, Admin, write, Override));
            var refused = await Assert.ThrowsAsync<PostgresException>(
                () => WriteAsync(old, "postgres", write, $"{Override} -c session_replication_role=replica"));
            Assert.Contains("database_has_moved", refused.MessageText, StringComparison.Ordinal);
        }
    }

    private static async Task WriteAsync(SourceServer server, string user, string sql, string options = "")
    {
        await using var client = new NpgsqlConnection(server.ConnectionString(user) + options);
        await client.OpenAsync();
        await using var command = new NpgsqlCommand($"BEGIN READ WRITE; {sql}; COMMIT", client);
        await command.ExecuteNonQueryAsync();
    }
}
