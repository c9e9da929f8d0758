using Redoubt.Control.Gateway;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>The clusters behind a gateway's ports, and how a connection selects one. Thread-safe.</summary>
internal interface IClusters
{
    IReadOnlyCollection<ClusterGateway> All { get; }

    bool IsReady { get; }

    /// <summary>The cluster and the branch that a client's TLS server name selects; each is null if it selects none.</summary>
    (ClusterGateway? Cluster, string? Branch) NamedBy(string serverName);

    /// <summary>Whether a client can select <c>NAMESPACE/NAME</c>.</summary>
    bool Serves(string name);

    /// <param name="named">From <see cref="NamedBy"/>.</param>
    /// <param name="option">The value of <c>redoubt.cluster</c>; null without one.</param>
    /// <exception cref="RefusedException">They do not select exactly one cluster.</exception>
    ClusterGateway Select(ClusterGateway? named, string? option);

    /// <summary>The cluster that an agent's TLS server name selects; null: only the operator is admitted.</summary>
    ClusterGateway? OfAgent(string serverName);

    /// <summary>Applies the operator's list of clusters. Returns null if this gateway is not shared.</summary>
    TenantListAnswer? Take(TenantList list);
}
