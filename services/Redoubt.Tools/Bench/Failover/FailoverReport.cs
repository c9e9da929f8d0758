namespace Redoubt.Tools.Bench.Failover;

/// <summary>Turns the rounds of <c>bench failover</c> into its report.</summary>
internal static class FailoverReport
{
    public static string NameOf(string part) => Describe(part).Name;

    /// <summary>Adds a row for each fault: the median of its rounds beside the time that Kubernetes needed for the same fault.</summary>
    public static void Fill(BenchReport report, IReadOnlyList<FailoverSample> samples)
    {
        double? notReady = BenchReport.Median(samples.Where(s => FailoverSample.LosesNode(s.Part)).Select(s => s.KubernetesSeconds));
        foreach (var rounds in samples.GroupBy(s => s.Part))
        {
            var (name, target) = Describe(rounds.Key);
            var (peer, peerName) = FailoverSample.LosesNode(rounds.Key)
                ? (notReady, "until Kubernetes marks a node NotReady")
                : (BenchReport.Median(rounds.Select(s => s.KubernetesSeconds)), "until a new pod is Ready");
            report.Add(name, "s", BenchReport.Median(rounds.Select(s => (double?)s.Seconds))!.Value, peer, peerName);
            report.AddPart(name, "slowest round, beside the target", "s", rounds.Max(s => s.Seconds), target, "target");
            report.AddPart(name, "longest time without a commit", "s", rounds.Max(s => s.GapSeconds), null);
            report.AddPart(name, "rounds", "count", rounds.Count(), null);
        }

        report.Notes.Add("Medians, from the fault to the first commit on the new primary through the Service -rw.");
        report.Notes.Add("Three nodes on this machine with Kubernetes' default timers; three copies and one replica.");
        report.Notes.Add($"All {samples.Sum(s => s.Commits):N0} acknowledged commits were found afterwards.");
    }

    private static (string Name, double TargetSeconds) Describe(string part) => part switch
    {
        FailoverSample.Switchover => ("planned switchover", 1.5),
        FailoverSample.PodDeleted => ("pod deleted", 3),
        FailoverSample.NodeCutOff => ("node cut off", 12),
        FailoverSample.NodePoweredOff => ("node powered off", 12),
        FailoverSample.NodeWithOperator => ("node with the leading operator", 25),
        _ => throw new ArgumentOutOfRangeException(nameof(part), part, "no part of bench failover"),
    };
}
