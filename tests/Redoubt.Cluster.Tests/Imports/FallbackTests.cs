using Npgsql;
using Redoubt.Control.Imports;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>What the old server has after a cancel of the reverse replication.</summary>
public sealed class FallbackTests
{
    private const string Insert = "INSERT INTO ledger (token) VALUES (gen_random_uuid())";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cancel_waits_for_an_old_server_that_is_behind_and_warns_if_it_stays_so(bool catchesUp)
    {
        await using var import = await StartAsync();
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await using var blocker = await BeginAsync(import.Other, "LOCK ledger");
        await import.Cluster.ExecuteAsync(Insert);

        import.Ask(ImportGoal.Cancel);
        if (catchesUp)
        {
            await import.UntilAsync("the wait", r => r.Message?.Contains("the last commits", StringComparison.Ordinal) == true);
            await blocker.CloseAsync();
        }

        var report = await import.UntilAsync("the end", r => r.Phase == ImportPhases.Complete);
        await blocker.CloseAsync();
        Assert.Equal(!catchesUp, Warns(report, "may lack commits from before the cancel, because it did not catch up within 15 s"));
        Assert.Equal(catchesUp ? 2 : 1, await import.Other.QueryAsync<long>("SELECT count(*) FROM ledger"));
        Assert.True(await import.Other.QueryAsync<bool>("SELECT max(id) <= (SELECT last_value FROM ledger_id_seq) FROM ledger"));
        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
    }

    [Fact]
    public async Task A_cancel_warns_of_a_lost_slot_and_goes_on_from_a_record_that_commits_late()
    {
        await using var import = await StartAsync();
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.AssertEqualAsync();
        await Wait.UntilAsync("the last record", () => IsRecordedAsync(import, "\"verification\":"));

        // The worker is back sooner than the 100 ms in which pg_terminate_backend looks for its end.
        const string Drop = """
            DO $$ BEGIN
              PERFORM pg_terminate_backend(active_pid) FROM pg_replication_slots;
              FOR i IN 1..1000 LOOP
                EXIT WHEN NOT EXISTS (SELECT FROM pg_replication_slots WHERE active);
                PERFORM pg_sleep(0.001);
              END LOOP;
              PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots;
            END $$
            """;
        await Wait.UntilAsync("the slot's end", async () => await Record.ExceptionAsync(() => import.Cluster.ExecuteAsync(Drop)) is null);

        // What a save leaves whose commit waits for storage.
        await using var late = await BeginAsync(import.Cluster, """
            DO $$ BEGIN EXECUTE format('COMMENT ON TABLESPACE pg_global IS %L', (
              SELECT regexp_replace(shobj_description(oid, 'pg_tablespace'), '"warnings":[[][^]]*]', '"warnings":["Recorded late."]')
              FROM pg_tablespace WHERE spcname = 'pg_global')); END $$
            """);
        import.Ask(ImportGoal.Cancel);
        await Wait.UntilAsync("the runner to wait", () => import.Cluster.QueryAsync<bool>(
            "SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = 'template1' AND (wait_event_type = 'Lock' OR query ~ 'pg_locks')"));
        await ExecuteAsync(late, "COMMIT");

        var report = await import.UntilAsync("the end", r => r.Phase == ImportPhases.Complete);
        Assert.Contains("Recorded late.", report.Warnings!);
        Assert.True(Warns(report, "because its replication has failed"));
    }

    [Theory]
    [InlineData(ImportGoal.Cutover, "Switched", true)]
    [InlineData(ImportGoal.Cutover, "Released", true)]
    [InlineData(ImportGoal.Rollback, "Locked", false)]
    public async Task A_cancel_during_a_switch_warns_unless_the_old_server_can_catch_up(ImportGoal goal, string stage, bool warns)
    {
        await using var import = await StartAsync();
        if (goal == ImportGoal.Rollback)
        {
            await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        }

        import.IsKilled = () =>
        {
            if (!Task.Run(() => IsRecordedAsync(import, $"\"stage\":\"{stage}\"")).GetAwaiter().GetResult())
            {
                return false;
            }

            import.IsKilled = null;
            import.Ask(ImportGoal.Cancel);
            return true;
        };
        import.Ask(goal);

        var report = await import.UntilAsync("the end", r => r.Phase == ImportPhases.Complete);
        Assert.Equal(warns, Warns(report, "may lack commits"));
        await import.Cluster.ExecuteAsync(Insert);
        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
    }

    private static bool Warns(ImportReport report, string words) => report.Warnings!.Any(w => w.Contains(words, StringComparison.Ordinal));

    private static Task<bool> IsRecordedAsync(StockImport import, string json) => import.Cluster.QueryAsync<bool>(
        $"SELECT count(*) > 0 FROM pg_shdescription WHERE strpos(description, '{json}') > 0", "template1");

    private static async Task<StockImport> StartAsync()
    {
        var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync($"{MovingWriter.Table}; {Insert}");
        import.Change(order => order with { Reverse = true });
        return import;
    }

    private static async Task<NpgsqlConnection> BeginAsync(SourceServer server, string sql)
    {
        var session = await server.OpenAsync();
        await ExecuteAsync(session, $"BEGIN READ WRITE; {sql}");
        return session;
    }

    private static async Task ExecuteAsync(NpgsqlConnection session, string sql)
    {
        await using var command = new NpgsqlCommand(sql, session);
        await command.ExecuteNonQueryAsync();
    }
}
