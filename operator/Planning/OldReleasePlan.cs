using Redoubt.Protocol;

namespace Redoubt.Operator.Planning;

/// <summary>Refuses to manage a cluster whose storage is too old: its copies could form no quorum with newer ones.</summary>
internal static class OldReleasePlan
{
    public const string TooOld = "StorageTooOld";

    /// <summary>True when nothing else may be planned. The reason is among the draft's problems.</summary>
    public static bool Refuses(PlanDraft draft)
    {
        if (draft.Copies.FirstOrDefault(copy => copy is { Answers: true, Report.Storage.IsTooOld: true }) is not { } old)
        {
            return false;
        }

        draft.ComputeGeneration = ComputePlan.Newest(draft);
        draft.Problems.Add(new Problem(TooOld, $"{Releases.TooOld(old.Name)}, with the chart of that release", Blocks: true));
        return true;
    }
}
