using Redoubt.Control.Gateway;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Routing;

/// <summary>A replica of the cluster, for as long as its agent's link lasts. It takes no part in the election of the primary.</summary>
/// <param name="first">Its first state. The name and the port never change.</param>
/// <param name="gone">Signalled when the link ends.</param>
internal sealed class Replica(AgentLink link, ReplicaState first, CancellationToken gone)
{
    private volatile bool _isServing;

    public string Name => first.Name;

    /// <summary>The replica in the form that a login needs.</summary>
    public Primary Server { get; } = new(link, new ComputeState(first.Name, Epoch: 0, ProcessStates.Ready, first.Port), gone);

    /// <inheritdoc cref="ReplicaState.IsServing"/>
    public bool IsServing { get => _isServing; set => _isServing = value; }

    /// <summary>Whether it takes reads for that primary. After a major upgrade, a replica of the earlier volume does not.</summary>
    public bool Serves(Primary? primary) =>
        IsServing && primary is not null && string.Equals(link.Volume, primary.Link.Volume, StringComparison.OrdinalIgnoreCase);
}
