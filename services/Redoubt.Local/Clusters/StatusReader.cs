using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Children;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>Asks every process for its /status and makes one picture of the cluster.</summary>
internal sealed class StatusReader : IDisposable
{
    private const string Unreached = "compute cannot reach it";

    /// <summary>A process that does not answer is reported as unresponsive, which one on a busy machine should not be.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Clients of the read port wait for this answer.</summary>
    private static readonly TimeSpan LagPatience = TimeSpan.FromMilliseconds(1500);
    private readonly HttpClient _http = new() { Timeout = Patience };

    /// <summary>The cluster as it is now.</summary>
    /// <param name="spec">What it is.</param>
    /// <param name="processes">Storage in index order, then compute.</param>
    /// <param name="replicas">Replicas.</param>
    /// <param name="port">Where PostgreSQL listens.</param>
    public async Task<ClusterStatus> ReadAsync(ClusterSpec spec, IReadOnlyList<ManagedProcess> processes, IReadOnlyList<ManagedProcess> replicas, int port)
    {
        var asked = replicas.Select(ObserveAsync).ToArray();
        var status = Assemble(spec, port, await Task.WhenAll(processes.Select(ObserveAsync)), processes[^1].WasReady);
        return WithReplicas(status, await Task.WhenAll(asked));
    }

    /// <summary>
    /// The cluster while it starts, with as little asked as can be, because every request costs the start: compute, and storage only when compute is
    /// ready without all copies, a process cannot start, or the progress of a restore is wanted.
    /// </summary>
    public async Task<ClusterStatus> ReadStartingAsync(ClusterSpec spec, IReadOnlyList<ManagedProcess> processes, IReadOnlyList<ManagedProcess> replicas, int port, bool asksProgress)
    {
        var compute = await ObserveAsync(processes[^1]);
        bool ready = compute.Compute?.State == ProcessStates.Ready;
        if (ready ? replicas.Count > 0 || !AllCopiesFollow(compute.Compute!, spec) : compute.State == ProcessStates.Sleeping || processes.Any(p => p.Failure is not null))
        {
            return await ReadAsync(spec, processes, replicas, port);
        }

        var storage = await Task.WhenAll(processes.SkipLast(1).Select(async process =>
            ready ? new Observation(process, new StorageReport { State = ProcessStates.Ready })
            : process.Problem is null && (spec.RestoredFrom is null || !asksProgress) ? new Observation(process)
            : await ObserveAsync(process)));
        return Assemble(spec, port, [.. storage, compute], hasServed: false);
    }

    /// <summary>Adds the gateway, if there is one.</summary>
    public async Task<ClusterStatus> WithGatewayAsync(ClusterStatus status, ManagedProcess? gateway, LocalGatewaySpec? wanted)
    {
        if (gateway is null)
        {
            return status;
        }

        var observed = await ObserveAsync(gateway);
        status = GatewayStatus.Add(status, Describe(observed, []) with { Uri = GatewayStatus.UriOf(gateway) }, observed.Gateway);
        return wanted is null ? status : GatewayStatus.AddPoolingAndReads(status, wanted, observed.Gateway);
    }

    /// <summary>The role that a compute says it has, and its state; null: it does not answer.</summary>
    public async Task<(string? Role, string? State)?> SaysAsync(ManagedProcess process) =>
        (await ObserveAsync(process)).Compute is { } report ? (report.Role, report.State) : null;

    /// <summary>Why a compute says that it failed; null: it does not.</summary>
    public async Task<string?> FailureAsync(ManagedProcess process) =>
        (await ObserveAsync(process)).Compute is { State: ProcessStates.Failed } report ? Text(report.Message) : null;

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

    private static ClusterStatus Assemble(ClusterSpec spec, int port, Observation[] observed, bool hasServed)
    {
        var compute = observed[^1].Compute;
        var cutOff = CutOff(compute);
        var inventory = new Inventory([.. observed[..^1].Select(o => new InventoryCopy(o.Process.Is.Name, o.Process.Is.Zone, o.Storage))], spec.WriteQuorum);
        var pages = inventory.Pages;
        var members = observed.Select((o, i) => Describe(o with { Storage = PageStatus.Shown(o.Storage, pages) }, cutOff) with
        {
            LacksHoldings = o.Storage is not null && inventory.Lacks(i) ? true : null,
        }).ToList();
        var (phase, message) = PageStatus.Judge(Judge(spec, members, IsNewVolume(observed[..^1]), hasServed), inventory);
        if (phase == ClusterPhases.Ready && compute?.Peer is { Role: Control.Peers.PeerRoles.Diverged } diverged)
        {
            (phase, message) = (ClusterPhases.Degraded, $"its peer was promoted, and {diverged.DescribeUnarrived()}; ./redoubt rejoin keeps them and makes it the standby");
        }

        var rollbacks = observed.SelectMany(o => o.Storage?.Segments ?? []).Select(s => s.Rollback).Distinct();
        return new ClusterStatus
        {
            Name = spec.Name,
            Phase = phase,
            Message = Text(string.Join("; ", rollbacks.Prepend(message).OfType<string>())),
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
            Endpoints = new ClusterStatus.Addresses(LocalDatabase.Uri($"{port}"), []),
            Processes = [members[^1], .. members[..^1]],
            Network = new ClusterStatus.Traffic(compute?.LogBytesSent ?? 0, compute?.PageBytesReceived ?? 0),
            History = observed.Select(o => o.Storage?.History).OfType<HistoryReport>().FirstOrDefault() is { } first
                ? inventory.History(TimeSpan.FromMilliseconds(first.WindowMs)).Status
                : inventory.Reach(),
        };
    }

    /// <summary>Adds the replicas. One that is not ready makes a cluster degraded that is ready otherwise.</summary>
    private static ClusterStatus WithReplicas(ClusterStatus status, Observation[] replicas)
    {
        if (replicas.Length == 0)
        {
            return status;
        }

        var members = replicas.Select(replica => Describe(replica, [])).ToList();
        var missing = members.Where(m => m.State != ProcessStates.Ready).ToList();
        bool degrades = status.Phase is ClusterPhases.Ready or ClusterPhases.Sleeping && missing.Count > 0;
        return status with
        {
            Phase = degrades ? ClusterPhases.Degraded : status.Phase,
            Message = degrades ? string.Join("; ", missing.Select(m => $"{m.Name} is {m.State}{(m.Message is { } why ? $": {why}" : "")}")) : status.Message,
            Endpoints = status.Endpoints! with { Replicas = [.. replicas.Select(r => LocalDatabase.Uri(r.Process.Is.Environment[Variables.Port]))] },
            Processes = [status.Processes[0], .. members, .. status.Processes.Skip(1)],
        };
    }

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
        { Shards = segment.Shards };
    }

    /// <summary>The copies that a ready compute has no stream to.</summary>
    private static HashSet<(string Name, int Group)> CutOff(ComputeReport? compute) =>
        compute is { State: ProcessStates.Ready, Segments: { } segments } ? [.. segments.Where(s => !s.Connected).Select(s => (s.Name, s.Group))] : [];

    /// <summary>Whether all storage processes that can start wait for the volume's first configuration, which needs every copy.</summary>
    private static bool IsNewVolume(Observation[] storage) => storage.All(o => o.Storage is { } report
        ? report.Segments.All(s => s is { Generation: 0, Membership: MembershipStates.Learner })
        : o.Process.Failure is not null);

    private static (string Phase, string? Message) Judge(
        ClusterSpec spec, List<ClusterStatus.Member> members, bool needsAllCopies, bool hasServed)
    {
        var compute = members[^1];
        var storage = members[..^1];
        var down = storage.Where(s => s.State != ProcessStates.Ready).Select(s => (s.Disk is { State: DiskStates.Full } ? s.Disk.Message : s.Message) is { } why ? $"{s.Name} ({why})" : s.Name).ToList();
        down.AddRange(storage.Where(m => m.State == ProcessStates.Ready && m.Segments?.Any(s => s.Message == Unreached) == true).Select(m => $"{m.Name} ({Unreached})"));
        bool quorum = storage.Count - down.Count >= spec.WriteQuorum;
        var failed = storage.FindAll(s => s.CannotStart);
        bool sleeps = compute.State == ProcessStates.Sleeping;
        if (compute.State != ProcessStates.Ready && !sleeps && storage.Count - failed.Count < (needsAllCopies ? spec.Copies : spec.WriteQuorum))
        {
            return (ClusterPhases.Failed, Reasons(failed, " cannot start"));
        }

        if (compute.State is ProcessStates.Failed or ProcessStates.Fenced)
        {
            return (ClusterPhases.Failed, $"{compute.Name} is {compute.State}: {compute.Message ?? "see its log"}");
        }

        if (compute.State == ProcessStates.Ready || sleeps)
        {
            return !quorum ? (ClusterPhases.Unavailable, $"{(sleeps ? null : compute.Message) ?? $"commits wait for {Plural.Of(spec.WriteQuorum, "copy", "copies")}"}; down: {string.Join(", ", down)}")
                : compute.StandbyProblem is not null ? (ClusterPhases.Degraded, compute.Message)
                : compute.Follows?.Superseded is { } warning ? (ClusterPhases.Degraded, $"{warning}; follow that volume with a new cluster (./redoubt restore --follow)")
                : down.Count > 0 ? (ClusterPhases.Degraded, $"down: {string.Join(", ", down)}")
                : storage.SelectMany(m => (m.Segments ?? []).Select(s => (m.Name, Segment: s))).FirstOrDefault(s => s.Segment.State != SegmentStates.Complete) is { Name: { } name } found
                    ? (ClusterPhases.Degraded, $"{name} is {found.Segment.State} in group {found.Segment.Group}{(found.Segment.Message is { } why ? $": {why}" : "")}")
                : storage.FirstOrDefault(s => s.Disk?.Message is not null) is { } crowded ? (ClusterPhases.Degraded, $"{crowded.Name}: {crowded.Disk!.Message}")
                : storage.Exists(m => m.Segments?.Any(s => s.Hydrating?.Problem is not null) == true) ? (ClusterPhases.Degraded, Copying(storage))
                : (sleeps ? ClusterPhases.Sleeping : ClusterPhases.Ready, string.Join("; ", new[] { Following(spec, compute), compute.Message, Copying(storage), NotArchiving(storage) }.OfType<string>()) is { Length: > 0 } said ? said : null);
        }

        string doing = compute.Message ?? $"{compute.Name} is {compute.State}";
        if (!quorum && hasServed && storage.TrueForAll(s => s.Seeding is null))
        {
            string needed = Plural.Of(spec.WriteQuorum, "copy", "copies");
            return (ClusterPhases.Unavailable, $"no write quorum: a commit needs {needed}; down: {string.Join(", ", down)}; {doing}");
        }

        bool isDown = compute.State is ProcessStates.Stopped or ProcessStates.Isolated or ProcessStates.Unresponsive;
        return (
            isDown ? ClusterPhases.Unavailable : ClusterPhases.Starting,
            Reasons(storage.Where(s => s.Message is not null), "") is { Length: > 0 } reasons ? $"{reasons}; {doing}" : doing);
    }

    /// <summary>What a cluster without a primary follows; null: it has one.</summary>
    private static string? Following(ClusterSpec spec, ClusterStatus.Member compute) => compute.Follows is not { } follows ? null : string.Create(
        CultureInfo.InvariantCulture, $"follows {follows.Place}, {follows.LagMs / 1000.0:0.0} s behind it; read-only until it is promoted");

    /// <summary>How far a cluster that is made from a snapshot is; null: it is whole.</summary>
    private static string? Copying(List<ClusterStatus.Member> storage)
    {
        var missing = storage.SelectMany(m => m.Segments ?? []).Select(s => s.Hydrating).OfType<HydrationReport>().ToList();
        return missing.Count == 0 ? null : $"copying pages from the restore source: {100 * missing.Sum(h => h.Pages) / Math.Max(1, missing.Sum(h => h.Of))} %"
            + (missing.Select(h => h.Problem).FirstOrDefault(p => p is not null) is { } problem ? $"; stalled: {problem}" : "");
    }

    /// <summary>Why the archive does not get on, or cannot be restored; null: all is well, or there is none.</summary>
    private static string? NotArchiving(List<ClusterStatus.Member> storage)
    {
        var archives = storage.SelectMany(m => m.Segments ?? []).Select(s => s.Archive).OfType<ClusterStatus.ArchiveState>().ToList();
        return archives.Find(a => a.Problem is not null) is { } stalled ? $"nothing is archived: {stalled.Problem}"
            : archives.Find(a => a.Window?.Problem is not null) is { } flawed ? $"the archive is not fully restorable: {flawed.Window!.Problem}"
            : archives.Exists(a => a.Window is { To: null }) ? "nothing can be restored from the archive yet: it has no base backup"
            : archives.Exists(a => a.Window is { BaseConfirmed: false }) ? "the newest base backup is not confirmed yet"
            : null;
    }

    /// <summary>Processes with their messages; those with the same message are named together.</summary>
    private static string Reasons(IEnumerable<ClusterStatus.Member> members, string verb) =>
        string.Join("; ", members.GroupBy(m => m.Message).Select(same => $"{string.Join(", ", same.Select(m => m.Name))}{verb}: {same.Key?.TrimEnd('.')}"));

    private static string? Text(string? text) => string.IsNullOrEmpty(text) ? null : text;

    /// <summary>What a process has answered, or why it does not listen.</summary>
    private sealed record Observation(ManagedProcess Process, StorageReport? Storage = null, ComputeReport? Compute = null, string? Problem = null, GatewayReport? Gateway = null)
    {
        public string? State => Storage?.State ?? Compute?.State ?? Gateway?.State;

        /// <summary>It runs and does not answer.</summary>
        public bool IsSilent { get; init; }
    }
}
