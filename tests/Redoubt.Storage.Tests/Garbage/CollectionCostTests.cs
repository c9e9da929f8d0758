using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Garbage;

/// <summary>The rows that the collector reads beside a cold table of 60,000 pages.</summary>
public sealed class CollectionCostTests : IDisposable
{
    private const uint Cold = 100, Hot = 200;
    private const int ColdPages = 60_000, FewRows = ColdPages / 10;
    private readonly SparseStore _store = new();

    public CollectionCostTests()
    {
        _store.Write(Cold, 0, ColdPages);
        _store.Write(Hot, 0, 500);
        _store.Collect();
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Only_what_was_written_is_read_and_only_once_the_horizon_has_passed_it()
    {
        ulong before = _store.End;
        _store.Write(Cold, 30_000, 100);
        Assert.Equal((0, 0), _store.Collect(before));
        AssertCheap(40, _store.Collect(before + 40));
        AssertCheap(60, _store.Collect());
        Assert.Equal((0, 0), _store.Collect(_store.End + 1));
    }

    [Fact]
    public void Scattered_writes_wait_until_they_are_worth_a_visit_and_are_not_forgotten()
    {
        _store.LeastYield = 0.1;
        for (int block = 0; block < ColdPages; block += 500)
        {
            _store.Write(Cold, block, 1);
        }

        var poor = _store.Collect();
        Assert.InRange(poor.Seen, 0, 10 * poor.Removed);
        Assert.InRange(poor.Removed, 0, 5);
        Assert.True(_store.IsAtEnd);
        _store.Write(Cold, 30_000, 1000);
        var rich = _store.Collect();
        Assert.InRange(rich.Removed, 800, 1020);
        Assert.InRange(rich.Seen, 1, FewRows);

        _store.LeastYield = 0;
        Assert.Equal(1000 + (ColdPages / 500), poor.Removed + rich.Removed + _store.Collect().Removed);
    }

    [Fact]
    public void A_truncation_and_a_drop_cost_their_own_pages()
    {
        _store.Cut(Cold, (byte)Fork.Main, ColdPages - 10);
        _store.Cut(Hot);
        Assert.Equal((510, 510 + 2), _store.Collect());
        Assert.True(_store.Store.Cuts.IsEmpty);
    }

    [Fact]
    public void A_deleted_pin_costs_what_was_kept_for_it()
    {
        ulong[] pin = [_store.End];
        _store.Write(Cold, 30_000, 100);
        _store.Cut(Hot);
        AssertCheap(0, _store.Collect(pins: pin));
        Assert.Equal((0, 0), _store.Collect(_store.End + 1, pin));
        AssertCheap(100 + 500 + 1, _store.Collect(_store.End + 1));
    }

    [Fact]
    public void A_copy_that_lags_collects_what_it_applies_below_its_horizon()
    {
        ulong horizon = _store.End + 1000;
        _store.Collect(horizon);
        _store.Write(Cold, 0, 100);
        _store.Cut(Hot);
        AssertCheap(100 + 500 + 1, _store.Collect(horizon));
    }

    [Fact]
    public void After_a_restart_new_garbage_does_not_wait_for_the_survey_which_finds_the_old()
    {
        _store.Write(Cold, 50_000, 7);
        _store.Reopen();
        for (int i = 0; i < 20; i++)
        {
            _store.Write(Hot, 0, 500);
        }

        long early = _store.Collect(rows: 25_000).Removed;
        Assert.InRange(early, 9000, 10_000);
        Assert.False(_store.IsAtEnd);
        Assert.Equal(10_000 + 7, early + _store.Collect().Removed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_survey_of_the_whole_store_finds_no_garbage_that_the_extents_have_missed(int seed)
    {
        var (random, pins, horizon) = (new Random(seed), new List<ulong>(), _store.End);
        for (int step = 0; step < 150; step++)
        {
            uint table = random.Next(2) == 0 ? Cold : Hot;
            _store.Write(table, random.Next(8000), 1 << random.Next(12));
            switch (random.Next(10))
            {
                case 0:
                    _store.Cut(Hot, (byte)Fork.Main, (uint)random.Next(8000));
                    break;
                case 1 or 2:
                    pins.Add(_store.End);
                    break;
                case 3 when pins.Count > 0:
                    pins.RemoveAt(random.Next(pins.Count));
                    break;
                default:
                    horizon += (ulong)random.NextInt64((long)(_store.End - horizon));
                    _store.Collect(horizon, [.. pins.Where(pin => pin < horizon)], random.Next(1, 3000));
                    break;
            }
        }

        // The first call ends the sweep that is under way.
        ulong[] retained = [.. pins.Where(pin => pin < horizon)];
        _store.Collect(horizon, retained);
        _store.Collect(horizon, retained);
        _store.Store.Extents.Survey();
        Assert.Equal(0, _store.Collect(horizon, retained).Removed);
    }

    private static void AssertCheap(long removed, (long Seen, long Removed) found)
    {
        Assert.Equal(removed, found.Removed);
        Assert.InRange(found.Seen, 1, FewRows);
    }
}
