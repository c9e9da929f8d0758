using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>A snapshot of a kept volume, as that volume's storage has it now.</summary>
/// <param name="Copies">The copies that can serve it, in the shard that has fewest.</param>
/// <param name="IsLost">Some of its pages are on no copy.</param>
internal sealed record KeptCount(string Name, int Copies, bool IsLost)
{
    /// <summary>Counts the copies of all such snapshots. The cluster must run.</summary>
    public static async Task<IReadOnlyList<KeptCount>> AskAsync(ClusterPaths paths, CancellationToken cancellation) =>
        (await ControlClient.AskAsync(paths, new ControlRequest.ListKept(), cancellation)).Kept!;
}
