using static Redoubt.Orchestration.Computes.SleepRequest;

namespace Redoubt.Orchestration.Tests;

public sealed class SleepRequestTests
{
    public static MatrixTheoryData<bool, string> Kinds { get; } = new([true, false], ["asleep", "starting", "awake"]);

    [Theory]
    [MemberData(nameof(Kinds))]
    public Task A_request_is_recorded_only_when_the_agent_has_it(bool wakes, string state) =>
        Agent.KillEverywhereAsync(() => new Agent(wakes ? Goal.Wake : Goal.Sleep, state), Plan);

    private sealed class Agent(Goal goal, string first) : World<View, Step>
    {
        private string _state = first;
        private bool _isHandled, _isIdleTimeRestarted;

        protected override View Observe() => new(_isHandled ? Goal.None : goal, _state == "asleep", _state == "awake");

        protected override void Do(Step action)
        {
            switch (action)
            {
                case Step.OrderSleep:
                    Assert.Equal((Goal.Sleep, "awake"), (goal, _state));
                    _state = "asleep";
                    break;
                case Step.OrderWake:
                    Assert.NotEqual("starting", _state);
                    (_isIdleTimeRestarted, _state) = (_state == "awake", _state == "asleep" ? "starting" : _state);
                    break;
                case Step.Await when _state == "starting":
                    _state = "awake";
                    break;
                case Step.Record:
                    _isHandled = true;
                    break;
            }
        }

        protected override void AssertEnd() =>
            Assert.Equal(goal == Goal.Wake ? ("awake", true) : ("asleep", false), (_state, _isIdleTimeRestarted));
    }
}
