using Redoubt.Compute.Pages;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>Three zones that are 2 ms apart, without a clock. Copy 2 is in the compute's zone, and so is copy 5.</summary>
public sealed class ReadOrderTests
{
    private const int Own = 2, Zones = 3;
    private const double RoundTripMs = 2;

    private readonly Random _random = new(61);
    private ReadTarget[] _copies = Copies(3, shards: 1);

    [Theory]
    [InlineData(3, 1, 1)]
    [InlineData(3, 1, 8)]
    [InlineData(6, 2, 8)]
    [InlineData(6, 1, 8)]
    public void Reads_stay_in_their_zone_however_many_run_at_once(int copies, int shards, int atOnce)
    {
        _copies = Copies(copies, shards);
        Assert.InRange(OwnShare(2_000, atOnce), 0.93, 1);
        Assert.InRange(OwnShare(10_000, atOnce), 0.99, 1);
    }

    [Fact]
    public void The_near_copy_is_waited_for_while_it_applies_a_small_batch_but_not_a_large_one()
    {
        OwnShare(2_000);
        _copies[Own] = _copies[Own] with { Behind = 100 << 10 };
        Assert.InRange(OwnShare(1_000), 0.99, 1);
        _copies[Own] = _copies[Own] with { Behind = 4 << 20 };
        Assert.Equal(0, OwnShare(1_000));
    }

    [Theory]
    [InlineData(ReadOutcome.Failed, 1)]
    [InlineData(ReadOutcome.Overtaken, 12)]
    [InlineData(ReadOutcome.Answered, 300)]
    public void Reads_leave_a_near_copy_that_fails_or_is_slow_and_return_when_it_is_well(ReadOutcome outcome, double milliseconds)
    {
        OwnShare(2_000);
        Assert.InRange(OwnShare(500, own: (milliseconds, outcome)), 0, 0.03);
        OwnShare(2_000);
        Assert.InRange(OwnShare(1_000), 0.99, 1);
    }

    [Fact]
    public void A_far_copy_that_was_asked_just_before_the_near_one_answered_stays_far()
    {
        OwnShare(2_000);
        _copies[0].Latency.Begin();
        _copies[0].Latency.EndAfter(0.01, ReadOutcome.Overtaken);
        Assert.InRange(OwnShare(2_000, atOnce: 8), 0.99, 1);
    }

    [Fact]
    public void Copies_at_the_same_distance_share_the_reads()
    {
        OwnShare(2_000, atOnce: 6, roundTripMs: 0);
        Assert.InRange(OwnShare(3_000, atOnce: 6, roundTripMs: 0), 0.2, 0.5);
    }

    [Fact]
    public void A_trial_of_a_slow_copy_delays_a_read_no_longer_than_the_next_copy_could()
    {
        _copies[0].Latency.Begin();
        _copies[0].Latency.EndAfter(10_000, ReadOutcome.Failed);
        Assert.InRange(Hedging.Patience(_copies[0] with { IsTrial = true }, _copies[Own], asked: 1).TotalMilliseconds, 1, 10);
    }

    [Fact]
    public void No_read_has_to_wait_for_two_trials()
    {
        for (int read = 0; read < 10; read++)
        {
            List<ReadTarget> order = [.. _copies];
            ReadOrder.Sort(order);
            Assert.Equal(read < 4 ? 0 : 1, order.Count(copy => copy.IsTrial));
            _copies[Own].Latency.Begin();
            _copies[Own].Latency.EndAfter(0.2, ReadOutcome.Answered);
        }
    }

    [Fact]
    public void Reads_leave_a_slow_near_copy_even_if_it_has_least_to_apply()
    {
        OwnShare(2_000);
        _copies = [.. _copies.Select((copy, number) => copy with { Behind = number == Own ? 0UL : 1_000 })];
        Assert.InRange(OwnShare(500, own: (300, ReadOutcome.Answered)), 0, 0.03);
    }

    private static ReadTarget[] Copies(int count, int shards) =>
    [
        .. Enumerable.Range(0, count).Select(copy => new ReadTarget(null!, new SegmentLatency(), Behind: 0)
        {
            Holds = shards == 1 ? Partitions.All : Partitions.Shards[copy / Zones],
        }),
    ];

    /// <summary>Reads in rounds. A copy answers one read after the other, in 0.2 to 2.2 ms each.</summary>
    private double OwnShare(int reads, int atOnce = 1, (double, ReadOutcome)? own = null, double roundTripMs = RoundTripMs)
    {
        int near = 0;
        for (int done = 0; done < reads; done += atOnce)
        {
            double[] queues = new double[_copies.Length];
            foreach (int copy in Enumerable.Range(0, atOnce).Select(_ => Ask()).ToList())
            {
                bool isOwn = copy % Zones == Own;
                queues[copy] += 0.2 + (2 * _random.NextDouble());
                var (took, outcome) = (isOwn ? own : null) ?? (queues[copy] + (isOwn ? 0 : roundTripMs), ReadOutcome.Answered);
                _copies[copy].Latency.EndAfter(took, outcome);
                near += isOwn ? 1 : 0;
            }
        }

        return (double)near / reads;
    }

    private int Ask()
    {
        var shard = Partitions.Shards[_random.Next(Partitions.Shards.Count)];
        List<ReadTarget> order = [.. _copies];
        ReadOrder.Sort(order);
        var first = order.First(copy => copy.Holds.Covers(shard)).Latency;
        first.Begin();
        return Array.FindIndex(_copies, copy => copy.Latency == first);
    }
}
