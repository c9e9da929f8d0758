using Redoubt.Orchestration.Storage;
using static Redoubt.Orchestration.Storage.CopyReplacement;

namespace Redoubt.Orchestration.Tests;

public sealed class CopyReplacementTests
{
    public static MatrixTheoryData<bool, bool> Kinds { get; } = new([true, false], [true, false]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_disk_goes_only_when_that_loses_nothing(bool hasRoomBeside, bool serves) =>
        Volume.KillEverywhereAsync(() => new Volume(hasRoomBeside, serves), Plan);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_only_copy_is_never_replaced(bool hasRoomBeside) =>
        Assert.Equal([Step.Refuse], Plan(new(Stage.Wanted, new CopyView("a", true, true), [], WriteQuorum: 1, hasRoomBeside)));

    /// <summary>Of five other copies three are complete at first, and one lacks a branch. A successor dies with its supervisor.</summary>
    private sealed class Volume(bool hasRoomBeside, bool serves) : World<View, Step>
    {
        private Stage _stage = Stage.Wanted;
        private int _complete = 3;
        private bool _otherLacks = true, _successorLacks, _isRecorded, _isMember;

        protected override View Observe() => new(
            _stage, new CopyView("holder", serves, serves, LacksBranches: _stage == Stage.Switched && _successorLacks),
            [.. Enumerable.Range(0, 5).Select(i => new CopyView($"{i}", true, i < _complete, LacksBranches: i == 0 && _otherLacks))],
            WriteQuorum: 4, hasRoomBeside, _isMember);

        protected override void Do(Step action)
        {
            switch (action)
            {
                case Step.AwaitCopies:
                    _complete++;
                    break;
                case Step.AwaitBranches:
                    (_otherLacks, _successorLacks) = (false, false);
                    break;
                case Step.Record:
                    _isRecorded = true;
                    break;
                case Step.StartSuccessor:
                    Assert.True(_isRecorded && !_otherLacks);
                    (_stage, _successorLacks) = (Stage.Started, true);
                    break;
                case Step.AwaitMember:
                    _isMember = true;
                    break;
                case Step.Switch:
                    Assert.True(_isMember, "the cluster would be made of a disk that lacks commits");
                    _stage = Stage.Switched;
                    break;
                case Step.Retire when hasRoomBeside:
                    Assert.Equal((Stage.Switched, true, false), (_stage, _isMember, _successorLacks));
                    _stage = Stage.None;
                    break;
                case Step.Retire:
                    Assert.Equal((serves ? 5 : 4, !serves), (_complete, _otherLacks));
                    _stage = Stage.None;
                    break;
            }
        }

        protected override void Restart() => (_stage, _isMember) = (_stage == Stage.Started ? Stage.Wanted : _stage, false);

        protected override void AssertEnd() => Assert.Contains(Step.Retire, Steps);
    }
}
