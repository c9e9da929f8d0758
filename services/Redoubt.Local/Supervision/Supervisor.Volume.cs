using Redoubt.Control.Environments;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Local.Upgrades;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <content>The cluster gets another volume while its gateway and its ports stay (docs/decisions/0200).</content>
internal sealed partial class Supervisor : IUpgradeHost
{
    private readonly Dictionary<string, LogFile> _laterLogs = [];

    /// <summary>The cluster's major upgrades.</summary>
    public LocalUpgrades Upgrades { get; }

    /// <summary>Its earlier volumes.</summary>
    public KeptVolumes Kept => _kept;

    ClusterSpec IUpgradeHost.Spec => _spec;

    ClusterPaths IUpgradeHost.Paths => _paths;

    StatusReader IUpgradeHost.Status => _status;

    StorageClient IUpgradeHost.Client => _volume.Client;

    IReadOnlyList<ManagedProcess> IUpgradeHost.Storage => StorageProcesses().Copies;

    ManagedProcess IUpgradeHost.Primary => _processes[^1];

    IReadOnlyList<ManagedProcess> IUpgradeHost.Replicas => _replicas;

    SemaphoreSlim IUpgradeHost.Changing => _changing;

    SemaphoreSlim IUpgradeHost.Replacing => _replacing;

    public ManagedProcess NewProcess(ManagedProcess.Definition definition, string log) =>
        PooledCopy.OrProcess(definition, _spawner, LaterLog(log));

    public void Note(string line) => LaterLog(UpgradeJob.Name).Note(line);

    public void ChangeVolumes(Func<ClusterSpec, ClusterSpec> change)
    {
        lock (ClusterSpec.Updating)
        {
            var stored = ClusterSpec.Load(_paths.Spec) ?? _spec;
            var spec = change(_spec.WithVolumesOf(stored));
            stored.WithRuntimeStateOf(spec).WithVolumesOf(spec).Save(_paths.Spec);
            _spec = spec;
            NativeIo.SyncDirectory(_paths.Folder);
        }
    }

    async Task<NextVolume> IUpgradeHost.StartVolumeAsync(ClusterSpec next, string bin)
    {
        var definitions = ClusterDefinition.Define(next, _paths, bin, _processes[^1].Is.Environment[Variables.Shim], _port);
        VolumeSwitch.Point(_paths, next, StorageProcesses().Copies);
        var started = new NextVolume([.. definitions.SkipLast(1).Select(NewStorage)], definitions[^1]);
        await Task.WhenAll(started.Copies.Select(copy => copy.StartAsync()));
        return started;
    }

    async Task<Func<Task>> IUpgradeHost.SwitchAsync(Func<ClusterSpec, ClusterSpec> change, NextVolume started)
    {
        var (old, volume, storage, primary, replicas) = (_spec, _volume, StorageProcesses().Copies, _processes[^1], _replicas);
        var next = change(old);
        ChangeVolumes(change);
        new FolderOwnership(_paths, next).MarkEarlier([old.Volume]);

        // Only now: its storage writes to the archive that it has replaced the old volume.
        VolumeSwitch.Point(_paths, next, storage);
        await volume.StopIssuingAsync();
        _kept.Adopt(old, storage, next.Volume);
        started.Copies.ForEach(copy => copy.MoveLog(_paths.LogOf(copy.Is.Name)));
        primary.Become(started.Primary);
        lock (_places)
        {
            _processes = [.. started.Copies, primary];
            _replicas = [.. replicas.Where(Follows)];
        }

        foreach (var replica in _replicas)
        {
            var recorded = next.Replicas.Single(r => r.Name == replica.Is.Name);
            replica.Become(ClusterDefinition.Replica(recorded, recorded.Port!.Value, next, _paths, primary.Is));
        }

        _volume = new VolumeStorage(next, _paths, StorageProcesses, _membershipLog, isAwaited: true);
        await _gateway.SwitchAsync(next);
        await Task.WhenAll(_processes.Select(process => process.StartAsync()));
        return async () =>
        {
            _kept.Notify();
            await Branches.DisposeAsync();
            await volume.DisposeAsync();
            _kept.ForgetBranches();
            (Branches = NewBranches()).Start();
            if (_gateway.Process is { } gateway)
            {
                await WaitUntilLinkedAsync(gateway);
            }
        };
    }

    private LocalBranches NewBranches() => new(new BranchHost(
        _spec, _paths, _spawner, _status, _volume.Client, () => _processes, () => _gateway.Process, SetGatewayAsync, _stop.Token));

    /// <summary>Its log gets the name of the process at the switch.</summary>
    private ManagedProcess NewStorage(ManagedProcess.Definition definition)
    {
        var log = new LogFile(_paths.LogOf($"{definition.Name}.next"));
        lock (_laterLogs)
        {
            _logs.Add(log);
        }

        return PooledCopy.OrProcess(definition, _spawner, log);
    }

    private LogFile LaterLog(string name)
    {
        lock (_laterLogs)
        {
            if (!_laterLogs.TryGetValue(name, out var log))
            {
                _logs.Add(_laterLogs[name] = log = new LogFile(_paths.LogOf(name)));
            }

            return log;
        }
    }
}
