using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>All that the snapshots of one cluster are judged by.</summary>
/// <param name="Namespace">Of all of them.</param>
/// <param name="ClusterName">Name of the cluster.</param>
/// <param name="Cluster">Null: there is none of that name.</param>
/// <param name="Snapshots">Those that name it.</param>
/// <param name="Schedules">Those that name it.</param>
/// <param name="Now">UTC, in whole seconds.</param>
public sealed record SnapshotsView(
    string Namespace, string ClusterName, DatabaseCluster? Cluster, IReadOnlyList<DatabaseSnapshot> Snapshots, IReadOnlyList<SnapshotSchedule> Schedules, DateTime Now);
