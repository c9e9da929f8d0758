using System.Globalization;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Local.Pools;
using Redoubt.Local.Upgrades;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Supervision;

/// <summary>
/// Replaces storage processes, one at a time, by new ones with another address and disk (docs/decisions/0115). That is also how a
/// cluster enters a storage pool, leaves it, or leaves one of its nodes (docs/decisions/0279).
/// </summary>
internal sealed class CopyMoves(SupervisedCluster host)
{
    /// <summary>A sleeping agent has polled storage within this time, even if a copy is silent.</summary>
    private const int SleepingPollMs = 15_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(300), SettleTimeout = TimeSpan.FromMinutes(1);
    private long _addressKnownAtMs;

    /// <summary>Finishes in the background a replacement that the last supervisor began.</summary>
    public async Task ResumeAsync()
    {
        if (host.Spec.Replacing is not null)
        {
            await host.Replacing.WaitAsync();
            _ = SettleAsync();
        }
    }

    /// <summary>Stores another page layout. The issuer takes the copies there in the background.</summary>
    public void SetLayout(int? pageCopies, int pageShards)
    {
        host.Change(now => now with { PageCopies = pageCopies, PageShards = pageShards });
        host.Volume.Issuer.Layout = host.Spec.Layout;
        host.Volume.Issuer.Resume();
    }

    /// <summary>Stores where the copies shall be, and applies their quota. <see cref="MoveOneAsync"/> takes them there.</summary>
    /// <exception cref="CliException">The cluster runs without TLS.</exception>
    public void SetPool(string? folder, long? quotaBytes)
    {
        if (host.Spec.WithoutTls)
        {
            throw new CliException($"{host.Spec.Name} runs without TLS", $"run ./redoubt down {host.Options} first.");
        }

        host.Change(now => now with { StoragePool = folder, StorageSizeBytes = quotaBytes });
        ApplyQuota();
    }

    /// <summary>Replaces the first copy that is not where it shall be.</summary>
    /// <returns>What was done; null: all are in their places.</returns>
    public async Task<string?> MoveOneAsync()
    {
        // First an interrupted replacement must end, and the kept volumes must have followed it to the new disk.
        if (!host.Upgrades.IsUnderWay && await host.Replacing.WaitAsync(SettleTimeout, host.Stopping))
        {
            try
            {
                foreach (var holder in host.Storage)
                {
                    await host.Kept.Reports.AwaitMovedAsync(holder.Is.Name);
                }

                PrunePlacements();
            }
            finally
            {
                host.Replacing.Release();
            }
        }

        return ClusterPlacement.Misplaced(host.Spec) is [var copy, ..] ? await ReplaceAsync(StorageEnvironment.NameOf(copy)) : null;
    }

    /// <summary>Starts a new process for a copy, which takes over once it has copied everything. The old one serves meanwhile.</summary>
    /// <param name="node">The target node in the cluster's pool; null means the node with the most free space.</param>
    /// <exception cref="CliException">There is no such process, another is being replaced, or the new one fails.</exception>
    public async Task<string> ReplaceAsync(string target, string? node = null)
    {
        var old = Drills.OneCopy(new Drills(host).Find(target), "replace");
        if (!await host.Replacing.WaitAsync(0))
        {
            string busy = host.Upgrades.IsUnderWay ? $"{host.Spec.Name} is being upgraded" : "Another storage process is being replaced";
            throw new CliException(busy, "wait until that is done.");
        }

        var replacer = Replacer(old, CopyReplacement.Stage.Wanted, node);
        try
        {
            await RequireNextDiskIsSpareAsync(old);
            await replacer.RunAsync(host.Stopping);
            await host.Kept.DrillAsync("start", old.Is.Name); // its new disk is there, whatever a drill did to the old one
            await host.Kept.Reports.AwaitMovedAsync(old.Is.Name);
            PrunePlacements();
            var next = replacer.Holder.Is;
            return next.Claim is { } claim
                ? $"{target} is on {claim.Placement.Node} of the storage pool {claim.Pool().Title} now"
                : $"{target} is a new process at {next.Endpoint} now, with its disk in {next.DataDir}; "
                    + "the old one has ended and its disk is empty";
        }
        finally
        {
            if (host.Processes.Successor is { } failed)
            {
                // The successor stops before it is forgotten, because the issuer takes the disk of an unknown process for lost.
                await failed.StopAsync(ClusterHost.StorageStopTimeout);
                host.ChangeProcesses(now => now with { Successor = null });
            }

            await (replacer.Holder != old ? old.StopAsync(ClusterHost.StorageStopTimeout) : Task.CompletedTask);
            _ = SettleAsync();
        }
    }

    /// <summary>Ends a replacement that was given up or interrupted, and then releases the lock for the next one.</summary>
    private async Task SettleAsync()
    {
        string logged = "";
        try
        {
            while (host.Spec.Replacing is { } name && !host.Stopping.IsCancellationRequested)
            {
                var holder = host.Storage.Single(process => process.Is.Name == name);
                try
                {
                    if (await NeedsNewMoveAsync(holder))
                    {
                        host.Change(now => now with { Replacing = null });
                        break;
                    }

                    await Replacer(holder, CopyReplacement.Stage.Switched).RunAsync(host.Stopping);
                }
                catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException or OperationCanceledException)
                {
                    if (e.Message != logged)
                    {
                        logged = e.Message;
                        holder.Note($"it is not a member yet: {logged}");
                    }

                    await Task.Delay(RetryInterval, host.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        finally
        {
            ApplyQuota();
            host.Replacing.Release();
        }
    }

    /// <summary>
    /// Whether an interrupted move needs a new move, because it cannot return to its lost node. The new move deletes the earlier successor,
    /// which may have acknowledged commits, so a write quorum of the other copies must be complete.
    /// </summary>
    private async Task<bool> NeedsNewMoveAsync(ManagedProcess holder) =>
        holder is { Is.Claim: not null, Failure: not null } && ClusterPlacement.Misplaced(host.Spec).Contains(IndexOf(holder))
        && await HasQuorumAsync(copy => copy.Answers && copy.Segments.All(segment => segment.State == SegmentStates.Complete));

    /// <summary>
    /// Refuses to reuse a non-empty next disk unless a write quorum serves without it. Its files are either left from an interrupted move,
    /// or they are the real copy and <c>cluster.json</c> is outdated.
    /// </summary>
    private async Task RequireNextDiskIsSpareAsync(ManagedProcess old)
    {
        string folder = host.Paths.For(host.Spec).DataOf(NextDisk(old));
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any(entry => Path.GetFileName(entry) != "lost+found")
            && !await HasQuorumAsync(IsMember))
        {
            throw new CliException(
                $"{folder} holds a copy that may be needed, because no write quorum serves without it",
                $"check that {host.Paths.Spec} is the newest.");
        }

        static bool IsMember(InventoryCopy copy) =>
            copy.Report?.Segments is [_, ..] segments && segments.All(s => s.State is SegmentStates.Complete or SegmentStates.Behind);
    }

    private async Task<bool> HasQuorumAsync(Func<InventoryCopy, bool> counts) =>
        (await host.Status.AskCopiesAsync(host.Storage)).Count(counts) >= host.Spec.WriteQuorum;

    private CopyReplacer Replacer(ManagedProcess holder, CopyReplacement.Stage stage, string? node = null) =>
        new(holder, stage, host.StorageAndSuccessor, host.Volume.Issuer, host.Status, host.Paths.For(host.Spec))
        {
            Record = name => host.Change(now => ClusterPlacement.Prune(now, host.Paths) with { Replacing = name }),
            StartSuccessor = () => StartSuccessorAsync(holder, node),
            Switch = successor => SwitchAsync(holder, successor),
        };

    private async Task StartSuccessorAsync(ManagedProcess old, string? node)
    {
        string disk = NextDisk(old), folder = host.Paths.For(host.Spec).DataOf(disk);
        TenantClaims.Release(host.Paths, folder);
        Directory.CreateDirectory(folder);
        Folders.Empty(folder);
        PrunePlacements();
        if (await ClusterPlacement.ChooseAsync(host.Spec, [IndexOf(old)], host.Stopping, node) is [var placement])
        {
            host.Change(now => now with { Placements = With(now.Placements, disk, placement) });
        }

        var successor = host.NewProcess(StorageSuccessor.Of(old.Is, CopyAddress.Of(host.Spec, host.Paths, disk)), host.OpenLog(disk));
        host.ChangeProcesses(now => now with { Successor = successor });
        await successor.StartAsync();
    }

    private async Task SwitchAsync(ManagedProcess old, ManagedProcess successor)
    {
        var next = successor.Is;
        host.Change(now => now with { Folders = With(now.Folders, next.Name, host.Paths.NameOf(next.Folder)) });
        host.ChangeProcesses(now =>
            now with { Storage = [.. now.Storage.Select(each => each == old ? successor : each)], Successor = null });
        StorageSuccessor.Announce(successor, host.Processes.All);

        // A sleeping agent learns new addresses from the copies that it knows. Quick moves could replace them all, so it is woken.
        bool wakes = Environment.TickCount64 < _addressKnownAtMs;
        _addressKnownAtMs = Environment.TickCount64 + SleepingPollMs;
        await (wakes ? host.WakeAsync() : Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await host.Branches.Computes.MoveAsync(next.Environment[Variables.Segments], wakes);
        await host.Streams.FollowClusterAsync();
    }

    private static Dictionary<string, T> With<T>(IReadOnlyDictionary<string, T>? map, string key, T value) =>
        new(map?.AsEnumerable() ?? []) { [key] = value };

    /// <summary>The disks of a copy are named <c>storage-0</c>, <c>storage-0.1</c>, and so on.</summary>
    private string NextDisk(ManagedProcess old)
    {
        string[] parts = host.Paths.NameOf(old.Is.Folder).Split('.');
        return $"{parts[0]}.{(parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0) + 1}";
    }

    private int IndexOf(ManagedProcess copy) => host.Storage.ToList().IndexOf(copy);

    private void PrunePlacements() => host.Change(now => ClusterPlacement.Prune(now, host.Paths));

    private void ApplyQuota()
    {
        foreach (var copy in host.Storage)
        {
            copy.Become(copy.Is with { QuotaBytes = host.Spec.StorageSizeBytes ?? 0 });
        }
    }
}
