using Redoubt.Control.Streams;
using static Redoubt.Orchestration.Streams.StreamLife;

namespace Redoubt.Orchestration.Tests;

public sealed class StreamLifeTests
{
    public static MatrixTheoryData<bool, bool, bool> Kinds { get; } = new([true, false], [true, false], [true, false]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_stream_never_has_two_processes_and_never_leaves_its_slot(bool isDeleted, bool runs, bool processesDie) =>
        Streaming.KillEverywhereAsync(() => new Streaming(isDeleted, runs, processesDie), Plan);

    [Fact]
    public void A_process_stays_while_its_successor_could_not_start_unless_the_stream_is_deleted()
    {
        var outdated = new View(IsDeleted: false, HasProcess: true, IsCurrent: false, StreamStates.Streaming, HasObstacle: true);

        Assert.Equal([Step.Hold], Plan(outdated));
        Assert.Equal([Step.Stop], Plan(outdated with { IsDeleted = true }));
    }

    private sealed class Streaming(bool isDeleted, bool runs, bool processesDie) : World<View, Step>
    {
        private bool _runs = runs, _isCurrent, _hasSlot = true, _hasReported, _isForgotten;

        protected override View Observe() => _isForgotten ? new(IsDeleted: false, HasProcess: true, IsCurrent: true)
            : new(isDeleted, _runs, _isCurrent, _hasReported ? StreamStates.Dropped : StreamStates.Streaming);

        protected override void Do(Step action)
        {
            switch (action)
            {
                case Step.Start:
                    Assert.False(_runs, "two processes would fence each other");
                    (_runs, _isCurrent) = (true, true);
                    break;
                case Step.Stop:
                    _runs = false;
                    break;
                case Step.AwaitDrop when _isCurrent:
                    (_hasReported, _hasSlot) = (!_hasSlot, false);
                    break;
                case Step.Forget:
                    Assert.False(_hasSlot, "the slot would hold WAL for ever");
                    (_isForgotten, _runs) = (true, false);
                    break;
            }
        }

        protected override void Restart() => (_runs, _hasReported) = (_runs && !processesDie, _hasReported && !processesDie);

        protected override void AssertEnd() => Assert.Equal((isDeleted, !isDeleted, true), (_isForgotten, _runs, _isCurrent));
    }
}
