using Redoubt.Compute.Pages.Prefetching;
using Redoubt.Compute.Pages.Shim;
using static Redoubt.Compute.Tests.Paging.PagePath;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>How far scans are read ahead. Storage is instant here: what is requested is local at once, except for the markers.</summary>
public sealed class ScansTests
{
    private const int Unit = 64;
    private readonly Scans _scans = new();
    private readonly HashSet<long> _local = [];
    private readonly List<long> _misses = [];
    private readonly List<(long At, long From, long To)> _ahead = [];
    private int _mostAhead = 2048;
    private long _now;

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    public void Read_ahead_grows_to_its_limit_and_then_only_markers_are_missed(int pagesOfRead)
    {
        Scan(new ReadRun(), 0, 20_000, pagesOfRead);
        Assert.All(_ahead, step => Assert.InRange(step.To - step.At, 1, Math.Min(Math.Max(step.At, Unit / 2), _mostAhead) + Unit));
        Assert.InRange(_ahead[^1].To - _ahead[^1].At, _mostAhead, _mostAhead + Unit);
        Assert.Equal(Enumerable.Range(4, 75).Select(i => i * (long)Scans.MarkerSpacing), _misses.Where(block => block >= 1024));
        AssertNothingRequestedTwice();
    }

    [Fact]
    public void A_scan_goes_on_past_a_marker_that_is_in_shared_buffers()
    {
        _local.UnionWith([2048, 4096]);
        Scan(new ReadRun(), 0, 8_000, 1);
        Assert.All(_misses.Where(block => block >= 1024), block => Assert.Equal(0, block % Scans.MarkerSpacing));
        AssertNothingRequestedTwice();
    }

    [Fact]
    public void Two_workers_that_take_turns_share_one_scan()
    {
        ReadRun[] workers = [new(), new()];
        for (int first = 0; first < 20_000; first += 2 * Unit, _now += 20)
        {
            // The worker with the later pages is the quicker one.
            Scan(workers[0], first + Unit, Unit, 16);
            Scan(workers[1], first, Unit, 16);
        }

        Assert.InRange(_ahead[^1].To - _ahead[^1].At, _mostAhead, _mostAhead + Unit);
        Assert.All(_misses.Where(block => block >= 1024), block => Assert.Equal(0, block % Scans.MarkerSpacing));
    }

    [Fact]
    public void Two_scans_divide_the_limit_until_one_expires()
    {
        ReadRun one = new(), other = new();
        for (int first = 0; first < 8_192; first += Unit)
        {
            Scan(one, first, Unit, 16);
            Scan(other, 1_000_000 + first, Unit, 16);
        }

        Assert.InRange(_ahead.Max(step => step.To - step.At), _mostAhead / 2, (_mostAhead / 2) + Unit);
        for (int first = 8_192; first < 10_240; first += 512, _now += 1_000)
        {
            Scan(one, first, 512, 16);
        }

        Assert.InRange(_ahead[^1].To - _ahead[^1].At, _mostAhead, _mostAhead + Unit);
    }

    [Fact]
    public void After_a_pause_a_marker_alone_reads_nothing_ahead()
    {
        var reader = new ReadRun();
        Scan(reader, 0, 4_096, 1);
        _ahead.Clear();
        _now += 10_000;
        Scan(reader, 4_096, 1_024, 1);
        Assert.Empty(_ahead);
    }

    [Fact]
    public void Random_reads_start_nothing()
    {
        ReadAtRandom(new Random(37), 50_000);
        Assert.Empty(_ahead);
    }

    [Theory]
    [InlineData(16, 2048)]
    [InlineData(4_096, 256)]
    [InlineData(4_096, 2048)]
    public void Random_reads_do_not_keep_an_abandoned_scan_going(int scanned, int mostAhead)
    {
        _mostAhead = mostAhead;
        Scan(new ReadRun(), 0, scanned, 16);
        _ahead.Clear();
        ReadAtRandom(new Random(37), 100_000);
        Assert.InRange(_ahead.Sum(step => step.To - step.From), 0, 2_000);
    }

    [Fact]
    public void A_scan_ends_at_the_last_block_number()
    {
        const long first = uint.MaxValue - 5_000L;
        Scan(new ReadRun(), first, 5_000, 1);
        Assert.All(_ahead, step => Assert.InRange(step.From, first, step.To));
        Assert.Equal(uint.MaxValue, _ahead[^1].To);
    }

    private void AssertNothingRequestedTwice() =>
        Assert.All(_ahead.Zip(_ahead.Skip(1)), steps => Assert.True(steps.First.To <= steps.Second.From));

    /// <summary>10,000 reads a second of a table of 512 MiB, whose pages are not kept.</summary>
    private void ReadAtRandom(Random random, int reads)
    {
        var reader = new ReadRun();
        for (int i = 0; i < reads; i++, _now += i % 10 == 0 ? 1 : 0)
        {
            Scan(reader, random.Next(65_536), 1, 1);
        }
    }

    private void Scan(ReadRun reader, long first, int pages, int pagesOfRead)
    {
        for (long block = first, end = first + pages; block < end; block++)
        {
            int count = 0;
            while (count < pagesOfRead && block + count < end && !_local.Contains(block + count))
            {
                count++;
            }

            if (count > 0)
            {
                Miss(reader, block, count);
                block += count - 1;
            }
        }
    }

    private void Miss(ReadRun reader, long block, int count)
    {
        _misses.Add(block);
        if (_scans.Follow(Key(block), count, reader.Follow(Key(block), count), _mostAhead, _now) is var (from, to) && from != to)
        {
            _ahead.Add((block + count, from, to));
            for (long ahead = from; ahead < to; ahead++)
            {
                if (ahead % Scans.MarkerSpacing != 0)
                {
                    _local.Add(ahead);
                }
            }
        }
    }
}
