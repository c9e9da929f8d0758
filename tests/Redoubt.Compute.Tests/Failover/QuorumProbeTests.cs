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

    private static ScriptedSegment Copy(int copy, VolumeConfiguration configuration, bool isAway = false) =>
        new(copy) { Configuration = configuration, IsAway = isAway, State = { Joined = true } };

    private static Task<bool> IsMetAsync(VolumeConfiguration known, params ScriptedSegment[] copies) =>
        QuorumProbe.IsMetAsync(copies, known, Shape, Timeout.InfiniteTimeSpan);
}
