using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>How archived log is listed, read and merged, by counts of requests.</summary>
public sealed class LogReadingTests : IDisposable
{
    private const ulong First = 0x1000000;
    private const int Run = LogMerger.DefaultRunLength;
    private readonly PagedStore _store = new();
    private readonly SkippedTime _time = new();
    private readonly List<LogObject> _pieces = [];
    private readonly VolumeArchive _archive;

    public LogReadingTests() => _archive = new VolumeArchive(_store, new ObjectSeal(), "volume");

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1000, 40, 128)]
    [InlineData(40, 400 << 10, 5)]
    public async Task Reads_in_flight_are_bounded_by_count_for_small_objects_and_by_bytes_for_large_ones(int count, int bytes, int inFlight)
    {
        await AppendAsync(count, bytes);
        var answers = new TaskCompletionSource();
        _store.Answers = answers.Task;
        var reading = EndsAsync(ReadAhead.Default with { Bytes = 2_000_000 });
        await TestVolume.Until(() => Task.FromResult(_store.Gets >= inFlight), "reads in flight");
        Assert.Equal(inFlight, _store.Gets);
        answers.SetResult();
        Assert.Equal(_pieces.Select(p => p.To), await reading);
        Assert.Equal(count, _store.Gets);
    }

    [Fact]
    public async Task Archive_check_has_many_reads_in_flight()
    {
        await _archive.PutBaseAsync(Base(), default);
        await AppendAsync(300);
        var held = new TaskCompletionSource<int>();
        var check = new ArchiveCheck(_archive, (_, _) => held.TrySetResult(_store.Gets)).RunAsync(default);
        Assert.InRange(await held.Task, ReadAhead.Default.Requests, 300);
        Assert.Empty((await check).Problems);
    }

    [Fact]
    public async Task A_long_listing_asks_for_several_ranges_at_once_and_misses_nothing_where_density_changes()
    {
        await AppendAsync(1500);
        await AppendAsync(150, 4000);
        await AppendAsync(1500);
        for (ulong i = 1; i <= 600; i++)
        {
            _pieces.Add(_pieces[^1] with { From = _pieces[^1].To, At = _pieces[^1].At + 8 });
            await _archive.PutLogAsync(_pieces[^1], default, default);
        }

        Assert.Equal(_pieces, await _archive.LogAsync(0, 0, default).ToListAsync());
        Assert.True(_store.MostListingsAtOnce > 1);
        Assert.InRange(_store.Listings, _pieces.Count / PagedStore.PageLength, 3 * _pieces.Count / PagedStore.PageLength);
    }

    [Fact]
    public void Copies_that_share_a_CPU_take_longer_to_apply_WAL_and_no_longer_to_wait_for_the_store()
    {
        var idle = new RestoreEstimate(0, 0, TimeSpan.FromMilliseconds(30));
        var loaded = idle with { LogBytes = 1L << 30 };
        int cpus = Environment.ProcessorCount;
        Assert.Equal(loaded.Seconds, (loaded with { LocalCopies = cpus }).Seconds);
        Assert.Equal(idle.Seconds, (idle with { LocalCopies = 3 * cpus }).Seconds);
        Assert.Equal(3 * (loaded.Seconds - idle.Seconds), (loaded with { LocalCopies = 3 * cpus }).Seconds - idle.Seconds, precision: 6);
    }

    [Fact]
    public async Task Merged_objects_replace_small_ones_at_once_for_readers_and_in_the_store_after_the_grace_period()
    {
        await _archive.PutBaseAsync(Base(), default);
        await AppendAsync((3 * Run) + 10);
        var merger = await MergeAsync();
        int gets = _store.Gets;
        Assert.Equal(_pieces.Select(p => p.To), await EndsAsync());
        Assert.Equal(3 + 10, _store.Gets - gets);
        Assert.Equal(3 + 10, (await RestoreEstimate.MeasureAsync(_archive, Base(), _time, default)).Objects);
        Assert.False(merger.IsDeletionDue);
        await merger.DeleteReplacedAsync(default);
        Assert.Equal(_pieces.Count + 3, Stored().Count);

        // Another process takes over. At no time would a reader of release 33c64ee see a gap.
        merger = await MergeAsync();
        _time.Skip(merger.Grace);
        _store.Deleted = () =>
            _ = Stored().Aggregate(First, (end, p) => p.From <= end ? p.To : throw new ArchiveException($"gap at {p.Name}"));
        while (merger.IsDeletionDue)
        {
            await merger.DeleteReplacedAsync(default);
        }

        Assert.Equal(3 + 10, Stored().Count);
        Assert.Equal(_pieces.Select(p => p.To), await EndsAsync());
        Assert.Empty((await new ArchiveCheck(_archive, (_, _) => { }).RunAsync(default)).Problems);
        foreach (var piece in new[] { _pieces[0], _pieces[Run - 1], _pieces[Run], _pieces[Run + 7], _pieces[^1] })
        {
            Assert.Equal(piece.To, (await new RestorePlanner(_archive).AtLsnAsync(new Lsn(piece.To), default)).At);
            var frames = await _archive.ReadLogAsync(piece, default);
            Assert.Equal(piece.To, LogFrame.Checked(Assert.Single(LogFrames.Split(frames)).Span).End.Value);
        }
    }

    [Fact]
    public async Task A_reader_lists_again_when_what_it_listed_was_merged_and_deleted()
    {
        await AppendAsync((2 * Run) + 1);
        var ends = await EndsAsync(afterFirst: async () =>
        {
            var merger = await MergeAsync();
            _time.Skip(merger.Grace);
            await merger.DeleteReplacedAsync(default);
            Assert.Equal(3, Stored().Count);
        });
        Assert.Equal(_pieces.Select(p => p.To), ends);
    }

    [Fact]
    public async Task A_late_piece_inside_a_merged_object_is_no_gap_and_a_lost_piece_is_one_that_merging_keeps()
    {
        await AppendAsync(3 * Run);
        await _archive.DeleteAsync(_pieces[Run + 100].Name, default);
        var late = await _archive.ReadLogAsync(_pieces[50], default);
        var merger = await MergeAsync();
        _time.Skip(merger.Grace);
        await merger.DeleteReplacedAsync(default);
        await _archive.PutLogAsync(_pieces[50], late, default);

        var lacks = await Assert.ThrowsAsync<ArchiveException>(() => EndsAsync());
        var lost = _pieces[Run + 100];
        Assert.Contains($"from {new Lsn(lost.From)} to {new Lsn(lost.To)}", lacks.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damaged_objects_are_not_merged_and_a_damaged_merged_one_is_made_again_before_anything_is_deleted()
    {
        await AppendAsync((2 * Run) + 1);
        await _store.PutAsync($"volume/{_pieces[5].Name}", new byte[30], default);
        var merger = new LogMerger(_archive, 0, First, _time);
        await Assert.ThrowsAsync<ArchiveException>(() => merger.MergeAsync(default));
        await merger.MergeAsync(default);
        var merged = Assert.Single(Stored().Except(_pieces));
        Assert.Equal((_pieces[Run].From, _pieces[^2].To), (merged.From, merged.To));

        await _store.PutAsync($"volume/{merged.Name}", new byte[30], default);
        _time.Skip(merger.Grace);
        await Assert.ThrowsAsync<ArchiveException>(() => merger.DeleteReplacedAsync(default));
        Assert.Empty(_pieces.Except(Stored()));
        Assert.Equal(_pieces.Skip(Run).Select(p => p.To), await EndsAsync(from: merged.From));
    }

    [Fact]
    public void An_idle_follower_lists_less_often()
    {
        Assert.Equal(TimeSpan.FromSeconds(1), ListingPace.After(TimeSpan.FromSeconds(10)));
        Assert.Equal(TimeSpan.FromSeconds(5), ListingPace.After(TimeSpan.FromDays(1)));
    }

    private static BaseManifest Base() => new()
    {
        Volume = "volume",
        Group = 0,
        At = First,
        GroupEnd = First,
        RecordStart = 0,
        Time = 0,
        Made = default,
        PgVersion = 17,
        Copies = 1,
        Groups = 1,
        Pages = 0,
        Rows = [],
        Parts = [],
    };

    private List<LogObject> Stored() =>
        [.. _store.Names.Select(name => LogObject.TryParse(name["volume/".Length..], out var p) ? p : default).Where(p => p.To > 0)];

    private async Task<LogMerger> MergeAsync()
    {
        var merger = new LogMerger(_archive, 0, First, _time);
        Assert.False((await merger.MergeAsync(default)).HasMore);
        return merger;
    }

    /// <summary>Objects of one record each.</summary>
    private async Task AppendAsync(int count, int bytes = 40)
    {
        var writer = new LogFrameWriter();
        byte[] record = TestRecords.LogicalMessage(bytes);
        for (int i = 0; i < count; i++)
        {
            ulong from = _pieces.Count == 0 ? First : _pieces[^1].To, to = from + WalAddress.Align8((ulong)record.Length);
            writer.Begin(1, new Lsn(from));
            writer.Add(LogEntryKind.WalRecord, new Lsn(from), new Lsn(to), 1, record);
            _pieces.Add(new LogObject(0, from, to, to, 0));
            await _archive.PutLogAsync(_pieces[^1], writer.Finish(), default);
        }
    }

    /// <summary>The ends of all records, each once, as a restore takes them.</summary>
    private async Task<List<ulong>> EndsAsync(ReadAhead? ahead = null, Func<Task>? afterFirst = null, ulong from = First)
    {
        var ends = new List<ulong>();
        await foreach (var (_, frames) in LogReader.ReadAsync(_archive, 0, from, ulong.MaxValue, ahead ?? ReadAhead.Default, default))
        {
            ulong last = ends.LastOrDefault(from);
            ends.AddRange(LogFrames.Split(frames).Select(f => LogFrame.Checked(f.Span).End.Value).Where(end => end > last));
            await (Interlocked.Exchange(ref afterFirst, null)?.Invoke() ?? Task.CompletedTask);
        }

        return ends;
    }
}
