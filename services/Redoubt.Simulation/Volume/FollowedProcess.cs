using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Volume;

/// <summary>The process to which a writer sends a copy's calls. As in <c>StorageProcess</c>, one address serves all groups.</summary>
internal sealed class FollowedProcess(StorageNode configured, StorageNodes processes)
{
    private readonly MemberAddress _address = new(configured.Index, configured.Address);

    public StorageNode Node { get; private set; } = configured;

    public void Follow(VolumeConfiguration? configuration) => Node = _address.Follow(configuration) ? processes.At(_address.Current) : Node;
}
