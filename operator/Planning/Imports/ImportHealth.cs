using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning.Imports;

/// <summary>Reports an import or export in the cluster's problems, activities, conditions and events.</summary>
internal static class ImportHealth
{
    public const string Refused = "ImportRefused", CutoverRefused = "CutoverRefused", Stalled = "ImportStalled", Failed = "ImportFailed";

    /// <summary>The poll interval of an unfinished import, whose lag changes even while nothing is written to this cluster.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(10);

    /// <summary>Whether an import into this cluster is before its cutover, so that clients must not write yet.</summary>
    public static bool IsImporting(PlanDraft draft) =>
        draft.Import is { IsUnfinished: true, Status: { IsExport: false, IsCutOver: false, Phase: not ImportPhases.Cancelling } };

    /// <summary>Whether the primary runs no PostgreSQL, as it should during a physical import.</summary>
    public static bool AwaitsCutover(PlanDraft draft) => draft.Import is { Order: not null, Status.Phase: not ImportPhases.Cancelled }
        && draft.Snapshot.Reports.GetValueOrDefault(draft.Primary ?? "")
            is { IsReachable: true, Compute.State: ProcessStates.AwaitingCutover };

    /// <returns>The condition; none without an import or export.</returns>
    public static V1Condition[] Tell(PlanDraft draft)
    {
        if (draft.IsFollowing && draft.Spec.Export is not null)
        {
            draft.Problems.Add(new Problem(Refused, "A standby cluster cannot be exported: promote it, or remove spec.export"));
        }

        if (draft.Import.Status is not { } status)
        {
            return [];
        }

        string sentence = $"The {status.Title()} is in the phase {status.Phase}";
        if (draft.Import.Order is { } order)
        {
            AddProblem(draft, status, order.Goal);

            // A refusal stays visible while it is checked again, because that is what the user has to act on.
            if ((status.HasReached(order.Goal) is null || status.IsCopying) && status.Phase != ImportPhases.Refused)
            {
                draft.Activities.Add(sentence);
            }

            if (!status.IsSettled)
            {
                draft.CheckAgain(Refresh);
            }
        }

        AddEvents(draft, status, sentence);
        var conditions = new ConditionBuilder(draft.OldStatus.Conditions, draft.Cluster.Metadata.Generation, draft.Snapshot.Now);
        return [conditions.Build(ConditionTypes.CutOver, status.IsCutOver, status.Phase!, sentence)];
    }

    private static void AddProblem(PlanDraft draft, ImportStatus status, ImportGoal goal)
    {
        string field = status.IsExport ? "spec.export" : "spec.bootstrap.import";
        var problem = status switch
        {
            { Phase: ImportPhases.Refused } when goal != ImportGoal.Cancel => new Problem(Refused, Line(status.Failure())),
            { Phase: ImportPhases.Failed, IsPhysical: true } => new Problem(Failed, Line(status.Failure())),
            { Phase: ImportPhases.Failed } =>
                new Problem(Failed, $"{Line(status.Failure())}; change {field}.id to begin anew, or {field}.request to try again"),
            { Phase: ImportPhases.Cancelled } when goal != ImportGoal.Cancel =>
                new Problem(Failed, $"The {status.Noun()} was cancelled; change {field}.id to begin anew, or remove {field}"),
            { IsAnswered: true, Refusal: { } refusal } =>
                new Problem(CutoverRefused, $"{Line(refusal)}; to try again, change {field}.request"),
            { Problem: { } error } => new Problem(Stalled, Line(error)) { IsTransient = true },
            _ => null,
        };
        draft.Problems.AddRange(problem is null ? [] : [problem]);
    }

    private static void AddEvents(PlanDraft draft, ImportStatus status, string sentence)
    {
        var old = draft.OldStatus.Import?.Id == status.Id ? draft.OldStatus.Import : null;
        if (status.Phase != old?.Phase && status.Phase is not (ImportPhases.Refused or ImportPhases.Failed))
        {
            draft.Event($"Import{status.Phase}", sentence);
        }

        if (status.Verification is { Request: { } request } verification && request != old?.Verification?.Request)
        {
            string summary = string.Join(' ', verification.Differences.Take(3).Prepend(verification.Summary()));
            draft.Event(verification.IsEqual() ? "ImportVerified" : "ImportDiffers", summary, warning: !verification.IsEqual());
        }

        foreach (string warning in (status.Warnings ?? []).Except(old?.Warnings ?? []))
        {
            draft.Event("ImportWarning", warning, warning: true);
        }
    }

    /// <summary>Shortens a text to one line. The status has the full text.</summary>
    private static string Line(string text) =>
        text.Length > 1000 ? $"{Line(text[..1000])}… (see status.import)" : text.ReplaceLineEndings(" ").TrimEnd('.');
}
