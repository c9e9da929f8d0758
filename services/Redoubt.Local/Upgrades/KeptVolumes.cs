using System.Collections.Concurrent;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Snapshots;
using Redoubt.Orchestration.Kept;
using Redoubt.Orchestration.Restores;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Local.Upgrades;

/// <summary>
/// Manages the "kept" volumes, which a cluster had before its major upgrades and rollbacks (docs/decisions/0228). Their storage runs only
/// when <see cref="KeptUpkeep"/> needs it. When a copy of the present volume moves to another disk, theirs follow.
/// </summary>
internal sealed class KeptVolumes(SupervisedCluster host, LogFile membership) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500), IdlePoll = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<Guid, KeptStorage> _storage = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _gate = new(1);
    private readonly ChangeSignal _changed = new();

    /// <summary>The copies whose disks a drill has taken away. An upgrade starts every copy.</summary>
    private readonly HashSet<string> _held = [];
    private Task _running = Task.CompletedTask;
    private string? _lastError;

    /// <summary>The processes that run now.</summary>
    public IEnumerable<ClusterStatus.Member> Members => _storage.SelectMany(volume => volume.Value.Processes
        .Where(process => process.State != ProcessStates.Stopped)
        .Select(process => LocalUpgrades.Describe(process) with { Name = KeptStorage.NameOf(process.Is.Name, volume.Key) }));

    public KeptReports Reports => new(host, this, _stop.Token);

    public KeptDeletion Deletion => new(host, this, _stop.Token);

    private IReadOnlyList<KeptVolume> All => host.Spec.Kept ?? [];

    /// <summary>Starts the source of the present volume, before that volume's own storage, and the background work.</summary>
    public async Task StartAsync()
    {
        ForgetBranches();
        await StartSourceAsync(host.Spec);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Takes over the running processes of a volume that is about to be replaced. Its issuer must have ended.</summary>
    public void Adopt(ClusterSpec old, IReadOnlyList<ManagedProcess> processes, Guid successor)
    {
        RecordSuccessor(processes, successor, DateTimeOffset.UtcNow);
        _held.Clear();
        _storage[old.Volume] = new KeptStorage(old, host.Paths, processes, membership);
        foreach (var process in processes)
        {
            process.MoveLog(host.Paths.LogOf(KeptStorage.NameOf(process.Is.Name, old.Volume)));
        }
    }

    /// <summary>Wakes the background work.</summary>
    public void Notify() => _changed.Raise();

    /// <summary>Call it when a process has been started, perhaps on a new disk.</summary>
    public void Resume()
    {
        _storage.Values.ToList().ForEach(storage => storage.Resume());
        Notify();
    }

    /// <summary>Deletes the records of the branches that have ended with their volumes.</summary>
    public void ForgetBranches()
    {
        var folder = new BranchFolder(host.Paths);
        foreach (string volume in All.SelectMany(kept => kept.Branches ?? []).Intersect(folder.Volumes).ToList())
        {
            folder.Delete(volume);
        }
    }

    public KeptVolume Find(Guid volume) => All.FirstOrDefault(kept => kept.Volume == volume)
        ?? throw new CliException("That snapshot is gone", $"./redoubt snapshot list {host.Options} lists the others.");

    /// <summary>A kept volume's storage; null if it does not run.</summary>
    public KeptStorage? StorageOf(Guid volume) => _storage.GetValueOrDefault(volume);

    /// <summary>The processes that share a disk with a copy of the present volume.</summary>
    public List<ManagedProcess> Beside(string copy) => [.. _storage.Values.SelectMany(storage => storage.Of(copy))];

    /// <summary>Whether another volume of the cluster copies pages from it.</summary>
    public bool IsSource(Guid volume) => ReadersOf(volume).Any();

    /// <inheritdoc cref="KeptUpkeep.View.AreDisksChecked"/>
    public bool AreDisksChecked(KeptVolume kept) =>
        kept.Checked is { } known && known == KeptDisks.Fingerprint(host.Paths, kept.In(host.Spec));

    public async Task<KeptHealth> HealthAsync(KeptVolume kept, KeptStorage storage) =>
        HealthOf(kept, await host.Status.AskCopiesAsync(storage.Processes));

    /// <summary>Why a volume still awaits its last snapshot or its archiving; null if it is settled or gone.</summary>
    public async Task<ArchiveBacklog?> BacklogAsync(Guid volume)
    {
        if (All.FirstOrDefault(kept => kept.Volume == volume) is not { IsSettled: false } kept)
        {
            return null;
        }

        var backlog = StorageOf(volume) is { } storage ? BacklogOf(kept, await host.Status.AskCopiesAsync(storage.Processes)) : null;
        return backlog ?? new ArchiveBacklog("its storage has not reported its last state", IsStalled: false, Progress: 0);
    }

    /// <summary>Starts the storage of a volume, and keeps it running for a while.</summary>
    public Task<KeptStorage> LeaseAsync(Guid volume) => LockedAsync(async () =>
    {
        var storage = await StartAsync(Find(volume));
        storage.Renew();
        Notify();
        return storage;
    });

    /// <summary>Applies the drill kill, stop, start or wipe to the kept volumes on a copy's disk.</summary>
    public Task DrillAsync(string kind, string copy) => All.Count == 0 ? Task.CompletedTask : LockedAsync(async () =>
    {
        if (kind is "stop" or "start")
        {
            _ = kind == "stop" ? _held.Add(copy) : _held.Remove(copy);
        }

        var processes = Beside(copy);
        await Task.WhenAll(processes.Where(_ => kind != "start").Select(process => process.KillAsync(stay: true, wipe: false)));
        foreach (var kept in kind == "wipe" ? All : [])
        {
            KeptDisks.Wipe(host.Paths, kept.In(host.Spec), KeptDisks.DiskOf(host.Spec, copy));
        }

        await Task.WhenAll(processes.Where(_ => !_held.Contains(copy)).Select(process => process.StartAsync()));
        Resume();
        return true;
    });

    /// <summary>Stops all kept storage. The present volume's storage must have stopped first.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _gate.WaitAsync();
        await Task.WhenAll(_storage.Values.Select(storage => storage.DisposeAsync().AsTask()));
    }

    /// <summary>Runs work while nothing else starts, stops or removes a volume.</summary>
    public async Task<T> LockedAsync<T>(Func<Task<T>> work)
    {
        using var turn = await _gate.EnterAsync(_stop.Token);
        return await work();
    }

    /// <summary>Starts a kept volume's storage, after that of its source. Call it only inside <see cref="LockedAsync"/>.</summary>
    public async Task<KeptStorage> StartAsync(KeptVolume kept)
    {
        var spec = kept.In(host.Spec);
        if (!_storage.TryGetValue(kept.Volume, out var storage))
        {
            VolumeSwitch.Prepare(host.Paths, spec);
            await StartSourceAsync(spec);
            var processes = KeptStorage.Define(spec, host.Paths)
                .Select(process => host.NewProcess(process, KeptStorage.NameOf(process.Name, kept.Volume)));
            _storage[kept.Volume] = storage = new KeptStorage(spec, host.Paths, [.. processes], membership);
            if (kept.Checked is not null)
            {
                // Files that changed while storage was stopped may be damaged anywhere, so the date is set back to force a scrub.
                var scrubbed = AreDisksChecked(kept) ? kept.ScrubbedAt : DateTimeOffset.UnixEpoch;
                Change(kept.Volume, now => now with { Checked = null, ScrubbedAt = scrubbed });
            }
        }

        // The successor is recorded here too, in case a crash came before Adopt recorded it.
        RecordSuccessor(storage.Processes.Where(copy => !kept.IsSettled && SuccessorFile.Read(copy.Is.DataDir) is null), host.Spec.Volume);
        await storage.StartAsync(host.Status, _held);
        return storage;
    }

    /// <summary>Deletes a volume. Only inside <see cref="LockedAsync"/>.</summary>
    public async Task RemoveAsync(KeptVolume kept)
    {
        if (_storage.TryRemove(kept.Volume, out var storage))
        {
            await storage.DisposeAsync();
        }

        ForgetBranches();
        VolumeFolders.Release(host.Paths with { VolumeFolder = kept.VolumeFolder });
        host.ChangeVolumes(spec =>
            spec with { Kept = spec.Kept!.Where(k => k.Volume != kept.Volume).ToList() is [_, ..] rest ? rest : null });
        host.Upgrades.SweepFolders();
    }

    public void Change(Guid volume, Func<KeptVolume, KeptVolume> change) =>
        host.ChangeVolumes(spec => spec with { Kept = [.. spec.Kept!.Select(kept => kept.Volume == volume ? change(kept) : kept)] });

    private static void RecordSuccessor(IEnumerable<ManagedProcess> copies, Guid successor, DateTimeOffset? since = null)
    {
        foreach (var copy in copies.Where(StatusReader.HasFolder))
        {
            try
            {
                new SuccessorFile(successor.ToString("D"), since).Write(copy.Is.DataDir);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // This is not fatal, because the other copies record the successor too.
                copy.Note($"cannot record the volume's successor: {e.Message}");
            }
        }
    }

    private IEnumerable<ClusterSpec> ReadersOf(Guid volume) => All.Select(kept => kept.In(host.Spec)).Append(host.Spec)
        .Where(spec => spec.RestoredFrom is { IsOwn: true } from && from.ClusterVolume == volume);

    private KeptHealth HealthOf(KeptVolume kept, InventoryCopy[] copies) =>
        new(copies, host.Spec.WriteQuorum, [.. kept.Snapshots.Where(s => s.Id is not null).Select(s => (s.Id!, s.Name))]);

    private ArchiveBacklog? BacklogOf(KeptVolume kept, InventoryCopy[] copies) => host.Spec.Archive is null ? null
        : ArchiveBacklog.Of(
            copies, host.Spec.WriteQuorum, new Lsn(Math.Max(kept.Snapshots.Max(s => s.Lsn), kept.DeletedLsn ?? 0)), HadDatabase(kept));

    private bool HadDatabase(KeptVolume kept) => File.Exists(host.Paths.For(kept.In(host.Spec)).VolumeMarker);

    private async Task StartSourceAsync(ClusterSpec spec)
    {
        if (spec.RestoredFrom is { IsOwn: true } from)
        {
            var source = Find(from.ClusterVolume);
            VolumeSwitch.Certify(host.Paths, spec, source.In(host.Spec));
            VolumeSwitch.Point(host.Paths, spec, (await StartAsync(source)).Processes);
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            var next = _changed.Next;
            bool isBusy = await LockedAsync(RoundAsync);
            await (isBusy ? Task.Delay(PollInterval, _stop.Token) : next.WaitAsync(IdlePoll, _stop.Token))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>Whether any storage still runs.</returns>
    private async Task<bool> RoundAsync()
    {
        // The spec is read before IsStarting, because a spec that a switch has just made does not match the processes yet.
        var seen = host.Spec;
        if (host.Upgrades.IsStarting)
        {
            return true;
        }

        await TryAsync(async () =>
        {
            if (await ReleaseAsync(seen.RestoredFrom, host.Storage))
            {
                host.ChangeVolumes(spec => spec with { RestoredFrom = null });
            }
        });
        foreach (var kept in seen.Kept ?? [])
        {
            await TryAsync(() => MaintainAsync(kept.Volume));
        }

        return !_storage.IsEmpty;
    }

    /// <summary>Runs work and logs its failure, so that one volume does not hold up the others.</summary>
    private async Task TryAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (LocalUpgrades.IsFailure(e))
        {
            if (e.Message != _lastError)
            {
                _lastError = e.Message;
                host.Note(e.Message);
            }
        }
    }

    private async Task MaintainAsync(Guid volume)
    {
        var storage = StorageOf(volume) is null ? null : await StartAsync(Find(volume));
        var copies = storage is null ? null : await host.Status.AskCopiesAsync(storage.Processes);
        if (storage is not null && await ReleaseAsync(Find(volume).RestoredFrom, storage.Processes))
        {
            Change(volume, now => now with { RestoredFrom = null });
        }

        bool hasLastState = storage is not null && await TakeLastSnapshotAsync(Find(volume), storage, copies!);

        // isMoving is read before the record, because a move changes the record before it ends.
        bool isMoving = storage is { Move.IsCompleted: false };
        var kept = Find(volume);
        var health = copies is null ? null : HealthOf(kept, copies);
        string? misplaced = KeptDisks.Misplaced(host.Paths, host.Spec, kept).FirstOrDefault(copy => !_held.Contains(copy));
        if (misplaced is not null && !isMoving && health is { HasQuorum: true, Lost: [] })
        {
            storage!.BeginMove(host, misplaced, (disk, processes) => RecordMove(volume, misplaced, disk, processes));
        }

        var scrubbed = kept.ScrubbedAt ?? DateTimeOffset.FromUnixTimeMilliseconds(kept.Snapshots.Max(s => s.CreatedUnixMs));
        var view = new KeptUpkeep.View
        {
            Runs = storage is not null,
            IsInUse = kept.RestoredFrom is not null || IsSource(volume) || storage?.IsLeased == true || isMoving || misplaced is not null,
            IsArchived = kept.IsSettled,
            HasArchivedAll = !kept.IsSettled && hasLastState && BacklogOf(kept, copies!) is null,
            AreDisksChecked = storage is null && AreDisksChecked(kept),
            IsScrubDue = (DateTimeOffset.UtcNow - scrubbed).Duration() > KeptUpkeep.ScrubInterval,
            IsWhole = health?.IsWhole == true,
            IsScrubbed = health?.IsScrubbed == true,
        };
        foreach (var step in KeptUpkeep.Plan(view))
        {
            await DoAsync(step, kept);
        }
    }

    private async Task DoAsync(KeptUpkeep.Step step, KeptVolume kept)
    {
        switch (step)
        {
            case KeptUpkeep.Step.RecordArchived:
                ForgetBranches();
                Change(kept.Volume, now => now with { IsSettled = true, Branches = null });
                break;
            case KeptUpkeep.Step.RecordScrub:
                Change(kept.Volume, now => now with { ScrubbedAt = DateTimeOffset.UtcNow });
                break;
            case KeptUpkeep.Step.Stop:
                await StopAsync(kept, _storage[kept.Volume]);
                break;
            default:
                _ = await StartAsync(kept);
                break;
        }
    }

    private async Task StopAsync(KeptVolume kept, KeptStorage storage)
    {
        try
        {
            await storage.DisposeAsync();
            string? files = KeptDisks.Fingerprint(host.Paths, kept.In(host.Spec));
            Change(kept.Volume, now => now with { Checked = storage.Processes.All(StatusReader.HasFolder) ? files : null });
        }
        finally
        {
            _ = _storage.TryRemove(kept.Volume, out _);
        }
    }

    private void RecordMove(Guid volume, string copy, string disk, IReadOnlyList<ManagedProcess> processes)
    {
        ReadersOf(volume).ToList().ForEach(reader => VolumeSwitch.Point(host.Paths, reader, processes));
        Change(volume, now => now with { Folders = ClusterDefinition.Merge(now.Folders?.AsEnumerable() ?? [], [new(copy, disk)]) });
    }

    /// <summary>Once all copies have all pages, deletes the upgrade's branch that they have read.</summary>
    private async Task<bool> ReleaseAsync(RestoredFrom? from, IReadOnlyList<ManagedProcess> copies)
    {
        if (from is not { IsOwn: true } || !_storage.TryGetValue(from.ClusterVolume, out var source)
            || !Hydration.Plan(new(IsCopied: false, HydrationKeeper.CopiesOf(await DescribeAsync(copies)))).Contains(Hydration.Step.Record))
        {
            return false;
        }

        if (from.Root is { } root)
        {
            await source.StartAsync(host.Status, _held);
            await AskAsync(UpgradeSweep.DeleteBranchAsync(source.Client, root.ToString("D"), from.Volume.ToString("D"), _stop.Token));
        }

        host.Note($"all pages of {from.Snapshot} are copied");
        return true;
    }

    /// <returns>Whether all its snapshots are known.</returns>
    private async Task<bool> TakeLastSnapshotAsync(KeptVolume kept, KeptStorage storage, InventoryCopy[] copies)
    {
        // Storage takes no snapshot of a volume that no primary has ever opened. It has no commit of its own either.
        if (kept.IsSettled || kept.Snapshots.FirstOrDefault(snapshot => snapshot.Id is null) is not { } wanted
            || (!HadDatabase(kept) && copies.All(copy => copy.Answers && copy.Segments.All(segment => segment.Epoch == 0))))
        {
            return true;
        }

        if (copies.Count(copy => copy.Report?.State == ProcessStates.Ready) >= host.Spec.WriteQuorum)
        {
            string id = kept.Volume.ToString("D");
            _ = await AskAsync(storage.Client.CallAsync(id, new StorageCall.TakeSnapshot(id, wanted.Name, ""), _stop.Token));
            var all = VolumeSwitch.UsersOwn(await AskAsync(storage.Client.ListSnapshotsAsync(id, _stop.Token)));
            Change(kept.Volume, now => now with { Snapshots = [.. all] });
        }

        return false;
    }

    private Task<ClusterStatus.Member[]> DescribeAsync(IEnumerable<ManagedProcess> processes) =>
        Task.WhenAll(processes.Select(host.Status.DescribeAsync));

    private Task<T> AskAsync<T>(Task<T> call) => LocalStorage.AskAsync(call, host.Spec.Name, host.Options);
}
