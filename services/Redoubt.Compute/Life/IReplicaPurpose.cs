using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;

namespace Redoubt.Compute.Life;

/// <summary>What differs in one <see cref="ReplicaLife"/> that serves a change stream instead of clients. Called in this order.</summary>
internal interface IReplicaPurpose
{
    /// <summary>Where it begins.</summary>
    Task<ReplicaStart> FindStartAsync(VolumeWatch volume, CancellationToken cancellationToken);

    /// <summary>Adds to the data directory, which has all that a replica's has.</summary>
    void Complete(BootstrapData data, DataDirectory directory, ServerFiles files);

    /// <summary>Further arguments of PostgreSQL.</summary>
    /// <param name="ofReplica">The parameters that any replica has.</param>
    IEnumerable<string> Switches(ServerFiles files, IEnumerable<(string Name, string Value)> ofReplica);

    /// <summary>PostgreSQL takes connections.</summary>
    void Serve(AgentLogin login);
}
