using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Branches;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Tests;

public sealed class BranchTests
{
    [Theory]
    [InlineData(StatusCode.OK)]
    [InlineData(StatusCode.Unavailable)]
    [InlineData(StatusCode.DeadlineExceeded)]
    [InlineData(StatusCode.Aborted)]
    [InlineData(StatusCode.AlreadyExists)]
    public Task A_branch_is_made_once_and_never_without_its_scripts(StatusCode firstAnswer) =>
        Catalog.KillEverywhereAsync(() => new Catalog(firstAnswer), BranchCreation.Plan);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_compute_runs_from_a_clients_arrival_until_it_has_slept_or_the_branch_closes(bool closes) =>
        Demand.KillEverywhereAsync(() => new Demand(closes), BranchDemand.Plan);

    [Fact]
    public void A_compute_for_which_a_client_waits_is_not_released()
    {
        var asleep = new ComputeReport { State = ProcessStates.Sleeping, SleepingMs = 9000 };

        Assert.Equal([BranchDemand.Step.Keep], BranchDemand.Plan(new(true, true, IsWanted: true, asleep, TimeSpan.FromSeconds(1))));
        Assert.Equal([BranchDemand.Step.Keep], BranchDemand.Plan(new(true, true, IsWanted: false, asleep, ReleaseAfter: null)));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(null, false)]
    public void A_compute_that_could_not_save_its_unlogged_tables_is_not_released(bool? unsaved, bool stays)
    {
        var asleep = new ComputeReport { State = ProcessStates.Sleeping, SleepingMs = 9000, UnsavedUnlogged = unsaved };

        var steps = BranchDemand.Plan(new(true, true, IsWanted: false, asleep, TimeSpan.FromSeconds(1)));

        Assert.Equal([stays ? BranchDemand.Step.Keep : BranchDemand.Step.Release], steps);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_detach_leaves_no_commit_behind_and_reopens_the_branch_when_its_copy_is_gone(bool isDestroyed) =>
        Source.KillEverywhereAsync(() => new Source(isDestroyed), Detach.Plan);

    /// <summary>Storage carries out a call that runs out of time, and decides against an id for good when it aborts.</summary>
    private sealed class Catalog(StatusCode firstAnswer) : World<BranchCreation.View, BranchCreation.Step>
    {
        private readonly HashSet<int> _scripts = [], _stored = [], _spent = [];
        private int _volume, _calls;
        private CallResult? _result;
        private bool _isListed;

        protected override BranchCreation.View Observe() => new(!_isListed, _volume > 0, _scripts.Contains(_volume), _result);

        protected override void Do(BranchCreation.Step action)
        {
            switch (action)
            {
                case BranchCreation.Step.RecordVolume:
                    (_volume, _result) = (_volume + 1, null);
                    break;
                case BranchCreation.Step.RecordScripts:
                    _scripts.Add(_volume);
                    break;
                case BranchCreation.Step.Create:
                    Assert.Contains(_volume, _scripts);
                    var code = _calls++ == 0 ? firstAnswer : _spent.Contains(_volume) ? StatusCode.Aborted : StatusCode.OK;
                    bool isMade = code is StatusCode.OK or StatusCode.DeadlineExceeded;
                    (isMade ? _stored : code == StatusCode.Aborted ? _spent : []).Add(_volume);
                    (_result, _isListed) = (new CallResult("create", code, code == StatusCode.OK ? null : "no"), code == StatusCode.OK);
                    break;
                default:
                    Assert.Equal(firstAnswer != StatusCode.AlreadyExists, action == BranchCreation.Step.ReportOpen);
                    break;
            }
        }

        protected override void Restart() => (_result, _isListed) = (null, false);

        protected override void AssertEnd() => Assert.Equal([_volume], _stored);
    }

    private sealed class Demand(bool closes) : World<BranchDemand.View, BranchDemand.Step>
    {
        private bool _isWanted = true, _runs, _isClosed;
        private long? _sleepingMs;

        protected override BranchDemand.View Observe() => new(
            !_isClosed, _runs, _isWanted,
            new ComputeReport { State = _sleepingMs is null ? ProcessStates.Ready : ProcessStates.Sleeping, SleepingMs = _sleepingMs },
            TimeSpan.FromSeconds(2));

        protected override void Do(BranchDemand.Step action)
        {
            Assert.Equal(action != BranchDemand.Step.Start, _runs);
            Assert.Equal(action == BranchDemand.Step.Stop, _isClosed);
            Assert.True(action != BranchDemand.Step.Release || _sleepingMs >= 2000, "it is released early");
            _runs = action is BranchDemand.Step.Start or BranchDemand.Step.Keep;
            if (action == BranchDemand.Step.Keep)
            {
                (_isWanted, _isClosed, _sleepingMs) = (closes, closes, _sleepingMs + 1000 ?? 0);
            }
        }

        protected override void AssertEnd() => Assert.Equal((false, closes), (_runs, _isWanted));
    }

    /// <summary>While the compute runs, a session commits after every step.</summary>
    private sealed class Source(bool isDestroyed) : World<Detach.View, Detach.Step>
    {
        private Detach.Copy _copy = Detach.Copy.Copying;
        private bool _isMasked, _isClosed, _runs = true, _isDeleted;
        private int _commits;
        private int? _snapshot;

        protected override Detach.View Observe() => new(_copy, !_isMasked, _isClosed, _runs, _snapshot is not null);

        protected override void Do(Detach.Step action)
        {
            switch (action)
            {
                case Detach.Step.RunScripts:
                    _isMasked = true;
                    break;
                case Detach.Step.Close:
                    Assert.True(_isMasked, "the copy would have data that the scripts remove");
                    _isClosed = true;
                    break;
                case Detach.Step.StopCompute:
                    // A client of an open branch starts the next one.
                    _runs = !_isClosed;
                    break;
                case Detach.Step.TakeSnapshot:
                    (_snapshot, _copy) = (_commits, isDestroyed ? Detach.Copy.Gone : Detach.Copy.Complete);
                    break;
                case Detach.Step.Finish:
                    Assert.Equal(_commits, _snapshot);
                    (_isDeleted, _isClosed, _copy) = (true, false, Detach.Copy.Gone);
                    break;
                case Detach.Step.Reopen:
                    (_snapshot, _isClosed) = (null, false);
                    break;
            }

            _commits += _runs ? 1 : 0;
        }

        protected override void AssertEnd() => Assert.Equal((!isDestroyed, false), (_isDeleted, _isClosed));
    }
}
