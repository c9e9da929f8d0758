using Redoubt.Control.Status;
using Xunit.Sdk;
using static Redoubt.Orchestration.Computes.Handover;

namespace Redoubt.Orchestration.Tests;

public sealed class HandoverTests
{
    public static MatrixTheoryData<bool, bool, bool, bool> Kinds { get; } = new([true, false], [true, false], [true, false], [true, false]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task The_recorded_compute_ends_as_the_only_primary(bool isPlanned, bool hasReplica, bool stopsFirst, bool computesDie) =>
        Pair.KillEverywhereAsync(() => new Pair(isPlanned, hasReplica, stopsFirst, computesDie), Plan);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_primary_that_serves_stays_while_its_replica_lacks_a_write_quorum(bool stopsFirst)
    {
        var world = new Pair(isPlanned: true, hasReplica: true, stopsFirst, computesDie: false) { HasQuorum = false };

        await Assert.ThrowsAsync<TimeoutException>(() => world.RunAsync(Plan));

        Assert.Equal([Step.Prepare, Step.AwaitPrepared], world.Steps.Distinct());
    }

    [Fact]
    public Task An_order_before_the_record_is_found() => Assert.ThrowsAnyAsync<XunitException>(() => Pair.KillEverywhereAsync(
        () => new Pair(isPlanned: false, hasReplica: true, stopsFirst: false, computesDie: false), view => [.. Plan(view).Reverse()]));

    /// <param name="computesDie">They end with the orchestrator, and start in their recorded roles, as on one machine.</param>
    private sealed class Pair(bool isPlanned, bool hasReplica, bool stopsFirst, bool computesDie) : World<View, Step>
    {
        private Primary _old = isPlanned ? Primary.Serving : Primary.Failed;
        private ComputeReport? _next = hasReplica ? Ready(ProcessRoles.Replica) : null;
        private bool _isRecorded;

        public bool HasQuorum { get; init; } = true;

        protected override View Observe() => new(_old, hasReplica, _next, _isRecorded, stopsFirst);

        protected override void Do(Step action)
        {
            bool mayGo = _old != Primary.Serving || !hasReplica || _next?.Promotion == PromotionStates.Prepared;
            switch (action)
            {
                case Step.Prepare when HasQuorum:
                    _next = Ready(ProcessRoles.Replica, PromotionStates.Preparing);
                    break;
                case Step.AwaitPrepared when _next?.Promotion is not null:
                    _next = Ready(ProcessRoles.Replica, PromotionStates.Prepared);
                    break;
                case Step.StopPrimary:
                    Assert.True(mayGo, "the primary stops for a replica that is not prepared");
                    _old = _old == Primary.Serving && stopsFirst ? Primary.Stopping : Primary.Gone;
                    break;
                case Step.AwaitStop:
                    _old = Primary.Gone;
                    break;
                case Step.StartPrimary:
                    Assert.Equal((Primary.Gone, false), (_old, hasReplica));
                    _isRecorded = true;
                    break;
                case Step.Record:
                    Assert.True(mayGo, "the primary is given up for a replica that is not prepared");
                    Assert.False(stopsFirst && _old is Primary.Serving or Primary.Stopping, "it is fenced while it saves its sessions");
                    _isRecorded = true;
                    break;
                case Step.Promote:
                    Assert.True(_isRecorded, "after a restart the old primary would fence the new one");
                    _next = Ready(ProcessRoles.Replica, PromotionStates.Promoting);
                    break;
                case Step.AwaitPromotion when !IsPending(_next):
                    (_old, _next) = (Primary.Gone, Ready(ProcessRoles.Primary));
                    break;
            }
        }

        protected override void Restart()
        {
            if (computesDie)
            {
                _old = _isRecorded ? Primary.Gone : isPlanned ? Primary.Serving : Primary.Failed;
                _next = _isRecorded || !hasReplica ? null : Ready(ProcessRoles.Replica);
            }
        }

        protected override void AssertEnd() => Assert.Equal((true, Primary.Gone, ProcessRoles.Primary), (_isRecorded, _old, _next?.Role));

        private static ComputeReport Ready(string role, string? promotion = null) =>
            new() { Role = role, State = ProcessStates.Ready, Promotion = promotion };
    }
}
