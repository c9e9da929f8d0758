using Redoubt.Local.Requests;

namespace Redoubt.Tools.Bench.Branches;

/// <summary>What a branch costs: time, space, and the parent's throughput.</summary>
internal static class BranchBench
{
    public const string Create = "create";
    public const string Space = "space";
    public const string Idle = "idle";

    /// <summary>The values of <c>--part</c>.</summary>
    public static readonly string[] Parts = [Create, Space, Idle];

    /// <summary>What one unit of pgbench's scale takes, with its index.</summary>
    private const double MiBPerScale = 15;

    public static async Task<BenchReport> RunAsync(BenchOptions options, BranchBenchOptions own, CancellationToken cancellation)
    {
        var report = new BenchReport("branch");
        foreach (int mib in own.Part is null or Create ? options.MiB.Distinct() : [])
        {
            await new CreationBench(options, mib, own.Rounds).RunAsync(report, cancellation);
        }

        if (own.Part is null or Space)
        {
            await ChangedRowBench.RunAsync(report, options, cancellation);
        }

        if (own.Part is null or Idle)
        {
            await IdleBranchesBench.RunAsync(report, options, own, cancellation);
        }

        return report;
    }

    /// <summary>The scale at which pgbench's tables take about so many MiB.</summary>
    public static int ScaleOf(int mib) => Math.Max(1, (int)Math.Round(mib / MiBPerScale));

    /// <summary>Asks the cluster's supervisor, as the command line does.</summary>
    public static async Task<IReadOnlyList<ListedBranch>> AskAsync(BenchCluster cluster, BranchVerb verb, string? name = null) =>
        (await cluster.Supervisor.Branches.HandleAsync(new BranchRequest(verb, name))).Branches;
}
