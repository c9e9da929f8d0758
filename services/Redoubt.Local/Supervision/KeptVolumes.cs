using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Upgrades;
using Redoubt.Orchestration.Restores;
using Redoubt.Orchestration.Storage;
using Redoubt.Wal;

namespace Redoubt.Local.Supervision;

/// <summary>
/// The volumes that a cluster had before its major upgrades and rollbacks. The storage of one runs while pages are copied from it or into
/// it, until the archive has its last record, and while somebody asks for it (docs/decisions/0200).
/// </summary>
internal sealed class KeptVolumes(IUpgradeHost host, LogFile membership) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500), StartingPoll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<Guid, KeptStorage> _storage = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _gate = new(1);
    private readonly ChangeSignal _changed = new();
    private Task _running = Task.CompletedTask;
    private string? _said;

    /// <summary>The processes that run now.</summary>
    public IEnumerable<ClusterStatus.Member> Members => _storage.SelectMany(volume => volume.Value.Processes
        .Where(process => process.State != ProcessStates.Stopped)
        .Select(process => LocalUpgrades.Describe(process) with { Name = KeptStorage.NameOf(process.Is.Name, volume.Key) }));

    private IReadOnlyList<KeptVolume> All => host.Spec.Kept ?? [];

    private string Options => host.Paths.Options(host.Spec.Name);

    /// <summary>Starts the source of the present volume, before that volume's own storage, and the background work.</summary>
    public async Task StartAsync()
    {
        ForgetBranches();
        await StartSourceAsync(host.Spec);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Takes over the running processes of a volume that is about to be replaced. Its issuer must have ended.</summary>
    public void Adopt(ClusterSpec old, IReadOnlyList<ManagedProcess> processes)
    {
        _storage[old.Volume] = new KeptStorage(old, host.Paths, processes, membership);
        foreach (var process in processes)
        {
            process.MoveLog(host.Paths.LogOf(KeptStorage.NameOf(process.Is.Name, old.Volume)));
        }
    }

    /// <summary>Has the background work look again.</summary>
    public void Notify() => _changed.Raise();

    /// <summary>Deletes the records of the branches that have ended with their volumes.</summary>
    public void ForgetBranches()
    {
        var folder = new BranchFolder(host.Paths);
        foreach (string volume in All.SelectMany(kept => kept.Branches ?? []).Intersect(folder.Volumes).ToList())
        {
            folder.Delete(volume);
        }
    }

    /// <summary>Starts the storage of a kept volume, and describes it once a write quorum is ready.</summary>
    /// <exception cref="CliException">There is no such volume, or it does not start.</exception>
    public async Task<ClusterStatus> StatusAsync(Guid volume)
    {
        var storage = await LockedAsync(() => LeaseAsync(volume));
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(StartingPoll, _stop.Token))
        {
            storage.Renew();
            var members = await DescribeAsync(storage.Processes);
            int ready = members.Count(m => m.State == ProcessStates.Ready && m.Segments!.All(s => s.State == SegmentStates.Complete));
            var kept = Find(volume);
            var untaken = kept.Snapshots.FirstOrDefault(snapshot => snapshot.Id is null);
            if (untaken is not null && kept.IsSettled)
            {
                throw new CliException($"PostgreSQL {kept.Postgres} has never started, so {untaken.Name} holds no commit of its own; "
                    + "restore the snapshot from before the upgrade.");
            }

            if (ready >= host.Spec.WriteQuorum && untaken is null)
            {
                return new ClusterStatus { Name = host.Spec.Name, Phase = ClusterPhases.Ready, Processes = members };
            }

            if (clock.Elapsed > Deadline)
            {
                string log = KeptStorage.NameOf(members[0].Name, volume);
                throw new CliException($"The storage of an earlier volume does not start; see ./redoubt logs {log} {Options}");
            }
        }
    }

    /// <summary>Deletes a snapshot of a kept volume, and the volume with its last one.</summary>
    /// <returns>What has become of the volume, as a sentence.</returns>
    /// <exception cref="CliException">There is no such snapshot, or pages are still copied from its volume.</exception>
    public async Task<string> DeleteAsync(string name)
    {
        var kept = Find(host.Spec.HolderOf(name).Volume);
        for (var clock = Stopwatch.StartNew(); IsSource(kept.Volume); await Task.Delay(StartingPoll, _stop.Token))
        {
            if (clock.Elapsed > Deadline)
            {
                throw new CliException($"{host.Spec.Name} still copies pages from the volume of {name}; "
                    + $"wait until ./redoubt status {Options} no longer reports that.");
            }
        }

        if (Find(kept.Volume).Snapshots.Count > 1)
        {
            _ = await StatusAsync(kept.Volume);
        }

        return await LockedAsync(() => RemoveAsync(Find(kept.Volume), name));
    }

    /// <summary>The storage of the present volume must have stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _gate.WaitAsync();
        await Task.WhenAll(_storage.Values.Select(storage => storage.StopAsync()));
    }

    /// <summary>Whether the archive has all that a write quorum has.</summary>
    private static bool IsArchived(ClusterSpec spec, ClusterStatus.Member[] members) => Enumerable.Range(0, spec.Groups).All(group =>
    {
        var copies = members.SelectMany(member => member.Segments!).Where(segment => segment.Group == group).ToList();
        var ends = copies.Select(copy => Lsn.Parse(copy.Scl)).OrderDescending().ToList();
        return ends.Count >= spec.WriteQuorum && copies.Exists(copy => copy.Archive is { IsWriter: true, LagMs: 0, Window.To: not null }
            && Lsn.Parse(copy.Archive.End) >= ends[spec.WriteQuorum - 1]);
    });

    /// <summary>
    /// Whether the archive has the volume's last state. A primary that was killed can leave WAL on a write quorum that never becomes
    /// durable, so that <see cref="IsArchived"/> stays false.
    /// </summary>
    private async Task<bool> IsLastStateArchivedAsync(KeptVolume kept)
    {
        ulong end = Math.Max(kept.Snapshots.Max(snapshot => snapshot.Lsn), kept.DeletedLsn ?? 0);
        var reports = await Task.WhenAll(_storage[kept.Volume].Processes.Select(host.Status.AskStorageAsync));
        var segments = reports.OfType<StorageReport>().SelectMany(report => report.Segments).ToList();
        return Enumerable.Range(0, host.Spec.Groups).All(group => segments.Exists(segment => segment.Group == group
            && segment.Archive is { IsWriter: true, LagMs: 0, Window.To: not null } archive
            && Lsn.TryParse(archive.At, out var at) && at.Value >= end));
    }

    private KeptVolume Find(Guid volume) => All.FirstOrDefault(kept => kept.Volume == volume)
        ?? throw new CliException($"That snapshot is gone; ./redoubt snapshot list {Options} lists the others.");

    private bool IsSource(Guid volume) =>
        All.Select(kept => kept.RestoredFrom).Append(host.Spec.RestoredFrom)
            .Any(from => from is { IsOwn: true } && from.ClusterVolume == volume);

    private Task<ClusterStatus.Member[]> DescribeAsync(IEnumerable<ManagedProcess> processes) =>
        Task.WhenAll(processes.Select(host.Status.DescribeAsync));

    private async Task<T> LockedAsync<T>(Func<Task<T>> work)
    {
        await _gate.WaitAsync(_stop.Token);
        try
        {
            return await work();
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<KeptStorage> LeaseAsync(Guid volume)
    {
        var storage = await StartAsync(Find(volume));
        storage.Renew();
        Notify();
        return storage;
    }

    private async Task<KeptStorage> StartAsync(KeptVolume kept)
    {
        var spec = kept.In(host.Spec);
        if (!_storage.TryGetValue(kept.Volume, out var storage))
        {
            VolumeSwitch.Prepare(host.Paths, spec);
            await StartSourceAsync(spec);
            var processes = ClusterDefinition.Define(spec, host.Paths, pgBin: "", shim: "", port: 0).SkipLast(1)
                .Select(process => host.NewProcess(process, KeptStorage.NameOf(process.Name, kept.Volume)));
            _storage[kept.Volume] = storage = new KeptStorage(spec, host.Paths, [.. processes], membership);
        }

        await storage.StartAsync();
        return storage;
    }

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
            bool isBusy = true;
            try
            {
                isBusy = await LockedAsync(RoundAsync);
            }
            catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException or Win32Exception)
            {
                if (e.Message != _said)
                {
                    host.Note(_said = e.Message);
                }
            }

            await (isBusy ? Task.Delay(PollInterval, _stop.Token) : next.WaitAsync(_stop.Token));
        }
    }

    /// <returns>Whether any storage still runs.</returns>
    private async Task<bool> RoundAsync()
    {
        // In this order: a spec that a switch has just made does not fit the processes yet.
        var seen = host.Spec;
        if (host.Upgrades.IsStarting)
        {
            return true;
        }

        bool isBusy = false;
        foreach (var kept in seen.Kept ?? [])
        {
            if (!kept.IsSettled || kept.RestoredFrom is not null || IsSource(kept.Volume)
                || _storage.GetValueOrDefault(kept.Volume)?.IsLeased == true)
            {
                isBusy = true;
                _ = await StartAsync(kept);
            }
            else if (_storage.TryGetValue(kept.Volume, out var idle))
            {
                await idle.StopAsync();
            }
        }

        if (await ReleaseAsync(seen.RestoredFrom, host.Storage))
        {
            host.ChangeVolumes(spec => spec with { RestoredFrom = null });
        }

        foreach (var kept in seen.Kept?.Where(kept => kept is not { IsSettled: true, RestoredFrom: null }) ?? [])
        {
            if (await ReleaseAsync(kept.RestoredFrom, _storage[kept.Volume].Processes))
            {
                Change(kept.Volume, now => now with { RestoredFrom = null });
            }

            await (kept.IsSettled ? Task.CompletedTask : SettleAsync(kept));
        }

        return isBusy;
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
            await source.StartAsync();
            await AskAsync(UpgradeSweep.DeleteBranchAsync(source.Client, root.ToString("D"), from.Volume.ToString("D"), _stop.Token));
        }

        host.Note($"all pages of {from.Snapshot} are copied");
        return true;
    }

    private async Task SettleAsync(KeptVolume kept)
    {
        var (storage, id) = (_storage[kept.Volume], kept.Volume.ToString("D"));
        var members = await DescribeAsync(storage.Processes);
        if (members.Count(member => member.State == ProcessStates.Ready) < host.Spec.WriteQuorum)
        {
            return;
        }

        if (kept.Snapshots.FirstOrDefault(snapshot => snapshot.Id is null) is { } wanted)
        {
            // Storage takes no snapshot of a volume that no primary has ever opened. It has no commit of its own either.
            var reports = await Task.WhenAll(storage.Processes.Select(host.Status.AskStorageAsync));
            if (reports.All(report => report is { Segments.Count: > 0 } && report.Segments.All(segment => segment.Epoch == 0)))
            {
                Change(kept.Volume, now => now with { IsSettled = true });
                return;
            }

            _ = await AskAsync(storage.Client.CallAsync(id, new StorageCall.TakeSnapshot(id, wanted.Name, ""), _stop.Token));
            var all = VolumeSwitch.UsersOwn(await AskAsync(storage.Client.ListSnapshotsAsync(id, _stop.Token)));
            Change(kept.Volume, now => now with { Snapshots = [.. all] });
        }

        if (host.Spec.Archive is null || IsArchived(host.Spec, members) || await IsLastStateArchivedAsync(Find(kept.Volume)))
        {
            Change(kept.Volume, now => now with { IsSettled = true, Branches = null });
        }
    }

    private async Task<string> RemoveAsync(KeptVolume kept, string name)
    {
        List<KeptSnapshot> others = [.. kept.Snapshots.Where(snapshot => snapshot.Name != name)];
        string id = kept.Volume.ToString("D"), volume = $"The volume of PostgreSQL {kept.Postgres}";
        if (others.Count == 0 && RestoreFiles.Needing(host.Paths, kept.In(host.Spec) with { Kept = null }) is [var reader, ..])
        {
            throw new CliException($"{reader} still copies pages from {name}; wait until that is done, or destroy {reader} first.");
        }

        // First, so that no rollback begins with a snapshot that is gone.
        host.ChangeVolumes(spec => spec.Rollback?.Snapshot == name ? spec with { Rollback = null } : spec);
        if (others.Count > 0)
        {
            _ = await AskAsync((await StartAsync(kept)).Client.CallAsync(id, new StorageCall.DropSnapshot(id, name), _stop.Token));
            ulong deleted = kept.Snapshots.Except(others).Select(snapshot => snapshot.Lsn).Append(kept.DeletedLsn ?? 0).Max();
            Change(kept.Volume, now => now with { Snapshots = others, DeletedLsn = deleted });
            Notify();
            return $"{volume} stays on disk for these snapshots: {string.Join(", ", others.Select(snapshot => snapshot.Name))}.";
        }

        if (_storage.TryRemove(kept.Volume, out var storage))
        {
            await storage.StopAsync();
        }

        ForgetBranches();
        VolumeFolders.Release(host.Paths with { VolumeFolder = kept.VolumeFolder });
        host.ChangeVolumes(spec =>
            spec with { Kept = spec.Kept!.Where(k => k.Volume != kept.Volume).ToList() is [_, ..] rest ? rest : null });
        host.Upgrades.SweepFolders();
        return $"{volume} is deleted with it.";
    }

    private Task<T> AskAsync<T>(Task<T> call) => LocalStorage.AskAsync(call, host.Spec.Name, Options);

    private void Change(Guid volume, Func<KeptVolume, KeptVolume> change) =>
        host.ChangeVolumes(spec => spec with { Kept = [.. spec.Kept!.Select(kept => kept.Volume == volume ? change(kept) : kept)] });
}
