using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Children;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Local.Clusters;

/// <summary>Asks every process for its /status and makes one picture of the cluster.</summary>
internal sealed class StatusReader : IDisposable
{
    public const string Unreached = "compute cannot reach it";

    /// <summary>A process that does not answer is reported as unresponsive, which one on a busy machine should not be.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Clients of the read port wait for this answer.</summary>
    private static readonly TimeSpan LagPatience = TimeSpan.FromMilliseconds(1500);
    private readonly HttpClient _http = new() { Timeout = Patience };

    /// <summary>The cluster as it is now.</summary>
    /// <param name="wanted">What the spec asks of the gateway.</param>
    public async Task<ClusterStatus> ReadAsync(ClusterSpec spec, ClusterProcesses processes, ManagedProcess? gateway, GatewaySettings? wanted)
    {
        var observed = await Task.WhenAll(processes.All.Append(gateway).OfType<ManagedProcess>().Select(ObserveAsync));
        return Assemble(spec, observed, processes.Storage.Count, wanted, processes.Primary.WasReady);
    }

    /// <summary>
    /// The cluster while it starts, with as little asked as can be, because every request costs the start: compute, and storage only when compute is
    /// ready without all copies, a process cannot start, or the progress of a restore is wanted.
    /// </summary>
    public async Task<ClusterStatus> ReadStartingAsync(ClusterSpec spec, ClusterProcesses processes, ManagedProcess? gateway, GatewaySettings? wanted, bool asksProgress)
    {
        var compute = await ObserveAsync(processes.Primary);
        bool ready = compute.Compute?.State == ProcessStates.Ready;
        if (ready ? processes.Replicas.Count > 0 || !AllCopiesFollow(compute.Compute!, spec)
            : compute.State == ProcessStates.Sleeping || processes.Storage.Append(processes.Primary).Any(p => p.Failure is not null))
        {
            return await ReadAsync(spec, processes, gateway, wanted);
        }

        var storage = await Task.WhenAll(processes.Storage.Select(async process =>
            ready ? new Observation(process, new StorageReport { State = ProcessStates.Ready })
            : process.Problem is null && (spec.RestoredFrom is null || !asksProgress) ? new Observation(process)
            : await ObserveAsync(process)));
        Observation[] all = gateway is null ? [.. storage, compute] : [.. storage, compute, await ObserveAsync(gateway)];
        return Assemble(spec, all, storage.Length, wanted, hasServed: false);
    }

    /// <summary>The role that a compute says it has, and its state; null: it does not answer.</summary>
    public async Task<(string? Role, string? State)?> SaysAsync(ManagedProcess process) =>
        (await ObserveAsync(process)).Compute is { } report ? (report.Role, report.State) : null;

    /// <summary>A compute's status; null: it does not answer.</summary>
    public Task<ComputeReport?> AskComputeAsync(ManagedProcess process) => AskAsync(process, StatusJson.Compute);

    /// <summary>The same for one that may not listen yet, without the cost of a failed request.</summary>
    public async Task<ComputeReport?> ProbeAsync(ManagedProcess process) => await IsListeningAsync(process) ? await AskComputeAsync(process) : null;

    /// <summary>A storage process's status; null: it does not answer.</summary>
    public Task<StorageReport?> AskStorageAsync(ManagedProcess process) => AskAsync(process, StatusJson.Storage);

    /// <summary>What the storage processes of one volume hold now.</summary>
    public async Task<Inventory> InventoryAsync(IEnumerable<ManagedProcess> copies, int writeQuorum, TimeSpan? timeout = null)
    {
        using var limit = new CancellationTokenSource(timeout ?? Patience);
        var asked = copies.Select(async copy => new InventoryCopy(copy.Is.Name, copy.Is.Zone, await AskAsync(copy, StatusJson.Storage, limit.Token)));
        return new Inventory(await Task.WhenAll(asked), writeQuorum);
    }

    /// <summary>What the copies of any volume report. A process whose folder is gone lives on its open files, and does not count.</summary>
    public Task<InventoryCopy[]> AskCopiesAsync(IEnumerable<ManagedProcess> copies) => Task.WhenAll(copies.Select(async copy =>
        new InventoryCopy(copy.Is.Name, copy.Is.Zone, HasFolder(copy) && await IsListeningAsync(copy) ? await AskStorageAsync(copy) : null)));

    public static bool HasFolder(ManagedProcess process) => Directory.Exists(Path.Combine(process.Is.DataDir, "group-0"));

    /// <summary>A process that has no part in the cluster's phase.</summary>
    public async Task<ClusterStatus.Member> DescribeAsync(ManagedProcess process) => Describe(await ObserveAsync(process), []);

    /// <summary>A gateway's status; null: it does not answer.</summary>
    public Task<GatewayReport?> AskGatewayAsync(ManagedProcess process) => AskAsync(process, StatusJson.Gateway);

    /// <summary>A change stream's status; null: it does not answer.</summary>
    public async Task<ChangeStreamReport?> AskStreamAsync(ManagedProcess process) =>
        await IsListeningAsync(process) ? await AskAsync(process, StreamJson.Default.ChangeStreamReport) : null;

    /// <summary>Milliseconds that a replica is behind; null: it is not ready.</summary>
    public async Task<double?> LagMsAsync(ManagedProcess replica)
    {
        using var patience = new CancellationTokenSource(LagPatience);
        return await AskAsync(replica, StatusJson.Compute, patience.Token) is { State: ProcessStates.Ready } report ? report.LagMs : null;
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>True when every copy of every group has all of the log, in the eyes of compute.</summary>
    private static bool AllCopiesFollow(ComputeReport compute, ClusterSpec spec) =>
        compute.Segments is { } segments && segments.Count == spec.Copies * spec.Groups
        && segments.All(s => s.Connected && (spec.Groups > 1 || s.Scl == compute.Vdl));

    /// <param name="observed">The copies, the primary, the replicas and the gateway, in this order.</param>
    private static ClusterStatus Assemble(ClusterSpec spec, Observation[] observed, int copies, GatewaySettings? wanted, bool hasServed)
    {
        var (storage, primary) = (observed[..copies], observed[copies]);
        var compute = primary.Compute;
        var cutOff = CutOff(compute);
        var inventory = new Inventory([.. storage.Select(o => new InventoryCopy(o.Process.Is.Name, o.Process.Is.Zone, o.Storage))], spec.WriteQuorum);
        var pages = inventory.Pages;
        var members = storage.Select((o, i) => Describe(o with { Storage = Shown(o.Storage, pages) }, cutOff) with
        {
            LacksHoldings = o.Storage is not null && inventory.Lacks(i) ? true : null,
        }).ToList();
        var replicas = observed[(copies + 1)..].Where(o => o.Process.Is.Role != ProcessRoles.Gateway).Select(o => Describe(o, [])).ToList();
        var rollbacks = storage.SelectMany(o => o.Storage?.Segments ?? []).Select(s => s.Rollback).OfType<string>().Distinct();
        var status = new ClusterStatus
        {
            Name = spec.Name,
            Phase = ClusterPhases.Starting,
            Message = Text(string.Join("; ", rollbacks)),
            Epoch = (ulong)(compute?.Epoch ?? 0),
            Vdl = Text(compute?.Vdl),
            Peer = compute?.Peer,
            SupervisorPid = Environment.ProcessId,
            Postgres = spec.Postgres,
            Copies = spec.Copies,
            WriteQuorum = spec.WriteQuorum,
            ReadQuorum = spec.ReadQuorum,
            Groups = spec.Groups,
            StoragePool = spec.StoragePool is { } pool ? new PoolPaths(pool).Title : null,
            Survives = inventory.Tolerance(nodes: null, index => cutOff.Any(segment => segment.Name == $"storage-{index}")).Survives,
            PageLayout = pages?.Describe(spec.Layout),
            Incomplete = inventory.Incomplete.Count == 0 ? null : [.. inventory.Incomplete.Select(holding => holding.ToStatus())],
            Endpoints = new ClusterStatus.Addresses(LocalDatabase.Uri(primary.Process.Is.Environment[Variables.Port]), [.. replicas.Select(r => r.Uri!)]),
            Processes = [Describe(primary, []), .. replicas, .. members],
            Network = new ClusterStatus.Traffic(compute?.LogBytesSent ?? 0, compute?.PageBytesReceived ?? 0),
            History = observed.Select(o => o.Storage?.History).OfType<HistoryReport>().FirstOrDefault() is { } first
                ? inventory.History(TimeSpan.FromMilliseconds(first.WindowMs)).Status
                : inventory.Reach(),
        };
        var gateway = observed[^1].Process.Is.Role == ProcessRoles.Gateway ? observed[^1] : null;
        status = gateway is null ? status : GatewayStatus.Add(status, gateway.Process, Describe(gateway, []), gateway.Gateway, wanted);
        return new LocalHealth(status, inventory)
        {
            HasServed = hasServed,
            NeedsAllCopies = IsNewVolume(storage),
            CutOff = [.. members.Where(m => m.State == ProcessStates.Ready && m.Segments!.Any(s => s.IsCutOff)).Select(m => m.Name)],
            GatewayProblem = gateway is null ? null : GatewayStatus.Problem(status, gateway.Gateway),
        }.Judged();
    }

    /// <summary>A process that only lacks pages is not down. It is complete too if a change of the layout is the cause.</summary>
    private static StorageReport? Shown(StorageReport? report, PagePlacement? pages) => report is { Segments: [{ Shards.IsCopying: true } segment] }
        ? report with { State = ProcessStates.Ready, Segments = [pages!.IsChanging(segment) ? segment with { State = SegmentStates.Complete } : segment] }
        : report;

    /// <summary>Whether anybody listens, without the cost of a failed request.</summary>
    public static async Task<bool> IsListeningAsync(ManagedProcess process)
    {
        if (process.Is.Claim is not null)
        {
            return process.Pid is not null;
        }

        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var attempt = new SocketAsyncEventArgs { RemoteEndPoint = IPEndPoint.Parse(process.Is.Http) };
        var done = new TaskCompletionSource();
        attempt.Completed += (_, _) => done.TrySetResult();
        if (socket.ConnectAsync(attempt))
        {
            await done.Task;
        }

        return attempt.SocketError == SocketError.Success;
    }

    private async Task<Observation> ObserveAsync(ManagedProcess process)
    {
        if (!await IsListeningAsync(process))
        {
            return new Observation(process, Problem: process.Problem);
        }

        if (process.Pid is { } pid && Redoubt.Processes.ProcessTree.IsStopped(pid))
        {
            return new Observation(process, Problem: $"process {pid} is stopped; continue it with kill -CONT {pid}") { IsSilent = true };
        }

        long asked = System.Diagnostics.Stopwatch.GetTimestamp();
        var observed = process.Is.Role == ProcessRoles.Storage
            ? new Observation(process, Storage: await AskAsync(process, StatusJson.Storage))
            : process.Is.Role == ProcessRoles.Gateway ? new Observation(process, Gateway: await AskGatewayAsync(process))
            : new Observation(process, Compute: await AskComputeAsync(process));
        if (observed.State is ProcessStates.Ready or ProcessStates.Sleeping)
        {
            process.MarkReady();
        }

        bool hasTimedOut = observed.State is null && System.Diagnostics.Stopwatch.GetElapsedTime(asked) > 0.9 * Patience;
        return observed with { IsSilent = hasTimedOut && process.WasReady };
    }

    private async Task<T?> AskAsync<T>(ManagedProcess process, JsonTypeInfo<T> document, CancellationToken cancellation = default)
        where T : class
    {
        if (process.Pid is null)
        {
            return null;
        }

        try
        {
            return JsonSerializer.Deserialize(await _http.GetByteArrayAsync($"http://{process.Is.Http}/status", cancellation), document);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            return null;
        }
    }

    private static ClusterStatus.Member Describe(Observation observed, HashSet<(string Name, int Group)> cutOff)
    {
        var (process, storage, compute, problem, gateway) = observed;

        // It may have exited since it reported, and then its report does not say why.
        string now = process.State;
        string? failure = observed.State is null || now != ManagedProcess.Running ? process.Failure : null;
        string state = now switch
        {
            ManagedProcess.Running or ManagedProcess.Waiting when failure is not null => ProcessStates.Failed,
            ManagedProcess.Running => observed.State ?? (observed.IsSilent ? ProcessStates.Unresponsive : ProcessStates.Starting),
            ManagedProcess.Waiting => ProcessStates.Restarting,
            var other => other,
        };
        return new ClusterStatus.Member
        {
            Name = process.Is.Name,
            Role = process.Is.Role,
            Zone = process.Is.Zone,
            Node = process.Is.Claim?.Placement.Node,
            Pid = process.Pid,
            PostgresPid = compute is { PostgresPid: > 0 } ? compute.PostgresPid : null,
            State = state,
            Message = failure ?? Text(compute?.Message) ?? Text(gateway?.Message) ?? problem ?? storage?.Seeding?.Describe()
                ?? Text(storage?.Segments.FirstOrDefault(s => s.State == SegmentStates.Failed)?.Message),
            Restarts = process.Restarts,
            DataDir = process.Is.DataDir,
            Uri = process.Is.Role == ProcessRoles.Replica ? LocalDatabase.Uri(process.Is.Environment[Variables.Port]) : null,
            SleepingMs = compute?.SleepingMs,
            KeptAwakeBy = Text(compute?.KeptAwakeBy),
            AsOf = process.Is.AsOf,
            ReplayLsn = Text(compute?.ReplayLsn),
            LagBytes = compute?.LagBytes,
            LagMs = compute?.LagMs,
            Follows = compute?.Follow,
            Metrics = $"http://{process.Is.Http}/metrics",
            Endpoint = process.Is.Endpoint,
            Segments = process.Is.Role != ProcessRoles.Storage ? null : [.. (storage?.Segments ?? []).Select(s => DescribeSegment(process.Is.Name, s, cutOff))],
            Seeding = storage?.Seeding,
            Branches = storage?.Branches,
            Disk = storage?.Disk is { } disk ? disk with { State = disk.State ?? DiskStates.Ample, Message = Text(disk.Message) } : null,
            ParametersRejected = compute?.ParametersRejected is { Count: > 0 } rejected ? rejected : null,
            AwaitsQuorum = compute?.AwaitsQuorum,
            StandbyProblem = Text(compute?.StandbyProblem),
            ParameterWarnings = compute?.ParameterWarnings is { Count: > 0 } warnings ? warnings : null,
            DisabledFeatures = compute?.DisabledFeatures,
            DeclarationsReadAt = compute?.DeclarationsReadAt,
            DeclarationsMissing = compute?.DeclarationsMissing,
            ChangedBySql = compute?.ChangedBySql,
            HeldSubscriptions = compute?.HeldSubscriptions is { Count: > 0 } held ? held : null,
            CollationMismatches = compute?.CollationMismatches is { Count: > 0 } mismatches ? mismatches : null,
            ParametersHash = Text(compute?.ParametersHash),
            StartedMs = compute?.StartedMs?.ToDictionary(stage => stage.Key, stage => (double)stage.Value),
        };
    }

    private static ClusterStatus.Segment DescribeSegment(string process, SegmentReport segment, HashSet<(string Name, int Group)> cutOff)
    {
        string state = segment.State ?? SegmentStates.Failed;

        // A copy that is cut off does not know what it misses.
        bool unheard = state == SegmentStates.Complete && cutOff.Contains((process, segment.Group));
        return new ClusterStatus.Segment(
            (uint)segment.Group, segment.Scl ?? "0/0", segment.AppliedLsn ?? "0/0", unheard ? SegmentStates.Behind : state, unheard ? Unreached : Text(segment.Message),
            segment.Hydrating,
            segment.Archive is { } archive ? new ClusterStatus.ArchiveState(archive.End ?? "0/0", archive.IsWriter, archive.LagMs, Text(archive.Problem), archive.EstimatedRestoreSeconds, archive.Window) { IsMismatch = archive.IsMismatch } : null)
        { Shards = segment.Shards, IsCutOff = unheard };
    }

    /// <summary>The copies that a ready compute has no stream to.</summary>
    private static HashSet<(string Name, int Group)> CutOff(ComputeReport? compute) =>
        compute is { State: ProcessStates.Ready, Segments: { } segments } ? [.. segments.Where(s => !s.Connected).Select(s => (s.Name, s.Group))] : [];

    /// <summary>Whether all storage processes that can start wait for the volume's first configuration, which needs every copy.</summary>
    private static bool IsNewVolume(Observation[] storage) => storage.All(o => o.Storage is { } report
        ? report.Segments.All(s => s is { Generation: 0, Membership: MembershipStates.Learner })
        : o.Process.Failure is not null);

    private static string? Text(string? text) => string.IsNullOrEmpty(text) ? null : text;

    /// <summary>What a process has answered, or why it does not listen.</summary>
    private sealed record Observation(ManagedProcess Process, StorageReport? Storage = null, ComputeReport? Compute = null, string? Problem = null, GatewayReport? Gateway = null)
    {
        public string? State => Storage?.State ?? Compute?.State ?? Gateway?.State;

        /// <summary>It runs and does not answer.</summary>
        public bool IsSilent { get; init; }
    }
}
