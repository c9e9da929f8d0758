using Redoubt.Control.Upgrades;
using Xunit.Sdk;
using static Redoubt.Orchestration.Upgrades.MajorUpgrade;

namespace Redoubt.Orchestration.Tests;

public sealed class MajorUpgradeTests
{
    public enum Trouble { None, RehearsalFails, RehearsalHangs, UpgradeFails, JobEnds, Overdue, Cancelled, FindingAppears }

    public static MatrixTheoryData<Trouble, bool> Kinds { get; } = new(Enum.GetValues<Trouble>(), [true, false]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task One_version_serves_in_the_end_with_all_commits(Trouble trouble, bool jobDies) =>
        Cluster.KillEverywhereAsync(() => new Cluster(trouble, jobDies), Plan);

    [Theory]
    [InlineData(Trouble.RehearsalFails)]
    [InlineData(Trouble.RehearsalHangs)]
    public async Task A_failed_rehearsal_stops_no_compute(Trouble trouble)
    {
        var world = new Cluster(trouble, jobDies: false);

        _ = await world.RunAsync(Plan);

        Assert.DoesNotContain(Step.StopComputes, world.Steps);
    }

    [Theory]
    [InlineData(UpgradeFindingKinds.Slots, false, false)]
    [InlineData(UpgradeFindingKinds.Slots, true, true)]
    [InlineData(UpgradeFindingKinds.Reindex, false, true)]
    public async Task Only_consent_lets_a_loss_pass(string kind, bool consents, bool isUpgraded)
    {
        var world = new Cluster(Trouble.None, jobDies: false) { Found = kind, Consents = consents };

        _ = await world.RunAsync(Plan);

        Assert.Equal((isUpgraded, isUpgraded), (world.Steps.Contains(Step.StopComputes), world.Steps.Contains(Step.Switch)));
    }

    [Fact]
    public Task A_snapshot_before_the_stop_is_found() => Assert.ThrowsAnyAsync<XunitException>(() =>
        new Cluster(Trouble.None, jobDies: false).RunAsync(view => Plan(view with { HasComputes = view.HasComputes && view.IsKept })));

    [Fact]
    public void A_pause_is_long_when_it_outlasts_the_hold()
    {
        var expected = ExpectedPause(new UpgradeReport { StagesMs = new Dictionary<string, long> { ["a"] = 100_000, ["b"] = 30_000 } });

        Assert.Equal(UpgradeFindingKinds.LongPause, LongPause(expected, TimeSpan.FromMinutes(2))?.Kind);
        Assert.Null(LongPause(expected, TimeSpan.FromMinutes(3)));
        Assert.True(Deadline(expected) > expected);
    }

    /// <param name="trouble">What goes wrong.</param>
    /// <param name="jobDies">The job ends with the orchestrator, whose successor abandons the attempt, as on one machine.</param>
    private sealed class Cluster(Trouble trouble, bool jobDies) : World<View, Step>
    {
        private Phase _phase;
        private string? _stage, _obstacle;
        private bool _isWanted = true, _serves = true, _hasJob, _isRehearsed, _isSwitched, _hasBranchSnapshot;

        /// <summary>The number of commits in the old volume, in its snapshot and in the branch.</summary>
        private int _commits;
        private int? _kept, _branch;

        public string? Found { get; init; }

        public bool Consents { get; init; }

        private bool IsLate => _phase == Phase.Pausing && _branch is not null;

        protected override View Observe()
        {
            _commits += _serves && !_isSwitched ? 1 : 0;
            string? kind = trouble == Trouble.FindingAppears && IsLate ? UpgradeFindingKinds.Branches : _isRehearsed ? Found : null;
            _hasJob &= !(trouble == Trouble.JobEnds && IsLate);
            _isWanted &= !(trouble == Trouble.Cancelled && IsLate);
            return new View
            {
                Phase = _phase,
                IsWanted = _isWanted,
                Obstacle = _obstacle,
                Findings = kind is null ? [] : [new(kind, "It ends.")],
                Accepted = Consents ? [.. UpgradeFindingKinds.NeedingConsent] : [],
                HasJob = _hasJob,
                Report = _hasJob && _stage is not null ? new UpgradeReport { Stage = _stage } : null,
                HasBranch = _branch is not null,
                HasComputes = _serves,
                IsKept = _kept is not null,
                HasBranchSnapshot = _hasBranchSnapshot,
                IsOverdue = trouble == Trouble.Overdue ? IsLate
                    : trouble == Trouble.RehearsalHangs && _phase == Phase.Rehearsing && _branch is not null,
            };
        }

        protected override void Do(Step action)
        {
            switch (action)
            {
                case Step.BeginRehearsal:
                    _phase = Phase.Rehearsing;
                    break;
                case Step.StartJob:
                    (_hasJob, _stage) = (true, null);
                    break;
                case Step.CreateBranch:
                    _branch = _phase == Phase.Rehearsing ? _commits : Assert.NotNull(_kept);
                    break;
                case Step.Wait:
                    bool fails = trouble == (_phase == Phase.Rehearsing ? Trouble.RehearsalFails : Trouble.UpgradeFails);
                    _stage = _branch is null ? UpgradeStages.Waiting : fails ? UpgradeStages.Failed : UpgradeStages.Done;
                    break;
                case Step.RecordRehearsal:
                    Assert.Equal(UpgradeStages.Done, _stage);
                    (_phase, _isRehearsed) = (Phase.Rehearsed, true);
                    break;
                case Step.StopJob:
                    _hasJob = false;
                    break;
                case Step.DeleteBranch:
                    Assert.False(_hasJob, "a branch is deleted under its agent");
                    (_branch, _hasBranchSnapshot) = (null, false);
                    break;
                case Step.BeginUpgrade:
                    Assert.True(_isRehearsed && _branch is null);
                    _phase = Phase.Preparing;
                    break;
                case Step.BeginPause:
                    Assert.Equal(UpgradeStages.Waiting, _stage);
                    _phase = Phase.Pausing;
                    break;
                case Step.StopComputes:
                    Assert.Equal(Phase.Pausing, _phase);
                    _serves = false;
                    break;
                case Step.KeepPresent:
                    _kept = _commits;
                    break;
                case Step.SnapshotBranch:
                    Assert.Equal(UpgradeStages.Done, _stage);
                    _hasBranchSnapshot = true;
                    break;
                case Step.Switch:
                    Assert.True(!_serves && _hasBranchSnapshot);
                    Assert.Equal(_commits, _branch);
                    (_phase, _isWanted, _isSwitched, _serves) = (Phase.Idle, false, true, true);
                    break;
                case Step.Abandon:
                    Assert.False(_isSwitched);
                    (_phase, _serves) = (Phase.Abandoning, true);
                    break;
                case Step.DropKept:
                    _kept = null;
                    break;
                case Step.AskConsent or Step.End:
                    (_phase, _isWanted) = (Phase.Idle, false);
                    break;
            }
        }

        protected override void Restart()
        {
            if (jobDies && _phase != Phase.Idle)
            {
                (_hasJob, _obstacle) = (false, "the orchestrator was restarted");
            }
        }

        protected override void AssertEnd()
        {
            Assert.True(_serves && _phase == Phase.Idle);
            Assert.Equal(trouble == Trouble.None && _obstacle is null && !Steps.Contains(Step.AskConsent), _isSwitched);
            Assert.True(_isSwitched ? _kept == _commits : !_hasJob && _branch is null && _kept is null);
        }
    }
}
