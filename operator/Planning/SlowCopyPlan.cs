namespace Redoubt.Operator.Planning;

/// <summary>
/// Tells of a copy that is only slow. Nothing waits for it, so nothing else would show it until others are missing. It is not replaced: another volume of the same
/// class is likely to be as slow.
/// </summary>
internal static class SlowCopyPlan
{
    /// <summary>What hinders nobody, however much slower it is than the others.</summary>
    private const double LeastMs = 20;
    private const double Times = 5;

    public static void Check(PlanDraft draft)
    {
        var paces = draft.Copies.Where(c => c.Answers && c.Report!.AckMs is not null).Select(c => (c.Name, Ms: c.Report!.AckMs!.Value)).OrderBy(p => p.Ms).ToList();
        if (paces.Count < 3)
        {
            return;
        }

        var (slowest, usual) = (paces[^1], paces[paces.Count / 2].Ms);
        if (slowest.Ms < Math.Max(LeastMs, usual * Times))
        {
            return;
        }

        draft.Problems.Add(new Problem(
            "CopySlow",
            $"{slowest.Name} takes {Rounded(slowest.Ms)} ms to make WAL durable, and the others {Rounded(usual)}: commits do not wait for it while those are available. Check the load on its disk and node; "
            + $"kubectl delete {draft.Claims.Kinds()} {slowest.Name} --wait=false gives it another volume"));
    }

    /// <summary>To one digit that counts, so that the sentence stays the same for a while.</summary>
    private static double Rounded(double ms)
    {
        double unit = Math.Pow(10, Math.Floor(Math.Log10(Math.Max(1, ms))));
        return Math.Max(1, Math.Round(ms / unit) * unit);
    }
}
