using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;
using Redoubt.Local.Zones;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <summary>
/// Starts and stops the processes of one local cluster, and reports its status. One supervisor a cluster (a lock file says so);
/// when it ends, in whatever way, its processes end too.
/// </summary>
internal sealed class Supervisor : IAsyncDisposable
{
    private static readonly TimeSpan StartingPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StartingPause = TimeSpan.FromMilliseconds(30);
    private readonly FileStream _lock;
    private readonly ZoneLinks? _zones;
    private readonly Task _certificates;
    private readonly Task _hydration;
    private readonly ReadPort _reads;

    private Supervisor(SupervisedCluster host, FileStream held, ZoneLinks? zones)
    {
        Host = host;
        _lock = held;
        _zones = zones;
        Replicas = new ReplicaSet(host);
        Failover = new Failover(host, Replicas);
        Moves = new CopyMoves(host);
        Drills = new Drills(host);
        _certificates = host.Spec.WithoutTls ? Task.CompletedTask : KeepCertificatesAsync(host.OpenLog("certificates"));
        _reads = new ReadPort(host.Spec.ReadPort, Replicas.FreshPortsAsync);
        _hydration = host.Spec.RestoredFrom is { IsOwn: false }
            ? new HydrationKeeper(host.Paths, host.Spec, StatusAsync, host.OpenLog("restore")).RunAsync(host.Stopping)
            : Task.CompletedTask;
    }

    public SupervisedCluster Host { get; }

    public ReplicaSet Replicas { get; }

    public Failover Failover { get; }

    public CopyMoves Moves { get; }

    public Drills Drills { get; }

    /// <summary>How each process is started: storage in index order, then compute.</summary>
    public IReadOnlyList<ManagedProcess.Definition> Definitions => [.. Host.Storage.Select(process => process.Is), Host.Primary.Is];

    /// <summary>How a command line starts the storage program beside each copy that runs.</summary>
    public IReadOnlyList<Requests.StorageLaunch> StorageLaunches =>
        [.. Host.Storage.Where(p => p.Pid is not null).Select(p => new Requests.StorageLaunch(p.Is.Program, p.Is.Environment))];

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
        Array.ForEach([port, spec.ReadPort, spec.GatewayPort ?? 0], kept => FreePorts.TryKeep(kept));
        new BranchFolder(paths).KeepPorts();
        var replicas = spec.Replicas.Select(replica => replica.WithFreePort()).ToList();
        var zones = spec.Router is null ? ZoneLinks.FromEnvironment() : null;
        spec = zones is null ? spec : spec with { Router = zones.NewRouter() };
        var host = new SupervisedCluster(spec, paths, ClusterDefinition.Build(spec, paths, pgBin, shim, port), port);
        var supervisor = new Supervisor(host, held, zones);
        host.ChangeProcesses(now => now with { Replicas = [.. replicas.Select(supervisor.Replicas.NewProcess)] });
        if (supervisor._reads.Port != spec.ReadPort || !replicas.SequenceEqual(spec.Replicas) || spec.BuildOf(spec.Postgres) != pgBin)
        {
            host.Change(now => now.WithBuild(spec.Postgres, pgBin) with { ReadPort = supervisor._reads.Port, Replicas = replicas });
        }

        RollbackMarks.Reopen(paths, spec);
        await host.Kept.StartAsync();
        host.Import.Start();
        host.Peer.Apply();
        await host.Gateway.ApplyAsync(spec);
        await Task.WhenAll(host.Processes.All.Select(process => process.StartAsync()));
        host.Branches.Start();
        await host.Streams.StartAsync();
        host.Upgrades.Sweep();
        await supervisor.Moves.ResumeAsync();
        return supervisor;
    }

    /// <summary>The cluster as it is now.</summary>
    public async Task<ClusterStatus> StatusAsync()
    {
        _ = await Host.Peer.ObserveAsync();
        var branches = Host.Branches.StatusAsync();
        var status = WithAddresses(await Host.Status.ReadAsync(Host.Spec, Host.Processes, Host.Gateway.Process, Host.Gateway.Wanted));
        ArchiveRefusal.Note(Host.Paths, Host.Spec, status);
        Host.Peer.Note(status.Peer);
        status = Host.Upgrades.AddTo(await Host.Kept.Reports.AddToAsync(status), Host.Kept.Members);
        return await Host.Streams.AddToAsync(status with { Branches = await branches, Import = (await Host.Import.ObserveAsync()).Status });
    }

    /// <summary>The cluster as far as one who waits for its start needs it: answers when it is ready or failed, or after a while.</summary>
    public async Task<ClusterStatus> StartingAsync(CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            bool isLast = clock.Elapsed > StartingPatience;
            var status = WithAddresses(
                await Host.Status.ReadStartingAsync(Host.Spec, Host.Processes, Host.Gateway.Process, Host.Gateway.Wanted, asksProgress: isLast));
            Host.Peer.Note(status.Peer);
            status = await Host.Kept.Reports.AddToAsync(status);
            if (status.Phase is ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Failed || isLast)
            {
                return status;
            }

            await Task.Delay(StartingPause, cancellation);
        }
    }

    /// <summary>Makes the primary and the replicas read the parameters file again.</summary>
    public void Reload()
    {
        foreach (int pid in Host.Processes.Computes.Select(compute => compute.Pid).OfType<int>())
        {
            _ = ProcessTree.Signal(pid, ProcessTree.Hangup);
        }

        foreach (var branch in Host.Branches.Computes.All)
        {
            branch.Reconfigure();
        }
    }

    /// <summary>Sets a variable of the primary from its next start on. Replicas that are added later have it too.</summary>
    public void SetComputeVariable(string name, string value) =>
        Host.Primary.Become(Host.Primary.Is with { Environment = new Dictionary<string, string>(Host.Primary.Is.Environment) { [name] = value } });

    /// <summary>Stops everything, compute first: what it has acknowledged is on the quorum, and it may still write a shutdown checkpoint.</summary>
    public async ValueTask DisposeAsync()
    {
        await Host.Upgrades.DisposeAsync();
        await Host.Import.ObserveAsync(); // records its phase for the time that the cluster is stopped
        await Host.Streams.DisposeAsync();
        await _reads.DisposeAsync();
        var branches = Host.Branches.DisposeAsync().AsTask();
        await Task.WhenAll([.. Host.Processes.Computes.Select(p => p.StopAsync(ClusterHost.ComputeStopTimeout)), Host.Gateway.DisposeAsync().AsTask(), branches]);

        // The first copy that runs writes the archive's last heartbeat, for which a read quorum must answer.
        var (copies, successor) = Host.StorageAndSuccessor();
        var last = copies.Where(p => Host.Spec.Archive is not null && p.State == ManagedProcess.Running).Skip(1).ToList();
        await Task.WhenAll(copies.Except(last).Append(successor).OfType<ManagedProcess>().Select(p => p.StopAsync(ClusterHost.StorageStopTimeout)));
        await Task.WhenAll(last.Select(p => p.StopAsync(ClusterHost.StorageStopTimeout)));
        await Host.Kept.DisposeAsync();
        Host.RequestStop();
        await _certificates;
        await Host.Peer.Ended;
        await _hydration;
        await Host.Replacing.WaitAsync(); // whoever has it ends now
        await Host.Volume.DisposeAsync();
        Host.Dispose();
        _zones?.Dispose();
        _lock.Dispose();
    }

    private ClusterStatus WithAddresses(ClusterStatus status) => (status with
    {
        Endpoints = status.Endpoints! with { Rw = status.Endpoints.Primary, Ro = LocalDatabase.Uri($"{_reads.Port}"), Database = Host.Spec.AppDatabase },
    }).With(new ClusterLogins(Host.Paths));

    /// <summary>Renews certificates before they end; the processes read the files again by themselves.</summary>
    private async Task KeepCertificatesAsync(LogFile log)
    {
        using var timer = new PeriodicTimer(ClusterCertificates.LookEvery);
        using var end = Host.Stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync())
        {
            try
            {
                ClusterCertificates.Ensure(Host.Paths, Host.Spec, DateTimeOffset.UtcNow, isDown: false, hasGateway: Host.Gateway.Process is not null);
            }
            catch (CliException e)
            {
                log.Note(e.Message);
            }
        }
    }
}
