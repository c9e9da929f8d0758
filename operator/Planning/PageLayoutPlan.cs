using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Operator.Planning;

/// <summary>Validates the wanted page layout, and reports where the pages are. No pod depends on the layout.</summary>
internal static class PageLayoutPlan
{
    public const string Invalid = "PageLayoutInvalid", OneHolder = "LastPageHolder", NoHolder = "PagesUnavailable";

    /// <summary>Why the spec's layout is impossible, or null. The check is repeated here in case the CRD lacks the rules.</summary>
    public static string? Refusal(StorageSpec spec, int groups) =>
        PageLayoutRules.Fields.Problem(spec.Copies, groups, spec.PageCopies, spec.PageShards ?? 1);

    public static PageLayout Wanted(StorageSpec spec) => PageLayouts.Of(spec.Copies, spec.PageCopies ?? spec.Copies, spec.PageShards ?? 1);

    /// <summary>Null: the volume cannot be divided, or no copy says what it holds.</summary>
    public static PagePlacement? Placement(PlanDraft draft) => draft.Inventory.Pages;

    /// <summary>A copy that waits for a shard may need the new pod to get it, such as the archive's credentials.</summary>
    public static bool MayRestart(PlanDraft draft, CopyState copy) => Placement(draft) is not { } pages || pages.CanSpare(copy.Index)
        || copy.Segment(0)?.Shards is { Held: [] } || pages.FewestServing == 0;

    /// <summary>Adds problems and activities. Two holders are no problem of their own: the third one's segment is not complete.</summary>
    public static PageLayoutStatus? Tell(PlanDraft draft)
    {
        string? refusal = Refusal(draft.Spec.Storage, draft.Snapshot.WantedGroups ?? draft.Groups);
        if (refusal is not null)
        {
            draft.Problems.Add(new Problem(Invalid, $"The page layout stays as it is: {refusal}"));
        }

        // An operator that has just started has not asked every pod yet.
        if (draft.Copies.Any(c => draft.Remembered(c, 0) is not null))
        {
            return draft.OldStatus.PageLayout;
        }

        var wanted = Wanted(draft.Spec.Storage);
        if (Placement(draft) is not { } pages)
        {
            return null;
        }

        if (pages is { FewestServing: < 2, Shortage: { } shortage } && draft.WasOpened)
        {
            draft.Problems.Add(new Problem(pages.FewestServing == 0 ? NoHolder : OneHolder, PlannedEvent.Capital(shortage))
            {
                IsTransient = pages.FewestServing > 0 || draft.Copies.Any(c => !c.Answers) || draft.Spec.ObjectStore is not null,
            });
        }

        var status = pages.Describe(wanted, refusal);
        if (refusal is null && status?.Change is { } change)
        {
            draft.Activities.Add(PlannedEvent.Capital(change));
        }

        return status;
    }
}
