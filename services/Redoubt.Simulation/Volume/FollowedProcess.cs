using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Volume;

/// <summary>The process to which a writer sends a copy's calls. As in <c>StorageProcess</c>, one address serves all groups.</summary>
internal sealed class FollowedProcess(StorageNode configured, StorageNodes processes)
{
    private readonly MemberAddress _address = new(configured.Index, configured.Address);

    /// <summary>The copy that the caller means. In a pool, <see cref="Node"/> may hold another by now.</summary>
    public int Copy { get; } = configured.Index;

    public StorageNode Node => processes.At(_address.Current);

    public void Follow(VolumeConfiguration? configuration) => _address.Follow(configuration);
}
