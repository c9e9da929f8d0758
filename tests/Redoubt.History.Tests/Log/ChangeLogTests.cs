using System.Globalization;
using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Tests.Log;

public sealed class ChangeLogTests
{
    [Fact]
    [Full]
    public async Task The_log_tells_the_fate_the_time_and_the_blocks_of_transactions()
    {
        await using var server = await ShippedServer.StartAsync(17);
        var log = server.Log;
        await server.CommitAsync("CREATE TABLE t AS SELECT i, repeat('x', 900) AS v FROM generate_series(0, 3999) i");
        var file = new FileId(
            RelPath.DefaultSpace, (uint)Number(await server.Database.TextsAsync("SELECT pg_relation_filenode('t')::text")));
        await using var slow = await server.Database.ConnectAsync();
        await using var other = await server.Database.ConnectAsync();
        ulong early = await BeginAsync(slow, "DELETE FROM t WHERE i = 0; SAVEPOINT a; DELETE FROM t WHERE i = 8");
        ulong aborted = await BeginAsync(other, "DELETE FROM t WHERE i = 80; ROLLBACK");
        ulong prepared = await BeginAsync(other, "DELETE FROM t WHERE i = 160; PREPARE TRANSACTION 'p'");
        ulong open = await BeginAsync(other, "DELETE FROM t WHERE i = 240");
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        ulong before = await server.CommitAsync("DELETE FROM t WHERE i = 800");
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        ulong from = await server.ShipAsync();
        await slow.ExecuteAsync("DELETE FROM t WHERE i = 3200; COMMIT", default);
        ulong undo = await server.CommitAsync(
            $"DELETE FROM t WHERE i = 1600; SELECT pg_logical_emit_message(true, '{Mark.Prefix}', '{early}')");
        await server.Database.RunAsync($"BEGIN; SELECT pg_logical_emit_message(true, '{Mark.Prefix}', '{early}'); ROLLBACK");
        ulong to = await server.ShipAsync();

        var commit = await log.FindAsync(early, default);
        Assert.Equal(5U, commit.DatabaseOid);
        Assert.Equal([new(0, 2), new(400, 1)], (await log.ChangedByAsync(commit, default)).Of(file)!);
        Assert.Equal([new(0, 2), new(200, 1), new(400, 1)], (await log.ChangedAsync(from, to, default))![5].Of(file)!);
        Assert.Equal(undo, Assert.Single(await log.MarkedAsync(commit.Xid, commit, default)).Xid);
        Assert.Empty(await log.MarkedAsync(before, await log.FindAsync(before, default), default));
        async Task RefusedAsync(ulong xid, string words) => Assert.Contains(
            words, (await Assert.ThrowsAsync<HistoryException>(() => log.FindAsync(xid, default))).Message, StringComparison.Ordinal);
        await RefusedAsync(early + 1, $"subtransaction of transaction {early}");
        await RefusedAsync(aborted, "rolled back");
        await RefusedAsync(prepared, "is prepared");
        await RefusedAsync(open, "still open");
        await RefusedAsync(early + (1UL << 32), "the newest in its WAL");
        await RefusedAsync(100, "older than the history");

        // A time, and a branch there.
        var first = await log.FindAsync(before, default);
        var time = new FindTimeRequest { Root = server.Volume.Root, Time = TransactionTime.Of(commit.Time) - 1 };
        var found = await log.Copies.AskAsync((copy, with) => copy.FindTimeAsync(time, with), default);
        Assert.Equal((first.End, commit.End), (found.Point, found.NextEnd));
        var branch = await server.Volume.Branches(0).CreateAsync(new CreateBranchRequest
        {
            Root = server.Volume.Root,
            ParentVolume = server.Volume.Root,
            Volume = Guid.NewGuid().ToString("D"),
            Name = "then",
            UnixUs = (commit.Time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond,
        });
        Assert.Equal(commit.End, branch.Lsn);
        Assert.Empty((await log.ChangedInBranchAsync(branch.Volume, default))!);

        // A copied database has no WAL of its pages, and a crash writes no abort.
        await server.Database.RunAsync("CREATE DATABASE copied STRATEGY FILE_COPY OID 20000");
        await server.Postgres.StopAsync(fast: false, default);
        await server.RestartAsync();
        Assert.Same(ChangedBlocks.Any, (await log.ChangedAsync(to, await server.ShipAsync(), default))![20000]);
        await RefusedAsync(open, "rolled back");
        await RefusedAsync(prepared, "is prepared");
    }

    private static ulong Number(List<string> texts) => ulong.Parse(texts[0], CultureInfo.InvariantCulture);

    private static async Task<ulong> BeginAsync(NpgsqlConnection session, string sql) =>
        Number(await session.TextsAsync($"BEGIN; SELECT txid_current()::text; {sql}", default));
}
