using Redoubt.Control.Status;

namespace Redoubt.Orchestration.Computes;

/// <summary>
/// The workflow of failover and switchover. A serving primary stops only for a replica that reaches a write quorum. The successor is
/// recorded before it is told, so any crash keeps it the primary. Its epoch fences the old one, so a failover waits for nothing.
/// </summary>
internal static class Handover
{
    /// <summary>The state of the primary that is replaced. One that has failed may still run.</summary>
    public enum Primary { Serving, Stopping, Failed, Gone }

    public enum Step { Prepare, AwaitPrepared, StopPrimary, AwaitStop, StartPrimary, Record, Promote, AwaitPromotion }

    public static Step[] Plan(View view) => view switch
    {
        { IsRecorded: true, Successor: { Role: ProcessRoles.Primary, State: ProcessStates.Ready or ProcessStates.Sleeping } } => [],
        { IsRecorded: true } => IsPending(view.Successor) ? [Step.Promote, Step.AwaitPromotion] : [Step.AwaitPromotion],
        { Primary: Primary.Stopping } => [Step.AwaitStop],
        { Primary: Primary.Serving, HasSuccessor: true, CanPrepare: true } when !IsPrepared(view.Successor) =>
            view.Successor is { State: ProcessStates.Ready, Promotion: null } ? [Step.Prepare, Step.AwaitPrepared] : [Step.AwaitPrepared],
        { Primary: Primary.Serving, StopsFirst: true } => [Step.StopPrimary],
        { HasSuccessor: true } => [Step.Record, Step.Promote],
        { Primary: Primary.Gone } => [Step.StartPrimary],
        _ => [Step.StopPrimary, Step.StartPrimary],
    };

    /// <summary>Whether a compute still admits clients as a hot standby.</summary>
    public static bool IsPending(ComputeReport? report) =>
        report is { Role: ProcessRoles.Replica, Promotion: not PromotionStates.Promoting };

    private static bool IsPrepared(ComputeReport? report) => report is { State: ProcessStates.Ready, Promotion: PromotionStates.Prepared };

    /// <param name="HasSuccessor">A replica can take over. Without one, a new primary starts.</param>
    /// <param name="Successor">The report of that replica, or of the recorded primary. Null if it does not answer.</param>
    /// <param name="IsRecorded">The cluster's record names the new primary.</param>
    /// <param name="StopsFirst">The old primary must end unfenced: it has sessions to save, or a port to give up.</param>
    /// <param name="CanPrepare">False for an agent that takes no orders.</param>
    public sealed record View(
        Primary Primary, bool HasSuccessor, ComputeReport? Successor, bool IsRecorded = false, bool StopsFirst = false,
        bool CanPrepare = true);
}
