using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Kept;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Supervision;

/// <summary>Proves that a rollback's snapshot can be read, by starting its kept volume, before anything is stopped.</summary>
internal static class RollbackProof
{
    private static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(1);

    public static async Task RequireAsync(ClusterSpec spec, ClusterPaths paths, bool isRunning, CancellationToken cancellation)
    {
        string name = spec.Rollback!.Snapshot;
        var old = spec.HolderOf(name);
        if (await (isRunning ? ReadRunningAsync() : ReadStoppedAsync()) is { } failure)
        {
            throw new CliException(
                $"The snapshot {name} cannot be read ({failure}), so {spec.Name} stays on PostgreSQL {spec.Postgres}",
                "bring back the disks of its volume, or restore a backup from before the upgrade.");
        }

        Task<string?> ReadAsync(StorageClient client) =>
            new SnapshotProof(client, old.Volume.ToString("D"), spec.KeptSnapshots.First(snapshot => snapshot.Name == name).Id!)
                .ReadAsync(spec.Groups, cancellation);

        async Task<string?> ReadStoppedAsync()
        {
            await using var offline = new OfflineStorage(spec, paths, await ClusterStop.LockAsync(paths, cancellation));
            return await ReadAsync((await offline.StartAsync(old.Volume)).Client);
        }

        async Task<string?> ReadRunningAsync()
        {
            var lease = new ControlRequest.KeptStatus(old.Volume, Force: true);
            var status = (await ControlClient.AskAsync(paths, lease, cancellation)).Status!;
            using var client = LocalStorage.Open(() => status.Processes.Select(p => (p.Name, p.Endpoint!)), paths.Identity(old));

            // The kept volume's storage runs only while it is asked for, so the request is repeated during the read.
            var reading = ReadAsync(client);
            while (await Task.WhenAny(reading, Task.Delay(RenewInterval, cancellation)) != reading)
            {
                status = (await ControlClient.AskAsync(paths, lease, cancellation)).Status!;
            }

            return await reading;
        }
    }
}
