using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Operator.Planning;

/// <summary>Which page layout the issuer may be given, and what the status says about the pages. No pod depends on the layout.</summary>
internal static class PageLayoutPlan
{
    public const string Invalid = "PageLayoutInvalid", OneHolder = "LastPageHolder", NoHolder = "PagesUnavailable";

    /// <summary>Why the spec's layout is not possible, for a CRD that lacks the rules; null: it is.</summary>
    /// <param name="spec">The cluster's.</param>
    /// <param name="groups">That it asks for.</param>
    public static string? Refusal(StorageSpec spec, int groups) =>
        PageLayoutRules.Fields.Problem(spec.Copies, groups, spec.PageCopies, spec.PageShards ?? 1);

    public static PageLayout Wanted(StorageSpec spec) => PageLayouts.Of(spec.Copies, spec.PageCopies ?? spec.Copies, spec.PageShards ?? 1);

    /// <summary>
    /// What keeps a volume of full copies from being divided; null: nothing. Only the cluster's own computes are asked for their release,
    /// so the pods of branches and streams count by their image.
    /// </summary>
    /// <param name="pods">Of the cluster, its branches and its streams.</param>
    /// <param name="reports">By pod.</param>
    public static string? Hold(IEnumerable<V1Pod> pods, IReadOnlyDictionary<string, PodReport> reports)
    {
        var computes = pods.Where(p => (p.IsCompute() || p.Role() == Names.Stream) && !p.IsTerminal())
            .Select(p => (Name: p.Name(), Image: AgentImage(p), Report: reports.GetValueOrDefault(p.Name())?.Compute)).ToList();
        var known = computes.Where(c => c.Report?.KnowsPageCopies == true).Select(c => c.Image).ToHashSet();
        return computes.Count == 0 ? "waits for the primary to run"
            : computes.Find(c => c.Report is { KnowsPageCopies: not true } || !known.Contains(c.Image)).Name is { } older
                ? $"waits until {older} runs a release that has page copies"
                : null;
    }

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
            if (refusal is null && wanted != PageLayout.Full && draft.Groups == 1 && draft.Copies.All(c => c.Answers))
            {
                draft.Activities.Add($"Changing to {wanted.Describe()}: waits until storage runs a release that has page copies");
            }

            return null;
        }

        if (pages is { FewestServing: < 2, Shortage: { } shortage } && draft.WasOpened)
        {
            draft.Problems.Add(new Problem(pages.FewestServing == 0 ? NoHolder : OneHolder, PlannedEvent.Capital(shortage))
            {
                IsTransient = pages.FewestServing > 0 || draft.Copies.Any(c => !c.Answers) || draft.Spec.ObjectStore is not null,
            });
        }

        var status = pages.Describe(wanted, refusal ?? (pages.IsDivided ? null
            : Hold(draft.Snapshot.Pods.Concat(draft.Snapshot.DependentPods), draft.Snapshot.Reports)));
        if (refusal is null && status?.Change is { } change)
        {
            draft.Activities.Add(PlannedEvent.Capital(change));
        }

        return status;
    }

    private static string? AgentImage(V1Pod pod) => (pod.Spec.InitContainers ?? []).Concat(pod.Spec.Containers)
        .FirstOrDefault(c => c.Name is Names.Agent or Names.Compute or StreamNames.Reader)?.Image;
}
