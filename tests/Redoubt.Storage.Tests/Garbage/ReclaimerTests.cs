using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Garbage;

/// <summary>Two tables that grew together, and so share every blob file. Too little is dropped for RocksDB to act by itself.</summary>
public sealed class ReclaimerTests : IDisposable
{
    private const uint Kept = 100, Dropped = 200;
    private const int Rounds = 10, KeptPages = 210, DroppedPages = 90;
    private readonly SparseStore _store = new();

    public ReclaimerTests()
    {
        for (int i = 0; i < Rounds; i++)
        {
            _store.Write(Kept, i * KeptPages, KeptPages, PageRedo.PageSize);
            _store.Write(Dropped, i * DroppedPages, DroppedPages, PageRedo.PageSize);
            _store.Store.Flush();
        }

        _store.Store.Reclaimer!.LeastGain = 1 << 20;
    }

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dropped_tables_space_returns_without_further_writes(bool isBusy)
    {
        _store.Cut(Dropped);
        _store.Collect();
        await StepAsync(isBusy, () => { });
        await TestVolume.Until(() => Task.FromResult(_store.Store.Bytes < 1.02 * Rounds * KeptPages * PageRedo.PageSize), "files go");
        AssertKept(Rounds * KeptPages);
    }

    [Fact]
    public async Task A_page_that_is_collected_between_two_steps_does_not_come_back()
    {
        _store.Cut(Dropped);
        _store.Collect();
        uint blocks = Rounds * KeptPages;
        await StepAsync(isBusy: false, () =>
        {
            _store.Cut(Kept, (byte)Fork.Main, --blocks);
            _store.Collect();
        });
        Assert.True(_store.Store.Cuts.IsEmpty);
        AssertKept(blocks);
    }

    private Task StepAsync(bool isBusy, Action between) => TestVolume.Until(() =>
    {
        between();
        _store.Store.EndIdleReads();
        _store.Store.Reclaimer!.Step(freeBytes: 1L << 40, isBusy);
        return Task.FromResult(!_store.Store.Reclaimer.IsWorking);
    }, "the reclaimer is done");

    private void AssertKept(uint blocks)
    {
        _store.Reopen();
        using var view = new PageView(_store.Store);
        var (reader, page) = (new PageReader(PgVersion.Pg17), new byte[PageRedo.PageSize]);
        for (int block = 0; block < Rounds * KeptPages; block++)
        {
            var answer = reader.Find(view, new PageKey(SparseStore.Table(Kept), Fork.Main, (uint)block), _store.End, page);
            Assert.Equal(block < blocks ? PageAnswer.Page : PageAnswer.Absent, answer);
            Assert.True(block >= blocks || page.SequenceEqual(SparseStore.Contents(Kept, block, page.Length)));
        }
    }
}
