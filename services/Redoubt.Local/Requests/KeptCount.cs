using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>A snapshot of a kept volume, as that volume's storage has it now.</summary>
/// <param name="Copies">Those that can serve it, of the shard that has fewest.</param>
/// <param name="IsLost">Some of its pages are on no copy.</param>
internal sealed record KeptCount(string Name, int Copies, bool IsLost)
{
    /// <summary>Those of a running cluster.</summary>
    /// <exception cref="CliException">It does not run.</exception>
    public static async Task<IReadOnlyList<KeptCount>> AskAsync(ClusterPaths paths, CancellationToken cancellation) =>
        (await ControlClient.AskAsync(paths, new ControlRequest.ListKept(), cancellation)).Kept!;
}
