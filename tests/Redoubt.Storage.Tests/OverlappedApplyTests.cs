using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>An apply that is behind writes its rows on a second thread, which is slow here.</summary>
public sealed class OverlappedApplyTests : IDisposable
{
    private const int PagesPerFrame = 32, FramesOfBacklog = 32;
    private readonly TestLedger _test = new();
    private readonly TestLedger.Writer _writer;
    private readonly List<Task> _writes = [];
    private ulong _end = SegmentCore.FirstRecordLsn;
    private uint _pages;

    public OverlappedApplyTests() => _writer = _test.OpenWriter(1);

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData(FramesOfBacklog, true)]
    [InlineData(FramesOfBacklog / 2, false)]
    public void Only_a_backlog_is_written_on_another_thread_and_every_page_arrives(int frames, bool overlaps)
    {
        using var applier = Open();
        Append(1);
        Assert.True(applier.ApplySome());
        Append(frames);
        while (applier.ApplySome(inBackground: true))
        {
            AssertStoreIsAsPublished();
        }

        Assert.Equal(overlaps, _writes.Count > 0);
        Assert.Equal(_end, _test.Ledger.Store.Applied);
        using var lease = _test.Slot.Acquire();
        using var view = new PageView(lease.Store);
        byte[] page = new byte[PageRedo.PageSize];
        for (uint block = 0; block < _pages; block++)
        {
            Assert.True(new PageReader(PgVersion.Pg17).Read(view, KeyOf(block), _end, page));
            Assert.Equal(PageOf(block)[24..], page[24..]);
        }
    }

    [Fact]
    public void After_a_bad_record_the_next_batch_begins_where_the_write_under_way_has_ended()
    {
        Append(5);
        Append(1, record: _ => [1, 2, 3]);
        Append(FramesOfBacklog);
        using var applier = Open();
        Assert.False(applier.ApplySome(inBackground: true));
        Assert.Single(_writes);
        AssertStoreIsAsPublished();
        Assert.True(_test.Ledger.Store.Applied > SegmentCore.FirstRecordLsn);
    }

    [Fact]
    public void No_later_rows_are_written_after_a_write_has_failed()
    {
        Append(FramesOfBacklog);
        using var applier = Open(failing: 1);
        Assert.False(applier.ApplySome(inBackground: true));
        Assert.Equal(2, _writes.Count);
        AssertStoreIsAsPublished();
        Assert.InRange(_test.Ledger.Store.Applied - SegmentCore.FirstRecordLsn, 1ul << 19, 3ul << 19);
        Assert.NotNull(_test.Ledger.Store.ApplyFailure);
    }

    private static PageKey KeyOf(uint block) => new(new RelFileLocator(1663, 5, 100), Fork.Main, block);

    private static byte[] PageOf(uint block) => TestRecords.Page((byte)((block % 250) + 1), lower: PageRedo.PageSize);

    private void AssertStoreIsAsPublished()
    {
        Assert.All(_writes, write => Assert.True(write.IsCompleted));
        using var lease = _test.Slot.Acquire();
        Assert.Equal(lease.Store.ReadApplied(), _test.Ledger.Store.Applied);
    }

    private Applier Open(int failing = -1)
    {
        return new Applier(_test.Context with { RunInBackground = RunLate }, _test.Ledger, _test.Slot, () => { });

        Task RunLate(Action write)
        {
            Action work = _writes.Count == failing ? () => throw new RocksDbException("IO error: No space left on device") : write;
            _writes.Add(Task.Delay(100).ContinueWith(_ => work(), TaskScheduler.Default));
            return _writes[^1];
        }
    }

    private void Append(int frames, Func<uint, byte[]>? record = null)
    {
        var frame = new LogFrameWriter();
        for (; frames > 0; frames--)
        {
            frame.Begin(1, new Lsn(_pages == 0 ? 0 : _end));
            for (int i = 0; i < PagesPerFrame; i++, _pages++)
            {
                byte[] body = record?.Invoke(_pages) ?? TestRecords.FullPage(KeyOf(_pages), PageOf(_pages));
                frame.Add(LogEntryKind.WalRecord, new Lsn(_end), new Lsn(_end += WalAddress.Align8((ulong)body.Length)), 1, body);
            }

            _test.Append(_writer, frame.Finish().ToArray());
        }

        _test.Ledger.Appends.Hear(_writer, _end, _end, 0);
    }
}
