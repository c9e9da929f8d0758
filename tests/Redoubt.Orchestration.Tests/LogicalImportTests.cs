using Redoubt.Control.Imports;
using Redoubt.Orchestration.Imports;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Orchestration.Tests;

public sealed class LogicalImportTests
{
    /// <summary>From the check to the step before the point of no return.</summary>
    public static TheoryData<int> Moments { get; } = [.. Enumerable.Range(1, 16)];

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task One_server_takes_writes_at_a_time_and_it_has_every_commit(bool reverse, bool rollsBack) =>
        Moving.KillEverywhereAsync(() => new Moving(reverse) { RollsBack = rollsBack }, Plan);

    [Theory]
    [InlineData(nameof(Step.Check))]
    [InlineData(nameof(Step.Prepare))]
    [InlineData(nameof(Step.Lock))]
    [InlineData(nameof(Step.Drain))]
    public Task A_refusal_leaves_the_source_open_and_without_the_reverse_subscription(string step) =>
        Moving.KillEverywhereAsync(() => new Moving(reverse: true) { Refuses = Enum.Parse<Step>(step) }, Plan);

    [Theory]
    [MemberData(nameof(Moments))]
    public Task A_cancel_leaves_nothing_on_either_side(int after) =>
        Moving.KillEverywhereAsync(() => new Moving(reverse: true) { CancelsAfter = after }, Plan);

    [Fact]
    public void A_cancel_clears_the_cluster_before_it_needs_the_other_server()
    {
        var cancelling = new View(ImportGoal.Cancel, Stage.Cancelling);

        Assert.Equal(Step.ClearTarget, Plan(cancelling)[0]);
        Assert.Equal(Step.ClearSource, Plan(cancelling with { ClusterIsSource = true })[0]);
    }

    [Fact]
    public void A_repeated_cutover_does_not_roll_back_and_a_cancel_after_the_switch_does_not_stop_it()
    {
        Assert.Empty(Plan(new View(ImportGoal.Cutover, Stage.Following) { IsReversed = true }));
        Assert.Equal([Step.Open], Plan(new View(ImportGoal.Cancel, Stage.Switched)));
        Assert.Empty(Plan(new View(ImportGoal.Cancel, Stage.Released)));
        Assert.Empty(Plan(new View(ImportGoal.Check, Stage.None) { IsChecked = true }));
    }

    [Fact]
    public void On_data_that_has_gone_back_in_time_no_goal_repeats_a_step() => Assert.All(Enum.GetValues<ImportGoal>(), goal =>
    {
        Assert.All(Enum.GetValues<Stage>(), stage =>
            Assert.Equal(goal == ImportGoal.Cancel ? [Step.Abandon] : [], Plan(new View(goal, stage) { IsRewound = true })));
        Assert.All([PhysicalImport.Stage.Empty, PhysicalImport.Stage.Following], stage =>
            Assert.Equal([PhysicalImport.Step.Wait], PhysicalImport.Plan(new(stage, goal) { WasComplete = true })));
    });

    /// <summary>Two databases. The open server commits once at every step.</summary>
    private sealed class Moving(bool reverse) : World<View, Step>
    {
        private readonly Copy[] _copies = [Copy.New, Copy.New];
        private View _view = new(ImportGoal.Cutover, Stage.None);
        private bool _isSourceOpen = true, _isTargetOpen, _hasSlot, _isSubscribed, _hasDatabases, _hasReverse;
        private int _sourceCommits, _targetCommits;

        public bool RollsBack { get; init; }

        public Step? Refuses { get; init; }

        public int? CancelsAfter { get; init; }

        protected override View Observe() => _view with
        {
            Goal = Steps.Count >= CancelsAfter ? ImportGoal.Cancel : RollsBack && _view.IsReversed ? ImportGoal.Rollback : _view.Goal,
            Next = _copies.FirstOrDefault(copy => copy != Copy.Subscribed, Copy.Subscribed),
        };

        protected override void Do(Step action)
        {
            _sourceCommits += _isSourceOpen ? 1 : 0;
            var before = MilestoneOf(_view.Stage, _view.IsReversed, _view.HasReverse);
            Change(action);
            Assert.True(MilestoneOf(_view.Stage, _view.IsReversed, _view.HasReverse) >= before, "it looks as if the data had gone back");
            _view = action == Refuses ? _view with { IsRefused = true } : _view with
            {
                IsChecked = _view.IsChecked || action == Step.Check,
                IsPrepared = action == Step.Prepare,
                IsDrained = action == Step.Drain,
            };
            Assert.False(_isSourceOpen && _isTargetOpen, "both servers take writes");
        }

        protected override void Restart() => _view = _view with { IsChecked = false, IsPrepared = false, IsDrained = false };

        protected override void AssertEnd()
        {
            Assert.False(_hasReverse);
            bool follows = Refuses is not (null or Step.Check) || (_view.IsReversed && !RollsBack);
            bool hasMoved = _view.Stage == Stage.Released;
            Assert.Equal((follows, follows, !hasMoved, hasMoved), (_hasSlot, _isSubscribed, _isSourceOpen, _isTargetOpen));
            Assert.Equal(CancelsAfter is null && Refuses != Step.Check, _hasDatabases);
            Assert.Equal(CancelsAfter is null && Refuses is null && reverse, _view.IsReversed);
        }

        private void Change(Step action)
        {
            switch (action)
            {
                case Step.Begin:
                    Assert.True(_view.IsChecked);
                    Record(Stage.Copying);
                    break;
                case Step.CopyRoles:
                    _view = _view with { HasRoles = true };
                    break;
                case Step.Claim or Step.CopyRows or Step.BuildIndexes or Step.Subscribe:
                    int next = Array.FindIndex(_copies, copy => copy != Copy.Subscribed);
                    Assert.Equal((true, action - Step.Claim), (_view.HasRoles, (int)_copies[next]++));
                    (_hasDatabases, _hasSlot) = (_hasDatabases || action == Step.CopyRows, _hasSlot || action == Step.CopyRows);
                    _isSubscribed |= action == Step.Subscribe;
                    break;
                case Step.RecordFollowing:
                    Assert.All(_copies, copy => Assert.Equal(Copy.Subscribed, copy));
                    Record(Stage.Following);
                    break;
                case Step.Prepare or Step.RemoveReverse:
                    _hasReverse = action == Step.Prepare && reverse && !_view.IsReversed;
                    _view = _view with { HasReverse = _hasReverse };
                    break;
                case Step.RecordLock:
                    Record(Stage.Locked);
                    break;
                case Step.Lock:
                    Assert.Equal(Stage.Locked, _view.Stage);
                    _isSourceOpen = false;
                    break;
                case Step.Drain:
                    _targetCommits = _sourceCommits;
                    break;
                case Step.Unlock:
                    _isSourceOpen = true;
                    Record(Stage.Following);
                    break;
                case Step.RecordSwitch:
                    Record(Stage.Switched);
                    break;
                case Step.Open:
                    Assert.Equal((Stage.Switched, _sourceCommits), (_view.Stage, _targetCommits));
                    (_isTargetOpen, _isSubscribed) = (true, false);
                    Record(Stage.Opened);
                    break;
                case Step.ReleaseSource:
                    _hasSlot = false;
                    Record(Stage.Released);
                    break;
                case Step.Reverse:
                    Assert.False(_isSubscribed || _hasSlot, "rows would echo");
                    (_isSourceOpen, _isTargetOpen, _isSubscribed, _hasSlot, _hasReverse) = (true, false, true, true, false);
                    _view = _view with { Stage = Stage.Following, IsReversed = true, HasReverse = false, ClusterIsSource = true };
                    break;
                case Step.RecordCancel:
                    Assert.True(_isSourceOpen);
                    Record(Stage.Cancelling);
                    break;
                case Step.ClearTarget:
                    Assert.Equal(Stage.Cancelling, _view.Stage);
                    _isSubscribed = _hasDatabases = false;
                    break;
                case Step.ClearSource:
                    _hasSlot = false;
                    break;
                case Step.RecordCancelled:
                    Record(Stage.Cancelled);
                    break;
            }
        }

        private void Record(Stage stage) => _view = _view with { Stage = stage };
    }
}
