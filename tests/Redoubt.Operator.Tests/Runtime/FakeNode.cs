using System.Globalization;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>
/// Scheduler, kubelet, volume provisioner and the processes in the pods, as far as the operator can tell: a pod runs and is
/// ready at once, and answers <c>/status</c> (this is also the handler through which the operator asks). What processes say
/// can be set. The real processes run in the end-to-end suite.
/// </summary>
internal sealed class FakeNode : HttpMessageHandler, IAsyncDisposable
{
    private readonly Registry registry;
    private readonly FakeSnapshotStorage snapshots;
    private readonly Channel<Action> work = Channel.CreateUnbounded<Action>();
    private readonly WatchedObjects pods, nodes, claims;
    private readonly Task running;
    private readonly ConcurrentDictionary<string, (string Namespace, string Name)> addresses = new();
    private readonly ConcurrentDictionary<string, long> epochs = new();
    private readonly ConcurrentDictionary<string, bool> replicas = new();
    private int lastAddress;
    private int longPolls;
    private int podsStarted;
    private int slowAnswers;
    private long lastEpoch;

    public FakeNode(Registry registry, FakeSnapshotStorage snapshots)
    {
        this.snapshots = snapshots;
        this.registry = registry;
        pods = new(registry, BuiltInTypes.Pods, pod => work.Writer.TryWrite(() => Pod(pod.Namespace(), pod.Name())));
        nodes = new(registry, BuiltInTypes.Nodes, _ => work.Writer.TryWrite(PlaceWaitingPods));
        claims = new(registry, BuiltInTypes.Claims, claim => work.Writer.TryWrite(() => Claim(claim)));
        running = Task.Run(RunAsync);
    }

    /// <summary>State of the segments of a storage pod, by name of the pod; <c>complete</c> when absent.</summary>
    public ConcurrentDictionary<string, string> SegmentStates { get; } = new();

    /// <summary>Parameters that wait for a restart, by name of the compute pod.</summary>
    public ConcurrentDictionary<string, string[]> PendingRestart { get; } = new();

    /// <summary>Processes that do not answer, by name of the pod.</summary>
    public ConcurrentDictionary<string, bool> Silent { get; } = new();

    /// <summary>How long the processes of a node think before they answer.</summary>
    public ConcurrentDictionary<string, TimeSpan> Slow { get; } = new();

    /// <summary>How many answers have been given after such a delay.</summary>
    public int SlowAnswers => Volatile.Read(ref slowAnswers);

    /// <summary>How many pods have begun to run.</summary>
    public int PodsStarted => Volatile.Read(ref podsStarted);

    /// <summary>How long a copy takes to acknowledge log, by name of its pod, where it is not two milliseconds.</summary>
    public ConcurrentDictionary<string, double> AckMs { get; } = new();

    /// <summary>How often the metrics of a pod were read.</summary>
    private readonly ConcurrentDictionary<string, int> measured = new();

    /// <summary>More fields of the status of compute pods, by name of the pod; <c>*</c> is every one.</summary>
    public ConcurrentDictionary<string, JsonObject> More { get; } = new();

    /// <summary>Whom every segment names as its writer, and how long it has not heard one; null: storage of release 33c64ee.</summary>
    public (string Pod, long SilentMs)? Writer { get; set; }

    /// <summary>Decides whether an agent takes an order.</summary>
    public Func<HttpRequestMessage, HttpStatusCode> Ordered { get; set; } = _ => HttpStatusCode.NotFound;

    /// <summary>What every segment reports of its archive; null: nothing.</summary>
    public JsonObject? Archive { get; set; }

    /// <summary>Once it is set, the gateways say that a client waits for the primary.</summary>
    public TaskCompletionSource ClientWaits { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gateways that take routes; null: they are of a release without branches.</summary>
    public Branches.FakeGateways? Gateways { get; set; }

    /// <summary>What the process in a change stream's pod says.</summary>
    public Func<JsonObject, JsonObject> Streams { get; set; } = _ => [];

    /// <summary>Whether storage has a branch's volume. Until then the job of an upgrade waits, and after that it reports what <see cref="More"/> has.</summary>
    public Func<string, bool> HasBranch { get; set; } = _ => false;

    /// <summary>The termination message of a pod that reads an archive; null: it runs on. By default a new cluster's is empty.</summary>
    public Func<JsonObject, string?> Finds { get; set; } =
        pod => pod.ToJsonString().Contains(Control.Environments.Variables.Cluster, StringComparison.Ordinal) ? "{}" : null;

    /// <summary>Questions that the gateways hold until a client waits.</summary>
    public int LongPolls => Volatile.Read(ref longPolls);

    /// <summary>Whether volumes stay on the node on which they were first used.</summary>
    public bool LocalVolumes { get; set; }

    /// <summary>Nodes of volumes, when those are local.</summary>
    private readonly ConcurrentDictionary<string, string> homes = new();

    /// <summary>Images that cannot be pulled.</summary>
    public ConcurrentDictionary<string, bool> BrokenImages { get; } = new();

    /// <summary>Called with the name of each pod that begins to run.</summary>
    public event Action<string>? Started;

    /// <summary>Ends the container of a pod.</summary>
    /// <param name="pod">Its name.</param>
    /// <param name="exitCode">Its exit status.</param>
    /// <param name="reason">The kubelet's reason, for example OOMKilled.</param>
    /// <param name="message">What the container left in its termination message.</param>
    public void Kill(string pod, int exitCode, string? reason = null, string? message = null)
    {
        var now = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ssZ");
        var ended = new JsonObject { ["exitCode"] = exitCode, ["startedAt"] = now, ["finishedAt"] = now, ["reason"] = reason ?? "Error" };
        if (message is not null)
        {
            ended["message"] = message;
        }

        End(pod, status => status["containerStatuses"] = new JsonArray(new JsonObject
        {
            ["name"] = "compute",
            ["image"] = "x",
            ["imageID"] = "x",
            ["ready"] = false,
            ["restartCount"] = 0,
            ["state"] = new JsonObject { ["terminated"] = ended.DeepClone() },
        }));
    }

    /// <summary>The kubelet evicts a pod for want of something.</summary>
    public void Evict(string pod, string message) => End(pod, status =>
    {
        status["reason"] = "Evicted";
        status["message"] = message;
    });

    private void End(string pod, Action<JsonObject> how) => Report(pod, status =>
    {
        status["phase"] = "Failed";
        status["conditions"] = Readiness("False");
        how(status);
    });

    /// <summary>The kubelet's probe of a pod succeeds or fails from now on.</summary>
    public void SetReady(string pod, bool ready) => Report(pod, status => status["conditions"] = Readiness(ready ? "True" : "False"));

    /// <summary>The node of a pod starts again: the same pod has another address.</summary>
    public void Reboot(string pod)
    {
        var value = registry.Get(BuiltInTypes.Pods, "default", pod);
        addresses.TryRemove(value.Text("status", "podIP")!, out _);
        var address = NewAddress(value);
        Report(pod, status => (status["podIP"], status["podIPs"]) = (address, null));
    }

    /// <summary>Changes the status of a pod, as its kubelet does.</summary>
    public void Report(string pod, Action<JsonObject> change) => pods.Note(registry.ChangeStatus(BuiltInTypes.Pods, "default", pod, change));

    private static JsonArray Readiness(string status) => [new JsonObject { ["type"] = "Ready", ["status"] = status }];

    /// <summary>The operator may hear that a pod runs before the copy here has it.</summary>
    private JsonObject? Find(string ns, string name) =>
        pods.TryGet(ns, name) is { } pod && pod.Text("status", "phase") != "Pending" ? pod : registry.TryGet(BuiltInTypes.Pods, ns, name);

    private string NewAddress(JsonObject pod)
    {
        var number = Interlocked.Increment(ref lastAddress);
        var address = $"127.9.{number / 250}.{1 + (number % 250)}";
        addresses[address] = (pod.Namespace(), pod.Name());
        return address;
    }

    /// <summary>PostgreSQL starts again inside a compute pod.</summary>
    public void Reopen(string pod) => epochs[pod] = Interlocked.Increment(ref lastEpoch);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!addresses.TryGetValue(request.RequestUri!.Host, out var id) || Find(id.Namespace, id.Name) is not { } value
            || value.Text("status", "phase") != "Running")
        {
            throw new HttpRequestException("Connection refused.");
        }

        var pod = id.Name;
        if (Silent.ContainsKey(pod))
        {
            throw new HttpRequestException("No answer.");
        }

        if (Slow.TryGetValue(value.Text("spec", "nodeName") ?? "", out var delay))
        {
            await Task.Delay(delay, cancellationToken);
            Interlocked.Increment(ref slowAnswers);
        }

        if (request.Method == HttpMethod.Post && Ordered(request) is var answer and not HttpStatusCode.OK)
        {
            return new HttpResponseMessage(answer);
        }

        if (request.RequestUri.AbsolutePath == "/metrics")
        {
            // A thousand acknowledgements between two readings.
            int times = measured.AddOrUpdate(pod, 1, (_, n) => n + 1);
            double ms = AckMs.TryGetValue(pod, out double slow) ? slow : 2;
            return new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent(FormattableString.Invariant($"redoubt_storage_ack_seconds_sum{{group=\"0\"}} {ms * times}\nredoubt_storage_ack_seconds_count{{group=\"0\"}} {1000 * times}\n")),
            };
        }

        JsonObject status;
        if (value.Text("metadata", "labels", Names.RoleLabel) == Names.Stream)
        {
            status = Streams(value);
        }
        else if (value.Text("metadata", "labels", Names.RoleLabel) == Names.Upgrade)
        {
            bool hasBranch = HasBranch(value.Text("metadata", "labels", Names.VolumeLabel)!);
            status = new JsonObject { ["upgrade"] = hasBranch ? More["*"]["upgrade"]!.DeepClone() : new JsonObject { ["stage"] = "waiting" } };
        }
        else if (value.Text("metadata", "labels", Names.RoleLabel) == Names.Gateway && Gateways is { } gateways)
        {
            return await gateways.AnswerAsync(pod, request, cancellationToken);
        }
        else if (value.Text("metadata", "labels", Names.RoleLabel) == Names.Gateway)
        {
            if (request.RequestUri.Query.StartsWith("?wait=", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref longPolls);
                await ClientWaits.Task.WaitAsync(TimeSpan.FromSeconds(20), cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Decrement(ref longPolls);
            }

            status = new JsonObject { ["name"] = pod, ["state"] = "ready", ["primary"] = "linked", ["wanted"] = ClientWaits.Task.IsCompleted ? new JsonArray("") : new JsonArray() };
        }
        else if (value.Text("metadata", "labels", Names.RoleLabel) is Names.Compute or Names.Replica or Names.PointInTime or Names.Branch)
        {
            // A replica's process needs a moment to become the primary.
            bool isReplica = value.Text("metadata", "labels", Names.RoleLabel) is Names.Replica or Names.PointInTime;
            bool wasReplica = !replicas.TryAdd(pod, isReplica) && replicas.TryGetValue(pod, out var was) && was;
            replicas[pod] = isReplica;
            if (wasReplica && !isReplica)
            {
                epochs[pod] = Interlocked.Increment(ref lastEpoch);
            }

            status = new JsonObject
            {
                ["name"] = pod,
                ["role"] = isReplica || wasReplica ? "replica" : "primary",
                ["replayLsn"] = isReplica ? "0/2000000" : null,
                ["lagBytes"] = isReplica ? 0 : null,
                ["lagMs"] = isReplica ? 1.5 : null,
                ["slots"] = isReplica ? null : new JsonArray(),
                ["state"] = "ready",
                ["epoch"] = epochs[pod],
                ["vdl"] = "0/2000000",
                ["pendingRestart"] = new JsonArray([.. PendingRestart.GetValueOrDefault(pod, []).Select(p => (JsonNode)p)]),
            };
            foreach (var (name, field) in More.GetValueOrDefault(pod) ?? More.GetValueOrDefault("*") ?? [])
            {
                status[name] = field?.DeepClone();
            }
        }
        else
        {
            status = new JsonObject
            {
                ["name"] = pod,
                ["state"] = "ready",
                [value.ToJsonString().Contains("REDOUBT_HISTORY_WINDOW_MS", StringComparison.Ordinal) ? "history" : "reach"] =
                    new JsonObject { ["fromLsn"] = "0/1000000" },
                ["holdings"] = Holdings(Variable(value, Control.Environments.Variables.Volume)),
                ["segments"] = new JsonArray([.. Enumerable.Range(0, Groups(value)).Select(group => (JsonNode)new JsonObject
                {
                    ["group"] = group,
                    ["epoch"] = 1,
                    ["scl"] = "0/2000000",
                    ["appliedLsn"] = "0/2000000",
                    ["vdl"] = "0/2000000",
                    ["state"] = SegmentStates.GetValueOrDefault(pod, "complete"),
                    ["archive"] = Archive?.DeepClone(),
                    ["writer"] = Writer?.Pod,
                    ["writerSilentMs"] = Writer?.SilentMs,
                })]),
            };
        }

        return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(status.ToJsonString(), Encoding.UTF8, "application/json") };
    }

    private JsonArray Holdings(string? volume) => new(
    [
        .. snapshots.Stored.Where(stored => stored.Key.Volume == volume).Select(stored => new JsonObject
        {
            ["kind"] = Control.Status.HoldingKinds.Snapshot,
            ["id"] = stored.Value.Id,
            ["name"] = stored.Value.Name,
            ["lsn"] = "0/2000000",
        }),
    ]);

    private static int Groups(JsonObject pod) => int.Parse(Variable(pod, "REDOUBT_GROUPS"), CultureInfo.InvariantCulture);

    private static string Variable(JsonObject pod, string name) =>
        pod.At("spec", "containers")!.AsArray()[0]!["env"]!.AsArray().Single(e => (string?)e!["name"] == name)!["value"]!.GetValue<string>();

    public async ValueTask DisposeAsync()
    {
        work.Writer.Complete();
        await using (pods)
        await using (nodes)
        await using (claims)
        {
            await running;
        }

        Dispose();
    }

    private async Task RunAsync()
    {
        await foreach (var step in work.Reader.ReadAllAsync())
        {
            try
            {
                step();
            }
            catch (ApiException e) when (e.Code is 404 or 409)
            {
                // The object has changed or gone meanwhile, and its watch will tell.
            }
        }
    }

    /// <summary>A node that answers nobody: its pods stay as they are.</summary>
    public void Lose(string node)
    {
        lostNodes[node] = true;
        registry.ChangeStatus(BuiltInTypes.Nodes, "", node, status => status["conditions"] = Readiness("Unknown"));
        foreach (var pod in registry.List(BuiltInTypes.Pods).Where(p => p.Text("spec", "nodeName") == node))
        {
            Silent[pod.Name()] = true;
        }
    }

    private readonly ConcurrentDictionary<string, bool> lostNodes = new();

    private void PlaceWaitingPods()
    {
        foreach (var pod in pods.All.Where(p => p.Text("spec", "nodeName") is null))
        {
            work.Writer.TryWrite(() => Pod(pod.Namespace(), pod.Name()));
        }
    }

    private void Pod(string ns, string name)
    {
        if (pods.TryGet(ns, name) is not { } pod || lostNodes.ContainsKey(pod.Text("spec", "nodeName") ?? ""))
        {
            return;
        }

        if (pod.At("metadata", "deletionTimestamp") is not null)
        {
            registry.Delete(BuiltInTypes.Pods, ns, name, new DeleteOptions(0, pod.Uid()));
            return;
        }

        if (pod.Text("status", "phase") != "Pending" || pod.Text("spec", "nodeName") is not null)
        {
            return;
        }

        // As the scheduler does, it waits for the claims that the pod names.
        if (pod.Objects("spec", "volumes").Any(v => v.Text("persistentVolumeClaim", "claimName") is { } claim && claims.TryGet(ns, claim) is null))
        {
            return;
        }

        var image = pod["spec"]!["containers"]![0]!["image"]!.ToString();
        if (Place(pod) is not { } node)
        {
            var unschedulable = new JsonObject
            {
                ["type"] = "PodScheduled", ["status"] = "False", ["reason"] = "Unschedulable", ["message"] = "no node takes the pod",
            };
            if (!pod.Objects("status", "conditions").Any(c => c.Text("reason") == "Unschedulable"))
            {
                pods.Note(PatchStatus(BuiltInTypes.Pods, pod, new() { ["conditions"] = new JsonArray(unschedulable) }));
            }

            return;
        }

        registry.Post(BuiltInTypes.Pods, ns, name, "binding", new()
        {
            ["metadata"] = new JsonObject { ["name"] = name, ["uid"] = pod.Uid() }, ["target"] = new JsonObject { ["name"] = node },
        });
        if (BrokenImages.ContainsKey(image))
        {
            pods.Note(PatchStatus(BuiltInTypes.Pods, pod, new()
            {
                ["containerStatuses"] = new JsonArray(new JsonObject
                {
                    ["name"] = pod["spec"]!["containers"]![0]!["name"]!.DeepClone(),
                    ["image"] = image,
                    ["imageID"] = "",
                    ["ready"] = false,
                    ["restartCount"] = 0,
                    ["state"] = new JsonObject { ["waiting"] = new JsonObject { ["reason"] = "ErrImagePull", ["message"] = "not found" } },
                }),
            }));
            return;
        }

        if (pod.Text("metadata", "labels", Names.RoleLabel) == Names.Restore && Finds(pod) is { } answer)
        {
            var ended = new JsonObject { ["terminated"] = new JsonObject { ["exitCode"] = 0, ["message"] = answer } };
            pods.Note(PatchStatus(BuiltInTypes.Pods, pod, new()
            {
                ["phase"] = "Succeeded",
                ["containerStatuses"] = new JsonArray(new JsonObject { ["name"] = Names.Restore, ["state"] = ended }),
            }));
            return;
        }

        epochs[pod.Name()] = Interlocked.Increment(ref lastEpoch);
        pods.Note(PatchStatus(BuiltInTypes.Pods, pod, new() { ["phase"] = "Running", ["podIP"] = NewAddress(pod), ["conditions"] = Readiness("True") }));
        Interlocked.Increment(ref podsStarted);
        Started?.Invoke(pod.Name());
    }

    /// <summary>Of this very object: another one of its name is a conflict.</summary>
    private JsonObject PatchStatus(ResourceType type, JsonObject of, JsonObject status)
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["uid"] = of.Uid() }, ["status"] = status };
        try
        {
            return registry.Patch(type, of.Namespace(), of.Name(), Registry.MergePatch, patch, "status", new WriteOptions("kubelet"));
        }
        catch (ApiException e) when (e.Message.Contains("metadata.uid", StringComparison.Ordinal))
        {
            throw new ApiException(409, e.Message);
        }
    }

    /// <summary>The node with the fewest pods that is not cordoned, is in the zone that the pod asks for and, for local volumes, has its volume.</summary>
    private string? Place(JsonObject pod)
    {
        var zones = pod.Objects("spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms")
            .SelectMany(t => t.Objects("matchExpressions")).Where(e => e.Text("key") == "topology.kubernetes.io/zone").SelectMany(e => e.Strings("values")).ToList();
        var isStorage = pod.Text("metadata", "labels", Names.RoleLabel) == Names.Storage;
        var home = LocalVolumes && isStorage ? homes.GetValueOrDefault(pod.Name()) : null;
        var load = pods.All.ToLookup(p => p.Text("spec", "nodeName") ?? "");
        var node = nodes.All
            .Where(n => (pod.Object("spec", "nodeSelector") ?? []).All(s => n.Text("metadata", "labels", s.Key) == s.Value.Text()))
            .Where(n => n.Flag("spec", "unschedulable") is not true && !lostNodes.ContainsKey(n.Name()) && (home is null || n.Name() == home)
                && (zones.Count == 0 || zones.Contains(n.Text("metadata", "labels", "topology.kubernetes.io/zone") ?? "")))
            .OrderBy(n => load[n.Name()].Count()).ThenBy(n => n.Name(), StringComparer.Ordinal).FirstOrDefault()?.Name();
        if (isStorage && node is not null)
        {
            homes[pod.Name()] = node;
        }

        return node;
    }

    /// <summary>Takes a node out of service, or puts it back.</summary>
    public void Cordon(string node, bool cordoned = true) =>
        nodes.Note(registry.Change(BuiltInTypes.Nodes, "", node, value => value.Child("spec")["unschedulable"] = cordoned));

    private void Claim(JsonObject claim)
    {
        if (claim.Text("status", "phase") == "Pending" && claim.Text("spec", "storageClassName") == "standard")
        {
            PatchStatus(BuiltInTypes.Claims, claim, new() { ["phase"] = "Bound" });
        }

        PlaceWaitingPods();
    }
}
