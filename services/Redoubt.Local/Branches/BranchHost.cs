using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Snapshots;

namespace Redoubt.Local.Branches;

/// <summary>What the branches use of their cluster's supervisor.</summary>
/// <param name="Spec">The cluster as it was started.</param>
/// <param name="Paths">Where it is.</param>
/// <param name="Spawner">Starts processes.</param>
/// <param name="Status">Asks them.</param>
/// <param name="Processes">Storage in index order, then the primary, as they are now.</param>
/// <param name="Gateway">The gateway, if there is one now.</param>
/// <param name="StartGateway">Starts one beside the running primary.</param>
/// <param name="Stopping">Cancelled when the cluster stops.</param>
internal sealed record BranchHost(
    ClusterSpec Spec,
    ClusterPaths Paths,
    Spawner Spawner,
    StatusReader Status,
    Func<IReadOnlyList<ManagedProcess>> Processes,
    Func<ManagedProcess?> Gateway,
    Func<LocalGatewaySpec, Task> StartGateway,
    CancellationToken Stopping)
{
    public string Root { get; } = Spec.Volume.ToString("D");

    public BranchFolder Folder { get; } = new(Paths);

    /// <summary>What names the cluster on the command line.</summary>
    public string Options => Paths.Options(Spec.Name);

    public IEnumerable<ManagedProcess> Storage => Processes().SkipLast(1);

    /// <summary>The cluster as its file has it now: <c>up</c> changes it while the cluster runs.</summary>
    public ClusterSpec Stored => ClusterSpec.Load(Paths.Spec) ?? Spec;

    /// <summary>The snapshots of the cluster or of a branch.</summary>
    public SnapshotClient OpenSnapshots(string volume) => new(
        Spec with { Volume = Guid.Parse(volume) },
        Storage.Where(p => p.Pid is not null).Select(p => (p.Is.Name, p.Is.Endpoint!)),
        Paths.Identity(Spec));
}
