using System.Diagnostics;
using System.Text.Json.Nodes;
using k8s;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>
/// The operator with the chart's ServiceAccount on a real API server, through an <see cref="ApiProxy"/> and with a <see cref="FakeNode"/>
/// under it. A test fails when the operator lacked a right or sent an unknown field.
/// </summary>
internal sealed class OperatorHarness : IAsyncDisposable
{
    /// <summary>Most conditions are requests to the API server, which would take the CPU from the operator.</summary>
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(40);
    private CancellationTokenSource stop = new();
    private Task running = Task.CompletedTask;
    private ClusterController? controller;

    private OperatorHarness(ControlPlane plane)
    {
        Plane = plane;
        Server = new ApiProxy(plane);
        Webhook = new Webhook(plane.Registry);
        Snapshots = new FakeSnapshotStorage(plane.Registry);
        Node = new FakeNode(plane.Registry, Snapshots);
        Time = Clock;
    }

    public ControlPlane Plane { get; }
    public ApiProxy Server { get; }
    public Webhook Webhook { get; }
    public FakeNode Node { get; }
    public Branches.FakeBranchStorage Branches { get; } = new();
    public FakeSnapshotStorage Snapshots { get; }
    public Registry Registry => Plane.Registry;
    public OperatorMetrics Metrics { get; private set; } = new(Prometheus.Metrics.NewCustomRegistry());

    /// <param name="withOperator">Whether an operator runs from the start.</param>
    /// <param name="nodes">How many: w1, w2 and so on, in the zones a, b and c in turn.</param>
    /// <param name="withDefinition">False: a server without CRDs, roles of the chart and controllers.</param>
    public static async Task<OperatorHarness> StartAsync(bool withOperator = true, int nodes = 3, bool withDefinition = true)
    {
        var plane = await ControlPlanePool.RentAsync(withDefinition);
        OperatorHarness harness;
        try
        {
            for (var i = 0; i < nodes; i++)
            {
                plane.Registry.Create(BuiltInTypes.Nodes, "", Yaml.Documents($$"""
                    metadata: {name: w{{i + 1}}, labels: {topology.kubernetes.io/zone: {{"abc"[i % 3]}} } }
                    status: {allocatable: {cpu: '8', memory: 32Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
                    """).Single(), new WriteOptions("test"));
            }

            harness = new OperatorHarness(plane);
        }
        catch
        {
            await ControlPlanePool.ReturnAsync(plane);
            throw;
        }

        if (withOperator)
        {
            harness.StartOperator();
        }

        return harness;
    }

    /// <summary>Starts an operator process, so to speak.</summary>
    /// <param name="handlers">Put between it and the server.</param>
    public void StartOperator(params DelegatingHandler[] handlers) => StartOperator(Options, handlers);

    /// <inheritdoc cref="StartOperator(DelegatingHandler[])"/>
    public void StartOperator(OperatorOptions options, params DelegatingHandler[] handlers)
    {
        Metrics = new OperatorMetrics(Prometheus.Metrics.NewCustomRegistry());
        var client = Client(handlers);
        controller = new ClusterController(
            options, new KubeApi(client, Metrics), Metrics, Time, NullLoggerFactory.Instance, Node, Branches, Snapshots);
        running = Task.WhenAll(running, RunAsync(controller, client, stop.Token));
    }

    /// <inheritdoc cref="ClusterController.IsIdle"/>
    public bool IsIdle => controller!.IsIdle;

    /// <summary>Writes that the operator has asked for.</summary>
    public double Writes => Metrics.ApiRequests.GetAllLabelValues().Where(l => l[0] is not ("watch" or "list" or "get")).Sum(l => Metrics.ApiRequests.WithLabels(l).Value);

    /// <summary>The operator's events with a reason; null: with any. Kubernetes' controllers write events too.</summary>
    public IReadOnlyList<JsonObject> Events(string? reason = null, string ns = "default") =>
        [.. Registry.List(BuiltInTypes.Events, ns).Where(e => e.Text("source", "component") == KubeApi.FieldManager && (reason is null || e.Text("reason") == reason))];

    public k8s.Models.V1Condition? Condition(string type, string name = "demo") => Cluster(name)?.Status?.Conditions?.FirstOrDefault(c => c.Type == type);

    /// <summary>Makes an object from YAML.</summary>
    public void Create(string yaml) => Registry.Create(yaml);

    /// <summary>What <see cref="Time"/> is unless a test sets that. <see cref="PassingTime"/> moves it.</summary>
    public SkippingTime Clock { get; } = new();

    /// <summary>The clock of the next operator that starts.</summary>
    public TimeProvider Time { get; set; }

    /// <summary>The bearer token of <see cref="Client"/>; when null, that of the chart's ServiceAccount, or the administrator's on a server without it.</summary>
    public string? Token { get; set; }

    public static OperatorOptions Options { get; } = new()
    {
        StorageImage = "redoubt:1",
        ComputeImages = new Dictionary<int, string> { [17] = "redoubt-compute:1-pg17", [18] = "redoubt-compute:1-pg18" },
        LeaderElection = false,
    };

    public Kubernetes Client(params DelegatingHandler[] handlers) =>
        new(new KubernetesClientConfiguration { Host = $"{Server.Address}", AccessToken = Token ?? Plane.OperatorToken ?? Plane.Server.AdminToken }, handlers);

    public async Task StopOperatorAsync()
    {
        await stop.CancelAsync();
        await running;
        await Server.DrainAsync();
        running = Task.CompletedTask;
        stop.Dispose();
        stop = new CancellationTokenSource();
    }

    public ResourceType ClusterType => ResourceType.DatabaseClusters;

    public void Apply(string spec, string name = "demo", string ns = "default") => Registry.Apply(
        ClusterType, ns, name, Yaml.Documents($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: {{name}}}
            spec: {{spec}}
            """).Single(), "", new WriteOptions("user") { Force = true });

    public DatabaseCluster? Cluster(string name = "demo", string ns = "default") =>
        Registry.TryGet(ClusterType, ns, name) is { } found ? KubernetesJson.Deserialize<DatabaseCluster>(found) : null;

    public IReadOnlyList<JsonObject> Pods(string role) =>
        [.. Registry.List(BuiltInTypes.Pods, "default").Where(p => p.Text("metadata", "labels", Names.RoleLabel) == role).OrderBy(p => p.Name(), StringComparer.Ordinal)];

    public static bool Is(DatabaseCluster? cluster, string condition) => cluster?.Status?.Conditions?.Any(c => c.Type == condition && c.Status == "True") == true;

    public Task ReadyAsync(string name = "demo") => UntilAsync(
        () => Cluster(name) is { Status: { Phase: "Ready", Epoch: > 0 } s } c && s.ObservedGeneration == c.Metadata.Generation && Is(c, ConditionTypes.Ready) && !Is(c, ConditionTypes.Progressing),
        () => $"cluster is ready, now: {(Cluster(name)?.Status is { } now ? KubernetesJson.Serialize(now) : "no status")}");

    /// <summary>Waits until something is so; each pod that starts is progress. It polls, so a state that passes may go unseen.</summary>
    public Task UntilAsync(Func<bool> condition, Func<string> what)
    {
        long looked = 0;
        return Wait.UntilAsync("a state of Kubernetes", Holds, () => Node.PodsStarted, describe: () => Task.FromResult(what()));

        bool Holds()
        {
            if (Stopwatch.GetElapsedTime(looked) < BetweenLooks)
            {
                return false;
            }

            looked = Stopwatch.GetTimestamp();
            return condition();
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await using (Webhook)
            await using (Node)
            await using (Server)
            {
                await StopOperatorAsync();
            }
        }
        finally
        {
            stop.Dispose();
            await ControlPlanePool.ReturnAsync(Plane);
        }

        Assert.True(Server.Complaints.IsEmpty, $"The API server said to the operator: {string.Join('\n', Server.Complaints.Distinct())}");
    }

    private static async Task RunAsync(ClusterController controller, Kubernetes client, CancellationToken cancel)
    {
        using (client)
        {
            await controller.RunAsync(cancel);
        }
    }
}
