using System.Diagnostics;
using System.Text.RegularExpressions;
using Redoubt.Control.Status;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Gateway;
using Redoubt.Local.Imports;
using Redoubt.Local.Pools;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Streams;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Local.Zones;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>
/// Keeps the processes of one local cluster alive and does to them what the drills ask. One supervisor a cluster (a lock file says so);
/// when it ends, in whatever way, its processes end too.
/// </summary>
internal sealed partial class Supervisor : IAsyncDisposable
{
    private static readonly TimeSpan ComputePatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StoragePatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StartingPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StartingPause = TimeSpan.FromMilliseconds(30);
    private readonly Spawner _spawner = new();
    private readonly ClusterPaths _paths;
    private volatile ClusterSpec _spec;
    private ZoneLinks? _zones;
    private readonly int _port;
    private readonly FileStream _lock;

    /// <summary>Held while a process takes another one's place. The lists are replaced, never changed: others are reading them.</summary>
    private readonly Lock _places = new();
    private volatile List<ManagedProcess> _processes;
    private readonly List<LogFile> _logs = [];
    private readonly StatusReader _status = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly CancellationTokenSource _stop = new();
    private readonly LogFile _log;
    private readonly Task _certificates;
    private readonly Task _hydration;
    private readonly ReadPort _reads;
    private volatile VolumeStorage _volume;
    private readonly LogFile _membershipLog;
    private readonly KeptVolumes _kept;
    private readonly LocalGateway _gateway;

    private Supervisor(ClusterSpec spec, ClusterPaths paths, IReadOnlyList<ManagedProcess.Definition> definitions, int port, FileStream held)
    {
        _spec = spec;
        _paths = paths;
        _port = port;
        _lock = held;
        _processes = [.. definitions.Select(definition =>
        {
            var log = new LogFile(paths.LogOf(definition.Name));
            _logs.Add(log);
            return PooledCopy.OrProcess(definition, _spawner, log);
        })];
        _gateway = new LocalGateway(spec, paths, port, _spawner);
        _logs.Add(_membershipLog = new LogFile(paths.LogOf("membership")));
        _volume = new VolumeStorage(spec, paths, StorageProcesses, _membershipLog);
        _spawner.Started += () => _volume.Issuer.Resume();
        Branches = NewBranches();
        var host = new StreamHost(
            paths, _spawner, _status, () => _spec, () => _processes[^1], () => Replicas, () => _gateway.Process, WakeAsync, _changing);
        (Streams, Import) = (new LocalStreams(host), new LocalImport(host, _stop.Token));
        Peer = new LocalPeer(host, Change, _stop.Token);
        _log = new LogFile(paths.LogOf("certificates"));
        _logs.Add(_log);
        _certificates = spec.WithoutTls ? Task.CompletedTask : KeepCertificatesAsync(paths);
        _reads = new ReadPort(spec.ReadPort, FreshReplicasAsync);
        _kept = new KeptVolumes(this, _membershipLog);
        _spawner.Started += _kept.Resume;
        Upgrades = new LocalUpgrades(this);
        _hydration = Task.CompletedTask;
        if (spec.RestoredFrom is { IsOwn: false })
        {
            var log = new LogFile(paths.LogOf("restore"));
            _logs.Add(log);
            _hydration = new HydrationKeeper(paths, spec, StatusAsync, log).RunAsync(_stop.Token);
        }
    }

    /// <summary>Ends when somebody asked the cluster to stop.</summary>
    public CancellationToken Stopping => _stop.Token;

    /// <summary>The cluster's branches.</summary>
    public LocalBranches Branches { get; private set; }

    /// <summary>The cluster's change streams.</summary>
    public LocalStreams Streams { get; }

    /// <summary>The cluster's import or export.</summary>
    public LocalImport Import { get; }

    /// <summary>Its role beside a peer cluster.</summary>
    public LocalPeer Peer { get; }

    /// <summary>Starts the processes of a cluster; a taken port is said and replaced by the next free one.</summary>
    public static async Task<Supervisor> StartAsync(ClusterSpec spec, ClusterPaths paths, Action<string> say, CancellationToken cancellation)
    {
        string bin = await ClusterBuild.ResolveAsync(spec, paths, say, cancellation);
        string shim = await PgShim.EnsureAsync(cancellation);
        int port = FreePorts.From(spec.Port, reserved: new BranchFolder(paths).Ports);
        if (port != spec.Port)
        {
            say($"Port {spec.Port} is in use; PostgreSQL listens on {port}.");
        }

        return await StartAsync(spec, paths, bin, shim, port);
    }

    /// <summary>Starts everything.</summary>
    /// <exception cref="CliException">Another supervisor has this cluster.</exception>
    public static async Task<Supervisor> StartAsync(ClusterSpec spec, ClusterPaths paths, string pgBin, string shim, int port)
    {
        FileStream held;
        try
        {
            held = new FileStream(paths.Lock, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            throw new CliException($"Another supervisor is running the cluster in {paths.Folder}", $"stop it with ./redoubt down {paths.Options(spec.Name)}");
        }

        TenantClaims.StopAll(paths);
        new FolderOwnership(paths, spec).MarkEarlier(spec.Kept?.Select(kept => kept.Volume) ?? []);

        // The ports that the cluster keeps are claimed first, or one of them could be drawn for another of its processes.
        Array.ForEach([port, spec.ReadPort, spec.Gateway?.Port ?? 0], kept => FreePorts.TryKeep(kept));
        new BranchFolder(paths).KeepPorts();
        var replicas = spec.Replicas.Select(replica => replica.WithFreePort()).ToList();
        var zones = spec.Router is null ? ZoneLinks.FromEnvironment() : null;
        spec = zones is null ? spec : spec with { Router = zones.NewRouter() };
        var supervisor = new Supervisor(spec, paths, ClusterDefinition.Build(spec, paths, pgBin, shim, port), port, held) { _zones = zones };
        supervisor._replicas = [.. replicas.Select(supervisor.MakeReplica)];
        if (supervisor._reads.Port != spec.ReadPort || !replicas.SequenceEqual(spec.Replicas) || spec.BuildOf(spec.Postgres) != pgBin)
        {
            supervisor.Change(now => now.WithBuild(spec.Postgres, pgBin) with { ReadPort = supervisor._reads.Port, Replicas = replicas });
        }

        RollbackMarks.Reopen(paths, spec);
        await supervisor._kept.StartAsync();
        supervisor.Import.Start();
        _ = supervisor.Peer.Apply();
        await supervisor._gateway.ApplyAsync(spec.Gateway);
        await Task.WhenAll(supervisor._processes.Concat(supervisor._replicas).Select(process => process.StartAsync()));
        supervisor.Branches.Start();
        await supervisor.Streams.StartAsync();
        supervisor.Upgrades.Sweep();
        if (spec.Replacing is not null)
        {
            await supervisor._replacing.WaitAsync();
            _ = supervisor.SettleAsync();
        }

        return supervisor;
    }

    /// <summary>How each process is started: storage in index order, then compute.</summary>
    public IReadOnlyList<ManagedProcess.Definition> Definitions => [.. _processes.Select(process => process.Is)];

    /// <summary>How a command line starts a history command.</summary>
    public Requests.HistoryLaunch HistoryLaunch => History.HistoryProcess.LaunchOf(Definitions[^1], _gateway.Process?.Is);

    /// <summary>How a command line starts the storage program beside each copy that runs.</summary>
    public IReadOnlyList<Requests.StorageLaunch> StorageLaunches =>
        [.. StorageProcesses().Copies.Where(p => p.Pid is not null).Select(p => new Requests.StorageLaunch(p.Is.Program, p.Is.Environment))];

    /// <summary>The cluster as it is now.</summary>
    public async Task<ClusterStatus> StatusAsync()
    {
        _ = await Peer.ObserveAsync();
        var branches = Branches.StatusAsync();
        var (processes, replicas) = Places();
        var status = await WithPortsAsync(await _status.ReadAsync(_spec, processes, replicas, _port));
        ArchiveRefusal.Note(_paths, _spec, status);
        Peer.Note(status.Peer);
        status = Upgrades.AddTo(await _kept.Reports.AddToAsync(status), _kept.Members);
        return await Streams.AddToAsync(status with { Branches = await branches, Import = (await Import.ObserveAsync()).Status });
    }

    /// <summary>The cluster as far as one who waits for its start needs it: answers when it is ready or failed, or after a while.</summary>
    public async Task<ClusterStatus> StartingAsync(CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            bool isLast = clock.Elapsed > StartingPatience;
            var (processes, replicas) = Places();
            var status = await WithPortsAsync(await _status.ReadStartingAsync(_spec, processes, replicas, _port, asksProgress: isLast));
            Peer.Note(status.Peer);
            status = await _kept.Reports.AddToAsync(status);
            if (status.Phase is ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Failed || isLast)
            {
                return status;
            }

            await Task.Delay(StartingPause, cancellation);
        }
    }

    /// <summary>Asks the supervisor to stop everything and end.</summary>
    public void RequestStop() => _stop.Cancel();

    /// <summary>Makes the primary and the replicas read the parameters file again.</summary>
    public string Reload()
    {
        foreach (var process in ProcessesAndReplicas().Where(p => p.Is.Role != ProcessRoles.Storage && p.Pid is not null))
        {
            _ = ProcessTree.Signal(process.Pid!.Value, ProcessTree.Hangup);
        }

        foreach (var branch in Branches.Computes.All)
        {
            branch.Reconfigure();
        }

        return "reloaded";
    }

    /// <summary>Stores another page layout. The issuer takes the copies there in the background.</summary>
    public string SetLayout(int? pageCopies, int pageShards)
    {
        Change(now => now with { PageCopies = pageCopies, PageShards = pageShards });
        _volume.Issuer.Layout = _spec.Layout;
        _volume.Issuer.Resume();
        return "stored";
    }

    /// <summary>Starts, changes or stops the gateway, and waits until one that is new has its link to a primary that is ready.</summary>
    /// <param name="wanted">Null: none.</param>
    /// <exception cref="CliException">It cannot start, or the database does not wake.</exception>
    public async Task SetGatewayAsync(LocalGatewaySpec? wanted)
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            bool concernsReplicas = (wanted?.Reads).GetValueOrDefault() != (_gateway.Wanted?.Reads).GetValueOrDefault();
            await _gateway.ApplyAsync(wanted);
            Branches.Notify();
            foreach (var branch in wanted is null ? [] : Branches.Computes.All)
            {
                branch.Reconfigure();
            }

            foreach (var compute in concernsReplicas ? ProcessesAndReplicas().Where(p => p.Is.Role != ProcessRoles.Storage) : [_processes[^1]])
            {
                if (await _status.SaysAsync(compute) is (_, ProcessStates.Ready) && compute.Pid is { } pid)
                {
                    _ = ProcessTree.Signal(pid, ProcessTree.Hangup); // it reads the file now, not within 2 s
                }
            }

            await (_gateway.Process is { } gateway ? WaitUntilLinkedAsync(gateway) : Sleep().WakeAsync(_stop.Token));
        }
        finally
        {
            _changing.Release();
        }

        await Streams.FollowClusterAsync();
    }

    /// <summary>Returns when the primary sleeps.</summary>
    /// <exception cref="CliException">It cannot; the message says why.</exception>
    public Task<string> SleepAsync() => _spec.Follows is { } followed
        ? throw new CliException($"{_spec.Name} follows {followed.Place}, and only a primary sleeps", $"./redoubt promote {_paths.Options(_spec.Name)} gives it one.")
        : Sleep().SleepAsync(_stop.Token);

    /// <summary>Wakes a primary that sleeps, and waits until it is ready.</summary>
    /// <exception cref="CliException">It does not wake.</exception>
    public Task WakeAsync() => _gateway.Process is null ? Task.CompletedTask : Sleep().WakeAsync(_stop.Token);

    /// <summary>Sets a variable of the primary from its next start on. Replicas that are added later have it too.</summary>
    public void SetComputeVariable(string name, string value)
    {
        var compute = _processes[^1];
        compute.Become(compute.Is with { Environment = new Dictionary<string, string>(compute.Is.Environment) { [name] = value } });
    }

    /// <summary>Does a drill.</summary>
    /// <param name="kind">kill, stop, start, wipe, corrupt, partition, heal, slow, flap, fill or archive.</param>
    /// <param name="target">primary, compute, storage-N, gateway, branch-NAME, stream-NAME, stream-NAME-reader, zone-a; of archive the fault.</param>
    /// <param name="amount">Bytes to corrupt, milliseconds to be slow by, or from one flap to the next.</param>
    /// <exception cref="CliException">No such target, or the process refused.</exception>
    public async Task<string> DrillAsync(string kind, string target, long amount)
    {
        if (kind == "archive")
        {
            if (_spec is { Archive: null, Origin.Store: null })
            {
                throw CliException.Usage($"{_spec.Name} has no archive", $"start it with ./redoubt up {_paths.Options(_spec.Name)} --archive URL.");
            }

            await Task.WhenAll(_processes.Where(p => p.Is.Role == ProcessRoles.Storage && p.Pid is not null).Select(p => PostAsync(p, $"archive?fault={target}")));
            return target == "none" ? "the archive's store works again" : $"the archive's store is {target}; ./redoubt drill archive none ends it";
        }

        // Only the primary can be cut off, whichever process that is by now.
        var targets = Find(kind is "partition" or "heal" && target == "compute" ? ProcessRoles.Primary : target);
        foreach (var copy in targets.Where(t => t.Is.Role == ProcessRoles.Storage && kind is "kill" or "stop" or "start" or "wipe"))
        {
            await _kept.DrillAsync(kind, copy.Is.Name);
        }

        switch (kind)
        {
            case "kill":
                await Task.WhenAll(targets.Select(t => Task.Run(() => t.KillAsync(stay: false, wipe: false))));
                return $"killed {Names(targets)}";
            case "stop":
                await Task.WhenAll(targets.Select(t => Task.Run(() => t.KillAsync(stay: true, wipe: false))));
                _volume.Issuer.Resume();
                return $"stopped {Names(targets)}; ./redoubt drill start {(targets is [var one] && target == ProcessRoles.Primary ? one.Is.Name : target)} brings it back";
            case "start":
                RollbackMarks.Reopen(_paths, _spec);
                await Task.WhenAll(targets.Select(t => t.StartAsync()));
                return $"started {Names(targets)}";
            case "wipe":
                await Task.WhenAll(targets.Select(t => Task.Run(() => t.KillAsync(stay: false, wipe: true))));
                return $"wiped {Names(targets)}";
            case "corrupt":
                var victim = Only(targets, ProcessRoles.Storage, kind);
                return $"{Corruption.Flip(victim.Is.DataDir, amount)} of {victim.Is.Name}";
            case "partition" or "heal" when targets.Exists(t => t.Is.Role is not (ProcessRoles.Primary or ProcessRoles.Storage)):
                throw CliException.Usage($"drill {kind} takes primary, storage or a zone", $"./redoubt drill stop {target} takes a {targets[0].Is.Role} away.");
            case "partition" or "heal":
                // Storage keeps the switch: compute is cut off when no copy hears it.
                var switches = targets.SelectMany(t => t.Is.Role == ProcessRoles.Storage ? [t] : _processes.Where(p => p.Is.Role == ProcessRoles.Storage)).Distinct();
                await Task.WhenAll(switches.Where(t => t.Pid is not null).Select(t => PostAsync(t, kind)));
                _volume.Issuer.Resume();
                return $"{kind}ed {Names(targets)}";
            case "slow":
                await PostAsync(Only(targets, ProcessRoles.Storage, kind), $"slow?ms={amount}");
                return $"{Names(targets)} answers {amount} ms late";
            case "flap":
                await Task.WhenAll(targets.Select(t => PostAsync(Only([t], ProcessRoles.Storage, kind), $"flap?ms={amount}")));
                return $"the link of {Names(targets)} goes down and up every {amount} ms; ./redoubt drill heal {target} ends it";
            case "fill":
                await PostAsync(Only(targets, ProcessRoles.Storage, kind), "fill");
                return $"the disk of {Names(targets)} is full; ./redoubt drill heal {target} empties it";
            default:
                throw new CliException($"There is no drill '{kind}'.", CliException.WrongUsage);
        }
    }

    /// <summary>Stops everything, compute first: what it has acknowledged is on the quorum, and it may still write a shutdown checkpoint.</summary>
    public async ValueTask DisposeAsync()
    {
        await Upgrades.DisposeAsync();
        await Import.ObserveAsync(); // records its phase for the time that the cluster is stopped
        await Streams.DisposeAsync();
        await _reads.DisposeAsync();
        var branches = Branches.DisposeAsync().AsTask();
        await Task.WhenAll(ProcessesAndReplicas().Where(p => p.Is.Role != ProcessRoles.Storage).Select(p => p.StopAsync(ComputePatience)).Append(_gateway.DisposeAsync().AsTask()).Append(branches));

        // The first copy that runs writes the archive's last heartbeat, for which a read quorum must answer.
        var copies = _processes.FindAll(p => p.Is.Role == ProcessRoles.Storage);
        var last = copies.Where(p => _spec.Archive is not null && p.State == ManagedProcess.Running).Skip(1).ToList();
        await Task.WhenAll(copies.Except(last).Append(_successor).OfType<ManagedProcess>().Select(p => p.StopAsync(StoragePatience)));
        await Task.WhenAll(last.Select(p => p.StopAsync(StoragePatience)));
        await _kept.DisposeAsync();
        await _stop.CancelAsync();
        await _certificates;
        await Peer.Ended;
        await _hydration;
        await _replacing.WaitAsync(); // whoever has it ends now
        await _volume.DisposeAsync();
        _status.Dispose();
        _http.Dispose();
        _logs.ForEach(log => log.Dispose());
        _zones?.Dispose();
        _lock.Dispose();
        _stop.Dispose();
    }

    private PrimarySleep Sleep() => new(_spec.Name, () => _processes[^1], _status);

    /// <summary>Both lists as of one moment, so that a failover leaves no process out.</summary>
    private (List<ManagedProcess> Processes, IReadOnlyList<ManagedProcess> Replicas) Places()
    {
        lock (_places)
        {
            return (_processes, _replicas);
        }
    }

    private IEnumerable<ManagedProcess> ProcessesAndReplicas()
    {
        var (processes, replicas) = Places();
        return processes.Concat(replicas);
    }

    private async Task<ClusterStatus> WithPortsAsync(ClusterStatus status) => (await _status.WithGatewayAsync(
        status with { Endpoints = status.Endpoints! with { Rw = status.Endpoints.Primary, Ro = LocalDatabase.Uri($"{_reads.Port}"), Database = _spec.AppDatabase } },
        _gateway.Process, _gateway.Wanted)).With(new ClusterLogins(_paths));

    private async Task WaitUntilLinkedAsync(ManagedProcess gateway)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < AnswerPatience && await gateway.IsKeptAliveAsync() && gateway.Failure is null; await Task.Delay(StartingPause, _stop.Token))
        {
            if (await _status.AskGatewayAsync(gateway) is { State: ProcessStates.Ready } report
                && (GatewayStatus.IsInformed(report, _gateway.Wanted)
                    || await _status.SaysAsync(_processes[^1]) is not (ProcessRoles.Primary, ProcessStates.Ready)))
            {
                return;
            }
        }

        if (gateway.Failure is { } failure)
        {
            throw new CliException($"The gateway cannot start: {failure.TrimEnd('.')}", $"see {_paths.LogOf(gateway.Is.Name)}.");
        }
    }

    /// <summary>Renews certificates before they end; the processes read the files again by themselves.</summary>
    private async Task KeepCertificatesAsync(ClusterPaths paths)
    {
        using var timer = new PeriodicTimer(ClusterCertificates.LookEvery);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
            {
                try
                {
                    ClusterCertificates.Ensure(paths, _spec, DateTimeOffset.UtcNow, isDown: false, hasGateway: _gateway.Process is not null);
                }
                catch (CliException e)
                {
                    _log.Note(e.Message);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The cluster stops.
        }
    }

    private List<ManagedProcess> Find(string target)
    {
        var all = ProcessesAndReplicas().Append(_gateway.Process).Concat(Branches.Computes.All.Select(branch => branch.Process))
            .Concat(Streams.Processes).OfType<ManagedProcess>().ToList();
        var found = ZonePattern().Match(target) is { Success: true } zone
            ? _processes.Where(p => p.Is.Zone == zone.Groups[1].Value).ToList()
            : target == ProcessRoles.Primary ? [_processes[^1]] : all.FindAll(p => p.Is.Name == target);
        return found.Count > 0 ? found
            : target.StartsWith(BranchCompute.NameOf(""), StringComparison.Ordinal)
                ? throw new CliException($"{Control.Values.UserText.Quote(target)} has no process: a branch gets one when a client connects", "see ./redoubt branch list.")
            : throw CliException.Usage($"There is no '{target}' here", $"use one of primary, {string.Join(", ", all.Select(p => p.Is.Name))}, zone-a, zone-b, zone-c.");
    }

    private static ManagedProcess Only(List<ManagedProcess> targets, string role, string kind) =>
        targets.Count == 1 && targets[0].Is.Role == role ? targets[0]
        : throw new CliException($"drill {kind} takes one storage process, such as storage-0.", CliException.WrongUsage);

    private static string Names(List<ManagedProcess> processes) => string.Join(", ", processes.Select(p => p.Is.Name));

    private async Task PostAsync(ManagedProcess process, string drill)
    {
        // The processes of a kept volume still have the faults that they got before the upgrade.
        foreach (var kept in drill.Split('?')[0] is "heal" or "archive" ? _kept.Beside(process.Is.Name) : [])
        {
            await PostToAsync(kept, drill).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await PostToAsync(process, drill);
    }

    private async Task PostToAsync(ManagedProcess process, string drill)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{process.Is.Http}/drill/{drill}");
            request.Headers.Authorization = new("Bearer", DrillToken.Read());
            using var answer = await _http.SendAsync(request);
            if (!answer.IsSuccessStatusCode)
            {
                throw new CliException($"{process.Is.Name} refuses the drill '{drill}' (HTTP {(int)answer.StatusCode}).");
            }
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            throw new CliException($"{process.Is.Name} does not answer: {e.Message}");
        }
    }

    [GeneratedRegex(@"^zone-([a-z])\z")]
    private static partial Regex ZonePattern();
}
