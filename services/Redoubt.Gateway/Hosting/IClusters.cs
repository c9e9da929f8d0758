using Redoubt.Control.Gateway;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>The clusters behind a gateway's ports, and how a connection selects one. Thread-safe.</summary>
internal interface IClusters
{
    IReadOnlyCollection<ClusterGateway> All { get; }

    bool IsReady { get; }

    /// <summary>What a client's server name selects; null for each that it does not.</summary>
    (ClusterGateway? Cluster, string? Branch) NamedBy(string serverName);

    /// <summary>Whether a client can select <c>NAMESPACE/NAME</c>.</summary>
    bool Serves(string name);

    /// <param name="named">From <see cref="NamedBy"/>.</param>
    /// <param name="option">The value of <c>redoubt.cluster</c>; null without one.</param>
    /// <exception cref="RefusedException">They do not select exactly one cluster.</exception>
    ClusterGateway Select(ClusterGateway? named, string? option);

    /// <summary>The cluster of an agent's server name; null: only the operator is admitted.</summary>
    ClusterGateway? OfAgent(string serverName);

    /// <summary>Puts the operator's list in force.</summary>
    /// <returns>Null: this gateway takes none.</returns>
    TenantListAnswer? Take(TenantList list);
}
