using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Redoubt.EndToEnd.Network;

namespace Redoubt.EndToEnd;

/// <summary>
/// The three-node Kubernetes of tests/kubernetes, in whose network this process runs, and the faults that it can be given. A test that
/// injects one belongs to a serial collection (<see cref="Collections"/>) and ends with <see cref="RestoreAsync"/>.
/// </summary>
public sealed class LocalCluster : Target
{
    /// <summary>This process's address, at which pods reach a server that a test starts.</summary>
    public const string Address = "172.30.0.1";

    private static readonly string Tag = Control.Values.ProductVersion.Current;

    private readonly VolumeProvisioner _volumes;
    private readonly ConcurrentDictionary<(string Namespace, string Name), (string Host, int Port)> _services = new();

    /// <summary>The arguments of the script that undo each fault in force, and those that caused it.</summary>
    private readonly ConcurrentDictionary<(string Verb, string Name), string[]> _undo = new();

    /// <summary>Takes up the cluster whose state is in that folder.</summary>
    [SetsRequiredMembers]
    internal LocalCluster(string state)
    {
        Kubeconfig = Path.Combine(state, "admin.conf");
        Client = new Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(Kubeconfig));
        ImagePrefix = "";
        _volumes = new VolumeProvisioner(Client, state);
        Policies = new PolicyEnforcer(state);
    }

    /// <summary>The nodes, in zones a, b and c.</summary>
    public static IReadOnlyList<string> Nodes { get; } = ["node-1", "node-2", "node-3"];

    /// <inheritdoc />
    public override bool IsTestCluster => true;

    /// <inheritdoc />
    public override LocalCluster Local => this;

    internal static string Script { get; } = Path.Combine(Repository.Root, "tests", "kubernetes", "kube");

    internal static string Busybox { get; } = Path.Combine(CondaForge.Cache, "container-runtime", "root", "bin", "busybox");

    internal PolicyEnforcer Policies { get; }

    /// <inheritdoc />
    public override Task<(string Storage, string Compute)?> OtherImagesAsync(Database database) =>
        Task.FromResult<(string, string)?>(($"redoubt:{Tag}-again", $"redoubt-compute:{Tag}-pg17-again"));

    /// <inheritdoc />
    public override Task<string> PostgresImageAsync() => Task.FromResult("postgres:17");

    /// <summary>The Service's cluster IP and first port; while the API server is away, those that it had last.</summary>
    public override async Task<(string Host, int Port)?> ReachAsync(string ns, string service)
    {
        try
        {
            var spec = (await Client.ReadNamespacedServiceAsync(service, ns)).Spec;
            return _services[(ns, service)] = (spec.ClusterIP, spec.Ports[0].Port);
        }
        catch (HttpRequestException) when (_services.TryGetValue((ns, service), out var known))
        {
            return known;
        }
    }

    /// <inheritdoc />
    public override async Task KillAsync(string ns, string pod)
    {
        try
        {
            await RunAsync("kill", (await Client.ReadNamespacedPodAsync(pod, ns)).Uid());
        }
        catch (HttpOperationException e) when (e.Response.StatusCode == HttpStatusCode.NotFound)
        {
            // Something else ended it first.
        }
    }

    /// <summary>Makes an order independent of the machine's speed: an operator that waits for NotReady misses every deadline.</summary>
    public Task KeepNodesReadyAsync() => StartAsync(Component.ControllerManager, "--leader-elect=false", "--node-monitor-grace-period=1h");

    /// <summary>Pulls a node's cable: its processes go on, and packets vanish without an answer.</summary>
    public Task CutAsync(string node) => InjectAsync(("mend", node), "cut", node);

    /// <summary>Undoes <see cref="CutAsync"/>.</summary>
    public Task MendAsync(string node) => UndoAsync(("mend", node));

    /// <summary>Ends all processes of a node; no connection is closed.</summary>
    public Task PowerOffAsync(string node) => InjectAsync(("start", node), "stop", node);

    /// <summary>Boots a node from its disk. Does not wait for it to be ready.</summary>
    public Task PowerOnAsync(string node) => UndoAsync(("start", node));

    /// <summary>Powers a node off, empties its disk and deletes its Node. <see cref="PowerOnAsync"/> adds a new one of that name.</summary>
    public async Task DeleteNodeAsync(string node)
    {
        await InjectAsync(("start", node), "wipe", node);
        await Client.DeleteNodeAsync(node);
    }

    /// <summary>Kills a node's kubelet; its containers and its kube-proxy go on.</summary>
    public Task StopKubeletAsync(string node) => InjectAsync(("start", $"{node}-kubelet"), "stop", $"{node}-kubelet");

    /// <summary>Undoes <see cref="StopKubeletAsync"/>.</summary>
    public Task StartKubeletAsync(string node) => UndoAsync(("start", $"{node}-kubelet"));

    /// <summary>Limits the CPU time of all processes of a node, its kubelet included.</summary>
    /// <param name="node">Its name.</param>
    /// <param name="cores">At least 0.01; null lifts the limit.</param>
    public Task StarveAsync(string node, double? cores) => cores is { } limit
        ? InjectAsync(("starve", node), "starve", node, Math.Round(limit * 100).ToString(CultureInfo.InvariantCulture))
        : UndoAsync(("starve", node));

    /// <summary>Kills a part of the control plane, which stays down.</summary>
    public Task StopAsync(Component component) => InjectAsync(("start", Name(component)), "stop", Name(component));

    /// <summary>Starts or restarts a part of the control plane, unless it has these further flags. Waits for the API server.</summary>
    public async Task StartAsync(Component component, params string[] flags)
    {
        var plain = ("start", Name(component));
        string[] arguments = ["start", Name(component), .. flags];
        if (_undo.TryGetValue(plain, out string[]? inForce) && inForce.SequenceEqual(arguments))
        {
            return;
        }

        await (flags.Length == 0 ? UndoAsync(plain) : InjectAsync(plain, arguments));
        if (component == Component.ApiServer)
        {
            await ApiServerIsReadyAsync();
        }
    }

    /// <summary>Runs a program of this machine in a node's namespaces; its output.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "Only a test that has this cluster may call it.")]
    public Task<string> OnNodeAsync(string node, params string[] command) => RunAsync(["on", node, .. command]);

    /// <summary>Reads from a pod's HTTP port as its kubelet would, which no NetworkPolicy hinders.</summary>
    /// <exception cref="HttpRequestException">The pod gave no answer, or an error.</exception>
    public async Task<string> GetAsync(V1Pod pod, string path)
    {
        try
        {
            return await OnNodeAsync(
                pod.Spec.NodeName, "timeout", "60", Busybox, "wget", "-qO-", $"http://{pod.Status.PodIP}:{pod.HttpPort()}{path}");
        }
        catch (InvalidOperationException e)
        {
            throw new HttpRequestException(e.Message, e);
        }
    }

    /// <summary>Imports an image archive, as <c>docker save</c> writes it, into every node.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "Only a test that has this cluster may call it.")]
    public Task LoadImageAsync(string archive) => RunAsync("load", archive);

    /// <summary>Undoes every fault and flag, and waits until all nodes and the operator are ready.</summary>
    public async Task RestoreAsync()
    {
        // A node that is powered off has no cable to mend, and boots with a new one.
        foreach (var undo in _undo.Keys.OrderBy(u => u.Verb != "starve").ThenBy(u => u.Verb != "mend"))
        {
            if (undo.Verb == "mend" && _undo.ContainsKey(("start", undo.Name)))
            {
                _undo.TryRemove(undo, out _);
                continue;
            }

            await UndoAsync(undo);
        }

        await ApiServerIsReadyAsync();

        // For some time after a fault a node's conditions are those of before, so its kubelet must also have renewed its Lease.
        var since = DateTime.UtcNow;
        await ClusterWait.UntilAsync(
            "all nodes to be ready",
            async () => (await Client.ListNamespacedLeaseAsync("kube-node-lease")).Items.Count(l => l.Spec.RenewTime > since) == Nodes.Count
                && (await Client.ListNodeAsync()).Items.Count(IsReady) == Nodes.Count,
            () => KubectlAsync(null, "describe", "nodes"));
        await OperatorIsReadyAsync();

        static bool IsReady(V1Node node) => node.Status.Conditions?.Any(c => c is { Type: "Ready", Status: "True" }) == true
            && node.Spec.Taints?.Any(t => t.Key is "node.kubernetes.io/not-ready" or "node.kubernetes.io/unreachable") != true;
    }

    /// <inheritdoc />
    public override async ValueTask DisposeAsync()
    {
        await _volumes.DisposeAsync();
        Policies.Dispose();
        Client.Dispose();
    }

    private static Task<string> RunAsync(params string[] arguments) => Tool.RunAsync(Script, arguments);

    private static string Name(Component component) => component switch
    {
        Component.ApiServer => "kube-apiserver",
        Component.Etcd => "etcd",
        Component.ControllerManager => "kube-controller-manager",
        Component.Scheduler => "kube-scheduler",
        Component.Dns => "coredns",
        _ => throw new ArgumentOutOfRangeException(nameof(component)),
    };

    private async Task InjectAsync((string Verb, string Name) undo, params string[] arguments)
    {
        _undo[undo] = arguments;
        await RunAsync(arguments);
    }

    private async Task UndoAsync((string Verb, string Name) undo)
    {
        await RunAsync(undo.Verb, undo.Name);
        _undo.TryRemove(undo, out _);
    }

    private Task ApiServerIsReadyAsync() => ClusterWait.UntilAsync(
        "the API server to be ready",
        async () => await Client.HttpClient.GetStringAsync(new Uri(Client.BaseUri, "readyz")) == "ok",
        () => KubectlAsync(null, "get", "--raw", "/readyz"));
}
