using Redoubt.Compute.Replica;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>A switchover stops a primary that serves, so it counts votes as the promotion will.</summary>
public sealed class QuorumProbeTests
{
    private static readonly VolumeShape Shape = VolumeShape.ForCopies(3);
    private static readonly VolumeConfiguration First = TestConfigurations.First(Shape);

    [Fact]
    public async Task Two_of_three_copies_are_enough_and_one_is_not()
    {
        Assert.True(await IsMetAsync(First, Copy(0, First), Copy(1, First, isAway: true), Copy(2, First)));
        Assert.False(await IsMetAsync(First, Copy(0, First), Copy(1, First, isAway: true), Copy(2, First, isAway: true)));
    }

    [Fact]
    public async Task A_copy_that_is_out_of_service_does_not_count()
    {
        var quarantined = Copy(1, First);
        quarantined.State.Joined = false;
        Assert.False(await IsMetAsync(First, Copy(0, First), quarantined, Copy(2, First, isAway: true)));
    }

    [Fact]
    public async Task While_a_disk_is_replaced_both_sets_need_a_quorum()
    {
        var joint = First.Joint(2, "new");
        Assert.False(await IsMetAsync(First, Copy(0, joint), Copy(1, joint, isAway: true), Copy(2, joint)));
        Assert.True(await IsMetAsync(First, Copy(0, joint), Copy(1, joint), Copy(2, joint, isAway: true)));
    }

    [Fact]
    public async Task A_disk_that_was_replaced_does_not_count_though_it_has_not_heard_of_that()
    {
        var next = First.Joint(2, "new").Finished();
        Assert.False(await IsMetAsync(First, Copy(0, next), Copy(1, next, isAway: true), Copy(2, First)));
        Assert.False(await IsMetAsync(next, Copy(0, next, isAway: true), Copy(1, First), Copy(2, First)));
    }

    [Fact]
    public async Task A_quorum_is_not_enough_while_no_copy_that_answers_can_serve_a_shard()
    {
        ScriptedSegment[] copies = [Copy(0, First), Copy(1, First), Copy(2, First)];
        copies[0].State.AbsentPartitions = copies[1].State.AbsentPartitions = Partitions.Shards[1].Bits;
        Assert.True(await IsMetAsync(First, copies));
        copies[2].State.StoreDamaged = true;
        Assert.False(await IsMetAsync(First, copies));
        Assert.False(await IsMetAsync(First, copies[0], copies[1], Copy(2, First, isAway: true)));
    }

    private static ScriptedSegment Copy(int copy, VolumeConfiguration configuration, bool isAway = false) =>
        new(copy) { Configuration = configuration, IsAway = isAway, State = { Joined = true } };

    private static Task<bool> IsMetAsync(VolumeConfiguration known, params ScriptedSegment[] copies) =>
        QuorumProbe.IsMetAsync(copies, known, Shape, Timeout.InfiniteTimeSpan);
}
