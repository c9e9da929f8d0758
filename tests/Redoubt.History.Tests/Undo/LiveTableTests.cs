using System.Diagnostics;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.History.Undo;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Undo;

/// <summary>What an undo costs a database that is in use.</summary>
[Full]
public sealed class LiveTableTests(StockServers servers)
{
    private const string Counter = "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, hits int); INSERT INTO t VALUES (1, 1, 0)";

    [Fact]
    public async Task Readers_go_on_and_a_waiting_writer_updates_the_restored_row()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Counter, "UPDATE t SET u = 2");
        Task? writer = null;
        async Task UnderLocksAsync(CancellationToken _)
        {
            writer = mistake.Live.RunAsync("UPDATE t SET hits = hits + 1 WHERE id = 1");
            await Wait.UntilAsync("the writer to wait", async () => (await mistake.Live.TextsAsync(
                "SELECT '' FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'")).Count > 0);
            Assert.Equal("t(1,2,0)", await mistake.RowsAsync());
        }

        await using var reversal = await Reversal.RunAsync(mistake.With() with { RefuseRepeat = UnderLocksAsync }, default);
        await writer!;
        Assert.Equal("t(1,1,1)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task An_open_writer_or_an_undo_that_won_the_race_ends_it_without_a_change()
    {
        await using var mistake = await Mistake.MakeAsync(servers, Counter, "DELETE FROM t");
        await using var writer = await mistake.Live.ConnectAsync();
        await writer.ExecuteAsync("BEGIN; INSERT INTO t VALUES (5)", default);
        var busy = await Assert.ThrowsAsync<HistoryException>(
            () => Reversal.RunAsync(mistake.With() with { LockWait = TimeSpan.FromMilliseconds(100) }, default));
        Assert.Contains("kept public.t locked", busy.Message, StringComparison.Ordinal);

        await writer.ExecuteAsync("ROLLBACK", default);
        await Assert.ThrowsAsync<HistoryException>(
            () => Reversal.RunAsync(mistake.With() with { RefuseRepeat = _ => throw new HistoryException("undone") }, default));
        Assert.Equal("", await mistake.RowsAsync());
    }

    [Fact]
    public async Task A_deadlock_costs_the_undo_an_attempt_and_the_application_nothing()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, $"{Counter}; CREATE TABLE a AS SELECT 1 v", "DELETE FROM t; DELETE FROM a");
        await using var writer = await mistake.Live.ConnectAsync();
        await writer.ExecuteAsync("BEGIN; INSERT INTO t VALUES (5)", default);
        var undo = mistake.UndoAsync();
        await Wait.UntilAsync("the undo to wait", async () => undo.IsCompleted || (await mistake.Live.TextsAsync(
            "SELECT '' FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'")).Count > 0);
        await writer.ExecuteAsync("INSERT INTO a VALUES (5); COMMIT", default);

        Assert.Equal(0, (await undo).Status);
        Assert.Equal("a(1) a(5) t(1,1,0) t(5,,)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task Ten_thousand_rows_are_undone_without_a_scan_of_any_table()
    {
        await using var mistake = await Mistake.MakeAsync(servers, """
            CREATE TABLE p AS SELECT generate_series(1, 100000) id, 0 v; CREATE TABLE c AS SELECT id % 3 + 1 p, id v FROM p;
            ALTER TABLE p ADD PRIMARY KEY (id); ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p; CREATE INDEX ON c (p); ANALYZE p, c
            """, """
            UPDATE p SET v = 1 WHERE id <= 2500; INSERT INTO p SELECT -generate_series(1, 2500);
            UPDATE c SET v = -v WHERE v <= 2500; DELETE FROM c WHERE v > 97500
            """, "SELECT pg_stat_reset()");

        var clock = Stopwatch.StartNew();
        await using var reversal = await Reversal.RunAsync(mistake.With(), default);
        TestContext.Current.TestOutputHelper?.WriteLine($"{reversal.RowCount} rows in {clock.ElapsedMilliseconds} ms");
        await reversal.Session.ExecuteAsync("SELECT pg_stat_force_next_flush()", default);
        Assert.InRange(await reversal.Session.ScalarAsync<long>(
            "SELECT (sum(seq_tup_read) + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE schemaname = 'public'))::int8 "
            + "FROM pg_stat_user_tables WHERE schemaname = 'public'", default), 5000, 50_000);
        await mistake.AssertRestoredAsync();
    }

    /// <summary>Transaction i + 1 undoes <c>undone[i]</c>. Those below <c>oldest</c> have left the history.</summary>
    [Theory]
    [InlineData("", 0, 0, false)]
    [InlineData("0", 0, 0, true)]
    [InlineData("01", 0, 0, false)]
    [InlineData("012", 0, 0, true)]
    [InlineData("010", 2, 0, true)]
    [InlineData("010", 1, 0, false)]
    [InlineData("0101", 3, 0, true)]
    [InlineData("0103", 2, 0, false)]
    [InlineData("0121", 2, 2, false)]
    public async Task The_latest_undo_decides_whether_a_transaction_is_undone(string undone, int asked, int oldest, bool isUndone)
    {
        Commit[] all =
        [
            new(0, default, 0, 0), .. undone.Select((xid, i) => new Commit((ulong)i + 1, default, 0, 8 * ((ulong)i + 1))
            {
                Marks = [(ulong)(xid - '0')],
            }),
        ];
        var log = new UndoLog(
            (xid, _) => Task.FromResult((int)xid < oldest ? null : all[xid]),
            (mark, commit, _) =>
                Task.FromResult<IReadOnlyList<Commit>>([.. all.Where(u => u.Marks.Contains(mark) && u.End > commit.End)]));
        var standing = await log.StandingAsync(all[asked], default);
        Assert.Equal((all[^1], isUndone), (standing.Latest, standing.IsUndone));
    }
}
