using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>An immutable list of a cluster's processes, so that a reader misses none during a failover or a move.</summary>
/// <param name="Storage">In index order.</param>
/// <param name="Primary">The first compute. In a standby cluster it follows the archive.</param>
/// <param name="Successor">The process that copies the data of a storage process, to replace it.</param>
internal sealed record ClusterProcesses(
    IReadOnlyList<ManagedProcess> Storage, ManagedProcess Primary, IReadOnlyList<ManagedProcess> Replicas, ManagedProcess? Successor = null)
{
    public IEnumerable<ManagedProcess> Computes => [Primary, .. Replicas];

    /// <summary>The replicas that follow the primary, as opposed to point-in-time replicas.</summary>
    public IEnumerable<ManagedProcess> Followers => Replicas.Where(replica => replica.Is.AsOf is null);

    /// <summary>All but the successor.</summary>
    public IEnumerable<ManagedProcess> All => [.. Storage, Primary, .. Replicas];
}
