using System.Text;
using k8s;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>Branches of the cluster <c>demo</c> in an <see cref="OperatorHarness"/>.</summary>
internal static class BranchHarness
{
    public const string ClusterSpec = "{storage: {copies: 1}, gateway: {}}";

    /// <summary>A harness whose cluster is ready and has two gateways.</summary>
    public static async Task<OperatorHarness> StartAsync()
    {
        var harness = await OperatorHarness.StartAsync();
        harness.Node.Gateways = new FakeGateways(() => harness.Secret("demo-ca", "tls.crt"));
        harness.Apply(ClusterSpec);
        await harness.ReadyAsync();
        return harness;
    }

    public static void ApplyBranch(this OperatorHarness harness, string name, string spec = "") => harness.Registry.Apply(
        ResourceType.DatabaseBranches, "default", name, Yaml.Documents($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseBranch
            metadata: {name: {{name}} }
            spec: {cluster: demo, {{spec}} }
            """).Single(), "", new WriteOptions("user") { Force = true });

    public static DatabaseBranch? Branch(this OperatorHarness harness, string name) =>
        harness.Registry.TryGet(ResourceType.DatabaseBranches, "default", name) is { } found
            ? KubernetesJson.Deserialize<DatabaseBranch>(found)
            : null;

    /// <summary>Waits for a phase, as of the newest spec.</summary>
    public static async Task<DatabaseBranchStatus> PhaseAsync(this OperatorHarness harness, string name, string phase)
    {
        DatabaseBranch? branch = null;
        await harness.UntilAsync(
            () => (branch = harness.Branch(name)) is { Status: { } s } && s.Phase == phase
                && s.ObservedGeneration == branch.Metadata.Generation,
            () => $"{name} is {phase}, now: {KubernetesJson.Serialize(branch)}");
        return branch!.Status!;
    }

    public static string Secret(this OperatorHarness harness, string name, string key) => Encoding.UTF8.GetString(
        Convert.FromBase64String(harness.Registry.Get(BuiltInTypes.Secrets, "default", name).Text("data", key)!));
}
