using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>How a branch begins, and how another volume begins with a branch.</summary>
[Full]
public sealed class BranchSeedingTests
{
    [Fact]
    public async Task An_interrupted_seeding_leaves_no_segment_and_goes_on_with_the_rest_of_the_WAL()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        string[] files = [KeptFile.Slots + "s/state", "PG_VERSION"];
        foreach (string file in files)
        {
            await root.Writer.SendAsync(0, root.Writer.Frame(new ImportItemWriter().File(file, [1]).Span, 8, LogEntryKind.Import));
        }

        // A snapshot is at the end of a record, which the counters have seen.
        await root.Writer.SendAsync(0, root.Writer.Frame(TestRecords.Generic(TestBranch.Key(0), 8, [0]), 64));
        await root.CommitAsync();
        var pin = await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Root, Name = "s" });
        byte[][] frames = [.. new byte[] { 1, 2, 3 }.Select(b => root.Writer.Frame(TestRecords.Generic(TestBranch.Key(0), 8, [b]), 64))];
        ulong at = pin.Lsn + 128;
        string folder = Path.Combine(volume.DataDir(0), "seeded");
        var parent = volume.Server(0).Host.Segments[0].AsParent(pin.Id);
        using var cache = new RocksCache(4 << 20);
        var asked = new List<ulong>();

        await Assert.ThrowsAsync<SegmentNotReadyException>(() => SeedAsync(null));
        await Assert.ThrowsAsync<IOException>(() => SeedAsync((_, after, _, _) => Log(after, fails: true)));
        Assert.Null(SegmentFile.Read(RealDisk.Instance, folder));
        await SeedAsync((_, after, _, _) => Log(after, fails: false));
        Assert.Equal([pin.Lsn, pin.Lsn + 63], asked);
        var made = SegmentFile.Read(RealDisk.Instance, folder)!;
        Assert.Equal((at, at - 64, at), (made.BaseEnd, made.BaseStart, made.Horizon));

        using var store = PageStore.Open(StoreFolders.Of(folder, 1), cache, 1 << 20);
        store.ReadThrough(parent);
        Assert.Equal([0, 1], files.Select(f => (int)store.Newest(StoreKeys.SmallFile, StoreKeys.PathName(f), at, out _)![0]));
        byte[] page = new byte[PageRedo.PageSize];
        using var view = new PageView(store);
        Assert.True(new PageReader(PgVersion.Pg17).Read(view, TestBranch.Key(0), at, page));
        Assert.Equal((2, PageRedo.PageSize), (page[8], BitConverter.ToUInt16(page, 14)));

        // Once the pin is gone, nothing is read there.
        await volume.Snapshots(0).DeleteAsync(new DeleteSnapshotRequest { Volume = volume.Root, Name = "s" });
        using var late = new PageView(store);
        Assert.Throws<SegmentNotReadyException>(() => new PageReader(PgVersion.Pg17).Read(late, TestBranch.Key(1), at, page));

        Task SeedAsync(BranchLog? log) => BranchSeeding.SeedAsync(volume.Options(0).Root, 0, folder, parent, at, cache, log, default);

        async IAsyncEnumerable<ReadOnlyMemory<byte>> Log(ulong after, bool fails)
        {
            asked.Add(after);
            await Task.Yield();
            for (int i = 0; i < frames.Length; i++)
            {
                yield return fails && i == 1 ? throw new IOException("the archive is down") : frames[i];
            }
        }
    }

    [Fact]
    public async Task A_volume_restored_from_a_branch_has_all_of_its_pages_and_can_be_branched_while_they_come()
    {
        await using var source = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(source, pages: 5);
        await root.AppendAsync(TestRecords.Commit(1001));
        await using var branch = await root.BranchAsync("a");
        await root.WriteAsync(0, 8);
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        await branch.AppendAsync(TestRecords.Truncate(TestBranch.Table, 3));
        var made = await source.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = branch.Id, Name = "s" });
        var expected = await ChecksumsAsync(branch.Volume, made.Lsn);
        Assert.Equal(4 * PageKey.EncodedLength, expected.Keys.Length);
        string file = Path.Combine(source.DataDir(0), "restore.json");
        var document = new { volume = branch.Id, pin = made.Id, snapshot = made.Name, segments = source.Options(0).Segments };
        File.WriteAllText(file, JsonSerializer.Serialize(document));

        // So slow that no page comes by itself.
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { RestoreFile = file, RebuildBytesPerSecond = 1 });
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0], made.Lsn, made.Lsn);
        var request = new CreateBranchRequest { Root = volume.Root, ParentVolume = volume.Root, Name = "b" };
        request.Volume = Guid.NewGuid().ToString("D");
        var early = volume.Of((await volume.Branches(0).CreateAsync(request)).Volume);
        await using var earlyWriter = new TestWriter(early, 1);
        await earlyWriter.OpenAsync([0], made.Lsn, made.Lsn);
        Assert.Equal(
            await PageTests.ReadAsync(branch.Volume, 0, branch.Writer, made.Lsn, TestBranch.Key(2)),
            await PageTests.ReadAsync(early, 0, earlyWriter, made.Lsn, TestBranch.Key(2)));
        Assert.Equal(expected, await ChecksumsAsync(early, made.Lsn));

        await volume.StopAsync(0);
        volume.Change = o => o with { RestoreFile = file };
        await volume.StartAsync(0);
        await TestVolume.Until(async () => !(await volume.StateAsync(0)).Hydrating, "all pages are copied");
        Assert.Equal(expected, await ChecksumsAsync(volume, made.Lsn));
        Assert.Equal(expected, await ChecksumsAsync(volume.Of(early.Volume), made.Lsn));
    }

    private static async Task<PageChecksums> ChecksumsAsync(TestVolume volume, ulong at)
    {
        using var call = volume.Client(0).ChecksumPages(new() { Segment = volume.Id(), Epoch = 1, ReadPoint = at, CompleteAt = at });
        var chunks = await call.ResponseStream.ReadAllAsync().ToListAsync();
        return new PageChecksums
        {
            Keys = ByteString.CopyFrom([.. chunks.SelectMany(chunk => chunk.Keys)]),
            Crcs = ByteString.CopyFrom([.. chunks.SelectMany(chunk => chunk.Crcs)]),
        };
    }
}
