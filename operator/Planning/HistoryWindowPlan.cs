using Redoubt.Control.History;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>Reports how far back the history window reaches. A short window is no problem of the cluster, which serves as before.</summary>
internal static class HistoryWindowPlan
{
    /// <returns><c>status.history</c> and its condition; null for a cluster without a window.</returns>
    public static WindowSummary? Of(PlanDraft draft)
    {
        var window = DefaultHistory.WindowOf(draft);
        if (window == TimeSpan.Zero || draft.Cluster.Metadata.DeletionTimestamp is not null)
        {
            return null;
        }

        // An operator that has just started has not asked every pod yet.
        if (draft.Copies.Any(c => draft.Remembered(c, 0) is not null) && draft.OldStatus.History is { } status
            && draft.OldStatus.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.HistoryWindow) is { } old)
        {
            return new WindowSummary(status, old.Status == "Unknown" ? null : old.Status == "True", old.Reason, old.Message);
        }

        var summary = draft.Inventory.History(window);
        return summary with { Message = PlannedEvent.Capital(summary.Message) };
    }

    /// <summary><c>status.history</c> of a cluster without a window; null while storage does not say.</summary>
    public static HistoryStatus? Reach(PlanDraft draft) =>
        draft.OldStatus.History is { Window: HistorySpec.Off } old && draft.Copies.Any(c => draft.Remembered(c, 0) is not null)
            ? old
            : draft.Inventory.Reach();
}
