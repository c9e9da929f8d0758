using System.Text.Json;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed partial class PageTests
{
    [Fact]
    public async Task A_volume_made_from_a_snapshot_is_read_and_written_while_its_pages_come_and_stands_alone_then()
    {
        await using var source = await TestVolume.StartAsync(3);
        await using var old = await OpenAsync(source, All);
        await ManyChangesAsync(old, All, new Random(31));
        await ManyChangesAsync(old, All, new Random(32));
        var made = await MakeSnapshotAsync(source, old, "origin");
        var expected = await ChecksumsAsync(source, 0, old);
        uint blocks = await BlocksAsync(source, old, made.Lsn);
        await ManyChangesAsync(old, All, new Random(33));
        await CollectAsync(source, old, All);

        // So slow that everything below happens before the copy is done.
        await using var volume = await TestVolume.StartAsync(3, change: o => o with { RestoreFile = RestoreFileOf(source, made), RebuildBytesPerSecond = 1 });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync(All, above: made.Lsn, groupEnd: made.Lsn);
        writer.Vdl = made.Lsn;
        Assert.Equal(blocks, await BlocksAsync(volume, writer, made.Lsn));
        byte[] there = (await ReadSourceAsync(source, old, made, Key(0)))!;
        Assert.Equal(there, await ReadAsync(volume, 1, writer, made.Lsn, Key(0)));
        Assert.Null(await ReadAsync(volume, 1, writer, made.Lsn, Key(77)));
        using (var client = new Packed.PageStreamClient(volume, 0, writer.Epoch))
        {
            Assert.Equal(there, Packed.PageStreamClient.Unpack(client.ReadPacked(made.Lsn, Key(0))[0]));
        }

        // A change of a page that is not there yet, and an image of one; a crash in between.
        await AppendAsync(writer, All, TestRecords.Commit(1001));
        await AppendAsync(writer, All, TestRecords.FullPage(Key(1), TestRecords.Page(7)));
        Assert.True((await volume.StateAsync(0)).Hydrating);
        await volume.StopAsync(2);
        await volume.StartAsync(2);
        await writer.ConnectAsync(2);
        ulong changed = writer.End;
        foreach (int i in All)
        {
            Assert.Equal(7, (await ReadAsync(volume, i, writer, changed, Key(1)))![100]);
            Assert.Equal(await ReadSourceAsync(source, old, made, Key(1)), await ReadAsync(volume, i, writer, made.Lsn, Key(1)));
            Assert.Equal(1, ((await ReadAsync(volume, i, writer, changed, PageKey.Slru(Fork.SlruXact, 0)))![1001 / 4] >> (1001 % 4 * 2)) & 3);
        }

        // A lost disk in the middle of it.
        await volume.StopAsync(1);
        volume.Wipe(1);
        await volume.StartAsync(1);
        await TestVolume.Until(async () => (await volume.StateAsync(1)) is { Joined: true } s && s.Scl == changed, "storage-1 is back");
        foreach (int i in All)
        {
            await volume.StopAsync(i);
        }

        volume.Change = o => o with { RestoreFile = RestoreFileOf(source, made) };
        foreach (int i in All)
        {
            await volume.StartAsync(i);
        }

        foreach (int i in All)
        {
            await TestVolume.Until(async () => (await volume.StateAsync(i)) is { Hydrating: false, State: "complete" }, "all is copied");
        }

        foreach (int i in All)
        {
            await source.StopAsync(i);
            await volume.StopAsync(i);
        }

        volume.Change = o => o;
        foreach (int i in All)
        {
            await volume.StartAsync(i);
        }

        foreach (int i in All)
        {
            await writer.ConnectAsync(i);
            Assert.Equal(expected, await ChecksumsAsync(volume, i, writer, made.Lsn));
            Assert.Equal(await ChecksumsAsync(volume, 0, writer, changed), await ChecksumsAsync(volume, i, writer, changed));
        }

        // It is a volume like any other: it collects, and rebuilds a lost copy.
        await CollectAsync(volume, writer, All);
        await volume.StopAsync(2);
        volume.Wipe(2);
        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)) is { Joined: true, State: "complete" } s && s.Scl == writer.End, "rebuilt");
        Assert.Equal(await ChecksumsAsync(volume, 0, writer), await ChecksumsAsync(volume, 2, writer));
    }

    [Fact]
    public async Task A_page_that_is_not_copied_yet_is_never_a_zero_page()
    {
        await using var source = await TestVolume.StartAsync(1);
        await using var old = await OpenAsync(source, [0]);
        await AppendAsync(old, [0], TestRecords.FullPage(Key(0), TestRecords.Page(1)));
        await AppendAsync(old, [0], TestRecords.FullPage(Key(200), TestRecords.Page(2)));
        var made = await MakeSnapshotAsync(source, old, "origin");
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { RestoreFile = RestoreFileOf(source, made), RebuildBytesPerSecond = 1 });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0], above: made.Lsn, groupEnd: made.Lsn);
        await source.StopAsync(0);
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        await writer.ConnectAsync(0);
        if ((await volume.StateAsync(0)).HydratedPages > 0)
        {
            Assert.Fail("the copy is to be slow");
        }

        var refused = await Assert.ThrowsAsync<RpcException>(async () => await volume.Client(0).GetPagesAsync(Request(volume, writer, made.Lsn, Key(200))));
        Assert.Equal(Refusal.NotApplied, refused.Refusal());
        await source.StartAsync(0);
        await TestVolume.Until(
            async () =>
            {
                try
                {
                    return (await ReadAsync(volume, 0, writer, made.Lsn, Key(200)))![100] == 2;
                }
                catch (RpcException e) when (e.Refusal() == Refusal.NotApplied)
                {
                    return false;
                }
            },
            "the source is back");
    }

    [Fact]
    public async Task A_restored_volume_whose_copying_is_paused_collects_garbage_and_lists_all_pages()
    {
        await using var source = await TestVolume.StartAsync(1);
        await using var old = await OpenAsync(source, [0]);
        await ManyChangesAsync(old, [0], new Random(34));
        await AppendAsync(old, [0], TestRecords.FullPage(Key(0) with { Rel = new RelFileLocator(1663, 9, 1) }, TestRecords.Page(1)));
        var made = await MakeSnapshotAsync(source, old, "origin");
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { RestoreFile = RestoreFileOf(source, made), RebuildBytesPerSecond = 1 });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0], above: made.Lsn, groupEnd: made.Lsn);
        foreach (var (each, its) in new[] { (source, old), (volume, writer) })
        {
            await ManyChangesAsync(its, [0], new Random(35));
            await CollectAsync(each, its, [0]);
        }

        Assert.True(volume.Server(0).Host.Segments[0].Metrics.RowsCollected > 0);
        Assert.Equal(await ChecksumsAsync(source, 0, old), await ChecksumsAsync(volume, 0, writer));
        Assert.True(await volume.StateAsync(0) is { Hydrating: true, HydratedPages: 0 });
    }

    [Fact]
    public async Task The_copy_of_a_database_fetches_its_template_and_blocks_no_thread_while_the_source_is_away()
    {
        await using var source = await TestVolume.StartAsync(1);
        await using var old = await OpenAsync(source, [0]);
        await AppendAsync(old, [0], TestRecords.FullPage(Key(0), TestRecords.Page(3)));
        var made = await MakeSnapshotAsync(source, old, "origin");
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { RestoreFile = RestoreFileOf(source, made), RebuildBytesPerSecond = 1 });
        await source.StopAsync(0);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0], above: made.Lsn, groupEnd: made.Lsn);
        await AppendAsync(writer, [0], Branches.Pages.PageModel.CopyDatabase(77, Key(0).Rel.DbOid).Record);
        await writer.TellDurableAsync(0, writer.End);
        var segment = volume.Server(0).Host.Segments[0];
        await TestVolume.Until(() => Task.FromResult(segment.ApplyLag > 0), "the record is durable");
        Assert.False(segment.ApplySome());
        Assert.Null(segment.Core.Ledger.Store.ApplyFailure);

        await source.StartAsync(0);
        await volume.UntilAppliedAsync(0, writer.End);
        Assert.True((await volume.StateAsync(0)).Hydrating);
        Assert.Equal(3, (await ReadAsync(volume, 0, writer, writer.End, Key(0) with { Rel = Key(0).Rel with { DbOid = 77 } }))![100]);
    }

    private static string RestoreFileOf(TestVolume source, Snapshot snapshot)
    {
        string path = Path.Combine(source.DataDir(0), "restore.json"), whole = path + ".new";
        File.WriteAllText(whole, JsonSerializer.Serialize(new { volume = source.Volume, pin = snapshot.Id, snapshot = snapshot.Name, segments = source.Options(0).Segments }));
        File.Move(whole, path, overwrite: true);
        return path;
    }

    private static async Task<byte[]?> ReadSourceAsync(TestVolume source, TestWriter writer, Snapshot snapshot, PageKey key) =>
        await ReadAsync(source, 0, writer, snapshot.Lsn, key);
}
