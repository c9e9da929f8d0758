using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Asks the processes in the pods for their status, and storage now and then for its metrics, over HTTP (traffic to pods, none to the API server) and tells when an
/// answer differs in something that the planner acts on.
/// </summary>
public sealed class DataPlaneMonitor(HttpClient http, TimeProvider time) : IDisposable
{
    /// <summary>A writer's silence is followed second by second for so long; after that every ten seconds make a new plan.</summary>
    private const int WatchedSilenceMs = 60_000;
    private static readonly TimeSpan Hurried = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Busy = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);

    /// <summary>For the storage of a primary that sleeps.</summary>
    private static readonly TimeSpan Drowsy = TimeSpan.FromSeconds(20);

    /// <summary>Of many pods each is asked less often, so that all together cost the operator a few hundred questions a second at most.</summary>
    private static readonly TimeSpan Share = TimeSpan.FromMilliseconds(2);

    /// <summary>A single answer that comes late is no silence.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    /// <summary>An answer that takes this long comes from a node that is short of processor time.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromMilliseconds(800);

    /// <summary>A pod that answered late and has been silent for longer than this is taken for lost.</summary>
    private static readonly TimeSpan Starving = TimeSpan.FromSeconds(30);

    /// <summary>How long a question keeps one of the places that limit how many are asked at once.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(100);

    /// <summary>An agent that has missed two orders in a row counts for so long as one that takes none: its label tells it.</summary>
    private static readonly TimeSpan OrderPause = TimeSpan.FromSeconds(10);

    /// <summary>By pod and address: after a reboot of its node the same pod has another one.</summary>
    private readonly ConcurrentDictionary<TargetId, Target> targets = new();

    /// <summary>The same by cluster, as each plan asks for them and there may be a thousand clusters.</summary>
    private readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<TargetId, Target>> clusters = new();
    private volatile IReadOnlyDictionary<string, int> slowStorage = new Dictionary<string, int>();
    private volatile IReadOnlySet<string> silentNodes = new HashSet<string>();
    private readonly SemaphoreSlim parallel = new(32);

    /// <summary>Told with the cluster whose processes say something new.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Sets which pods of a cluster to ask: those that run and have an address.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="pods">Its pods.</param>
    /// <param name="busy">Whether something is going on, so that answers are wanted more often.</param>
    /// <param name="asleep">Whether the primary sleeps and nothing is going on, so that storage has no news.</param>
    /// <param name="draining">A terminating primary whose successor waits for it.</param>
    /// <param name="isPausing">Whether clients wait for the pod of a major upgrade.</param>
    /// <param name="readsGateways">Whether the gateways' pools and reads are wanted.</param>
    public void Track(
        ObjectKey cluster, IEnumerable<V1Pod> pods, bool busy, bool asleep = false, string? draining = null, bool isPausing = false,
        bool readsGateways = false)
    {
        var wanted = new Dictionary<TargetId, Target>();
        foreach (var pod in pods.Where(p => IsAsked(p) && p.Status is { Phase: "Running", PodIP.Length: > 0 }
            && (!p.IsTerminating() || p.Metadata.Name == draining)))
        {
            var (kind, path) = pod.IsCompute() ? (Kind.Compute, $"{Ports.ComputeHttp}/status")
                : pod.Role() == Names.Gateway ? (Kind.Gateway, $"{Ports.GatewayHttp}{TenantPod.PathOf(pod)}/healthz")
                : (Kind.Storage, $"{Ports.StorageHttp}{TenantPod.PathOf(pod)}/status");
            var id = new TargetId(ObjectKey.Of(pod), pod.Metadata.Uid, pod.Host());
            var target = targets.GetOrAdd(id, _ => new Target(cluster, kind, pod.Spec?.NodeName, new Uri($"http://{pod.Host()}:{path}")));
            wanted[id] = target;
            target.HasStarted |= pod.IsReady();
            target.IsBehindService = pod.Role() is Names.Gateway or Names.Replica;
            target.IsRead = readsGateways && kind == Kind.Gateway;

            // Clients wait for a replica that becomes the primary.
            var period = pod.Role() == Names.Compute && pod.Metadata.Label(Names.FollowLabel) != "yes" && target.Report?.Compute is { Role: ProcessRoles.Replica, Follow: null } ? Hurried
                : busy || target.Report?.Compute?.Peer?.Role == Control.Peers.PeerRoles.Standby ? Busy : Quiet;
            target.IsDraining = pod.Metadata.Name == draining;
            period = target.IsDraining || (isPausing && pod.Role() == Names.Upgrade) ? Hurried : asleep && kind == Kind.Storage ? Drowsy : period;
            target.Due = period < target.Period ? default : target.Due;
            target.Period = period;
        }

        if (clusters.TryRemove(cluster, out var before))
        {
            foreach (var id in before.Keys.Where(k => !wanted.ContainsKey(k)))
            {
                before[id].IsTracked = false;
                targets.TryRemove(id, out _);
            }
        }

        if (wanted.Count > 0)
        {
            clusters[cluster] = wanted;
        }
    }

    /// <summary>The newest reports of a cluster, by name of the pod.</summary>
    public IReadOnlyDictionary<string, PodReport> Reports(ObjectKey cluster) =>
        (clusters.GetValueOrDefault(cluster) ?? new Dictionary<TargetId, Target>())
            .Where(t => t.Value.Report is not null).GroupBy(t => t.Key.Pod.Name).ToDictionary(g => g.Key, g => g.First().Value.Report!);

    /// <summary>Takes an agent's answer to an order as its newest report; null: the order has failed.</summary>
    public void Ordered(V1Pod pod, ComputeReport? answer)
    {
        if (!targets.TryGetValue(new TargetId(ObjectKey.Of(pod), pod.Metadata.Uid, pod.Host()), out var target))
        {
            return;
        }

        lock (target.Gate)
        {
            target.FailedOrders = answer is null ? target.FailedOrders + 1 : 0;
            if (answer is not null)
            {
                target.Orders++;
                Take(target, null, answer);
            }
            else if (target.FailedOrders > 1 && target.Report is { Compute: { } last } report)
            {
                target.NoOrdersUntil = time.GetUtcNow() + OrderPause;
                target.Report = report with { Compute = last with { OrderNonce = null } };
            }
        }

        target.Due = default;
        Tell(target);
    }

    /// <summary>How many storage pods of any cluster answer late, by node. Those of a lost node do not answer at all.</summary>
    public IReadOnlyDictionary<string, int> SlowStorage() => slowStorage;

    /// <summary>Nodes on which a pod has fallen silent and none answers.</summary>
    public IReadOnlySet<string> SilentNodes() => silentNodes;

    /// <summary>Asks until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(250), time);
        try
        {
            while (await timer.WaitForNextTickAsync(cancel))
            {
                slowStorage = targets.Select(t => t.Value).Where(t => t is { Kind: Kind.Storage, Node: not null } && t.Pace >= Late && !(time.GetUtcNow() - t.FailingSince > Starving))
                    .GroupBy(t => t.Node!).ToDictionary(g => g.Key, g => g.Count());
                var now = time.GetUtcNow();
                var failing = LookAtNodes();
                foreach (var target in targets.Select(t => t.Value).Where(t => !t.Asking && (t.Due <= now || t.AskedAt < failing.GetValueOrDefault(t.Node ?? ""))))
                {
                    target.Asking = true;
                    _ = AskAsync(target, cancel);
                }
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ordered.
        }
    }

    public void Dispose() => parallel.Dispose();

    /// <summary>A gateway matters while its Service could lead to it, or is kept from that.</summary>
    private static bool IsAsked(V1Pod pod) => pod.Role() == Names.Gateway ? pod.IsReady() || pod.IsWithdrawn() : pod.Role() is not (Names.Restore or Names.Reserve or Names.ExtensionCheck);

    /// <summary>Notes the silent nodes.</summary>
    /// <returns>By node, when a pod there last began to fail. Its neighbours are asked at once, however rarely they are otherwise.</returns>
    private Dictionary<string, DateTimeOffset> LookAtNodes()
    {
        var failing = targets.Select(t => t.Value).Where(t => t is { HasStarted: true, FailingSince: not null, Node: not null }).ToList();
        var silent = failing.Where(t => t.Report is { IsReachable: false }).Select(t => t.Node!).ToHashSet();
        if (silent.Count > 0)
        {
            silent.ExceptWith(targets.Select(t => t.Value).Where(t => t is { FailingSince: null, Report: not null }).Select(t => t.Node ?? ""));
        }

        silentNodes = silent;
        return failing.GroupBy(t => t.Node!).ToDictionary(g => g.Key, g => g.Max(t => t.FailingSince) ?? default);
    }

    /// <summary>Asks once, and again by itself while the next question is due before the timer would get to it.</summary>
    private async Task AskAsync(Target target, CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await AskInTurnAsync(target, cancel);
                Tell(target);
                if (Urgency(target) is not { } soon || !target.IsTracked)
                {
                    break;
                }

                await Task.Delay(soon, time, cancel);
            }

            if (target is { Kind: Kind.Storage, FailingSince: null } && target.MeasureDue <= time.GetUtcNow())
            {
                await MeasureAsync(target, cancel);
            }

            if (target is { IsRead: true, FailingSince: null } && target.MeasureDue <= time.GetUtcNow())
            {
                await ReadGatewayAsync(target, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ordered.
        }
        finally
        {
            // Clients time out until the second failure takes the pod out of its Service.
            target.Due = target is { IsBehindService: true, HasStarted: true, FailingSince: not null, Report: not { IsReachable: false } } ? default
                : time.GetUtcNow() + (target.FailingSince is not null || target.Period < Quiet || FillsSoon(target) ? Busy : Durations.Max(target.Period, Share * targets.Count));
            target.Asking = false;
        }
    }

    /// <summary>A pod that is silent gives up its place long before its timeout, so the pods of a lost node delay no others.</summary>
    private async Task AskInTurnAsync(Target target, CancellationToken cancel)
    {
        if (target.FailingSince is not null)
        {
            await AskOnceAsync(target, cancel);
            return;
        }

        await parallel.WaitAsync(cancel);
        var asking = AskOnceAsync(target, cancel);
        await asking.WaitAsync(LongestTurn, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!cancel.IsCancellationRequested)
        {
            parallel.Release();
        }

        await asking;
    }

    /// <summary>How soon to ask again when clients wait for the answer; null when none do.</summary>
    private static TimeSpan? Urgency(Target target)
    {
        if (target.FailingSince is not null || target.Period == Drowsy)
        {
            return null;
        }

        if (target.Period == Hurried || target.Report?.Compute?.Promotion == PromotionStates.Preparing)
        {
            return Hurried;
        }

        // Just after each whole second of a writer's silence: one of them is the end of its lease.
        return WriterSilence(target.Report) is { } ms and >= 1_500 and < WatchedSilenceMs ? TimeSpan.FromMilliseconds(1_010 - (ms % 1_000)) : null;
    }

    /// <summary>A load takes the rest of so small a volume within a few polls.</summary>
    private static bool FillsSoon(Target target) => target.Period != Drowsy && target.Report?.Storage?.Disk?.Free < 512 << 20;

    private static long? WriterSilence(PodReport? report) => report?.Storage?.Segments.Max(s => s.WriterSilentMs);

    private void Tell(Target target)
    {
        lock (target.Gate)
        {
            var now = time.GetUtcNow();
            var told = Essence(target.Report) + Essence(target.Report?.Compute?.Import) + Essence(target.Report?.Compute?.Peer);
            var vdl = target.Report?.Compute?.Vdl ?? string.Join(' ', target.Report?.Storage?.Segments.Select(s => s.Archive?.At) ?? []);
            if (told == target.Told && (vdl == target.ToldVdl || now - target.ToldAt < StatusWriter.LsnPeriod))
            {
                return;
            }

            target.Told = told;
            target.ToldVdl = vdl;
            target.ToldAt = now;
        }

        Changed?.Invoke(target.Cluster);
    }

    private async Task AskOnceAsync(Target target, CancellationToken cancel)
    {
        var (asked, began) = (time.GetUtcNow(), time.GetTimestamp());
        int orders = target.Orders;
        target.AskedAt = asked;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(TimeSpan.FromSeconds(2));
            var compute = target.Kind == Kind.Compute ? await http.GetFromJsonAsync(target.Address, StatusJson.Compute, limit.Token) : null;
            var storage = target.Kind == Kind.Storage ? await http.GetFromJsonAsync(target.Address, StatusJson.Storage, limit.Token) : null;
            if (target.Kind == Kind.Gateway)
            {
                await http.GetStringAsync(target.Address, limit.Token);
            }

            lock (target.Gate)
            {
                // The answer to an order that was sent meanwhile may be newer.
                if (orders == target.Orders)
                {
                    Take(target, storage, compute);
                }
            }

            target.Pace = time.GetElapsedTime(began);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            lock (target.Gate)
            {
                if (target is { IsDraining: true, Report: { Compute: { } last } report } && e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                {
                    // The agent has exited, which its kubelet reports only later.
                    target.Report = report with { Compute = last with { Drained = true, UnsavedUnlogged = null } };
                }

                if (target.FailingSince is not { } since)
                {
                    target.FailingSince = asked;
                }
                else if (target.Report is not { IsReachable: false } && time.GetUtcNow() - since >= Tolerance)
                {
                    target.Report = (target.Report ?? new PodReport(null, null, null)) with { UnreachableSince = since.UtcDateTime };
                }
            }
        }
    }

    private void Take(Target target, StorageReport? storage, ComputeReport? compute)
    {
        var now = time.GetUtcNow();
        if (compute is { State: ProcessStates.Failed, Message.Length: > 0 })
        {
            // It starts again within a second, and what it said is gone then.
            target.LastFailure = compute.Message;
        }

        compute = compute is null || compute.LastWords is { Length: > 0 } ? compute : compute with { LastWords = target.LastFailure };
        compute = compute is not null && now < target.NoOrdersUntil ? compute with { OrderNonce = null } : compute;
        target.Fill.Note(storage?.Disk, now, storage?.History?.Bytes ?? 0);
        target.Report = new PodReport(storage, compute, null, target.Report?.Compute?.Vdl, target.Acks.Milliseconds)
        {
            FillRate = target.Fill.BytesPerSecond,
            BackSince = target.Report is { IsReachable: false } ? now.UtcDateTime : target.Report?.BackSince,
            AsleepAt = compute?.State == ProcessStates.Sleeping ? now.UtcDateTime : target.Report?.AsleepAt,
            Gateway = target.IsRead ? target.Report?.Gateway : null,
        };
        target.FailingSince = null;
        target.HasStarted = true;
    }

    /// <summary>Reads how quickly a copy acknowledges log. Where that fails the next time is soon enough.</summary>
    private async Task MeasureAsync(Target target, CancellationToken cancel)
    {
        target.MeasureDue = time.GetUtcNow() + Durations.Max(AckPace.Period, Share * targets.Count * 10);
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(TimeSpan.FromSeconds(2));
            using var metrics = new StreamReader(await http.GetStreamAsync(new Uri(target.Address, "metrics"), limit.Token));
            await target.Acks.ReadAsync(metrics, limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // Whether the process answers at all, its status tells.
        }
    }

    /// <summary>Reads a gateway's pools and reads. That walks all its sessions, so it is rare, and no part of the probe.</summary>
    private async Task ReadGatewayAsync(Target target, CancellationToken cancel)
    {
        target.MeasureDue = time.GetUtcNow() + Durations.Max(StatusWriter.LsnPeriod, Share * targets.Count * 10);
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(TimeSpan.FromSeconds(2));
            var report = await http.GetFromJsonAsync(new Uri(target.Address, "status"), StatusJson.Gateway, limit.Token);
            bool isNews;
            lock (target.Gate)
            {
                isNews = Json(report) != Json(target.Report?.Gateway);
                target.Report = target.Report is { } last ? last with { Gateway = report } : null;
            }

            if (isNews)
            {
                Changed?.Invoke(target.Cluster);
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // Whether the gateway answers at all, its probe tells.
        }

        static string? Json(GatewayReport? report) => report is null ? null : JsonSerializer.Serialize(report, StatusJson.Gateway);
    }

    /// <summary>What the planner acts on, without the LSNs that move all the time.</summary>
    private static string Essence(PodReport? report) => report switch
    {
        null => "",
        { Compute: { } c } => $"{report.IsReachable} {c.Role} {c.Promotion} {c.OrderNonce} {ReplicaPlan.Distance(c)} {c.State} {c.Message} {c.Epoch} {string.Join(',', c.PendingRestart ?? [])} {c.ParametersHash} {c.DisabledFeatures?.Count} {string.Join(';', c.ParametersRejected ?? [])} {string.Join(';', c.ParameterWarnings ?? [])} {c.HeldSubscriptions?.Count} {(c.CollationMismatches is { } m ? CollationMismatch.Summarize(m) : null)} {c.AdministrationProblem} {c.DeclarationProblem} {c.TlsProblem} {string.Join(';', c.ChangedBySql ?? [])} {c.KeptAwakeBy} {c.Drained} {c.UnsavedUnlogged} {c.ScriptError} {c.Upgrade?.Stage} {c.Slots?.Count} {c.LastWords} {string.Join(',', report.Lagging())}",
        { Storage: { } s } => $"{report.IsReachable} {s.State} {s.Successor} {s.Disk?.Total} {s.Disk?.State} {DiskPressure.Of(report)} {DiskPressure.Causes(report)} {SilenceStep(report)} {s.Seeding?.Percent} {s.Seeding?.Problem} {s.Branches?.Count > 0} {s.Branches?.Incomplete > 0} {s.Holdings?.Count(h => h.LacksPin || h.IsRepairing)} {s.Holdings?.Count(h => h.Stall is not null)} {Essence(s.History ?? s.Reach)} " + string.Join(';', s.Segments.Select(g => $"{g.Group} {g.Epoch} {g.Generation} {g.Membership} {g.Run} {g.Rollback} {g.State} {g.Message} {g.Hydrating is null} {g.Hydrating?.Problem is null} {ArchivePlan.IsBehind(g.Archive)} {g.Archive?.Base} {g.Archive?.Window?.From} {g.Archive?.Window?.BaseConfirmed} {g.Archive?.Window?.Problem} {g.Archive?.EstimatedRestoreSeconds is null} {Essence(g.Shards)}")),
        _ => report.IsReachable ? "reachable" : "unreachable",
    };

    private static string? Essence(Control.Imports.ImportReport? import) => import is null ? null
        : $"{import.Id} {import.Request} {import.Phase} {import.Refusal} {import.Problem} {import.Verification?.Request} "
            + $"{import.Warnings?.Count} {import.Leftovers?.Count}";

    private static string? Essence(Control.Peers.PeerStatus? peer) => peer is null ? null
        : $"{peer with { LagSeconds = peer.LagSeconds / 60, AtRiskSeconds = peer.AtRiskSeconds / 60 }}";

    private static string? Essence(HistoryReport? history) => history is null ? null
        : $"{history.WindowMs} {history.FromLsn is null} {history.FromTime is null} {history.LimitedBy}";

    private static string? Essence(ShardsReport? shards) => shards is null ? null
        : $"{string.Join(',', shards.Held)} {shards.IsIntact} {shards.IsCopying} {shards.HasLeftovers} {shards.Problem}";

    private static long SilenceStep(PodReport report) => WriterSilence(report) is not { } ms || ms < Witness.Suspicion.TotalMilliseconds ? 0
        : ms < WatchedSilenceMs ? ms / 1_000 : -Math.Min(ms / 10_000, 60);

    private enum Kind { Storage, Compute, Gateway }

    private readonly record struct TargetId(ObjectKey Pod, string Uid, string Host);

    private sealed class Target(ObjectKey cluster, Kind kind, string? node, Uri address)
    {
        public ObjectKey Cluster { get; } = cluster;
        public Kind Kind { get; } = kind;
        public bool HasStarted { get; set; }
        public bool IsBehindService { get; set; }
        public bool IsRead { get; set; }
        public DateTimeOffset AskedAt { get; set; }
        public string? Node { get; } = node;
        public TimeSpan Pace { get; set; }
        public AckPace Acks { get; } = new();
        public FillRate Fill { get; } = new();
        public DateTimeOffset MeasureDue { get; set; }
        public string? LastFailure { get; set; }
        public Uri Address { get; } = address;
        public TimeSpan Period { get; set; } = Busy;
        public DateTimeOffset Due { get; set; }
        public bool IsDraining { get; set; }
        public volatile bool Asking;
        public volatile bool IsTracked = true;
        public Lock Gate { get; } = new();
        public int Orders { get; set; }
        public int FailedOrders { get; set; }
        public DateTimeOffset NoOrdersUntil { get; set; }
        public DateTimeOffset? FailingSince { get; set; }
        public PodReport? Report { get; set; }
        public string Told { get; set; } = "";
        public string? ToldVdl { get; set; }
        public DateTimeOffset ToldAt { get; set; }
    }
}
