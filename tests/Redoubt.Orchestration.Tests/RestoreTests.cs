using Redoubt.Orchestration.Restores;
using Redoubt.Orchestration.Storage;
using Redoubt.Wal;

namespace Redoubt.Orchestration.Tests;

public sealed class RestoreTests
{
    [Fact]
    public Task The_source_is_released_only_when_every_copy_has_all_pages() =>
        Copying.KillEverywhereAsync(() => new Copying(), Hydration.Plan);

    [Fact]
    public Task An_in_place_restore_keeps_every_commit_of_the_state_that_it_replaces() =>
        Replaced.KillEverywhereAsync(() => new Replaced(), InPlace.Plan);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_standby_is_promoted_with_the_whole_archive_unless_it_is_forced(bool isForced) =>
        Standby.KillEverywhereAsync(() => new Standby(isForced), StandbyPromotion.Plan);

    [Fact]
    public void A_standby_whose_source_was_restored_in_place_is_promoted_only_by_force()
    {
        var view = new StandbyPromotion.View(IsWanted: true, IsForced: false, IsSuperseded: true, new Lsn(1), new Lsn(1));

        Assert.Equal([StandbyPromotion.Step.Refuse], StandbyPromotion.Plan(view));
        Assert.Equal([StandbyPromotion.Step.Record], StandbyPromotion.Plan(view with { IsForced = true }));
    }

    [Theory]
    [InlineData("Pass")]
    [InlineData("FailLost")]
    [InlineData("FailShort")]
    [InlineData("FailBlocked")]
    [InlineData("FailOverdue")]
    public Task A_test_restore_gets_one_scratch_cluster_and_the_right_verdict(string verdict) =>
        Scratch.KillEverywhereAsync(() => new Scratch(Enum.Parse<RestoreTest.Step>(verdict)), RestoreTest.Plan);

    /// <summary>The last copy is down for two rounds, and says nothing of its pages then.</summary>
    private sealed class Copying : World<Hydration.View, Hydration.Step>
    {
        private const int Rounds = 4;
        private int _round;
        private bool _isReleased, _isCopied;

        protected override Hydration.View Observe() => new(
            _isCopied, [new CopyView("a", true, true, _round < 1), new CopyView("b", _round > 1, _round > 1, _round is > 1 and < Rounds)]);

        protected override void Do(Hydration.Step action)
        {
            Assert.Equal(action == Hydration.Step.FollowSource, _round < Rounds);
            Assert.True(action != Hydration.Step.Record || _isReleased, "nothing would release the source later");
            _round += action == Hydration.Step.FollowSource ? 1 : 0;
            _isReleased |= action == Hydration.Step.ReleaseSource;
            _isCopied |= action == Hydration.Step.Record;
        }

        protected override void AssertEnd() => Assert.True(_isReleased && _isCopied);
    }

    /// <summary>Without the record, the computes start again with their orchestrator.</summary>
    private sealed class Replaced : World<InPlace.View, InPlace.Step>
    {
        private InPlace.View _view = new(IsProven: false, IsRecorded: false, HasComputes: true, IsKept: false);
        private int _commits, _kept;

        protected override InPlace.View Observe() => _view;

        protected override void Do(InPlace.Step action)
        {
            if (action == InPlace.Step.Prove)
            {
                _view = _view with { IsProven = true };
                return;
            }

            Assert.True(_view.IsProven || _view.IsKept, "the cluster is given up for a target that may be gone");
            Assert.True(_view.IsRecorded || action == InPlace.Step.Record, "the cluster stops before there is a target");
            _kept = action == InPlace.Step.KeepPresent ? _commits : _kept;
            _view = new(
                _view.IsProven, true, _view.HasComputes && action != InPlace.Step.StopComputes,
                _view.IsKept || action == InPlace.Step.KeepPresent, action == InPlace.Step.Switch);
            _commits += _view.HasComputes ? 1 : 0;
        }

        protected override void Restart() => _view = _view with { IsProven = false };

        protected override void AssertEnd() => Assert.Equal((_commits, true, false), (_kept, _view.IsKept, _view.HasComputes));
    }

    private sealed class Standby(bool isForced) : World<StandbyPromotion.View, StandbyPromotion.Step>
    {
        private const ulong Archived = 3;
        private Lsn? _end, _replayed;
        private bool _isPromoted;

        protected override StandbyPromotion.View Observe() => new(!_isPromoted, isForced, IsSuperseded: false, _end, _replayed);

        protected override void Do(StandbyPromotion.Step action)
        {
            _end = action == StandbyPromotion.Step.FindEnd ? new Lsn(Archived) : _end;
            _replayed = action == StandbyPromotion.Step.AwaitReplay ? new Lsn((_replayed?.Value ?? 0) + 1) : _replayed;
            _isPromoted = action == StandbyPromotion.Step.Record;
        }

        protected override void Restart() => _end = null;

        protected override void AssertEnd() => Assert.Equal(isForced ? null : Archived, _replayed?.Value);
    }

    /// <summary>Its PostgreSQL is ready a round before its pages are there; the fault comes in between.</summary>
    private sealed class Scratch(RestoreTest.Step verdict) : World<RestoreTest.View, RestoreTest.Step>
    {
        private RestoreTest.View _view = new(RestoreTest.Scratch.Wanted, false, false, false, false, Expected: new Lsn(2));

        protected override RestoreTest.View Observe() => _view;

        protected override void Do(RestoreTest.Step action) => _view = action switch
        {
            RestoreTest.Step.Create => _view with { Scratch = RestoreTest.Scratch.Exists },
            RestoreTest.Step.Await when !_view.IsReady => _view with { IsReady = true },
            RestoreTest.Step.Await => new(
                verdict == RestoreTest.Step.FailLost ? RestoreTest.Scratch.Lost : _view.Scratch, IsReady: true,
                IsCopied: verdict is RestoreTest.Step.Pass or RestoreTest.Step.FailShort, verdict == RestoreTest.Step.FailBlocked,
                verdict == RestoreTest.Step.FailOverdue, new Lsn(verdict == RestoreTest.Step.FailShort ? 1ul : 2ul), _view.Expected),
            _ => _view with { Scratch = RestoreTest.Scratch.Judged },
        };

        protected override void AssertEnd() =>
            Assert.Equal([RestoreTest.Step.Create, RestoreTest.Step.Await, RestoreTest.Step.Await, verdict], Steps);
    }
}
