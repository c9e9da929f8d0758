using System.Globalization;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Commands;
using Redoubt.History.Servers;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Queries;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.History;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Tests;
using Redoubt.Verify;

namespace Redoubt.History.Tests.Log;

/// <summary>The answers do not depend on the copy that gives them, or on what became of its summaries.</summary>
public sealed class SummaryTests
{
    private const string Table = "CREATE TABLE t AS SELECT i, repeat('x', 900) AS v FROM generate_series(0, 99) i";
    private static readonly HistoryRequest All = new(HistoryVerb.List) { Limit = 0 };

    [Fact]
    public void A_summary_of_format_1_reads()
    {
        // A copy, because a file that does not read is deleted.
        string folder = ScratchFolder.Create("redoubt-summary-");
        SharedFolders.DeleteAtEnd(folder);
        string fixture = Directory.GetFiles(Path.Combine(RepositoryLayout.Root, "tests", "releases", "summary-format-1")).Single();
        File.Copy(fixture, Path.Combine(folder, Path.GetFileName(fixture)));
        var files = new SummaryFiles(RealDisk.Instance, folder);
        var summary = Assert.Single(files.Load());
        Assert.Equal(files.Read(summary, SummarySection.Head), summary.Encode());
        var entry = new EndingReader(summary, files.Read(summary, SummarySection.Endings)!);
        Assert.True(entry.MoveNext());
        var commit = entry.ToMessage();
        Assert.Equal(((1UL << 32) + 1000, 0x1800000UL, 5U), (commit.Xid, commit.End, commit.Database));
        Assert.Equal((16400U, 7L), (commit.Files[0].File.Rel, commit.Files[0].Deleted));
        Assert.Equal(16401U, Assert.Single(commit.Dropped).Rel);
        Assert.False(entry.MoveNext());
        var open = Assert.Single(OpenTransactions.Read(files.Read(summary, SummarySection.Open)!).Work);
        Assert.Equal((commit.Xid + 2, 3L), (open.Key, open.Value.Rows[0].Inserted));
    }

    [Fact]
    public void The_certificate_of_a_branch_opens_no_question_about_the_history() => Assert.All(
        HistoryService.Descriptor.Methods, method => Assert.False(CallRules.IsForBranches($"/{method.Service.FullName}/{method.Name}")));

    [Fact]
    [Full]
    public async Task A_copy_that_was_behind_and_one_that_was_rebuilt_tell_the_same_also_in_a_later_xid_epoch()
    {
        await using var server = await ShippedServer.StartAsync(17, copies: 3, xidEpoch: 3);
        ulong load = await server.CommitAsync(Table);
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        await server.ShipAsync();
        await server.Volume.StopAsync(0);
        server.Written = [1, 2];
        ulong delete = await server.CommitAsync("DELETE FROM t WHERE i = 16");
        await server.ShipAsync();
        Assert.Equal(3UL, delete >> 32);
        await server.Volume.StartAsync(0);
        await CheckAsync(0, 1, 2);
        await CheckAsync(0);
        await server.Volume.StopAsync(1);
        server.Volume.Wipe(1);
        await server.Volume.StartAsync(1);
        await CheckAsync(1, 0, 2);
        await server.Volume.UntilSettledAsync();
        await CheckAsync(1);
        var short32 = await Assert.ThrowsAsync<HistoryException>(() => server.Log.FindAsync((uint)delete, default));
        Assert.Contains($"name {delete}", short32.Message, StringComparison.Ordinal);

        // A copy may refuse for a while, but never answers wrongly.
        Task CheckAsync(params int[] asked) => TestVolume.Until(
            async () =>
            {
                try
                {
                    server.Asked = asked;
                    Assert.Equal([delete, load], await XidsAsync(server, All));
                    var blocks = await server.Log.ChangedByAsync(await server.Log.FindAsync(delete, default), default);
                    Assert.Equal([new BlockRange(2, 1)], blocks.Of(Assert.Single(blocks.Files!))!);
                    return true;
                }
                catch (HistoryException e) when (e.Message.Contains("cannot read its history now", StringComparison.Ordinal))
                {
                    return false;
                }
            },
            $"an answer of storage-{asked[0]}");
    }

    [Fact]
    [Full]
    public async Task A_summary_of_other_wal_at_the_same_lsns_is_made_again()
    {
        await using var undone = await ShippedServer.StartAsync(17);
        await using var server = await ShippedServer.StartAsync(17);
        await undone.CommitAsync($"{Table}; DELETE FROM t");
        await server.CommitAsync(Table);
        foreach (var each in (ShippedServer[])[undone, server])
        {
            await each.Database.RunAsync("SELECT pg_switch_wal()");
            await each.ShipAsync();
            await each.ListAsync(All);
        }

        await server.Volume.StopAsync(0);
        string file = Assert.Single(Directory.GetFiles(server.SummaryFolder));
        byte[] own = await File.ReadAllBytesAsync(file);
        File.Copy(Path.Combine(undone.SummaryFolder, Path.GetFileName(file)), file, overwrite: true);
        await server.Volume.StartAsync(0);
        Assert.Equal(100, Assert.Single(await server.ListAsync(All)).GetProperty("rows").GetInt32());
        Assert.Equal(own, await File.ReadAllBytesAsync(file));

        // Its own is kept.
        await server.Volume.StopAsync(0);
        var written = File.GetLastWriteTimeUtc(file);
        await server.Volume.StartAsync(0);
        Assert.Single(await server.ListAsync(All));
        Assert.Equal(written, File.GetLastWriteTimeUtc(file));
    }

    [Fact]
    [Full]
    public async Task Summaries_go_with_their_wal_and_a_transaction_that_began_there_is_never_taken_for_a_small_one()
    {
        await using var server = await ShippedServer.StartAsync(17, hasWindow: false);
        await server.CommitAsync($"{Table}; CREATE TABLE busy (i int)");
        await using var first = await server.Database.ConnectAsync();
        await using var second = await server.Database.ConnectAsync();
        const string Begin = "BEGIN; SELECT txid_current()::text; DELETE FROM t WHERE";
        ulong silent = ulong.Parse((await first.TextsAsync($"{Begin} i < 50", default))[0], CultureInfo.InvariantCulture);
        ulong partial = ulong.Parse((await second.TextsAsync($"{Begin} i > 50", default))[0], CultureInfo.InvariantCulture);
        await server.Database.RunAsync("SELECT pg_switch_wal()");
        ulong early = await server.ShipAsync();
        await server.ListAsync(All);
        string file = Assert.Single(Directory.GetFiles(server.SummaryFolder));
        await server.Database.RunAsync("DO $$ BEGIN FOR i IN 1..60000 LOOP INSERT INTO busy VALUES (i); COMMIT; END LOOP; END $$");
        await server.ShipAsync();
        await TestVolume.Until(
            async () =>
            {
                server.Volume.Server(0).Host.Segments[0].FlushNow();
                return (await server.Volume.StateAsync(0)).LogStart > early && !File.Exists(file);
            },
            "the WAL and its summary are removed");
        var since = DateTimeOffset.UtcNow;
        await first.ExecuteAsync("COMMIT", default);
        await second.ExecuteAsync("DELETE FROM t WHERE i = 50; COMMIT", default);
        ulong end = await server.ShipAsync();

        Assert.Equal([partial, silent], await XidsAsync(server, All with { MinRows = 40, Limit = 2 }));
        Assert.Equal([partial, silent], await XidsAsync(server, All with { Table = "t", Limit = 2 }));
        Assert.Equal([partial, silent], await XidsAsync(server, All with { Table = "busy", Limit = 2 }));
        Assert.Equal([partial, silent], await XidsAsync(server, All with { Database = first.Database, Limit = 2 }));
        var period = new UndoChoice(server.Log, new HistoryRequest(HistoryVerb.Undo) { Table = "t", Since = since }, TextWriter.Null);
        var doubt = await Assert.ThrowsAsync<HistoryException>(() => period.ReadAsync(default));
        Assert.StartsWith($"Transaction {silent} began before the history", doubt.Message, StringComparison.Ordinal);
        Assert.Same(ChangedBlocks.Any, await server.Log.ChangedByAsync(await server.Log.FindAsync(partial, default), default));
        var refusal = await Assert.ThrowsAsync<HistoryException>(() => server.Log.FindAsync(silent, default));
        Assert.Contains("before the history begins", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await server.Log.ChangedAsync(early, end, default));
        await server.ListAsync(All with { MinRows = 40, Since = DateTimeOffset.UnixEpoch.AddYears(40) });
        Assert.Contains("later than --since", server.Notes, StringComparison.Ordinal);
    }

    private static async Task<ulong[]> XidsAsync(ShippedServer server, HistoryRequest request) =>
        [.. (await server.ListAsync(request)).Select(entry => entry.GetProperty("xid").GetUInt64())];
}
