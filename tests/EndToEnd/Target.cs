using System.Diagnostics;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>The Kubernetes that the suite runs on: the test cluster, or the one that KUBECONFIG names.</summary>
public abstract class Target : IAsyncDisposable
{
    /// <summary>Namespace of the operator.</summary>
    public const string OperatorNamespace = "redoubt-system";

    private readonly SemaphoreSlim _killing = new(1);
    private int _keepers;

    /// <summary>A client with an administrator's rights.</summary>
    public required Kubernetes Client { get; init; }

    /// <summary>Configuration file for kubectl and helm.</summary>
    public required string Kubeconfig { get; init; }

    /// <summary>Put before every image name.</summary>
    public required string ImagePrefix { get; init; }

    /// <summary>Whether this is the <see cref="LocalCluster"/>.</summary>
    public abstract bool IsTestCluster { get; }

    /// <summary>Images to upgrade a running database to: other names of the same content, or another version; null when there are none.</summary>
    public abstract Task<(string Storage, string Compute)?> OtherImagesAsync(Database database);

    /// <summary>An image with PostgreSQL 17 that is brought by the user.</summary>
    public abstract Task<string> PostgresImageAsync();

    /// <summary>Host and port that lead to a Service; null when they are forwarded to a pod and none is ready.</summary>
    public abstract Task<(string Host, int Port)?> ReachAsync(string ns, string service);

    /// <summary>SIGKILL of a pod's processes; where that cannot be done from outside, a delete without grace.</summary>
    public virtual async Task KillAsync(string ns, string pod)
    {
        try
        {
            await Client.DeleteNamespacedPodAsync(pod, ns, gracePeriodSeconds: 0);
        }
        catch (k8s.Autorest.HttpOperationException e) when (e.Response.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            // something else ended it first
        }
    }

    /// <summary>The test cluster, for faults and addresses that no other cluster offers; skips the test elsewhere.</summary>
    public virtual LocalCluster Local
    {
        get
        {
            Assert.Skip("it needs the nodes or the network of the test cluster: run it without KUBECONFIG");
            return null!;
        }
    }

    /// <summary>Starts a MinIO that pods reach; skips the test on any but the test cluster.</summary>
    internal Task<S3Server> StartS3Async()
    {
        _ = Local;
        return S3Server.StartAsync(host: LocalCluster.Address);
    }

    /// <summary>Log of a pod, for the message of a test that fails.</summary>
    public virtual async Task<string> LogAsync(string ns, string pod) => await KubectlAsync(null, "-n", ns, "logs", pod, "--tail=40");

    /// <summary>Runs kubectl; the output even when it fails.</summary>
    public async Task<string> KubectlAsync(string? stdin, params string[] arguments) =>
        await Tool.RunAsync(await Tool.KubectlAsync(), ["--kubeconfig", Kubeconfig, .. arguments], stdin, mayFail: true);

    /// <summary>The cluster that KUBECONFIG names, which <c>kube run</c> sets too; null when there is none.</summary>
    public static Target? Open() =>
        Environment.GetEnvironmentVariable("KUBECONFIG") is not { Length: > 0 } file ? null
        : Environment.GetEnvironmentVariable("KUBE_DIR") is { Length: > 0 } state && file == Path.Combine(state, "admin.conf") ? new LocalCluster(state)
        : RealCluster.Open(file);

    /// <summary>Installs or upgrades the Helm release <c>redoubt</c>, with its CRDs, and waits for the operator.</summary>
    /// <param name="chart">Another chart than that of these sources.</param>
    /// <param name="more">Further arguments for helm.</param>
    public async Task InstallAsync(string? chart = null, params string[] more)
    {
        var clock = Stopwatch.StartNew();
        chart ??= Path.Combine(Repository.Root, "charts", "redoubt");
        var helm = await Tool.HelmAsync();
        await MakeNamespaceAsync(OperatorNamespace);

        // Helm does not upgrade CRDs.
        await Tool.RunAsync(await Tool.KubectlAsync(), ["--kubeconfig", Kubeconfig, "apply", "--server-side", "--force-conflicts", "-f", "-"], await Tool.OutputAsync(helm, ["show", "crds", chart]));
        await Tool.RunAsync(helm, ["--kubeconfig", Kubeconfig, "upgrade", "--install", "redoubt", chart, "--namespace", OperatorNamespace, "--set", $"imagePrefix={ImagePrefix}", .. more]);
        await OperatorIsReadyAsync();
        Console.WriteLine($"chart installed and operator ready in {clock.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>Waits until all pods that the operator's Deployment asks for are up to date and ready.</summary>
    public Task OperatorIsReadyAsync() => ClusterWait.UntilAsync(
        "ready operator pods",
        async () => (await Client.ListNamespacedDeploymentAsync(OperatorNamespace)).Items is [var d]
            && d.Status.ObservedGeneration == d.Metadata.Generation && (d.Status.UpdatedReplicas ?? 0) == d.Spec.Replicas && (d.Status.Replicas ?? 0) == d.Spec.Replicas
            && (await Client.ListNamespacedPodAsync(OperatorNamespace)).Items.Count(Pods.Serves) == d.Spec.Replicas,
        () => KubectlAsync(null, "-n", OperatorNamespace, "get", "pods,events"));

    /// <summary>Makes a namespace that only takes pods of the restricted profile.</summary>
    public async Task MakeNamespaceAsync(string ns)
    {
        var metadata = new V1ObjectMeta { Name = ns, Labels = new Dictionary<string, string> { ["pod-security.kubernetes.io/enforce"] = "restricted" } };
        try
        {
            await Client.CreateNamespaceAsync(new V1Namespace { Metadata = metadata });
        }
        catch (k8s.Autorest.HttpOperationException e) when (e.Response.StatusCode == System.Net.HttpStatusCode.Conflict)
        {
            await Client.PatchNamespaceAsync(new V1Patch(new { metadata = new { labels = metadata.Labels } }, V1Patch.PatchType.MergePatch), ns);
        }
    }

    /// <summary>What a namespace holds, for the message of a test that fails.</summary>
    public Task<string> DescribeNamespaceAsync(string ns) => KubectlAsync(null, "-n", ns, "get", "dbc,dbsnap,dbsched,dbb,dbstream,pods,pvc,events", "-o", "wide");

    /// <summary>The whole log of a pod that has one container.</summary>
    public async Task<string> WholeLogAsync(string ns, string pod)
    {
        using var log = new StreamReader(await Client.ReadNamespacedPodLogAsync(pod, ns));
        return await log.ReadToEndAsync();
    }

    /// <summary>Kills the operator that leads, once no test holds <see cref="KeepOperatorAsync"/>.</summary>
    public async Task KillOperatorAsync()
    {
        await _killing.WaitAsync();
        try
        {
            // Those who keep it wait for Kubernetes meanwhile, several times over, and fail by themselves.
            await Wait.UntilAsync("other tests to let the operator go", () => Volatile.Read(ref _keepers) == 0, patience: 10 * ClusterWait.Patience);
            foreach (var lease in (await Client.ListNamespacedLeaseAsync(OperatorNamespace)).Items.Where(l => l.Spec.HolderIdentity is { Length: > 0 }))
            {
                await KillAsync(OperatorNamespace, lease.Spec.HolderIdentity);
            }
        }
        finally
        {
            _killing.Release();
        }
    }

    /// <summary>No other test kills the operator until the result is disposed: an event that it has yet to write would die with it.</summary>
    /// <remarks>Several tests may keep it at once. One that waits to kill it goes before those that come later.</remarks>
    public async Task<IDisposable> KeepOperatorAsync()
    {
        await _killing.WaitAsync();
        Interlocked.Increment(ref _keepers);
        _killing.Release();
        return new Keeper(this);
    }

    /// <inheritdoc />
    public abstract ValueTask DisposeAsync();

    private sealed class Keeper(Target target) : IDisposable
    {
        private Target? _target = target;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _target, null) is { } kept)
            {
                Interlocked.Decrement(ref kept._keepers);
            }
        }
    }
}
