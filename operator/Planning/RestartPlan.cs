using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning;

/// <summary>PostgreSQL may end and start again inside its pod within a second; what it said before must not be lost with that second.</summary>
internal static class RestartPlan
{
    /// <returns>What was told last, for the status.</returns>
    public static string? Tell(PlanDraft draft, ComputeReport? report)
    {
        var told = draft.OldStatus.LastRestart;
        if (draft.Primary is null || draft.OldStatus.Primary != draft.Primary || report is null)
        {
            return draft.OldStatus.Primary == draft.Primary ? told : null;
        }

        if (report.LastWords is not { Length: > 0 } words)
        {
            return told; // an epoch that is new by itself is that of a new primary
        }

        // Every wake begins an epoch too.
        var reopened = draft.Spec.SleepAfter is null && draft.OldStatus.Sleep?.Since is null && report.State == ProcessStates.Ready && draft.OldStatus.Epoch is { } before && report.Epoch > before
            && draft.OldStatus.Conditions?.Any(c => c is { Type: ConditionTypes.Ready, Status: "True" }) == true;
        if (reopened || words != told)
        {
            draft.Event("PostgresRestarted", $"PostgreSQL exited and was restarted inside its pod: {words}", warning: true);
        }

        return words;
    }
}
