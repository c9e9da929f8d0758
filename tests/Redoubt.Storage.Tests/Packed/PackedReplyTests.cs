using System.Globalization;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Packed;

/// <summary>Packed replies of a running storage server. Its plain replies are the oracle.</summary>
[Full]
public sealed class PackedReplyTests : IAsyncLifetime
{
    private const int Blocks = 80;
    private static readonly RelFileLocator Table = new(1663, 5, 16384);
    private static readonly RelFileLocator Dropped = new(1663, 5, 16385);
    private static readonly RelFileLocator InDroppedDatabase = new(1663, 6, 16384);
    private TestVolume _volume = null!;
    private TestWriter _writer = null!;
    private PageStreamClient _client = null!;
    private int[] _copies = [];

    private Segment Segment => _volume.Server(0).Host.Segments[0];

    [Fact]
    public async Task Packed_pages_equal_plain_ones_at_every_read_point_and_after_collecting_and_a_restart()
    {
        await StartAsync(copies: 1);
        PageKey[] all =
        [
            .. new[] { Table, Dropped, InDroppedDatabase }.SelectMany(rel => Keys(rel, Blocks + 3)),
            PageKey.Slru(Fork.SlruXact, 0), PageKey.Slru(Fork.SlruXact, 1),
        ];
        var random = new Random(37);
        var live = new HashSet<PageKey>();
        var points = new List<ulong>();
        for (uint round = 0; round < 6; round++)
        {
            var records = Enumerable.Range(0, 250).Select(_ => RandomChange(random, live)).ToList();
            if (round % 2 == 1)
            {
                uint kept = (uint)random.Next(1, Blocks / 2);
                records.Add(TestRecords.Truncate(Table, kept));
                records.Add(round == 3 ? TestRecords.DropDatabase(InDroppedDatabase.DbOid) : TestRecords.CommitDrop(900 + round, Dropped));
                live.RemoveWhere(key => key.Rel == Table ? key.Block >= kept : key.Rel == (round == 3 ? InDroppedDatabase : Dropped));
            }

            points.AddRange((await AppendAsync([.. records])).Where((_, i) => i == 100 || i >= 249));

            // What this round makes hot, the next one changes or cuts off.
            _client.AssertPackedEqualsPlain(_writer.End, all);
            var found = all.Where(key => !key.IsSlru && _client.ReadPacked(_writer.End, key)[0].Length > 0);
            Assert.Equal(live.Order(), found.Order());
        }

        points.ForEach(at => _client.AssertPackedEqualsPlain(at, all));
        Assert.NotEqual(0, await HotPagesServedAsync());

        await CollectAsync(() => Segment.Metrics.RowsCollected > 0 && FloorOf(Key(Blocks)) == 0);
        _client.AssertPackedEqualsPlain(_writer.End, all);
        _client.Dispose();
        await _volume.StopAsync(0);
        await _volume.StartAsync(0);
        await _writer.TellDurableAsync(0, _writer.End);
        _client = new PageStreamClient(_volume, 0, _writer.Epoch);
        _client.AssertPackedEqualsPlain(_writer.End, all);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public async Task A_run_is_right_where_pages_have_too_many_versions_to_pass(int crowded)
    {
        await StartAsync(copies: 1);
        var keys = Keys(Table, 30);
        await AppendAsync([.. keys.Select(key => Image(key, 1))]);
        var ends = await AppendAsync(
            [.. Enumerable.Range(2, 30).SelectMany(fill => Enumerable.Range(0, crowded).Select(i => Image(keys[1 + (3 * i)], fill)))]);
        Assert.InRange(_volume.Rows(keys[1]).Count, 30, 31);
        foreach (ulong at in new[] { ends[0], ends[ends.Length / 2], ends[^1] })
        {
            _client.AssertPackedEqualsPlain(at, keys);
        }

        Assert.Equal([1, 31, 1], _client.ReadPacked(ends[^1], keys).Take(3).Select(FillOf));
    }

    [Fact]
    public async Task A_coalesced_page_is_right_before_at_and_after_its_image()
    {
        await StartAsync(copies: 1, o => o with { CoalesceAfter = 16 });
        var keys = Keys(Table, 3);
        await AppendAsync([.. keys.Select(key => Image(key, 1))]);
        var before = await AppendAsync([.. Enumerable.Range(0, 40).Select(i => TestRecords.Generic(keys[1], 200 + i, [7]))]);
        await TestVolume.Until(
            () =>
            {
                _client.AssertPackedEqualsPlain(_writer.End, keys);
                Segment.Upkeep();
                return Task.FromResult(_volume.Rows(keys[1]).Any(row => row is { Changes: 0 }));
            },
            "an image is made");
        var after = await AppendAsync(TestRecords.Generic(keys[1], 300, [8]));
        foreach (ulong at in new[] { before[20], before[^1], after[0] })
        {
            _client.AssertPackedEqualsPlain(at, keys);
        }
    }

    [Fact]
    public async Task An_absent_page_takes_no_bytes_and_the_largest_reply_of_incompressible_pages_fits()
    {
        await StartAsync(copies: 1);
        var keys = Keys(Table, Protocol.PageStream.MaxPages);
        await AppendAsync([Image(Key(100), 1), .. keys.Select(key => TestRecords.FullPage(key, Noise(new Random((int)key.Block))))]);
        var sizes = _client.ReadPacked(_writer.End, Key(99), Key(100), Key(101)).ConvertAll(page => page.Length);
        Assert.Equal((0, 0), (sizes[0], sizes[2]));
        Assert.InRange(sizes[1], 1, 200);
        Assert.All(_client.ReadPacked(_writer.End, keys), page => Assert.Equal(PackedPage.MostBytes, page.Length));
        _client.AssertPackedEqualsPlain(_writer.End, keys);
    }

    [Fact]
    public async Task Block_zero_does_not_follow_the_last_block_number()
    {
        await StartAsync(copies: 1);
        await AppendAsync(Image(Key(0), 5));
        Assert.Equal([0, 5], _client.ReadPacked(_writer.End, Key(uint.MaxValue), Key(0)).Select(FillOf));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_damaged_row_is_repaired_from_a_peer_and_a_damaged_old_one_is_harmless(bool asRun)
    {
        await StartAsync(copies: 3);
        var keys = asRun ? Keys(Table, 5) : [.. Keys(Table, 5).Reverse()];
        var ends = await AppendAsync(Image(Key(1), 9), Image(Key(0), 1), Image(Key(1), 2), Image(Key(2), 3), Image(Key(3), 4));
        var good = _client.ReadPlain(_writer.End, keys);
        Segment.SpoilRow(Key(1), ends[0]);
        Assert.Equal(good.Take(2), _client.ReadPacked(_writer.End, keys[..2]).Select(PageStreamClient.Unpack));
        Assert.Equal(2, FillOf(_client.ReadPacked(_writer.End, Key(1))[0]));
        Assert.Equal(0, Segment.Metrics.CorruptionFound);

        Segment.SpoilRow(Key(2), ends[3]);
        Assert.Equal(good, _client.ReadPacked(_writer.End, keys).Select(PageStreamClient.Unpack));
        Assert.Equal((1, 1), (Segment.Metrics.CorruptionFound, Segment.Metrics.CorruptionRepaired));
        _client.AssertPackedEqualsPlain(_writer.End, Keys(Table, 5));
        Assert.Equal(1, Segment.Metrics.CorruptionFound);
    }

    [Fact]
    public async Task A_damaged_row_that_no_peer_can_repair_is_refused_and_the_stream_goes_on()
    {
        await StartAsync(copies: 1);
        var ends = await AppendAsync(Image(Key(0), 1), Image(Key(1), 2));
        Segment.SpoilRow(Key(1), ends[1]);
        Assert.NotEmpty(_client.ReadRefusal(_writer.End, Key(0), Key(1)));
        Assert.Equal(1, FillOf(_client.ReadPacked(_writer.End, Key(0))[0]));
    }

    [Fact]
    public async Task A_hot_page_is_counted_and_served_only_at_read_points_where_it_is_the_newest_version()
    {
        await StartAsync(copies: 1);
        ulong first = (await AppendAsync(Image(Key(3), 1)))[0];
        Assert.Equal([1, 1], new[] { Read(first), Read(first) });
        ulong unchanged = (await AppendAsync(TestRecords.Commit(1000)))[0];
        Assert.Equal(1, Read(unchanged));
        Assert.Equal(2, await HotPagesServedAsync());

        ulong second = (await AppendAsync(Image(Key(3), 2)))[0];
        Assert.Equal([2, 1, 2], new[] { Read(second), Read(first), Read(second) });
        ulong cut = (await AppendAsync(TestRecords.Truncate(Table, 1)))[0];
        Assert.Equal([0, 2], new[] { Read(cut), Read(second) });
        Assert.Equal(4, await HotPagesServedAsync());

        await CollectAsync(() => FloorOf(Key(3)) == 0);
        Assert.Equal(0, Read(cut));

        int Read(ulong at) => FillOf(_client.ReadPacked(at, Key(3))[0]);
    }

    [Fact]
    public async Task A_hot_page_is_refused_to_a_fenced_compute()
    {
        await StartAsync(copies: 1);
        await AppendAsync(Image(Key(0), 1));
        _client.AssertPackedEqualsPlain(_writer.End, [Key(0)]);
        await _volume.Client(0).OpenEpochAsync(_volume.EpochRequest(_writer.Epoch + 1));
        Assert.Contains("epoch", _client.ReadRefusal(_writer.End, Key(0)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replies_report_the_disk_wait_to_a_compute_that_asks_and_memory_counts_as_none()
    {
        await StartAsync(copies: 1);
        var random = new Random(5);
        PageKey[] keys = [.. Keys(Table, 48).Reverse()];
        await AppendAsync([.. keys.Select(key => TestRecords.FullPage(key, Noise(random)))]);
        _client.TakesDiskWait = true;
        _client.ReadPacked(_writer.End, keys);

        // In ascending order they are a scan, which hot pages do not serve.
        Array.Reverse(keys);
        Segment.ReleaseMemory();
        for (int read = 0; read < 1_000 && _client.DiskWait == 0; read++)
        {
            ReadAheadTests.DropCache(_volume.DataDir(0));
            _client.ReadPacked(_writer.End, keys);
        }

        Assert.True(_client.DiskWait > 0);
        _client.TakesDiskWait = false;
        _client.ReadPacked(_writer.End, keys[0]);
        Assert.Equal(0, _client.DiskWait);

        _client.TakesDiskWait = true;
        for (int read = 0; read < 2_000; read++)
        {
            _client.ReadPacked(_writer.End, keys[0]);
        }

        Assert.Equal(0, _client.DiskWait);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _writer.DisposeAsync();
        await _volume.DisposeAsync();
    }

    private static PageKey Key(uint block) => new(Table, Fork.Main, block);

    private static PageKey[] Keys(RelFileLocator rel, int count) =>
        [.. Enumerable.Range(0, count).Select(block => new PageKey(rel, Fork.Main, (uint)block))];

    private static int FillOf(byte[] packed) => PageStreamClient.Unpack(packed)[100];

    private static byte[] Image(PageKey key, int fill) => TestRecords.FullPage(key, TestRecords.Page((byte)fill, PageRedo.PageSize));

    private static byte[] Noise(Random random)
    {
        byte[] page = TestRecords.Page(0, PageRedo.PageSize);
        random.NextBytes(page.AsSpan(24));
        return page;
    }

    private static byte[] RandomChange(Random random, HashSet<PageKey> live)
    {
        var rel = random.Next(5) switch { 0 => Dropped, 1 => InDroppedDatabase, _ => Table };
        var key = new PageKey(rel, Fork.Main, (uint)random.Next(random.Next(3) == 0 ? 4 : Blocks));
        return random.Next(8) switch
        {
            0 => TestRecords.Commit((uint)random.Next(1000, 60_000)),
            int kind when live.Add(key) || kind == 1 =>
                random.Next(4) == 0 ? TestRecords.FullPage(key, Noise(random)) : Image(key, random.Next(1, 255)),
            _ => TestRecords.Generic(key, random.Next(24, 8000), [(byte)random.Next(256)]),
        };
    }

    private async Task StartAsync(int copies, Func<StorageOptions, StorageOptions>? change = null)
    {
        _copies = [.. Enumerable.Range(0, copies)];
        _volume = await TestVolume.StartAsync(copies, change: change);
        _writer = new TestWriter(_volume, epoch: 1);
        await _writer.OpenAsync(_copies);
        _client = new PageStreamClient(_volume, 0, _writer.Epoch);
    }

    /// <summary>Returns the records' ends when they are applied.</summary>
    private async Task<ulong[]> AppendAsync(params byte[][] records)
    {
        ulong[] ends = new ulong[records.Length];
        for (int i = 0; i < records.Length; i++)
        {
            await _writer.SendAsync(_copies, _writer.Frame(records[i], WalAddress.Align8((ulong)records[i].Length)));
            ends[i] = _writer.End;
        }

        await _writer.UntilAcked(_copies, _writer.End);
        foreach (int copy in _copies)
        {
            await _writer.TellDurableAsync(copy, _writer.End);
        }

        await _writer.UntilApplied(_copies);
        return ends;
    }

    private async Task CollectAsync(Func<bool> isDone)
    {
        await _writer.HeartbeatAsync(0, horizon: _writer.End);
        await TestVolume.Until(
            () =>
            {
                Segment.Upkeep();
                return Task.FromResult(isDone());
            },
            "old rows and cuts go");
    }

    private ulong FloorOf(PageKey key)
    {
        using var lease = Segment.Store.Acquire();
        return lease.Store.Cuts.Floor(key, _writer.End);
    }

    private async Task<double> HotPagesServedAsync()
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync(new Uri(_volume.Server(0).HttpEndpoint, "metrics"))).Split('\n')
            .Where(line => line.StartsWith("redoubt_storage_hot_pages_served_total{", StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
