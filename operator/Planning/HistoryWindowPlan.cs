using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning;

/// <summary>Reports how far back the history window reaches. A short window is no problem of the cluster, which serves as before.</summary>
internal static class HistoryWindowPlan
{
    /// <summary>Reason when storage runs a release without history windows.</summary>
    public const string StorageTooOld = "StorageTooOld";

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
        if (summary.IsKept is null && draft.Copies.FirstOrDefault(IgnoresWindow) is { } copy)
        {
            summary.Status.Message = $"{copy.Name} runs a release without history windows; remove or update spec.images.storage";
            return new WindowSummary(summary.Status, false, StorageTooOld, summary.Status.Message);
        }

        return summary with { Message = PlannedEvent.Capital(summary.Message) };
    }

    /// <summary><c>status.history</c> of a cluster without a window; null while storage does not say.</summary>
    public static HistoryStatus? Reach(PlanDraft draft) =>
        draft.OldStatus.History is { Window: HistorySpec.Off } old && draft.Copies.Any(c => draft.Remembered(c, 0) is not null)
            ? old
            : draft.Inventory.Reach();

    private static bool IgnoresWindow(CopyState copy) =>
        copy is { Answers: true, Report.Storage: { State: ProcessStates.Ready, History: null } }
        && copy.Pod!.Container(Names.Storage).Env.Any(e => e.Name == Variables.HistoryWindowMs);
}
