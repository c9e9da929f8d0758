using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Streams;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Upgrades;

/// <summary>What a major upgrade uses of its cluster's supervisor. Every member is as of now.</summary>
internal interface IUpgradeHost
{
    ClusterSpec Spec { get; }

    ClusterPaths Paths { get; }

    StatusReader Status { get; }

    /// <summary>Calls the storage of the present volume.</summary>
    StorageClient Client { get; }

    /// <summary>In index order.</summary>
    IReadOnlyList<ManagedProcess> Storage { get; }

    ManagedProcess Primary { get; }

    IReadOnlyList<ManagedProcess> Replicas { get; }

    LocalBranches Branches { get; }

    LocalStreams Streams { get; }

    LocalImport Import { get; }

    LocalUpgrades Upgrades { get; }

    /// <summary>Held while computes come, go or change their roles.</summary>
    SemaphoreSlim Changing { get; }

    /// <summary>Held while a storage process is replaced.</summary>
    SemaphoreSlim Replacing { get; }

    /// <summary>A process that is not started yet, with the name of its log.</summary>
    ManagedProcess NewProcess(ManagedProcess.Definition definition, string log);

    /// <summary>Adds a line to the log <c>upgrade</c>.</summary>
    void Note(string line);

    /// <summary>Changes the cluster's volumes in <c>cluster.json</c>, by one durable write.</summary>
    void ChangeVolumes(Func<ClusterSpec, ClusterSpec> change);

    /// <summary>Starts the storage of a new volume ahead of the pause. It waits for its source, and writes nothing meanwhile.</summary>
    /// <param name="next">The cluster with that volume.</param>
    /// <param name="bin">The programs of its version.</param>
    Task<NextVolume> StartVolumeAsync(ClusterSpec next, string bin);

    /// <summary>Records that volume, and starts its primary. The computes have stopped; the old storage goes on.</summary>
    /// <param name="change">Gives the cluster that volume.</param>
    /// <returns>The rest of the work, for which no client waits.</returns>
    Task<Func<Task>> SwitchAsync(Func<ClusterSpec, ClusterSpec> change, NextVolume started);
}
