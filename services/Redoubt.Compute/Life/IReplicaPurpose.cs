using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;

namespace Redoubt.Compute.Life;

/// <summary>Hooks for a <see cref="ReplicaLife"/> that serves a change stream instead of clients. They are called in this order.</summary>
internal interface IReplicaPurpose
{
    /// <summary>Finds where the replay begins.</summary>
    Task<ReplicaStart> FindStartAsync(VolumeWatch volume, CancellationToken cancellationToken);

    /// <summary>Adds files to the data directory, which already has everything that a replica needs.</summary>
    void Complete(BootstrapData data, DataDirectory directory, ServerFiles files);

    /// <param name="ofReplica">The parameters that any replica has.</param>
    IEnumerable<string> Switches(ServerFiles files, IEnumerable<(string Name, string Value)> ofReplica);

    /// <summary>Called when PostgreSQL accepts connections.</summary>
    void Serve(AgentLogin login);
}
