namespace Redoubt.Operator.Planning.Failover;

/// <summary>Reports nodes that Kubernetes considers lost although their pods still answer.</summary>
internal static class NodeOpinionPlan
{
    public static void Check(PlanDraft draft)
    {
        var troubles = draft.Snapshot.Pods.Where(p => p.IsLiving() && draft.ReportOf(p) is { IsReachable: true })
            .Select(draft.NodeTrouble).OfType<string>().Distinct().Order(StringComparer.Ordinal).ToList();
        if (troubles.Count > 0)
        {
            draft.Problems.Add(new Problem(
                "NodeNotReady",
                $"Kubernetes reports that {string.Join(", ", troubles)}; the pods there answer and are left running: "
                + "check the kubelet and its connection to the API server"));
        }
    }
}
