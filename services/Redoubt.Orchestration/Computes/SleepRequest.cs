namespace Redoubt.Orchestration.Computes;

/// <summary>
/// Passes a request to sleep or to wake on to a primary's agent. A wake is repeated until the primary serves, and also restarts the idle
/// time of one that is awake. A sleep is passed on once, because the agent may refuse it.
/// </summary>
internal static class SleepRequest
{
    /// <summary>What is asked for; nothing once the request is handled.</summary>
    public enum Goal { None, Sleep, Wake }

    public enum Step { OrderSleep, OrderWake, Record, Await }

    public static Step[] Plan(View view) => view switch
    {
        { Goal: Goal.None } => [],
        { Goal: Goal.Wake, IsAwake: true } => [Step.OrderWake, Step.Record],
        { Goal: Goal.Wake, IsAsleep: true } => [Step.OrderWake, Step.Await],
        { Goal: Goal.Sleep, IsAsleep: true } => [Step.Record],
        { Goal: Goal.Sleep, IsAwake: true } => [Step.OrderSleep, Step.Record],
        _ => [Step.Await],
    };

    /// <summary>A primary that starts, stops or does not answer is neither asleep nor awake.</summary>
    public sealed record View(Goal Goal, bool IsAsleep, bool IsAwake);
}
