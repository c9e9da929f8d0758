using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Local.Up;

/// <summary>Adds and removes a running cluster's <c>at-NAME</c> replicas, so that they match <c>spec.pointInTimeReplicas</c>.</summary>
internal static class DeclaredReplicas
{
    /// <summary>A replica that cannot start at its point is reported on stderr. As on Kubernetes, the others are still applied.</summary>
    /// <param name="manifest">If null, no replica is added or removed.</param>
    /// <returns>The status afterwards, and whether every declared replica runs.</returns>
    public static async Task<(ClusterStatus Status, bool IsComplete)> ApplyAsync(
        Manifest? manifest, ClusterStatus status, ClusterPaths paths, CancellationToken cancellation)
    {
        var wanted = (manifest?.Spec.PointInTimeReplicas ?? []).ToDictionary(entry => PointInTimeReplicaSpec.Prefix + entry.Name);
        var present = status.Processes.Where(p => p.Name.StartsWith(PointInTimeReplicaSpec.Prefix, StringComparison.Ordinal))
            .ToDictionary(p => p.Name);
        if (manifest is null || wanted.Count + present.Count == 0)
        {
            return (status, true);
        }

        bool isComplete = true;
        foreach (string name in present.Keys.Union(wanted.Keys))
        {
            var entry = wanted.GetValueOrDefault(name);
            var (asOf, problem) = entry is null ? default : await ResolveAsync(entry, paths, cancellation);
            if (present.TryGetValue(name, out var has))
            {
                if (has.AsOf == asOf && has.State != ProcessStates.Failed)
                {
                    continue;
                }

                await ControlClient.RunAsync(paths, new ControlRequest.RemoveReplica(name), cancellation);
            }

            if ((asOf is null ? problem : await AddAsync(new ReplicaSpec(name, asOf), paths, cancellation)) is { } why)
            {
                Console.Error.WriteLine($"{entry!.Name} in spec.pointInTimeReplicas is not applied. {why}");
                isComplete = false;
            }
        }

        return (await ControlClient.StatusAsync(paths, cancellation), isComplete);
    }

    private static async Task<(string? AsOf, string? Problem)> ResolveAsync(
        PointInTimeReplicaSpec entry, ClusterPaths paths, CancellationToken cancellation)
    {
        if (entry.Snapshot is null)
        {
            return entry.AgainstTime(DateTimeOffset.UtcNow, ClusterSpec.Load(paths.Spec)!.Follows is not null) is { } why
                ? (null, $"It cannot show {entry.Time}: {why}; change or remove it.") : (entry.Point(), null);
        }

        using var client = await SnapshotClient.OpenAsync(paths, cancellation);
        return (await client.ListAsync(cancellation)).FirstOrDefault(s => s.Name == entry.Snapshot) is { } snapshot
            ? (new Lsn(snapshot.Lsn).ToString(), null)
            : (null, $"The cluster has no snapshot {entry.Snapshot}; write a name that ./redoubt snapshot list shows.");
    }

    /// <returns>Why it has not started; null: it answers.</returns>
    private static async Task<string?> AddAsync(ReplicaSpec replica, ClusterPaths paths, CancellationToken cancellation)
    {
        try
        {
            var request = new ControlRequest.AddReplica(replica.AsOf, replica.Name);
            await ControlClient.RunAsync(paths, request, cancellation);
            return null;
        }
        catch (CliException e)
        {
            return e.Message;
        }
    }
}
