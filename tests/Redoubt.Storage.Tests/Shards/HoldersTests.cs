using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>What copy 0 may do, which holds shard 0 as copies 2 and 4 do. The simulator runs these rules under faults.</summary>
public sealed class HoldersTests
{
    private static readonly Partitions Own = Partitions.Shards[0], Other = Partitions.Shards[1];
    private readonly VolumeConfiguration _configuration = TestConfigurations.First(VolumeShape.ForCopies(6)).InTwoShards();
    private readonly SegmentState?[] _states;

    public HoldersTests() => _states = [.. _configuration.Members.Select(member => new SegmentState
    {
        Disk = member.Disks[0],
        Membership = _configuration.Generation,
        AbsentPartitions = member.Assigned().Absent,
        Joined = true,
        State = SegmentStates.Complete,
        LogStart = 50,
        Flushed = 100 * (member.Copy + 1),
        Applied = 900,
        Scl = 900,
    })];

    private Holders Holders => new(_configuration, 0, copy => _states[copy]);

    private SegmentState Mine => _states[0]!;

    [Fact]
    public void The_log_is_kept_for_what_the_holders_of_the_other_shard_have_flushed()
    {
        Assert.Equal((200UL, 400UL), Holders.Flushed(Own));
        Assert.Equal((0UL, 300UL), Holders.Flushed(Partitions.None));
        _states[5] = null;
        Assert.Equal((0UL, 200UL), Holders.Flushed(Own));
        _states[3] = null;
        Assert.Equal((0UL, 0UL), Holders.Flushed(Own));
    }

    [Fact]
    public void A_report_counts_only_from_the_named_disk_under_this_generation_and_for_what_it_holds()
    {
        _states[5]!.Disk = "another";
        Assert.Equal((0UL, 200UL), Holders.Flushed(Own));
        _states[5]!.Disk = _configuration.Members[5].Disks[0];
        _states[5]!.Membership++;
        Assert.Equal((0UL, 200UL), Holders.Flushed(Own));
        _states[5]!.Membership--;
        _states[5]!.AbsentPartitions = Partitions.None.Absent;
        Assert.Equal((0UL, 200UL), Holders.Flushed(Own));
    }

    [Fact]
    public void A_shard_is_kept_until_each_of_its_holders_has_the_log_and_the_snapshots()
    {
        Assert.Null(Holders.WhyKeep(Other, Mine));
        (Mine.Pins, Mine.PinsHeld) = (1, 1);
        Assert.EndsWith("storage-1 lacks a snapshot", Holders.WhyKeep(Other, Mine), StringComparison.Ordinal);
        (Mine.Pins, Mine.PinsHeld, _states[2]!.LogStart) = (0, 0, 201);
        Assert.EndsWith("storage-1 has not caught up", Holders.WhyKeep(Other, Mine), StringComparison.Ordinal);
        (_states[2]!.LogStart, _states[3]!.Hydrating) = (50, true);
        Assert.EndsWith("storage-3 is still being restored", Holders.WhyKeep(Other, Mine), StringComparison.Ordinal);
        _states[3] = null;
        Assert.EndsWith("storage-3 is not complete", Holders.WhyKeep(Other, Mine), StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_is_given_up_only_while_both_fellows_are_current()
    {
        Assert.True(Holders.CanSpare());
        Assert.Equal(Partitions.None, Holders.Irreplaceable(Mine));

        _states[2]!.State = SegmentStates.Failed;
        Assert.Equal(Own, Holders.Irreplaceable(Mine));

        // No copy has the WAL after it.
        (_states[2]!.LogStart, _states[2]!.Applied, _states[2]!.Scl, _states[2]!.State) = (10, 20, 20, SegmentStates.Behind);
        Assert.False(Holders.CanSpare());
        Assert.Equal(Own, Holders.Irreplaceable(Mine));
    }

    [Fact]
    public void A_shard_is_lost_only_when_all_its_holders_say_so()
    {
        (_states[1]!.Applied, _states[3]!.Applied, _states[5]!.AbsentPartitions) = (0, 0, Own.Absent);
        Assert.True(Holders.HaveLost(Other, Mine));
        _states[5]!.AbsentPartitions = Other.Absent;
        Assert.False(Holders.HaveLost(Other, Mine));
        _states[5]!.StoreDamaged = true;
        Assert.True(Holders.HaveLost(Other, Mine));
        _states[5] = null;
        Assert.False(Holders.HaveLost(Other, Mine));
    }

    [Fact]
    public void Log_is_skipped_only_as_far_as_a_copy_that_had_to_keep_it_has_removed_it()
    {
        Assert.True(Holders.AllowLogFrom(200));
        Assert.False(Holders.AllowLogFrom(201));
        _states[4]!.LogStart = 300;
        Assert.True(Holders.AllowLogFrom(300));
        Assert.Equal(50UL, new RebuildPlan(50, Own, IsDivided: true).LogFrom(Own, at: 900, slotsNeedLog: false));
        var plan = new RebuildPlan(50, Own, IsDivided: true, Holders);
        Assert.Equal((200UL, 50UL), (plan.LogFrom(Own, at: 900, slotsNeedLog: false), plan.LogFrom(Own, at: 900, slotsNeedLog: true)));
        _states[1] = null;
        Assert.Equal(50UL, plan.LogFrom(Own, at: 900, slotsNeedLog: false));
    }
}
