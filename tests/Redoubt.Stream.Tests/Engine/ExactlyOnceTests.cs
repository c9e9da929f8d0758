using Redoubt.Control.Streams;
using Redoubt.Streaming.Tests.Sinks;
using Fault = (Redoubt.Streaming.Tests.Sinks.ModelStep Step, Redoubt.Streaming.Tests.Sinks.ModelFault How);

namespace Redoubt.Streaming.Tests.Engine;

[Full]
[Collection(nameof(EngineCluster))]
public sealed class ExactlyOnceTests(EngineCluster cluster)
{
    /// <summary>The test and a commit's hook may write at once, and lock the same rows in different orders.</summary>
    private const string TakeTurn = "SELECT pg_advisory_xact_lock(1)";

    [Fact]
    public Task Each_change_arrives_once_when_the_outcome_of_commits_is_unknown() =>
        FailInEveryPhaseAsync("few", [(ModelStep.Commit, ModelFault.After)]);

    [Fact]
    [Soak]
    public Task Each_change_arrives_once_when_any_step_of_a_commit_fails() => FailInEveryPhaseAsync(
        "many",
        [
            .. from step in new[] { ModelStep.Begin, ModelStep.Produce, ModelStep.Flush, ModelStep.Commit }
               from how in new[] { ModelFault.Before, ModelFault.After }
               select (step, how),
        ]);

    [Fact]
    public async Task A_split_transaction_goes_on_where_it_was_with_another_list_of_tables_and_fences_its_first_process()
    {
        await using var stream = await cluster.StreamAsync("postgres", "kept", "removed");
        await stream.ExecuteAsync(TestStream.Table("kept", 1) + TestStream.Table("removed", 1) + TestStream.Table("added", 1));
        TaskCompletionSource isStuck = new(), mayGoOn = new();
        var first = stream.Definition;
        int opened = 0;
        await using var zombie = stream.Start(() => ++opened > 1 && isStuck.Task.IsCompleted
            ? throw new StreamException(StreamReasons.DestinationUnavailable, "The zombie stays away.")
            : new HookedSink(stream.Kafka.Sink(first), commit =>
                commit is { Splits: true, EarlierBatches: >= 4 } && isStuck.TrySetResult() ? mayGoOn.Task : Task.CompletedTask));
        await stream.CatchUpAsync(zombie, "kept", "removed");
        await stream.ExecuteAsync("""
            DO $$ BEGIN FOR i IN 2..60 LOOP
                INSERT INTO removed VALUES (i); INSERT INTO added VALUES (i); INSERT INTO kept VALUES (i);
                UPDATE kept SET v = v + 1 WHERE id = 1;
            END LOOP; END $$
            """);
        await zombie.UntilAsync("a split", _ => isStuck.Task.IsCompleted);
        Assert.InRange(stream.Operations("kept").Length, 2, 100);
        Assert.True((await zombie.UntilAsync("a lag", report => report.LagBytes > 0)).LagSeconds > 0);
        string removed = stream.Operations("removed");

        stream.Definition = first with { Tables = ["kept", "added"] };
        await using var engine = stream.Start();
        await stream.CatchUpAsync(engine, "kept", "added");
        mayGoOn.SetResult();
        await zombie.UntilAsync("the fence", report => report.State == StreamStates.Waiting);
        await stream.ExecuteAsync("UPDATE added SET v = v + 1; UPDATE removed SET v = v + 1");
        await stream.VerifyAsync(engine, "kept", "added");
        Assert.Equal(removed, stream.Operations("removed"));
        Assert.Equal(0, await stream.Cluster.QueryAsync<long>("SELECT count(*) FROM pg_publication_tables WHERE tablename = 'removed'"));
    }

    [Fact]
    [Soak]
    public async Task A_snapshot_whose_pin_is_lost_begins_again_with_a_truncate_event()
    {
        await using var stream = await cluster.StreamAsync("postgres", "unpinned");
        await stream.ExecuteAsync(TestStream.Table("unpinned", 100));
        var isStuck = new TaskCompletionSource();
        await using (var first = stream.Start(commit => commit.EarlierBatches == 4 && isStuck.TrySetResult() ? Never : Task.CompletedTask))
        {
            await first.UntilAsync("some batches", _ => isStuck.Task.IsCompleted);
            Assert.Equal(StreamStates.Snapshotting, first.Report.State);
            Assert.InRange((await first.MetricsAsync())["redoubt_stream_snapshot_remaining_ratio"], 0.01, 0.99);
        }

        Assert.Null((await stream.Reader.AskAsync(ReaderVerbs.Unpin, stream.Definition.Slot)).Error);
        await stream.ExecuteAsync("DELETE FROM unpinned WHERE id = 1");
        await using var engine = stream.Start();
        await stream.VerifyAsync(engine, "unpinned");
        Assert.Matches("^r+dtr{99}$", stream.Operations("unpinned"));
    }

    private static Task Never => new TaskCompletionSource().Task;

    /// <summary>
    /// Each fault hits a snapshot's batch and a split transaction, after a batch that is committed, while the table changes.
    /// </summary>
    private async Task FailInEveryPhaseAsync(string table, Fault[] faults)
    {
        await using var stream = await cluster.StreamAsync("postgres", table);
        await stream.ExecuteAsync(TestStream.Table(table, 250 * faults.Length));
        Queue<Fault> setup = new(faults), plans = new(faults), snapshot = new(faults), split = new(faults), whole = new(faults.TakeLast(1));
        Fault? armed = null;
        int rounds = 0;
        stream.Kafka.Fault = step =>
        {
            var how = armed?.Step == step ? armed.Value.How : ModelFault.None;
            armed = how == ModelFault.None ? armed : null;
            return how;
        };
        await using var engine = stream.Start(async commit =>
        {
            var phase = commit switch
            {
                { State.Count: 0 } => null,
                { Events: 0, HasTables: true } => plans,
                { Events: 0 } => setup,
                { EarlierBatches: 0 } => null,
                { HasTables: true } => snapshot,
                _ => commit.Splits ? split : whole,
            };
            if (armed is null && phase is { Count: > 0 })
            {
                armed = phase.Dequeue();
                int id = ++rounds;
                await stream.ExecuteAsync($"""
                    {TakeTurn};
                    UPDATE {table} SET v = v + 1 WHERE id % 100 = 99; DELETE FROM {table} WHERE id = {id};
                    INSERT INTO {table} VALUES (-{id})
                    """);
            }
        });
        await stream.CatchUpAsync(engine, table);

        // One WAL record of COPY has many rows, and a subtransaction's changes are merged in.
        await stream.ExecuteAsync($"""
            BEGIN;
            {TakeTurn};
            COPY {table} (id) FROM PROGRAM 'seq 100001 100100';
            SAVEPOINT undone; DELETE FROM {table}; ROLLBACK TO undone;
            SAVEPOINT done; UPDATE {table} SET v = v + 1; RELEASE done;
            UPDATE {table} SET id = id + 1000000 WHERE id > 100050;
            COMMIT
            """);
        await engine.UntilAsync("all faults", _ => split.Count + whole.Count == 0 && armed is null);
        await stream.VerifyAsync(engine, table);
        Assert.Empty(snapshot);
        Assert.True(plans.Count < faults.Length && setup.Count < faults.Length);
        Assert.DoesNotContain("t", stream.Operations(table), StringComparison.Ordinal);
    }
}
