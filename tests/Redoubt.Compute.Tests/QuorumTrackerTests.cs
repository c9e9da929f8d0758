using CsCheck;
using Redoubt.Compute.Shipping;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests;

public class QuorumTrackerTests
{
    [Fact]
    public void The_vdl_moves_when_the_fourth_of_six_has_a_record()
    {
        var tracker = Tracker(VolumeShape.ForCopies(6), 100, [100]);
        tracker.Add(200, 1);
        Assert.False(tracker.Acknowledge(0, Member(0), 200));
        Assert.False(tracker.Acknowledge(0, Member(1), 200));
        Assert.False(tracker.Acknowledge(0, Member(2), 200));
        Assert.Equal(100u, tracker.Vdl);
        Assert.True(tracker.Acknowledge(0, Member(5), 200));
        Assert.Equal(200u, tracker.Vdl);
        Assert.Equal(200u, tracker.GroupVdl(0));
    }

    [Fact]
    public void A_record_of_two_groups_counts_when_both_have_it_and_holds_up_later_ones()
    {
        var tracker = Tracker(VolumeShape.ForCopies(1, 2), 100, [100, 90]);
        tracker.Add(200, 0b11);
        tracker.Add(300, 0b10);
        Assert.False(tracker.Acknowledge(1, Member(0), 300));
        Assert.Equal(100u, tracker.Vdl);
        Assert.True(tracker.Acknowledge(0, Member(0), 200));
        Assert.Equal(300u, tracker.Vdl);
        Assert.Equal(200u, tracker.GroupVdl(0));
        Assert.Equal(300u, tracker.GroupVdl(1));
    }

    [Fact]
    public void Positions_inside_a_record_are_durable_but_no_vdl()
    {
        var tracker = Tracker(VolumeShape.ForCopies(1, 2), 100, [100, 100]);
        Assert.False(tracker.Acknowledge(0, Member(0), 150));
        Assert.False(tracker.Acknowledge(1, Member(0), 170));
        Assert.Equal((100u, 150u, 170u), (tracker.Vdl, tracker.GroupDurable(0), tracker.GroupDurable(1)));
        tracker.Add(200, 0b11);
        Assert.False(tracker.Acknowledge(0, Member(0), 200));
        Assert.True(tracker.Acknowledge(1, Member(0), 200));
        Assert.Equal((200u, 200u, 200u), (tracker.Vdl, tracker.GroupVdl(0), tracker.GroupVdl(1)));
    }

    [Fact]
    public void The_vdl_never_goes_back_when_a_copy_loses_its_disk()
    {
        var tracker = Tracker(VolumeShape.ForCopies(1), 100, [100]);
        tracker.Add(200, 1);
        tracker.Acknowledge(0, Member(0), 200);
        tracker.Acknowledge(0, Member(0), 0);
        Assert.Equal(200u, tracker.Vdl);
    }

    [Fact]
    public void The_vdl_is_the_highest_prefix_that_a_write_quorum_of_every_group_holds() =>
        Gen.Select(Gen.Int[1, 3], Gen.Int[0, 100_000]).Sample((groups, seed) =>
        {
            var random = new Random(seed);
            var shape = VolumeShape.ForCopies(3, groups);
            var tracker = Tracker(shape, 0, new ulong[groups]);
            var records = new List<(ulong End, ulong Mask)>();
            var scl = new ulong[groups, 3];
            ulong end = 0;
            for (int step = 0; step < 60; step++)
            {
                if (random.Next(2) == 0)
                {
                    end += (ulong)random.Next(1, 50);
                    records.Add((end, (ulong)random.Next(1, 1 << groups)));
                    tracker.Add(end, records[^1].Mask);
                }
                else if (records.Count > 0)
                {
                    int g = random.Next(groups), copy = random.Next(3);
                    scl[g, copy] = Math.Max(scl[g, copy], records.Where(r => (r.Mask & (1UL << g)) != 0).Select(r => r.End).DefaultIfEmpty(0UL).OrderBy(_ => random.Next()).First());
                    tracker.Acknowledge(g, Member(copy), scl[g, copy]);
                }

                ulong expected = 0;
                foreach (var (recordEnd, mask) in records)
                {
                    bool durable = Enumerable.Range(0, groups).Where(g => (mask & (1UL << g)) != 0)
                        .All(g => Enumerable.Range(0, 3).Count(c => scl[g, c] >= recordEnd) >= 2);
                    if (!durable)
                    {
                        break;
                    }

                    expected = recordEnd;
                }

                Assert.Equal(expected, tracker.Vdl);
            }
        });

    [Theory]
    [InlineData(new ulong[] { 0, 0, 0, 50, 60, 70 }, 50)]
    [InlineData(new ulong[] { 0, 0, 0, 0, 60, 70 }, 0)]
    [InlineData(new ulong[] { 9 }, 9)]
    [InlineData(new ulong[] { 40, 10, 30 }, 30)]
    public void The_lease_counts_from_what_enough_copies_have_confirmed(ulong[] confirmed, ulong at)
    {
        var tracker = Tracker(VolumeShape.ForCopies(confirmed.Length), 100, [100]);
        for (int copy = 0; copy < confirmed.Length; copy++)
        {
            tracker.Acknowledge(0, Member(copy), 100, confirmed[copy]);
        }

        Assert.Equal(at, tracker.Confirmed(out _));
    }

    [Fact]
    public void A_confirmation_beside_the_stream_renews_the_lease_and_does_not_count_as_a_batch_heard()
    {
        var tracker = Tracker(VolumeShape.ForCopies(1), 100, [100]);
        tracker.Confirm(0, Member(0), 3);
        Assert.Equal(0UL, tracker.Confirmed(out _)); // a disk that has not acknowledged yet
        tracker.Acknowledge(0, Member(0), 100, confirmedAt: 5);
        tracker.Confirm(0, Member(0), 9);
        tracker.Confirm(0, default, 20);
        Assert.Equal((9UL, 5UL), (tracker.Confirmed(out _), tracker.Returned(0, 0)));
    }

    [Fact]
    public void Acknowledgements_and_confirmations_of_an_older_configuration_count_no_more()
    {
        var shape = VolumeShape.ForCopies(3);
        var tracker = Tracker(shape, 100, [100]);
        tracker.Add(200, 1);
        tracker.Acknowledge(0, Member(0), 200, confirmedAt: 5);
        var next = TestConfigurations.First(shape).Joint(0, "new").Finished();
        Assert.True(tracker.Learn(next));
        Assert.False(tracker.Acknowledge(0, SeatOf(1, "d1"), 200, confirmedAt: 6));
        Assert.False(tracker.Acknowledge(0, Member(2), 200, confirmedAt: 6));
        Assert.False(tracker.Acknowledge(0, SeatOf(0, "d0"), 200, confirmedAt: 6));
        Assert.Equal(0UL, tracker.Confirmed(out _));
        Assert.True(tracker.Acknowledge(0, SeatOf(0, "new"), 200, confirmedAt: 7));
        Assert.Equal(6UL, tracker.Confirmed(out _));

        Seat SeatOf(int copy, string disk) => tracker.SeatOf(0, copy, new SegmentState { Joined = true, Vote = next.VoteOf(disk) });
    }

    [Fact]
    public void A_lease_runs_out_while_a_new_configuration_has_confirmed_nothing()
    {
        var lease = new Lease();
        Assert.False(lease.Update(confirmedMs: 0, lengthMs: 100, nowMs: 500));
        Assert.True(lease.Update(confirmedMs: 500, lengthMs: 100, nowMs: 510));
        Assert.False(lease.Update(confirmedMs: 0, lengthMs: 100, nowMs: 600));
        Assert.True(lease.Update(confirmedMs: 0, lengthMs: 100, nowMs: 601));
        Assert.False(lease.Update(confirmedMs: 602, lengthMs: 100, nowMs: 603));
        Assert.Equal((true, 600UL), (lease.IsLost, lease.UntilMs));
    }

    private static Seat Member(int copy) => new(Generation: 1, copy, InMembers: true, InNext: true);

    private static QuorumTracker Tracker(VolumeShape shape, ulong vdl, ulong[] ends) => new(shape, TestConfigurations.First(shape), vdl, ends);
}
