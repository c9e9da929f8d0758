using System.Text.Json.Nodes;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>A real API server that one test uses at a time, and that is reset between tests.</summary>
internal sealed class ControlPlane : IDisposable
{
    /// <summary>Where the chart's ServiceAccount is.</summary>
    public const string OperatorNamespace = "redoubt-system";

    /// <summary>The name of the chart's ServiceAccount, and of its Lease.</summary>
    public const string OperatorName = "redoubt";

    private static readonly ResourceType[] CustomKinds =
    [
        ResourceType.DatabaseClusters, ResourceType.DatabaseBranches, ResourceType.DatabaseSnapshots, ResourceType.SnapshotSchedules,
        ResourceType.ChangeStreams, ResourceType.StoragePools, ResourceType.PoolClaims,
    ];

    private readonly EtcdSnapshot _snapshot;

    /// <param name="isInstalled">Whether it gets the CRDs, the chart's RBAC and controllers; otherwise it has nothing of Redoubt.</param>
    public ControlPlane(bool isInstalled)
    {
        IsInstalled = isInstalled;
        Registry = new Registry(Server.Admin);
        _snapshot = new EtcdSnapshot(Server.EtcdAddress);
    }

    public bool IsInstalled { get; }

    public KubeApiServer Server { get; } = new();

    public Registry Registry { get; }

    /// <summary>The way of <see cref="ApiProxy"/> to the server; it has no credentials of its own.</summary>
    public HttpMessageInvoker Upstream { get; } = new(KubeApiServer.NewHandler());

    /// <summary>The token of the chart's ServiceAccount; null until <see cref="GrantOperatorAsync"/>.</summary>
    public string? OperatorToken { get; private set; }

    public async Task StartAsync()
    {
        await Server.StartAsync();
        Registry.Create("""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
            provisioner: test
            allowVolumeExpansion: true
            """);
        if (IsInstalled)
        {
            await InstallAsync();
        }
        else
        {
            Registry.Create("{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}");
        }

        await _snapshot.TakeAsync();
    }

    /// <summary>Creates the ServiceAccount, roles and bindings of the chart with its default values.</summary>
    /// <param name="change">Is given each of them first.</param>
    public async Task GrantOperatorAsync(Action<JsonObject>? change = null)
    {
        Registry.Create($"{{apiVersion: v1, kind: Namespace, metadata: {{name: {OperatorNamespace}}}}}");

        // ChartTests keeps this file equal to what Helm renders.
        string chart = await File.ReadAllTextAsync(Repository.PathOf("tests", "Redoubt.Operator.Tests", "Chart", "defaults.expected.yaml"));
        foreach (var value in Yaml.Documents(chart))
        {
            if (value.Text("apiVersion")!.StartsWith("rbac.", StringComparison.Ordinal) || value.Text("kind") == "ServiceAccount")
            {
                change?.Invoke(value);
                Registry.Create(value.ToJsonString());
            }
        }

        OperatorToken = Registry.TokenOf(OperatorNamespace, OperatorName);
        (string Verb, ResourceType Type)[] rights =
            [("list", BuiltInTypes.Pods), ("list", BuiltInTypes.Nodes), ("create", BuiltInTypes.Leases)];
        await Server.UntilAsync(() => rights.All(r => Registry.Allows(OperatorNamespace, OperatorName, r.Verb, r.Type)), "the roles apply");
    }

    /// <summary>Undoes what a test has done.</summary>
    public async Task ResetAsync()
    {
        var keys = await _snapshot.RestoreAsync();
        foreach (var type in AdmissionBarrier.Kinds.Where(type => keys.Any(key => key.Split('/')[2] == type.Plural)))
        {
            AdmissionBarrier.Pass(Registry, type);
        }

        if (!IsInstalled)
        {
            OperatorToken = null;
            await Server.UntilAsync(() => !CustomKinds.Any(type => Server.Serves(type.CollectionPath(null))), "the CRDs are gone");
        }
    }

    public void Dispose()
    {
        _snapshot.Dispose();
        Upstream.Dispose();
        Server.Dispose();
    }

    private async Task InstallAsync()
    {
        foreach (string file in Directory.GetFiles(Repository.PathOf("crds")))
        {
            Registry.Create(await File.ReadAllTextAsync(file));
        }

        await GrantOperatorAsync();
        await Server.UntilAsync(
            () => CustomKinds.All(t => Registry.FindKind(t.ApiVersion, t.Kind) is not null && Server.Serves(t.CollectionPath(null))),
            "the CRDs are served");

        // After the CRDs: the garbage collector and quotas look for new kinds only twice a minute.
        await Server.StartControllersAsync(
            "garbage-collector-controller", "resourcequota-controller", "disruption-controller", "serviceaccount-controller",
            "persistentvolumeclaim-protection-controller", "clusterrole-aggregation-controller");
        string[] namespaces = ["default", "kube-node-lease", "kube-public", OperatorNamespace];
        await Server.UntilAsync(
            () => namespaces.All(ns => Registry.TryGet(BuiltInTypes.ServiceAccounts, ns, "default") is not null), "the controllers run");
    }
}
