using System.Diagnostics;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Kept;

namespace Redoubt.Local.Upgrades;

/// <summary>Reports the present health of a cluster's kept volumes, for the status and for commands.</summary>
internal sealed class KeptReports(SupervisedCluster host, KeptVolumes volumes, CancellationToken stop)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100), Deadline = TimeSpan.FromSeconds(30);

    /// <summary>How long the status waits for storage that has just started, before it calls its copies missing.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(10);

    private IReadOnlyList<KeptVolume> All => host.Spec.Kept ?? [];

    /// <summary>Adds the kept volumes' problems to a status. An incomplete kept volume makes a serving cluster degraded.</summary>
    public async Task<ClusterStatus> AddToAsync(ClusterStatus status)
    {
        if (status.Phase is not (ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Degraded))
        {
            return status;
        }

        foreach (var kept in All)
        {
            if (await ShortageAsync(kept.Volume, waits: status.Phase != ClusterPhases.Degraded) is ({ } shortage, var health))
            {
                var (phase, reason) = new ClusterHealth { Serves = true, Impairment = $"{Title(kept)} is incomplete: {shortage}" }.Judge();
                status = status with { Incomplete = [.. status.Incomplete ?? [], .. Rows(kept, health, shortage)] };
                status = status with { Phase = phase, Message = Append(reason!) };
            }

            if (await volumes.BacklogAsync(kept.Volume) is { IsStalled: true } backlog)
            {
                status = status with { Message = Append($"the archive lacks WAL of {Title(kept)}: {backlog.Reason}") };
            }
        }

        return status;

        string Append(string clause) => status.Message is null ? clause : $"{status.Message}; {clause}";
    }

    /// <summary>Starts the storage of every kept volume, and counts the copies of its snapshots.</summary>
    public async Task<IReadOnlyList<KeptCount>> CountAsync()
    {
        var counts = new List<KeptCount>();
        foreach (var kept in All)
        {
            var health = await ObserveAsync(kept, await volumes.LeaseAsync(kept.Volume), Deadline);
            counts.AddRange(kept.Snapshots.Select(s => new KeptCount(s.Name, health.HoldersOf(s.Id ?? ""), health.Lost.Contains(s.Name))));
        }

        return counts;
    }

    /// <summary>Starts the storage of a kept volume, and describes it once a write quorum is ready.</summary>
    /// <param name="atOnce">Do not wait for a quorum, because the caller only reads and does its own waiting.</param>
    /// <exception cref="CliException">There is no such volume, or it does not start.</exception>
    public async Task<ClusterStatus> StatusAsync(Guid volume, bool atOnce = false)
    {
        var storage = await volumes.LeaseAsync(volume);
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, stop))
        {
            storage.Renew();
            var members = await Task.WhenAll(storage.Processes.Select(host.Status.DescribeAsync));
            int ready = members.Count(m => m.State == ProcessStates.Ready && m.Segments!.All(s => s.State == SegmentStates.Complete));
            var kept = volumes.Find(volume);
            var untaken = kept.Snapshots.FirstOrDefault(snapshot => snapshot.Id is null);
            if (untaken is not null && kept.IsSettled)
            {
                throw new CliException(
                    $"PostgreSQL {kept.Postgres} has never started, so {untaken.Name} holds no commit of its own",
                    "restore the snapshot from before the upgrade.");
            }

            if (atOnce || (ready >= host.Spec.WriteQuorum && untaken is null))
            {
                return new ClusterStatus { Name = host.Spec.Name, Phase = ClusterPhases.Ready, Processes = members };
            }

            if (clock.Elapsed > Deadline)
            {
                string why = (await volumes.HealthAsync(kept, storage)).Shortage ?? "its last snapshot is not taken yet";
                string log = KeptStorage.NameOf(members[0].Name, volume);
                throw new CliException(
                    $"The storage of an earlier volume does not start ({why})", $"see ./redoubt logs {log} {host.Options}");
            }
        }
    }

    /// <summary>Returns when every kept volume has followed a copy to its new disk, and has left nothing on the old one.</summary>
    /// <exception cref="CliException">One cannot now. The supervisor goes on trying.</exception>
    public async Task AwaitMovedAsync(string copy)
    {
        var stalled = Stopwatch.StartNew();
        while (All.FirstOrDefault(kept => KeptDisks.Misplaced(host.Paths, host.Spec, kept).Contains(copy)) is { } kept)
        {
            volumes.Notify();
            var storage = volumes.StorageOf(kept.Volume);
            var health = storage is null ? null : await volumes.HealthAsync(kept, storage);
            if (health is { HasQuorum: true, Lost: [] } && storage!.MoveFailure is null)
            {
                stalled.Restart();
            }
            else if (stalled.Elapsed > Deadline)
            {
                string why = health?.Shortage ?? storage?.MoveFailure?.TrimEnd('.') ?? "its storage does not start";
                throw new CliException(
                    $"{copy} has its new disk, but {Title(kept)} has not followed ({why})",
                    $"keep the old disk until ./redoubt status {host.Options} is Ready, or delete that volume's snapshots.");
            }

            await Task.Delay(3 * PollInterval, stop);
        }
    }

    /// <summary>The health of running storage, once it is whole or has had some time to start.</summary>
    public async Task<KeptHealth> ObserveAsync(KeptVolume kept, KeptStorage storage, TimeSpan startTime)
    {
        while (true)
        {
            var health = await volumes.HealthAsync(kept, storage);
            if (health is { Shortage: null } or { Lost.Count: > 0 } || storage.Age >= startTime || storage.IsStopping)
            {
                return health;
            }

            await Task.Delay(PollInterval, stop);
        }
    }

    private static string Title(KeptVolume kept) => $"the kept volume of {string.Join(", ", kept.Snapshots.Select(s => s.Name))}";

    private IEnumerable<HoldingStatus> Rows(KeptVolume kept, KeptHealth? health, string shortage) =>
        (health?.LostRows(host.Spec.Archive is not null) ?? [])
        .Append(new() { Kind = HoldingKinds.Volume, Id = kept.Volume.ToString("D"), Holders = health?.Holders ?? 0, Message = shortage });

    /// <summary>What a kept volume lacks, or null, with its health if its storage runs.</summary>
    private async Task<(string? Shortage, KeptHealth? Health)> ShortageAsync(Guid volume, bool waits)
    {
        var storage = volumes.StorageOf(volume);
        if (All.FirstOrDefault(kept => kept.Volume == volume) is not { } kept)
        {
            return default;
        }

        if (storage is null && !volumes.AreDisksChecked(kept))
        {
            volumes.Notify();
            return volumes.StorageOf(volume) is null ? ("its disks are not checked yet", null) : await ShortageAsync(volume, waits);
        }

        var health = storage is null ? null : await ObserveAsync(kept, storage, waits ? StartTime : TimeSpan.Zero);
        if (storage is { IsStopping: true })
        {
            await Task.Delay(PollInterval, stop);
            return await ShortageAsync(volume, waits);
        }

        if (health?.Lost is [var lost, ..])
        {
            string wait = host.Spec.Archive is null ? "" : "wait for the repair from the archive, ";
            return ($"{health.Shortage}; {wait}bring back the disks, or run ./redoubt snapshot delete {lost} {host.Options}", health);
        }

        var misplaced = KeptDisks.Misplaced(host.Paths, host.Spec, kept).Select(copy => $"{copy}: still on its old disk");
        return (health?.Shortage ?? misplaced.FirstOrDefault(), health);
    }
}
