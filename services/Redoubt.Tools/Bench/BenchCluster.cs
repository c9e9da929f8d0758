using System.Diagnostics;
using System.Text.Json;
using Npgsql;
using Redoubt.Archive;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;
using Redoubt.Local.Verify;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Tools.Bench.Cold;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>A Redoubt cluster that lives as long as a benchmark: the same processes as <c>./redoubt up</c> starts.</summary>
internal sealed class BenchCluster : IBenchSide, IAsyncDisposable
{
    /// <summary>While the other side is measured this one stands still. A lease that ran out meanwhile would replace the compute, and the next turn would measure
    /// how it gets its pages from storage again.</summary>
    private const int LeaseMs = 600_000;

    private readonly ClusterSpec _spec;
    private TlsIdentity? _identity;
    private readonly ClusterPaths _paths;
    private readonly Supervisor _supervisor;

    private BenchCluster(ClusterSpec spec, ClusterPaths paths, Supervisor supervisor, ClusterStatus status)
    {
        _spec = spec;
        _paths = paths;
        _supervisor = supervisor;
        Status = status;
    }

    /// <summary>When it became ready.</summary>
    public ClusterStatus Status { get; }

    /// <summary>Npgsql's, to the primary.</summary>
    public string ConnectionString => LocalDatabase.ConnectionString(Status);

    /// <inheritdoc/>
    public required ServerDisks Disks { get; init; }

    /// <summary>Where it is.</summary>
    public ClusterPaths Paths => _paths;

    /// <summary>Its supervisor.</summary>
    public Supervisor Supervisor => _supervisor;

    /// <summary>Folder with the certificate that clients see, and its key.</summary>
    public string ServerTlsFolder => _paths.TlsOf(ClusterPaths.ServerRole);

    /// <summary>Its storage copies.</summary>
    public StorageCopies Copies => new(this);

    /// <summary>Makes one and waits until it is ready, and its page layout is in force.</summary>
    public static async Task<BenchCluster> StartAsync(
        BenchOptions options, CancellationToken cancellation, int cacheSizeMb = 0, string? archive = null, bool hasGateway = false,
        string suffix = "", Action<ClusterPaths>? prepare = null)
    {
        var spec = SpecOf(options, archive is null ? suffix : "-archived") with { CacheSizeMb = cacheSizeMb, Archive = archive };
        spec = hasGateway ? spec.WithGateway() : spec;
        var cluster = await StartAsync(spec, ClusterPaths.Of(spec.Name, null), options, cancellation, prepare);
        try
        {
            await (spec.Layout == PageLayout.Full ? Task.CompletedTask : cluster.Copies.InForceAsync(spec.Layout, cancellation));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes one of an archive, by default of all that is in it, and waits until it is ready; pages are copied still.</summary>
    public static async Task<BenchCluster> RestoreAsync(
        BenchOptions options, string url, CancellationToken cancellation, RestorePoint? point = null, bool follows = false)
    {
        using var archive = await ArchiveLocator.OpenAsync(url, null, null, cancellation);
        point ??= await archive.AskAsync(a => new RestorePlanner(a).EndAsync(cancellation));
        var spec = ArchiveRestore.Of(SpecOf(options, "-restored"), archive, point, follows);
        var paths = ClusterPaths.Of(spec.Name, null);
        ArchiveRestore.Write(paths, spec, archive, point);
        return await StartAsync(spec, paths, options, cancellation);
    }

    private static ClusterSpec SpecOf(BenchOptions options, string suffix) => new ClusterSpec
    {
        Name = $"bench-{Environment.ProcessId}{suffix}", Volume = Guid.NewGuid(), Postgres = options.Postgres, Copies = options.Copies, Groups = options.Groups,
        Port = FreePorts.Take(1)[0], Parameters = options.Settings, WithoutTls = options.WithoutTls, LeaseMs = options.HasDefaults ? null : LeaseMs,
        Trusts = true, // as the stock servers beside it
        Router = options.Zones?.Links.NewRouter(), PageCopies = options.PageCopies, PageShards = options.PageShards, HasDefaultHistory = options.HasDefaults,
        Settings = options.Tuning, StoragePool = options.StoragePool,
        Archive = options.SharedArchive, Peer = options.SharedArchive is { } url ? new LocalPeerSpec(url, KeyFile: null) : null,
    }.WithOption("history", JsonSerializer.SerializeToNode(options.History)).WithOption("monitoring.loadHistory", options.LoadHistory);

    private static async Task<BenchCluster> StartAsync(
        ClusterSpec spec, ClusterPaths paths, BenchOptions options, CancellationToken cancellation, Action<ClusterPaths>? prepare = null)
    {
        spec.Validate();
        spec = await ClusterPlacement.PrepareAsync(spec, paths, cancellation);
        Directory.CreateDirectory(paths.Logs);
        prepare?.Invoke(paths);
        var disks = new ServerDisks(options.Disks);
        Supervisor? supervisor = null;
        try
        {
            foreach (string server in spec.Disks.Prepend(spec.Primary))
            {
                await disks.AddAsync(paths.Process(server));
            }

            supervisor = await Supervisor.StartAsync(spec, paths, options.Say, cancellation);
            return new BenchCluster(spec, paths, supervisor, await ReadyAsync(supervisor, paths, cancellation)) { Disks = disks };
        }
        catch
        {
            await (supervisor?.DisposeAsync() ?? default);
            await disks.DisposeAsync();
            throw;
        }
    }

    /// <summary>The cluster as it is now.</summary>
    public Task<ClusterStatus> StatusAsync() => _supervisor.StatusAsync();

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ProcessRoot>> ProcessesAsync() =>
        [.. (await StatusAsync()).Processes.Where(p => p.Pid is not null).Select(p => new ProcessRoot(p.Pid!.Value, p.Role switch
        {
            ProcessRoles.Storage => _ => Roles.Storage,
            ProcessRoles.Replica => _ => Roles.Replicas,
            _ => Roles.OfCompute,
        }))];

    /// <inheritdoc/>
    public async Task<SideCounters> CountersAsync(CancellationToken cancellation)
    {
        var network = (await StatusAsync()).Network!;
        return new SideCounters(MetricsText.Sum(await MetricsAsync(cancellation), "redoubt_shipment_bytes_count"), network.LogBytesSent);
    }

    /// <summary>Id of its volume.</summary>
    public Guid Volume => _spec.Volume;

    /// <summary>What a client of its storage shows; null: TLS is off.</summary>
    public TlsIdentity? Identity => _identity ??= _paths.Identity(_spec);

    /// <summary>Its snapshots.</summary>
    public SnapshotClient OpenSnapshots() =>
        new(_spec, Status.Processes.Where(p => p.Role == ProcessRoles.Storage).Select(p => (p.Name, p.Endpoint!)), Identity);

    /// <summary>Adds a replica, which answers when this returns.</summary>
    /// <returns>Npgsql's, to it.</returns>
    public async Task<string> AddReplicaAsync()
    {
        await _supervisor.Replicas.AddAsync();
        var uri = new Uri((await StatusAsync()).Endpoints!.Replicas[^1]);
        return new NpgsqlConnectionStringBuilder(ConnectionString) { Port = uri.Port }.ConnectionString;
    }

    /// <summary>Removes all replicas.</summary>
    public async Task RemoveReplicasAsync()
    {
        foreach (var replica in (await StatusAsync()).Processes.Where(p => p.Role == ProcessRoles.Replica))
        {
            await _supervisor.Replicas.RemoveAsync(replica.Name);
        }
    }

    /// <summary>Makes a replica the primary, at the same port, and waits until the one before is a replica that answers.</summary>
    public async Task FailoverAsync(bool isPlanned, CancellationToken cancellation)
    {
        await _supervisor.Failover.RunAsync(to: null, isPlanned);
        await ReadyAsync(_supervisor, _paths, cancellation);
    }

    /// <summary>SIGKILL, and its disk is deleted; it comes back.</summary>
    public Task WipeAsync(string target) => _supervisor.Drills.RunAsync("wipe", target, 0);

    /// <summary>Waits until a copy is complete in all groups, with its log applied up to a position.</summary>
    public Task CompleteAsync(string name, Lsn at, CancellationToken cancellation) => UntilAsync(
        status => status.Processes.First(p => p.Name == name) is { State: ProcessStates.Ready, Segments: { Count: > 0 } segments }
            && segments.All(s => s.State == SegmentStates.Complete && Lsn.Parse(s.AppliedLsn) >= at),
        TimeSpan.FromMinutes(10), $"{name} was not complete within ten minutes", cancellation);

    /// <inheritdoc/>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        await BenchSql.ExecuteAsync(ConnectionString, "CHECKPOINT", cancellation);
        await CatchUpAsync(cancellation);
        CommitTurn.FlushDisks();
    }

    /// <inheritdoc/>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var copies = (await StatusAsync()).Processes.Where(p => p.Segments is { Count: > 0 }).ToList();
        var end = copies.Max(copy => copy.Segments!.Min(segment => Lsn.Parse(segment.Scl).Value));
        foreach (var copy in copies)
        {
            await CompleteAsync(copy.Name, new Lsn(end), cancellation);
        }
    }

    /// <summary>Waits until all copies have all pages of what the cluster was made from.</summary>
    public Task WholeAsync(CancellationToken cancellation) => UntilAsync(
        status => status.Processes.Where(p => p.Role == ProcessRoles.Storage)
            .All(p => p is { State: ProcessStates.Ready, Segments: { Count: > 0 } segments } && segments.All(s => s.Hydrating is null)),
        TimeSpan.FromMinutes(60), "The pages were not copied within an hour", cancellation);

    /// <summary>SIGKILL for the whole tree of a process; it comes back.</summary>
    public Task KillAsync(string target) => _supervisor.Drills.RunAsync("kill", target, 0);

    /// <summary>SIGKILL for the compute, then waits until it is back: its data folder is made anew, and every page is in storage only.</summary>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="wipe">Its disk is deleted too.</param>
    public async Task RestartComputeAsync(CancellationToken cancellation, bool wipe = false)
    {
        await (wipe ? WipeAsync("compute") : KillAsync("compute"));
        await ReadyAsync(_supervisor, _paths, cancellation);
    }

    /// <summary>What the compute's start took, milliseconds by stage; waits until it has ended.</summary>
    public async Task<IReadOnlyDictionary<string, double>> StagesAsync(CancellationToken cancellation)
    {
        var ready = await UntilAsync(
            status => Primary(status) is { State: ProcessStates.Ready, StartedMs: not null },
            TimeSpan.FromMinutes(2), "The compute was not ready within two minutes", cancellation);
        return Primary(ready).StartedMs!;

        static ClusterStatus.Member Primary(ClusterStatus status) => status.Processes.First(p => p.Role == ProcessRoles.Primary);
    }

    /// <summary>The compute's metrics: name with labels, value.</summary>
    public Task<Dictionary<string, double>> MetricsAsync(CancellationToken cancellation) =>
        MetricsAsync(Status.Processes.First(p => p.Role == ProcessRoles.Primary), cancellation);

    /// <summary>The compute's counters of pages.</summary>
    public async Task<PageCounters> PagesAsync(CancellationToken cancellation) => PageCounters.Of(await MetricsAsync(cancellation));

    /// <summary>Those of the newest replica.</summary>
    public async Task<PageCounters> ReplicaPagesAsync(CancellationToken cancellation) =>
        PageCounters.Of(await MetricsAsync((await StatusAsync()).Processes.Last(p => p.Role == ProcessRoles.Replica), cancellation));

    /// <summary>Limits the compute's disk from its next start on.</summary>
    public void SetCacheSize(int mib) => ClusterFiles.WriteConfiguration(_spec with { CacheSizeMb = mib }, _paths);

    /// <summary>Whether the compute warms its cache by itself, from its next start on.</summary>
    public void SetSelfWarming(bool isOn) => _supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", isOn ? "1" : "0");

    /// <summary>Does what <c>verify cluster</c> does.</summary>
    /// <param name="say">Gets its output if it finds something.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="CliException">It found something.</exception>
    public async Task VerifyAsync(Action<string> say, CancellationToken cancellation)
    {
        var lines = new List<string>();
        using var verifier = new ClusterVerifier(await ReadyAsync(_supervisor, _paths, cancellation), _spec, Identity, lines.Add);
        await verifier.RunAsync(cancellation);
        if (verifier.Report.Faults > 0)
        {
            lines.ForEach(say);
            throw new CliException($"The cluster has {verifier.Report.Faults} mismatches and other faults", "report this as a bug.");
        }
    }

    /// <summary>Memory of the agent, and of the storage process that has most, in MiB: <c>VmRSS</c> (now) or <c>VmHWM</c> (most since it started).</summary>
    public async Task<(double Agent, double Storage)> MemoryAsync(string field)
    {
        var status = await StatusAsync();
        return (ProcFile.MemoryMiB(status.Processes.First(p => p.Role == ProcessRoles.Primary).Pid, field), status.Processes.Where(p => p.Role == ProcessRoles.Storage).Max(p => ProcFile.MemoryMiB(p.Pid, field)));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        NpgsqlConnection.ClearAllPools();
        Disks.Unthrottle();
        try
        {
            await _supervisor.DisposeAsync();
        }
        finally
        {
            await Disks.DisposeAsync();
        }

        Directory.Delete(_paths.Folder, recursive: true);
    }

    /// <returns>The status that met the condition.</returns>
    private async Task<ClusterStatus> UntilAsync(
        Func<ClusterStatus, bool> condition, TimeSpan deadline, string failure, CancellationToken cancellation)
    {
        var status = Status;
        if (!await Polling.UntilAsync(IsMetAsync, TimeSpan.FromMilliseconds(20), deadline, cancellation))
        {
            throw new CliException(failure, $"see {_paths.Logs}.");
        }

        return status;

        async Task<bool> IsMetAsync()
        {
            status = await StatusAsync();
            return condition(status);
        }
    }

    private static async Task<Dictionary<string, double>> MetricsAsync(ClusterStatus.Member process, CancellationToken cancellation)
    {
        using var http = new HttpClient();
        return MetricsText.Parse(await http.GetStringAsync(process.Metrics, cancellation));
    }

    private static async Task<ClusterStatus> ReadyAsync(Supervisor supervisor, ClusterPaths paths, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        var restore = new SeedingWatch();
        while (clock.Elapsed < TimeSpan.FromMinutes(2))
        {
            var status = await supervisor.StatusAsync();
            if (restore.HasAdvanced(status))
            {
                clock.Restart();
            }

            if (status.Phase == ClusterPhases.Ready)
            {
                return status;
            }

            if (status.Phase == ClusterPhases.Failed)
            {
                throw new CliException($"The cluster did not start: {status.Message}");
            }

            await Task.Delay(50, cancellation);
        }

        throw new CliException("The cluster was not ready within two minutes", $"see {paths.Logs}.");
    }
}
