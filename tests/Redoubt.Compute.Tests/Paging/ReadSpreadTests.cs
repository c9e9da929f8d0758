using System.Runtime.InteropServices;
using Redoubt.Compute.Pages;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Random reads without a clock, from copies that each cache two fifths of the pages. Copy 0 is in the compute's zone.</summary>
public sealed class ReadSpreadTests
{
    private const int Pages = 1_500, Cached = 600, Zones = 3;
    private readonly Random _random = new(17);
    private readonly ReadSpread _spread = new();
    private Copy[] _copies = Copies(3, shards: 1, distanceMs: 1);

    [Theory]
    [InlineData(3, 1, 0)]
    [InlineData(3, 1, 1)]
    [InlineData(6, 2, 1)]
    [InlineData(6, 1, 1)]
    public void The_memory_of_copies_with_busy_disks_adds_up_and_stays_so(int copies, int shards, double distanceMs)
    {
        _copies = Copies(copies, shards, distanceMs, Cached * Zones / copies);
        Read(10_000, diskMs: 20);

        // One copy alone would read three of five pages from its disk.
        Assert.InRange(Read(ReadSpread.Whole, diskMs: 20).FromDisk, 0, 0.15);
    }

    [Fact]
    public void Reads_stay_in_the_zone_while_its_disk_is_as_fast_as_the_network() =>
        Assert.InRange(Read(20_000, diskMs: 1).InZone, 0.99, 1);

    [Fact]
    public void Reads_stay_in_the_zone_when_the_other_disks_are_slower_still()
    {
        Array.ForEach(_copies[1..], copy => copy.Target.Latency.DiskMs = copy.MeanMs = 30);
        Assert.InRange(Read(20_000, diskMs: 10).InZone, 0.99, 1);
    }

    [Fact]
    public void Reads_come_back_when_the_near_disk_keeps_up_again()
    {
        Assert.InRange(Read(10_000, diskMs: 20).InZone, 0.25, 0.6);
        Read(ReadSpread.Whole + 1_000, diskMs: 0);
        Assert.False(_spread.IsActive);
        Assert.InRange(Read(5_000, diskMs: 0).InZone, 0.99, 1);
    }

    [Fact]
    public void The_absence_of_a_copy_moves_only_its_own_pages_and_to_both_others()
    {
        _copies = Copies(3, shards: 1, distanceMs: 0);
        Read(1_000, diskMs: 20);
        int[] before = Holders();
        Assert.All(before.CountBy(holder => holder), share => Assert.InRange(share.Value, 450, 550));

        _copies[1].Target.Latency.Begin();
        _copies[1].Target.Latency.EndAfter(1, ReadOutcome.Failed);
        Order();
        var moves = before.Zip(Holders()).Where(move => move.First != move.Second).ToList();
        Assert.Equal(before.Count(holder => holder == 1), moves.Count);
        Assert.Equal([(1, 0), (1, 2)], moves.Distinct().Order());

        int[] Holders() => [.. Enumerable.Range(0, Pages).Select(page => _spread.HolderOf(Key(page)))];
    }

    private static PageKey Key(int page) => PagePath.Key(page * ReadSpread.RangeBlocks);

    private static Copy[] Copies(int count, int shards, double distanceMs, int cached = Cached) =>
    [
        .. Enumerable.Range(0, count).Select(number => new Copy(
            new ReadTarget(null!, new SegmentLatency(), Behind: 0)
            {
                Copy = number,
                Holds = shards == 1 ? Partitions.All : Partitions.Shards[number / Zones],
            },
            number % Zones == 0 ? 0 : distanceMs,
            cached)),
    ];

    private List<ReadTarget> Order()
    {
        List<ReadTarget> order = [.. _copies.Select(copy => copy.Target)];
        ReadOrder.Sort(order);
        _spread.Observe(CollectionsMarshal.AsSpan(order));
        return order;
    }

    private (double InZone, double FromDisk) Read(int reads, double diskMs)
    {
        double inZone = 0, fromDisk = 0;
        for (int read = 0; read < reads; read++)
        {
            int page = _random.Next(Pages);
            var order = Order().FindAll(copy => copy.Holds.Holds(Key(page)));
            ReadSpread.Prefer(order, _spread.HolderOf(Key(page)));
            inZone += order[0].Copy % Zones == 0 ? 1 : 0;
            fromDisk += _copies[order[0].Copy].Read(page, diskMs) ? 1 : 0;
        }

        return (inZone / reads, fromDisk / reads);
    }

    private sealed record Copy(ReadTarget Target, double DistanceMs, int Room)
    {
        private readonly HashSet<int> _cached = [];
        private readonly Queue<int> _oldest = [];

        public double MeanMs { get; set; }

        /// <returns>Whether it has read from its disk.</returns>
        public bool Read(int page, double diskMs)
        {
            bool isMiss = _cached.Add(page);
            if (isMiss)
            {
                _oldest.Enqueue(page);
                _cached.Remove(_cached.Count > Room ? _oldest.Dequeue() : -1);
            }

            double waited = isMiss ? diskMs : 0;
            MeanMs += (waited - MeanMs) / 128;
            Target.Latency.Begin();
            Target.Latency.EndAfter(0.1 + DistanceMs + (Target.Latency.Fastest > 1e6 ? 0 : waited), ReadOutcome.Answered);
            Target.Latency.DiskMs = MeanMs;
            return isMiss;
        }
    }
}
