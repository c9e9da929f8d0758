using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Volume;

/// <summary>The process to which a writer sends a copy's calls. As in <c>StorageProcess</c>, one address serves all groups.</summary>
internal sealed class FollowedProcess(StorageNode configured, StorageNodes processes)
{
    private Member _holder = new() { Address = configured.Address };

    public StorageNode Node { get; private set; } = configured;

    public void Follow(Member member)
    {
        if (member.IsElsewhere(_holder))
        {
            (_holder, Node) = (member, processes.At(member.Address));
        }
    }
}
