using Redoubt.Control.Imports;
using static Redoubt.Orchestration.Imports.PhysicalImport;

namespace Redoubt.Orchestration.Tests;

public sealed class PhysicalImportTests
{
    [Fact]
    public Task A_cutover_completes_wherever_the_agent_is_killed() =>
        World<View, Step>.KillEverywhereAsync(() => new Import(_ => ImportGoal.Cutover), Plan);

    [Fact]
    public Task A_closed_source_overrules_a_cancel() =>
        World<View, Step>.KillEverywhereAsync(() => new Import(isClosed => isClosed ? ImportGoal.Cancel : ImportGoal.Cutover), Plan);

    [Fact]
    public void A_cancel_drops_the_slot_only_when_the_source_is_known_to_be_open()
    {
        var view = new View(Stage.Following, ImportGoal.Cancel);
        Assert.Equal([Step.Connect], Plan(view));
        Assert.Equal([Step.DropSlot], Plan(view with { IsConnected = true }));
        Assert.Equal([Step.Wait], Plan(view with { IsSlotDropped = true }));
    }

    [Fact]
    public void PostgreSQL_never_starts_on_a_volume_that_follows()
    {
        ImportGoal?[] goals = [null, .. Enum.GetValues<ImportGoal>()];
        foreach (var (goal, bits) in goals.SelectMany(goal => Enumerable.Range(0, 256).Select(bits => (goal, bits))))
        {
            var view = new View(Stage.Following, goal)
            {
                IsChecked = (bits & 1) != 0,
                IsRefused = (bits & 2) != 0,
                IsConnected = (bits & 4) != 0,
                IsCaughtUp = (bits & 8) != 0,
                IsSourceClosed = (bits & 16) != 0,
                HasAllWal = (bits & 32) != 0,
                IsFailed = (bits & 64) != 0,
                IsSlotDropped = (bits & 128) != 0,
            };
            var step = Assert.Single(Plan(view));
            Assert.True(step != Step.CloseSource || view is { Goal: ImportGoal.Cutover, IsChecked: true, IsRefused: false }, $"{view}");
            Assert.True(goal is not null || step is Step.Wait or Step.RecordCutover, $"{view} contacts the source without an order");
        }
    }

    [Fact]
    public void A_failed_import_frees_the_sources_wal_at_once() =>
        Assert.Equal([Step.DropSlot], Plan(new View(Stage.Following, ImportGoal.Follow) { IsFailed = true }));

    /// <param name="goal">Gets whether the source is closed.</param>
    private sealed class Import(Func<bool, ImportGoal> goal) : World<View, Step>
    {
        private View _agent = new(Stage.Empty, null);
        private bool _hasSlot, _isClosed;

        protected override View Observe() => _agent with { Goal = goal(_isClosed) };

        protected override void Do(Step action)
        {
            switch (action)
            {
                case Step.Check:
                    _agent = _agent with { IsChecked = true };
                    break;
                case Step.Copy:
                    Assert.True(_agent.IsChecked);
                    (_hasSlot, _agent) = (true, new View(Stage.Following, null));
                    break;
                case Step.Connect:
                    _agent = _agent with { IsConnected = true, IsSourceClosed = _isClosed };
                    break;
                case Step.Follow:
                    Assert.True(_hasSlot && _agent.IsSourceClosed == _isClosed, "it would store the commit that closes the databases");
                    _agent = _agent with { IsCaughtUp = true, HasAllWal = _isClosed };
                    break;
                case Step.CloseSource:
                    Assert.True(!_isClosed && _agent is { IsCaughtUp: true, IsChecked: true });
                    (_isClosed, _agent) = (true, _agent with { IsSourceClosed = true });
                    break;
                case Step.RecordCutover:
                    Assert.True(_isClosed && _agent.HasAllWal);
                    _agent = _agent with { Stage = Stage.CutOver };
                    break;
                case Step.Complete:
                    (_hasSlot, _agent) = (false, _agent with { Stage = Stage.Complete });
                    break;
                default:
                    Assert.Fail($"{action} has no part in a cutover");
                    break;
            }
        }

        protected override void Restart() => _agent = new View(_agent.Stage, null);

        protected override void AssertEnd() => Assert.Equal((Stage.Complete, true, false), (_agent.Stage, _isClosed, _hasSlot));
    }
}
