using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Cutover, rollback and cancel of a logical import, between stock servers.</summary>
public sealed class CutoverTests
{
    private const string Insert = "INSERT INTO ledger (token) VALUES (gen_random_uuid())";

    [Theory]
    [InlineData(15, "postgres")]
    [InlineData(17, Admin)]
    public async Task An_application_moves_over_and_back_and_loses_no_commit(int major, string user)
    {
        const string Database = Everything.Database;
        await using var import = await StockImport.StartAsync(major, user);
        await Everything.CreateAsync(import.Other);
        await import.Other.ExecuteAsync(MovingWriter.Table, Database, Admin);
        var before = await Everything.DumpAsync(import.Cluster.Postgres.BinFolder, import.Other.Uri(database: Database));
        await using var writer = Writer(import, user, Database, Everything.Write);
        await import.FollowAsync();
        import.Change(order => order with { Reverse = true });
        Assert.NotNull((await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing)).PauseMs);
        await writer.AdvancesAsync();
        await import.AssertEqualAsync();
        await Assert.ThrowsAsync<PostgresException>(() => import.Other.ExecuteAsync(Insert, Database));
        var shutOut = await Assert.ThrowsAsync<PostgresException>(
            () => import.Other.ExecuteAsync("BEGIN READ WRITE; UPDATE customers SET mood = NULL; COMMIT", Database, "reader"));
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, shutOut.SqlState);

        await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
        await writer.AdvancesAsync();
        await writer.AssertAllInAsync(import.Other.ConnectionString(database: Database));
        await StockImport.AssertCleanAsync(import.Other, Database);
        await StockImport.AssertCleanAsync(import.Cluster, Database);
        var after = await Everything.DumpAsync(import.Cluster.Postgres.BinFolder, import.Other.Uri(database: Database));
        Assert.Equal(before.Where(IsDefinition), after.Where(IsDefinition));

        static bool IsDefinition(string line) => line.Split(' ')[0] is "CREATE" or "ALTER" or "GRANT" or "REVOKE" || line.StartsWith(' ');
    }

    [Fact]
    public async Task A_runner_that_is_killed_before_each_of_its_records_still_arrives()
    {
        await using var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync($"{MovingWriter.Table}; CREATE INDEX ON ledger (token)");
        await using var writer = Writer(import, "postgres");

        // Each runner gets one record further than the one before, until the state has changed.
        var (calls, allowed, kills, state) = (0, 1, 0, "");
        import.IsKilled = () =>
        {
            if (++calls <= allowed)
            {
                return false;
            }

            string now = Task.Run(() => StageAsync(import)).GetAwaiter().GetResult();
            (calls, allowed, kills, state) = (0, now == state ? allowed + 1 : 1, kills + 1, now);
            return true;
        };
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        import.IsKilled = null;

        Assert.InRange(kills, 15, 200);
        await writer.AdvancesAsync();
        await writer.AssertAllInAsync(import.Cluster.ConnectionString());
        await import.AssertEqualAsync();
        Assert.Equal(2, await import.Cluster.QueryAsync<long>("SELECT count(*) FROM pg_indexes WHERE tablename = 'ledger'"));
        var ended = await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Complete);
        Assert.Contains(ended.Warnings!, warning => warning.Contains("stays locked", StringComparison.Ordinal));
        Assert.DoesNotContain(ended.Warnings!, warning => warning.Contains("may lack", StringComparison.Ordinal));
        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
        await writer.AssertAllInAsync(import.Other.ConnectionString());
    }

    [Fact]
    public async Task Each_reason_to_refuse_leaves_the_source_open_and_the_cutover_can_be_repeated()
    {
        await using var import = await LedgerAsync(17, Admin);
        var (source, target) = (import.Other, import.Cluster);
        await import.FollowAsync();

        await source.ExecuteAsync("CREATE INDEX late ON ledger (token)");
        await import.UntilAsync(
            "a warning", r => r.Warnings!.Any(w => w.Contains("table public.ledger was changed", StringComparison.Ordinal)));
        await RefusedAsync("schema has changed");
        await source.ExecuteAsync("DROP INDEX late");

        await source.ExecuteAsync($"BEGIN; {Insert}; PREPARE TRANSACTION 'undecided'");
        await RefusedAsync("prepared transaction 'undecided'");
        await source.ExecuteAsync("COMMIT PREPARED 'undecided'");

        await using (await source.OpenAsync())
        {
            await RefusedAsync("may not end the session of role postgres");
        }

        // The worker skips the update without an error.
        await target.ExecuteAsync("BEGIN READ WRITE; DELETE FROM ledger WHERE id = 1; COMMIT");
        await source.ExecuteAsync("UPDATE ledger SET token = '00000000-0000-0000-0000-000000000000' WHERE id = 1");
        await RefusedAsync("row (id)=(1) is missing");
        await target.ExecuteAsync("BEGIN READ WRITE; INSERT INTO ledger VALUES (1, '00000000-0000-0000-0000-000000000000'); COMMIT");

        await source.ExecuteAsync("CREATE DATABASE newer");
        await source.ExecuteAsync("CREATE TABLE t ()", "newer");
        await RefusedAsync("To go on: --skip 'database newer'");
        import.Skip("database newer");
        var complete = await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Contains(complete.Warnings!, warning => warning.Contains("\"newer\" was created", StringComparison.Ordinal));
        Assert.Equal(7, await target.QueryAsync<long>("SELECT count(*) FROM ledger"));

        async Task RefusedAsync(string words)
        {
            Assert.Contains(words, await import.RefusalAsync(), StringComparison.Ordinal);
            await source.ExecuteAsync(Insert, user: Admin);
        }
    }

    [Fact]
    public async Task A_superuser_who_overrides_the_read_only_default_loses_no_commit()
    {
        await using var import = await LedgerAsync(17, "postgres");
        await import.FollowAsync();
        string determined = import.Other.ConnectionString() + ";Options=-c default_transaction_read_only=off";
        await using (var writer = new MovingWriter([() => determined, () => import.Cluster.ConnectionString()]))
        {
            await writer.AdvancesAsync();
            var report = await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
            Assert.Contains("stays locked", Assert.Single(report.Warnings!), StringComparison.Ordinal);
            await writer.AdvancesAsync();
            await writer.AssertAllInAsync(import.Cluster.ConnectionString());
        }

        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
        var late = await Assert.ThrowsAsync<PostgresException>(() => import.Other.ExecuteAsync($"BEGIN READ WRITE; {Insert}; COMMIT"));
        Assert.Equal("cannot execute INSERT in database \"postgres\", which has moved", late.MessageText);
    }

    [Fact]
    public async Task A_commit_in_the_pause_by_a_session_that_passes_the_fence_refuses_the_cutover()
    {
        await using var import = await LedgerAsync(17, "postgres");
        await import.Other.ExecuteAsync("""
            CREATE FUNCTION waits() RETURNS bool LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN true; END';
            CREATE UNLOGGED TABLE last (n int CHECK (waits())); INSERT INTO last VALUES (1)
            """);
        await import.FollowAsync();

        // The pause copies the unlogged table, and so waits for this session, which the cutover takes for its own.
        await using var gate = await import.Cluster.OpenAsync();
        await gate.ExecuteAsync("SET application_name = redoubt_import; SELECT pg_advisory_lock(1)", default);
        var refusal = import.RefusalAsync();
        await Wait.UntilAsync(
            "the pause", () => gate.ScalarAsync<bool>("SELECT true FROM pg_locks WHERE locktype = 'advisory' AND NOT granted", default));
        await import.Other.ExecuteAsync($"BEGIN READ WRITE; {Insert}; COMMIT");
        await gate.CloseAsync();

        Assert.Contains("goes on writing", await refusal, StringComparison.Ordinal);
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal(2, await import.Cluster.QueryAsync<long>("SELECT count(*) FROM ledger"));
    }

    [Theory]
    [InlineData("INSERT INTO cache VALUES (1)")]
    [InlineData("SELECT lo_create(0)")]
    public async Task A_late_write_that_no_slot_shows_is_reported(string write)
    {
        await using var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync("CREATE UNLOGGED TABLE cache (n int)");
        await import.FollowAsync();
        import.IsKilled = () => Task.Run(async () =>
        {
            if ((await StageAsync(import)).Contains("Switched", StringComparison.Ordinal))
            {
                import.IsKilled = null;
                await import.Other.ExecuteAsync($"BEGIN READ WRITE; {write}; COMMIT; SELECT pg_stat_force_next_flush()");
            }

            return false;
        }).GetAwaiter().GetResult();

        var report = await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Contains(report.Warnings!, warning => warning.Contains("after the cutover", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_wait_and_a_lost_slot_are_named_and_a_cancel_allows_a_new_start()
    {
        await using var import = await LedgerAsync(15, Admin);
        await import.Other.ExecuteAsync($"CREATE ROLE clerk; BEGIN; {Insert}; PREPARE TRANSACTION 'old'");
        import.Ask(ImportGoal.Follow);
        await import.UntilAsync("the cause", r => r.Message?.Contains("prepared transaction 'old'", StringComparison.Ordinal) == true);
        Assert.Contains("not all copied", (await import.VerifyAsync()).Problem, StringComparison.Ordinal);

        // What a kill during DROP DATABASE leaves.
        await import.Cluster.ExecuteAsync("UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'postgres'", "template1");
        await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Cancelled);
        await StockImport.AssertCleanAsync(import.Other);

        await import.Other.ExecuteAsync("COMMIT PREPARED 'old'");
        import.Change(order => order with { Id = "second", VerifyRequest = null });
        string slot = (await import.FollowAsync()).Leftovers![0].Split('\'')[1];
        await import.Cluster.ExecuteAsync($"BEGIN READ WRITE; ALTER SUBSCRIPTION {slot} DISABLE; COMMIT");
        await import.UntilAsync("the stall", r => r.Problem?.Contains("does not apply", StringComparison.Ordinal) == true);
        await import.Other.ExecuteAsync($"SELECT pg_drop_replication_slot('{slot}'); {Insert}");
        await import.Cluster.ExecuteAsync($"BEGIN READ WRITE; ALTER SUBSCRIPTION {slot} ENABLE; COMMIT");
        var failed = await import.UntilAsync("the failure", r => r.Phase == ImportPhases.Failed);
        Assert.Contains("lost the replication slot", failed.Problem, StringComparison.Ordinal);

        // Somebody else makes it again, and the worker goes on after a gap.
        await import.Other.ExecuteAsync($"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')");
        Assert.Contains("is missing on the target", await import.RefusalAsync(), StringComparison.Ordinal);

        await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Cancelled);
        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
        Assert.True(await import.Cluster.QueryAsync<bool>("SELECT to_regclass('ledger') IS NULL AND to_regrole('clerk') IS NULL"));
        await import.Cluster.ExecuteAsync("CREATE TABLE writable ()");
    }

    [Theory]
    [InlineData("Locked", ImportPhases.Cancelled)]
    [InlineData("Switched", ImportPhases.Complete)]
    public async Task A_cancel_frees_the_cluster_when_the_target_of_an_export_is_lost_during_the_cutover(string stage, string phase)
    {
        await using var export = await StockImport.StartAsync(15);
        await export.Cluster.ExecuteAsync($"{MovingWriter.Table}; {Insert}; REVOKE pg_create_subscription FROM {Admin}");
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export });
        await export.FollowAsync();

        // The runner dies once the lock is recorded, and the target with it.
        export.IsKilled = () => Task.Run(async () =>
        {
            if (!(await StageAsync(export)).Contains(stage, StringComparison.Ordinal))
            {
                return false;
            }

            export.IsKilled = null;
            await export.Other.Postgres.StopAsync(fast: true, default);
            return true;
        }).GetAwaiter().GetResult();
        export.Ask(ImportGoal.Cutover);
        await export.UntilAsync("the outage", r => r.Problem is not null && export.IsKilled is null);
        export.Ask(ImportGoal.Cancel);

        await Wait.UntilAsync(
            "the slot's end", () => export.Cluster.QueryAsync<bool>("SELECT count(*) = 0 FROM pg_replication_slots", "template1"));

        // Past the point of no return, the target may have taken writes.
        var refused = await Record.ExceptionAsync(() => export.Cluster.ExecuteAsync(Insert));
        Assert.Equal(stage == "Switched" ? PostgresErrorCodes.ReadOnlySqlTransaction : null, (refused as PostgresException)?.SqlState);
        await export.Other.RestartAsync();
        await export.ReachAsync(ImportGoal.Cancel, phase);
        await StockImport.AssertCleanAsync(export.Other);
    }

    [Fact]
    public async Task A_refused_start_changes_nothing_and_is_repeated_for_a_corrected_uri()
    {
        await using var import = await LedgerAsync(15, "postgres");
        import.Uri = import.Other.Uri(password: "wrong");
        import.Ask(ImportGoal.Check);
        var refused = await import.UntilAsync("the refusal", r => r.Phase == ImportPhases.Refused);
        Assert.Contains("refused the password", refused.Refusal, StringComparison.Ordinal);

        import.Uri = import.Other.Uri();
        Assert.Equal(["postgres"], (await import.UntilAsync("the check", r => r.Phase == ImportPhases.Checked)).Databases);
        await import.Other.ExecuteAsync("CREATE TABLE keyless (n int)");
        import.Ask(ImportGoal.Follow);
        Assert.Contains("keyless", (await import.UntilAsync("the refusal", r => r.Refusal is not null)).Refusal, StringComparison.Ordinal);
        await StockImport.AssertCleanAsync(import.Other);
    }

    private static async Task<StockImport> LedgerAsync(int major, string user)
    {
        var import = await StockImport.StartAsync(major, user);
        await import.Other.ExecuteAsync($"{MovingWriter.Table}; {Insert}", user: Admin);
        return import;
    }

    private static MovingWriter Writer(StockImport import, string user, string database = "postgres", string more = "") =>
        new([() => import.Other.ConnectionString(user, database), () => import.Cluster.ConnectionString(user, database)], more);

    private static Task<string> StageAsync(StockImport import) => import.Cluster.QueryAsync<string>(
        """
        SELECT coalesce(string_agg(m[1], ' '), '') FROM pg_tablespace,
          regexp_matches(shobj_description(oid, 'pg_tablespace'), '"(?:stage|copy|hasRoles)":([^,]*)', 'g') m WHERE spcname = 'pg_global'
        """,
        "template1");
}
