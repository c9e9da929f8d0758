using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>The cluster of a dedicated gateway, which every connection selects.</summary>
internal sealed class SingleCluster(ClusterGateway cluster) : IClusters
{
    public IReadOnlyCollection<ClusterGateway> All { get; } = [cluster];

    public bool IsReady => cluster.State == ProcessStates.Ready;

    public (ClusterGateway? Cluster, string? Branch) NamedBy(string serverName) =>
        (cluster, BranchOption.NamedBy(serverName, cluster.Options.Domains));

    public bool Serves(string name) => false;

    public ClusterGateway Select(ClusterGateway? named, string? option) => option switch
    {
        null => cluster,
        _ => throw new RefusedException(
            SqlStates.InvalidParameterValue, $"this gateway is not shared; remove {ClusterOption.Name} from the options"),
    };

    public ClusterGateway? OfAgent(string serverName) => cluster;

    public TenantListAnswer? Take(TenantList list) => null;
}
