using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Local.Upgrades;

namespace Redoubt.Local.Supervision;

/// <summary>Runs storage of a stopped cluster inside a command, without PostgreSQL. It holds the supervisor's lock meanwhile.</summary>
internal sealed class OfflineStorage(ClusterSpec spec, ClusterPaths paths, FileStream held) : IAsyncDisposable
{
    private readonly Dictionary<Guid, KeptStorage> _volumes = [];
    private readonly Dictionary<string, LogFile> _logs = [];
    private readonly Spawner _spawner = new();

    public StatusReader Status { get; } = new();

    /// <summary>Starts the present volume or a kept one, after the kept volume from which it copies pages.</summary>
    public async Task<KeptStorage> StartAsync(Guid id)
    {
        if (_volumes.TryGetValue(id, out var running))
        {
            return running;
        }

        new FolderOwnership(paths, spec).Require();
        var volume = With(id);
        VolumeSwitch.Prepare(paths, volume);
        if (volume.RestoredFrom is { IsOwn: true } from)
        {
            VolumeSwitch.Certify(paths, volume, With(from.ClusterVolume));
            VolumeSwitch.Point(paths, volume, (await StartAsync(from.ClusterVolume)).Processes);
        }

        var processes = KeptStorage.Define(volume, paths)
            .Select(process => PooledCopy.OrProcess(
                process, _spawner, Log(id == spec.Volume ? process.Name : KeptStorage.NameOf(process.Name, id))));
        var storage = _volumes[id] = new KeptStorage(volume, paths, [.. processes], Log("membership"));
        await storage.StartAsync(Status, new HashSet<string>());
        return storage;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_volumes.Values.Select(storage => storage.DisposeAsync().AsTask()));
        _logs.Values.ToList().ForEach(log => log.Dispose());
        Status.Dispose();
        await held.DisposeAsync();
    }

    private ClusterSpec With(Guid volume) => spec.Kept?.FirstOrDefault(kept => kept.Volume == volume)?.In(spec) ?? spec;

    private LogFile Log(string name)
    {
        Directory.CreateDirectory(paths.Logs);
        return _logs.GetValueOrDefault(name) ?? (_logs[name] = new LogFile(paths.LogOf(name)));
    }
}
