namespace Redoubt.Operator.Planning;

/// <summary>A cluster that is paused is looked at and told about, and nothing is done to it: no pod is replaced, nothing is upgraded, no Secret is renewed.</summary>
internal static class PausePlan
{
    public static ClusterPlan Plan(PlanDraft draft)
    {
        draft.Primary = draft.OldStatus.Primary;
        draft.ComputeGeneration = draft.OldStatus.ComputeGeneration ?? 0;
        draft.ChosenComputeImages = draft.OldComputeImages;
        draft.FailedComputeImage = draft.OldStatus.FailedComputeImage;
        draft.Problems.Add(new Problem("Paused", "Reconciliation is paused, because spec.paused is true: set it to false to resume", Blocks: true));
        return StatusPlan.Finish(draft);
    }
}
