using System.Diagnostics;
using Grpc.Core;
using Redoubt.Archive.Stores;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Local.Upgrades;
using Redoubt.Orchestration.Kept;
using Redoubt.Orchestration.Storage;
using Redoubt.Wal;

namespace Redoubt.Local.Supervision;

/// <summary>Waits until the archive has all WAL of a volume, before that volume is deleted.</summary>
internal static class ArchiveDrain
{
    /// <summary>The supervisor's answer when it stops with all WAL archived.</summary>
    public const string Done = "archived";

    private static readonly TimeSpan UsualUpload = TimeSpan.FromSeconds(3);

    /// <summary>Stops the writers of a running cluster, and returns when the archive has all WAL of all its volumes.</summary>
    /// <exception cref="CliException">It does not get there; the cluster serves again.</exception>
    public static async Task RunningAsync(SupervisedCluster host)
    {
        var stop = host.Stopping;

        // Storage answers only for the archive that it was started with.
        if (ClusterSpec.Load(host.Paths.Spec)?.Archive is { } archive && archive != host.Spec.Archive)
        {
            string options = host.Options;
            throw new CliException(
                $"{host.Spec.Name} is not deleted, because its archive has changed since it was started",
                "add --force to give that archive up, or repeat the command after: "
                + $"./redoubt down {options} && ./redoubt up {options} --detach");
        }

        foreach (var volume in host.Spec.Kept ?? [])
        {
            Require(host.Spec, await ArchiveBacklog.AwaitAsync(() => host.Kept.BacklogAsync(volume.Volume), stop));
        }

        // If archiving is stalled already, the request is refused before any session is ended.
        Require(host.Spec, await ArchiveBacklog.AwaitAsync(FailingAsync, stop));
        using var turn = await host.Changing.EnterAsync(stop);
        var writers = host.Branches.Computes.All.Select(branch => branch.Process).Append(host.Primary).OfType<ManagedProcess>()
            .Where(process => process.Pid is not null).ToList();
        try
        {
            await Task.WhenAll(writers.Select(process => process.StopAsync(ClusterHost.ComputeStopTimeout)));
            await DrainAsync(host.Spec, host.Paths, host.Spec.Volume, host.Status, host.Storage, host.Client, stop);
        }
        catch (CliException)
        {
            await Task.WhenAll(writers.Select(process => process.StartAsync()));
            throw;
        }

        async Task<ArchiveBacklog?> FailingAsync() =>
            ArchiveBacklog.Of(await host.Status.AskCopiesAsync(host.Storage), host.Spec.WriteQuorum) is { IsStalled: true } failing
                ? failing
                : null;
    }

    /// <summary>Starts a stopped cluster's storage until the archive has all WAL, and throws if it does not get there.</summary>
    public static async Task StoppedAsync(ClusterSpec spec, ClusterPaths paths, FileStream held, CancellationToken cancellation)
    {
        await using var offline = new OfflineStorage(spec, paths, held);
        await RequireMountedAsync(spec, paths, cancellation);
        foreach (var volume in (spec.Kept ?? []).Where(kept => !kept.IsSettled).Select(kept => kept.Volume).Append(spec.Volume))
        {
            var storage = await offline.StartAsync(volume);
            await DrainAsync(spec, paths, volume, offline.Status, storage.Processes, storage.Client, cancellation);
        }
    }

    /// <summary>Throws if a folder archive is missing. Storage would write a new one into the mount point, hidden after a mount.</summary>
    private static async Task RequireMountedAsync(ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation)
    {
        using var store = ObjectStores.Open(spec.Archive!);
        try
        {
            if (store is FolderStore
                && !(await store.FoldersAsync(cancellation)).Any(name => Guid.TryParse(name, out var id) && spec.Has(id)))
            {
                throw new CliException(
                    $"{spec.Name} is not deleted, because its archive is missing from {spec.Archive}",
                    "mount that disk "
                    + "and repeat the command. To write a new archive there first: "
                    + $"./redoubt up {paths.Options(spec.Name)} --archive {UserText.ShellWord(spec.Archive!)} --detach");
            }
        }
        catch (ObjectStoreException)
        {
            // Storage meets the same error, and reports it.
        }
    }

    private static async Task DrainAsync(
        ClusterSpec spec, ClusterPaths paths, Guid volume, StatusReader status, IReadOnlyList<ManagedProcess> copies, StorageClient client,
        CancellationToken cancellation)
    {
        bool hadDatabase = File.Exists(paths.For(spec.Kept?.FirstOrDefault(kept => kept.Volume == volume)?.In(spec) ?? spec).VolumeMarker);
        var clock = Stopwatch.StartNew();
        Lsn? last = null;
        Require(spec, await ArchiveBacklog.AwaitAsync(ObserveAsync, cancellation));

        async Task<ArchiveBacklog?> ObserveAsync()
        {
            var reports = await status.AskCopiesAsync(copies);
            if (clock.Elapsed > UsualUpload && reports.Count(copy => copy.IsIntact) >= spec.WriteQuorum)
            {
                last ??= await FindEndAsync(client, volume.ToString("D"), cancellation);
            }

            return ArchiveBacklog.Of(reports, spec.WriteQuorum, last, hadDatabase);
        }
    }

    /// <summary>Finds where the commits end, by taking and dropping a snapshot. A killed primary has not told the copies.</summary>
    private static async Task<Lsn?> FindEndAsync(StorageClient client, string volume, CancellationToken cancellation)
    {
        try
        {
            string name = $"end-{Guid.NewGuid():N}";
            var taken = await client.CallAsync(volume, new StorageCall.TakeSnapshot(volume, name, "down --destroy"), cancellation);
            _ = await client.CallAsync(volume, new StorageCall.DropSnapshot(volume, name), cancellation);
            return new Lsn(taken.Snapshot!.Lsn);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private static void Require(ClusterSpec spec, ArchiveBacklog? backlog)
    {
        if (backlog is not null)
        {
            throw new CliException(
                $"{spec.Name} is not deleted, because the archive may lack some of its WAL ({backlog.Reason})",
                "repeat the command when the archive has caught up, or with --force to give that WAL up.");
        }
    }
}
