namespace Redoubt.Tools.Bench.Failover;

/// <summary>One round of <c>bench failover</c>. The end-to-end suite compiles this file too, and writes one as JSON per line.</summary>
/// <param name="Part">The fault: one of <see cref="Parts"/>.</param>
/// <param name="Seconds">From the fault to the first commit on the new primary.</param>
/// <param name="GapSeconds">The longest interval without a commit in that time.</param>
/// <param name="KubernetesSeconds">From the fault until the node was NotReady, or a new pod Ready; null: not waited for.</param>
/// <param name="Commits">Acknowledged commits, all of which were found afterwards.</param>
internal sealed record FailoverSample(string Part, double Seconds, double GapSeconds, double? KubernetesSeconds, int Commits)
{
    public const string Switchover = "switchover";
    public const string PodDeleted = "pod";
    public const string NodeCutOff = "cut";
    public const string NodePoweredOff = "power";
    public const string NodeWithOperator = "operator";

    /// <summary>The suite's variable for the parts to run, separated by commas.</summary>
    public const string PartsVariable = "REDOUBT_BENCH_PARTS";

    /// <summary>The suite's variable for the rounds of each part.</summary>
    public const string RoundsVariable = "REDOUBT_BENCH_ROUNDS";

    /// <summary>The suite's variable for the file that it appends the samples to.</summary>
    public const string FileVariable = "REDOUBT_BENCH_SAMPLES";

    /// <summary>All faults, in the order in which they run.</summary>
    public static IReadOnlyList<string> Parts { get; } = [Switchover, PodDeleted, NodeCutOff, NodePoweredOff, NodeWithOperator];

    public static bool LosesNode(string part) => part is NodeCutOff or NodePoweredOff or NodeWithOperator;
}
