using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Gateway;
using Redoubt.Local.Pools;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;

namespace Redoubt.Local.Hosting;

/// <summary>What all parts of a supervisor share: the cluster's spec, its processes and the locks for changing them. Thread-safe.</summary>
internal abstract class ClusterHost : IDisposable
{
    public static readonly TimeSpan ComputeStopTimeout = TimeSpan.FromSeconds(60), StorageStopTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LinkTimeout = TimeSpan.FromSeconds(60), PollInterval = TimeSpan.FromMilliseconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly List<LogFile> _logs = [];
    private readonly Dictionary<string, LogFile> _sharedLogs = [];
    private volatile ClusterSpec _spec;
    private volatile ClusterProcesses _processes;

    /// <param name="definitions">Storage in index order, then the primary.</param>
    protected ClusterHost(ClusterSpec spec, ClusterPaths paths, IReadOnlyList<ManagedProcess.Definition> definitions, int port)
    {
        _spec = spec;
        Paths = paths;
        Port = port;
        List<ManagedProcess> all = [.. definitions.Select(definition => NewProcess(definition, OpenLog(definition.Name)))];
        _processes = new ClusterProcesses(all[..^1], all[^1], []);
        Gateway = new LocalGateway(spec, paths, port, Spawner);
        Volume = new VolumeStorage(spec, paths, StorageAndSuccessor, SharedLog("membership"));
        Spawner.Started += () => Volume.Issuer.Resume();
        Peer = new LocalPeer(this);
    }

    /// <summary>The cluster as it was started, with the supervisor's own changes since.</summary>
    public ClusterSpec Spec => _spec;

    /// <summary>The cluster as its file has it now. <c>up</c> changes that while the cluster runs.</summary>
    public ClusterSpec Stored => ClusterSpec.Load(Paths.Spec) ?? Spec;

    public ClusterPaths Paths { get; }

    /// <summary>The command-line options that name the cluster, for hints.</summary>
    public string Options => Paths.Options(Spec.Name);

    /// <summary>Where the primary listens, whichever process that is.</summary>
    public int Port { get; }

    public Spawner Spawner { get; } = new();

    public StatusReader Status { get; } = new();

    /// <summary>Cancelled when somebody has asked the cluster to stop.</summary>
    public CancellationToken Stopping => _stop.Token;

    /// <summary>Held while computes come, go or change their roles.</summary>
    public SemaphoreSlim Changing { get; } = new(1);

    /// <summary>Held while a storage process is replaced.</summary>
    public SemaphoreSlim Replacing { get; } = new(1);

    public ClusterProcesses Processes => _processes;

    public IReadOnlyList<ManagedProcess> Storage => _processes.Storage;

    public ManagedProcess Primary => _processes.Primary;

    public IReadOnlyList<ManagedProcess> Replicas => _processes.Replicas;

    public LocalGateway Gateway { get; }

    /// <summary>The storage of the present volume. A major upgrade replaces it.</summary>
    public VolumeStorage Volume { get; set; }

    public StorageClient Client => Volume.Client;

    public StreamFolder StreamFolder => field ??= new StreamFolder(Paths);

    public LocalPeer Peer { get; }

    public void RequestStop() => _stop.Cancel();

    public (IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor) StorageAndSuccessor()
    {
        var now = _processes;
        return (now.Storage, now.Successor);
    }

    /// <summary>A process that is not started yet.</summary>
    public ManagedProcess NewProcess(ManagedProcess.Definition definition, LogFile log) => PooledCopy.OrProcess(definition, Spawner, log);

    /// <summary>A process that is not started yet, with a <see cref="SharedLog"/>.</summary>
    public ManagedProcess NewProcess(ManagedProcess.Definition definition, string log) => NewProcess(definition, SharedLog(log));

    /// <summary>A log for one process, which may rename it.</summary>
    public LogFile OpenLog(string name)
    {
        lock (_gate)
        {
            _logs.Add(new LogFile(Paths.LogOf(name)));
            return _logs[^1];
        }
    }

    /// <summary>A log that all callers with that name share.</summary>
    public LogFile SharedLog(string name)
    {
        lock (_gate)
        {
            return _sharedLogs.TryGetValue(name, out var log) ? log : _sharedLogs[name] = OpenLog(name);
        }
    }

    public void ChangeProcesses(Func<ClusterProcesses, ClusterProcesses> change)
    {
        lock (_gate)
        {
            _processes = change(_processes);
        }
    }

    /// <summary>Changes the cluster's state in <c>cluster.json</c>, and keeps what other commands have changed there.</summary>
    public void Change(Func<ClusterSpec, ClusterSpec> change)
    {
        lock (ClusterSpec.Updating)
        {
            var spec = change(_spec);
            Stored.WithRuntimeStateOf(spec).Save(Paths.Spec);
            _spec = spec;
        }
    }

    /// <summary>Changes the cluster's volumes in <c>cluster.json</c>, by one durable write.</summary>
    public void ChangeVolumes(Func<ClusterSpec, ClusterSpec> change)
    {
        lock (ClusterSpec.Updating)
        {
            var stored = Stored;
            var spec = change(_spec.WithVolumesOf(stored));
            stored.WithRuntimeStateOf(spec).WithVolumesOf(spec).Save(Paths.Spec);
            _spec = spec;
            NativeIo.SyncDirectory(Paths.Folder);
        }
    }

    /// <summary>Runs a change of the computes while no other one runs.</summary>
    public async Task<T> WhileChangingAsync<T>(Func<Task<T>> change)
    {
        using var turn = await Changing.EnterAsync(Stopping);
        return await change();
    }

    /// <summary>Returns when the primary sleeps.</summary>
    public Task<string> SleepAsync() => Spec.Follows is not { } followed
        ? NewSleepRequest().SleepAsync(Stopping)
        : throw new CliException(
            $"{Spec.Name} follows {followed.Place}, and only a primary sleeps", $"./redoubt promote {Options} gives it one.");

    /// <summary>Wakes a primary that sleeps, and waits until it is ready.</summary>
    public Task WakeAsync() => Gateway.Process is null ? Task.CompletedTask : NewSleepRequest().WakeAsync(Stopping);

    /// <summary>Starts, changes or stops the gateway as a spec asks, and waits until it is linked to a primary that is ready.</summary>
    /// <exception cref="CliException">It cannot start, or the database does not wake.</exception>
    public abstract Task SetGatewayAsync(ClusterSpec wanted);

    /// <summary>Waits until the gateway has learned its settings from the primary. It does not wait for a primary that is down.</summary>
    public async Task AwaitGatewayAsync()
    {
        var clock = Stopwatch.StartNew();
        while (Gateway.Process is { Failure: null } gateway && clock.Elapsed < LinkTimeout && await gateway.IsKeptAliveAsync())
        {
            if (await Status.AskGatewayAsync(gateway) is { State: ProcessStates.Ready } report
                && (GatewayStatus.IsInformed(report, Gateway.Wanted)
                    || await Status.SaysAsync(Primary) is not (ProcessRoles.Primary, ProcessStates.Ready)))
            {
                return;
            }

            await Task.Delay(PollInterval, Stopping);
        }

        if (Gateway.Process is { Failure: { } failure } failed)
        {
            throw new CliException($"The gateway cannot start: {failure}", $"see {Paths.LogOf(failed.Is.Name)}.");
        }
    }

    /// <summary>The supervisor must have stopped all processes first.</summary>
    public void Dispose()
    {
        Status.Dispose();
        _logs.ForEach(log => log.Dispose());
        _stop.Dispose();
    }

    protected PrimarySleep NewSleepRequest() => new(Spec.Name, () => Primary, Status);
}
