using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>A snapshot of a kept volume, as that volume's storage has it now.</summary>
/// <param name="Name">The snapshot's.</param>
/// <param name="Copies">Those that can serve it, of the shard that has fewest.</param>
/// <param name="IsLost">Some of its pages are on no copy.</param>
internal sealed record KeptCount(string Name, int Copies, bool IsLost)
{
    /// <summary>Those of a running cluster; none if release 0.3.0 has started it.</summary>
    /// <exception cref="CliException">It does not run.</exception>
    public static async Task<IReadOnlyList<KeptCount>> AskAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        try
        {
            return (await ControlClient.AskAsync(paths, new ControlRequest("kept list"), cancellation)).Kept!;
        }
        catch (CliException e) when (e.ExitCode == CliException.WrongUsage)
        {
            // That release takes an unknown command for a drill.
            return [];
        }
    }
}
