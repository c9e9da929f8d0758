using System.Globalization;
using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <content>Many changes of a page in one row.</content>
public sealed partial class PageTests
{
    private const uint FirstXid = 1000;
    private static readonly PageKey CommitLog = PageKey.Slru(Fork.SlruXact, 0);
    private static readonly RelFileLocator LastTable = new(1663, 5, 20000);

    [Fact]
    public async Task Every_version_inside_a_row_of_many_changes_is_served()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var ends = await CommitAsync(writer, [0], 60, before: 0);
        Assert.Null(await ReadAsync(volume, 0, writer, ends[0] - 1, CommitLog));
        await CommitsAreAsync(volume, 0, writer, ends);
        Assert.Equal((ends[0], 60), Assert.Single(volume.Rows(CommitLog)));
    }

    [Fact]
    public async Task A_row_of_many_changes_begins_where_its_page_begins()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        byte[] one = TestRecords.HeapInsert(Key(0), 1, 40), two = TestRecords.HeapInsert(Key(0), 2, 40);
        byte[][] records = [one, two, one, two, TestRecords.FullPage(Key(0), TestRecords.Page(9)), TestRecords.FullPage(Key(0), TestRecords.Page(8))];
        ulong[] ends = new ulong[records.Length];
        for (int i = 0; i < records.Length; i++)
        {
            await writer.SendAsync(0, writer.Frame(records[i], (ulong)((records[i].Length + 7) & ~7)));
            ends[i] = writer.End;
        }

        await DurableAsync(writer, [0]);
        await writer.UntilApplied([0]);
        byte[] first = (await ReadAsync(volume, 0, writer, ends[1], Key(0)))!;
        Assert.Equal(first[8..], (await ReadAsync(volume, 0, writer, ends[3], Key(0)))![8..]);
        Assert.Equal(9, (await ReadAsync(volume, 0, writer, ends[4], Key(0)))![100]);
        Assert.Equal(8, (await ReadAsync(volume, 0, writer, ends[5], Key(0)))![100]);
        Assert.Equal([(ends[0], 2), (ends[2], 2), (ends[4], 1), (ends[5], 1)], volume.Rows(Key(0)));
    }

    [Fact]
    public async Task A_release_of_memory_flushes_the_pages_and_the_apply_goes_on()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        for (byte block = 1; block <= 2; block++)
        {
            await AppendAsync(writer, [0], TestRecords.FullPage(Key(block), TestRecords.Page(block)));
            await DurableAsync(writer, [0]);
            await writer.UntilApplied([0]);
            volume.Server(0).Host.Segments[0].ReleaseMemory();
            Assert.Equal(block, (await ReadAsync(volume, 0, writer, writer.End, Key(block)))![100]);
            await TestVolume.Until(async () => (await volume.StateAsync(0)).Flushed == writer.End, "the flush", TimeSpan.FromSeconds(30));
        }
    }

    [Fact]
    public async Task A_row_of_many_changes_ends_where_its_page_is_cut_off()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        const uint XidsPerPage = 32_768;
        byte[][] records = [TestRecords.Commit(1000), TestRecords.Commit(70 * XidsPerPage), TestRecords.TruncateCommitLog(65), TestRecords.Commit(1001)];
        ulong[] ends = new ulong[records.Length];
        for (int i = 0; i < records.Length; i++)
        {
            await writer.SendAsync(0, writer.Frame(records[i], (ulong)((records[i].Length + 7) & ~7)));
            ends[i] = writer.End;
        }

        await DurableAsync(writer, [0]);
        await writer.UntilApplied([0]);
        Assert.NotNull(await ReadAsync(volume, 0, writer, ends[1], CommitLog));
        Assert.Null(await ReadAsync(volume, 0, writer, ends[2], CommitLog));
        Assert.Equal([(ends[0], 1), (ends[3], 1)], volume.Rows(CommitLog));
        byte[] expected = new byte[PageRedo.PageSize];
        expected[1001 / 4] = 1 << (1001 % 4 * 2);
        Assert.Equal(expected, await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        await writer.HeartbeatAsync(0, writer.End);
        await TestVolume.Until(() => Task.FromResult(volume.Server(0).Host.Segments[0].Metrics.RowsCollected > 1), "the first row and the cut go");
        Assert.Equal(expected, await ReadAsync(volume, 0, writer, writer.End, CommitLog));
    }

    [Fact]
    public async Task An_SLRU_has_the_files_in_which_a_page_is_left()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        const uint XidsPerPage = 32_768;
        byte[][] records = [TestRecords.Commit(40 * XidsPerPage), TestRecords.Commit(70 * XidsPerPage), TestRecords.TruncateCommitLog(65), TestRecords.Commit(41 * XidsPerPage)];
        ulong[] ends = new ulong[records.Length];
        for (int i = 0; i < records.Length; i++)
        {
            await writer.SendAsync(0, writer.Frame(records[i], (ulong)((records[i].Length + 7) & ~7)));
            ends[i] = writer.End;
        }

        await DurableAsync(writer, [0]);
        Assert.Equal([0u, 1u], await FilesAt(ends[0]));
        Assert.Equal([0u, 1u, 2u], await FilesAt(ends[1]));
        Assert.Equal([0u, 2u], await FilesAt(ends[2]));
        Assert.Equal([0u, 1u, 2u], await FilesAt(ends[3]));

        async Task<IEnumerable<uint>> FilesAt(ulong at)
        {
            var request = new GetBootstrapRequest { Segment = volume.Id(), Epoch = writer.Epoch, ReadPoint = at, CompleteAt = at };
            var chunks = await volume.Client(0).GetBootstrap(request).ResponseStream.ReadAllAsync().ToListAsync();
            return chunks.SelectMany(c => c.Forks).Single(f => f.Fork == (uint)Fork.SlruXact).SlruFiles;
        }
    }

    [Fact]
    public async Task Truncating_a_heap_makes_no_map_that_was_not_there()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        await AppendAsync(writer, [0], TestRecords.FullPage(Key(9), TestRecords.Page(1)));
        await AppendAsync(writer, [0], TestRecords.Truncate(Table, 5));
        var map = new PageKey(Table, Fork.VisibilityMap, 0);
        Assert.Null(await ReadAsync(volume, 0, writer, writer.End, map));
        await AppendAsync(writer, [0], TestRecords.FullPage(map, TestRecords.Page(255)));
        await AppendAsync(writer, [0], TestRecords.Truncate(Table, 4));
        byte[] page = (await ReadAsync(volume, 0, writer, writer.End, map))!;
        Assert.Equal(0xFF, page[24]);
        Assert.Equal(0, page[25]);
    }

    [Fact]
    public async Task A_horizon_inside_a_row_of_many_changes_removes_only_rows_wholly_below_it()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var ends = await CommitAsync(writer, [0], 60, before: 0);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        ends = [.. ends, .. await CommitAsync(writer, [0], 60, before: 60)];
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        Assert.Equal([(ends[0], 60), (ends[60], 60)], volume.Rows(CommitLog));

        await writer.HeartbeatAsync(0, ends[80]);
        (ulong, int)[] expected = [(ends[59], 0), (ends[60], 60)];
        await TestVolume.Until(() => Task.FromResult(expected.SequenceEqual(volume.Rows(CommitLog))), "the first row becomes an image");
        await CommitsAreAsync(volume, 0, writer, ends, from: 80);
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        await CommitsAreAsync(volume, 0, writer, ends, from: 80);
    }

    [Fact]
    public async Task A_row_of_many_changes_in_a_blob_file_is_collected_for_what_it_is()
    {
        const int Many = 400;
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var ends = await CommitAsync(writer, [0], 60, before: 0);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        ends = [.. ends, .. await CommitAsync(writer, [0], Many, before: 60)];
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        Assert.Equal([(ends[0], 60), (ends[60], Many)], volume.Rows(CommitLog));
        volume.Server(0).Host.Segments[0].FlushNow();
        Assert.NotEmpty(Directory.GetFiles(volume.DataDir(0), "*.blob", SearchOption.AllDirectories));

        await writer.HeartbeatAsync(0, ends[250]);
        (ulong, int)[] expected = [(ends[59], 0), (ends[60], Many)];
        await TestVolume.Until(() => Task.FromResult(expected.SequenceEqual(volume.Rows(CommitLog))), "the first row becomes an image");
        await CommitsAreAsync(volume, 0, writer, ends, from: 250);
    }

    [Fact]
    public async Task Log_is_applied_as_soon_as_enough_has_gathered_however_long_it_may_gather()
    {
        await using var volume = await TestVolume.StartAsync(1, change: o => o with { GatherFor = TimeSpan.FromHours(1) });
        await using var writer = await OpenAsync(volume, [0]);
        for (int round = 0; round < 3; round++)
        {
            // A little at first, so that it begins to gather.
            await AppendAsync(writer, [0], TestRecords.Commit(FirstXid + (uint)round));
            await DurableAsync(writer, [0]);
            ulong before = writer.End;
            for (uint block = 0; writer.End - before < 5 << 20; block++)
            {
                byte[] record = TestRecords.FullPage(Key(block), TestRecords.Page(1));
                await writer.SendAsync(0, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
            }

            await DurableAsync(writer, [0]);
            await TestVolume.Until(async () => (await volume.StateAsync(0)).Applied > before, "it is applied");
        }
    }

    [Fact]
    public async Task Collecting_keeps_up_with_what_is_written()
    {
        const int Records = 20_000;
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        for (int i = 0; i < Records; i++)
        {
            // The first tuple of a page starts a row of its own.
            byte[] record = TestRecords.HeapInsert(Key((uint)i % 10), 1, 40);
            await writer.SendAsync(0, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
        }

        await DurableAsync(writer, [0]);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, Key(0)));
        var segment = volume.Server(0).Host.Segments[0];
        Assert.Equal(0, segment.Metrics.RowsCollected);
        await writer.HeartbeatAsync(0, writer.End);
        await TestVolume.Until(
            async () => await Record.ExceptionAsync(() => ReadAsync(volume, 0, writer, writer.End - 8, Key(0))) is RpcException { StatusCode: StatusCode.OutOfRange },
            "the horizon moves");
        segment.Upkeep();
        Assert.InRange(segment.Metrics.RowsCollected, Records - 100, Records);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, Key(0)));
    }

    [Fact]
    public async Task A_damaged_row_does_not_keep_other_pages_from_being_collected()
    {
        const int Records = 100;
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = await OpenAsync(volume, [0]);
        var ends = await CommitAsync(writer, [0], 60, before: 0);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, CommitLog));
        await CommitAsync(writer, [0], 60, before: 60);
        for (int i = 0; i < Records; i++)
        {
            byte[] record = TestRecords.HeapInsert(Key(0), 1, 40);
            await writer.SendAsync(0, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
        }

        await DurableAsync(writer, [0]);
        Assert.NotNull(await ReadAsync(volume, 0, writer, writer.End, Key(0)));
        var segment = volume.Server(0).Host.Segments[0];
        segment.SpoilRow(CommitLog, ends[^1]);
        await writer.HeartbeatAsync(0, writer.End);
        await TestVolume.Until(() => Task.FromResult(segment.Metrics.RowsCollected >= Records - 1), "the other page's rows go");
        await TestVolume.Until(() => Task.FromResult(segment.Metrics.CorruptionFound > 0), "the damage is reported");
        Assert.Equal(2, volume.Rows(CommitLog).Count);
    }

    [Fact]
    public async Task A_damaged_row_of_many_changes_is_repaired_for_reads_in_its_middle_and_after_it()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = await OpenAsync(volume, All);
        var ends = await CommitAsync(writer, All, 60, before: 0);
        byte[] middle = (await ReadAsync(volume, 0, writer, ends[30], CommitLog))!;
        var segment = volume.Server(0).Host.Segments[0];
        segment.SpoilRow(CommitLog, writer.End);
        Assert.Equal(middle, await ReadAsync(volume, 0, writer, ends[30], CommitLog));
        Assert.Equal(1, segment.Metrics.CorruptionRepaired);
        await CommitsAreAsync(volume, 0, writer, ends);
        double found = segment.Metrics.CorruptionFound;
        ends = [.. ends, .. await CommitAsync(writer, All, 60, before: 60)];
        await CommitsAreAsync(volume, 0, writer, ends, from: 59);
        Assert.Equal(found, segment.Metrics.CorruptionFound);
    }

    [Fact]
    public async Task A_rebuild_from_another_copy_keeps_nothing_of_the_first()
    {
        long rate = 4 << 10;
        await using var volume = await StartWithSlowRebuildsAsync(() => rate);
        await using var writer = await OpenAsync(volume, All);
        string copy = await LoseTrimmedCopyAsync(volume, writer);
        var gossip = volume.Server(2).Host.Segments[0].Metrics;
        await TestVolume.Until(() => Task.FromResult(gossip.GossipBytes > 0), "the rebuild begins");

        // One other copy is enough from here on: the new disk knows what it must catch up with.
        var learned = Path.Combine(volume.DataDir(2), "group-0");
        await TestVolume.Until(() => Task.FromResult(SegmentFile.Read(RealDisk.Instance, learned) is { JoinTarget: > 0, PinsLearned: true }), "it joins");
        await volume.StopAsync(2);
        int source = int.Parse(File.ReadAllText(Path.Combine(copy, "source")), CultureInfo.InvariantCulture);
        File.WriteAllText(Path.Combine(copy, "planted"), "of the first");
        await volume.StopAsync(source);
        rate = 0;
        await volume.StartAsync(2);
        int other = 1 - source;
        await TestVolume.Until(async () => (await volume.StateAsync(2)) is { Joined: true } s && s.Applied == writer.End, "rebuilt");
        Assert.Equal(await ChecksumsAsync(volume, other, writer), await ChecksumsAsync(volume, 2, writer));
        Assert.Empty(Directory.GetFiles(volume.DataDir(2), "planted", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_rebuild_that_is_interrupted_goes_on_after_its_source_went_on_and_collected()
    {
        long rate = 4 << 10;
        await using var volume = await StartWithSlowRebuildsAsync(() => rate);
        await using var writer = await OpenAsync(volume, All);
        string copy = await LoseTrimmedCopyAsync(volume, writer);
        var gossip = volume.Server(2).Host.Segments[0].Metrics;
        await Wait.UntilAsync("the first bytes of the rebuild", () => Directory.Exists(copy) && gossip.GossipBytes > 0);
        Assert.False((await volume.StateAsync(2)).Joined);
        await volume.StopAsync(2);
        Assert.True(Directory.Exists(copy));

        int[] others = [0, 1];
        ushort item = 1;
        for (int round = 0; round < 6; round++)
        {
            await WorkAsync(writer, others, seed: 32 + round, records: 40);
            await InsertAsync();
            await ReadAsync(volume, 0, writer, writer.End, CommitLog);
        }

        ulong horizon = writer.End;
        foreach (int i in others)
        {
            await writer.HeartbeatAsync(i, horizon);
            var metrics = volume.Server(i).Host.Segments[0].Metrics;
            await TestVolume.Until(() => Task.FromResult(metrics.RowsCollected > 0), "rows are collected");
        }

        await InsertAsync();
        rate = 0;
        await volume.StartAsync(2);
        await TestVolume.Until(async () => (await volume.StateAsync(2)) is { Joined: true, State: "complete" } s && s.Scl == writer.End, "rebuilt");
        Assert.Equal(await ChecksumsAsync(volume, 0, writer), await ChecksumsAsync(volume, 2, writer));

        // Its pages are of the moment at which it went on; what the source may have collected before that is refused.
        Assert.Equal(StatusCode.OutOfRange, (await Assert.ThrowsAsync<RpcException>(() => ChecksumsAsync(volume, 2, writer, horizon - 8))).StatusCode);

        async Task InsertAsync()
        {
            for (int i = 0; i < 3; i++, item++)
            {
                for (uint block = 0; block < 10; block++)
                {
                    byte[] record = TestRecords.HeapInsert(new PageKey(LastTable, Fork.Main, block), item, 40);
                    await writer.SendAsync(others, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
                }
            }

            await DurableAsync(writer, others);
        }
    }

    /// <summary>Commits of <see cref="FirstXid"/> + <paramref name="before"/> and following, all durable before the first is applied.</summary>
    /// <returns>Their ends.</returns>
    private static async Task<ulong[]> CommitAsync(TestWriter writer, int[] to, uint count, uint before)
    {
        var ends = new ulong[count];
        for (uint i = 0; i < count; i++)
        {
            byte[] record = TestRecords.Commit(FirstXid + before + i);
            await writer.SendAsync(to, writer.Frame(record, (ulong)((record.Length + 7) & ~7)));
            ends[i] = writer.End;
        }

        await DurableAsync(writer, to);
        await writer.UntilApplied(to);
        return ends;
    }

    private static async Task DurableAsync(TestWriter writer, int[] on)
    {
        await writer.UntilAcked(on, writer.End);
        writer.Vdl = writer.End;
        foreach (int i in on)
        {
            await writer.HeartbeatAsync(i);
        }
    }

    /// <summary>At each end from one on, exactly the transactions up to it are committed.</summary>
    private static async Task CommitsAreAsync(TestVolume volume, int index, TestWriter writer, ulong[] ends, int from = 0)
    {
        for (int i = from; i < ends.Length; i++)
        {
            byte[] page = (await ReadAsync(volume, index, writer, ends[i], CommitLog))!;
            var committed = Enumerable.Range(0, ends.Length).Where(x => ((page[(FirstXid + x) / 4] >> (int)((FirstXid + x) % 4 * 2)) & 3) == 1);
            Assert.Equal(Enumerable.Range(0, i + 1), committed);
        }
    }

    /// <summary>A volume whose logs are trimmed early, and whose last copy is rebuilt at a rate of bytes a second that is asked for when it starts.</summary>
    private static Task<TestVolume> StartWithSlowRebuildsAsync(Func<long> rate) => TestVolume.StartAsync(3, change: o => o with
    {
        LogRetentionBytes = 1 << 20,
        LogFileBytes = 1 << 18,
        RebuildBytesPerSecond = o.Index == 2 ? rate() : 0,
    });

    /// <summary>Trims the copies' logs, and starts the last one again with an empty disk.</summary>
    /// <returns>Folder of what it copies.</returns>
    private static async Task<string> LoseTrimmedCopyAsync(TestVolume volume, TestWriter writer)
    {
        await WorkAsync(writer, All, seed: 31, records: 1200);
        await volume.UntilTrimmedAsync(All, writer.End);
        await volume.StopAsync(2);
        volume.Wipe(2);
        await volume.StartAsync(2);
        return Path.Combine(volume.DataDir(2), "group-0", "rebuild");
    }
}
