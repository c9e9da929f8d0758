using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Streams;

namespace Redoubt.Operator.Tests.Plans;

/// <summary><c>spec.settings</c> reaches the pods that read each variable, and no others.</summary>
public sealed partial class SettingsTests
{
    [Theory]
    [InlineData("REDOUBT_PAGE_CACHE_MB", "demo-storage-")]
    [InlineData("REDOUBT_LEASE_MS", "demo-compute-")]
    [InlineData("REDOUBT_GATEWAY_MAX_CLIENTS", "demo-gateway-")]
    public void A_change_replaces_one_pod_of_the_kind_that_reads_it(string name, string kind)
    {
        var seen = GatewayCases.Of("ready");
        seen.Cluster.Spec.Settings = new Dictionary<string, int> { [name] = 5000 };
        string deleted = Assert.Single(seen.Reconcile().Acts(), act => act.StartsWith("delete ", StringComparison.Ordinal))[7..];
        Assert.StartsWith(kind, deleted, StringComparison.Ordinal);
        var created = Assert.Single(seen.Without(deleted).Reconcile().Created());
        Assert.Equal("5000", Value(created.Spec.Containers[0], name));
    }

    [Fact]
    public void A_stream_gets_its_own_and_its_reader_those_of_computes()
    {
        const string Workers = "REDOUBT_STREAM_SNAPSHOT_WORKERS", Free = Variables.DiskKeepFreePercent;
        var view = StreamCases.New(StreamCases.ToFolder);
        view.Cluster!.Spec.Settings = new Dictionary<string, int> { [Workers] = 8, [Free] = 5 };
        Assert.Equal([(null, "5"), ("8", null)], view.Reconcile().Pod().Spec.Containers.Select(c => (Value(c, Workers), Value(c, Free))));
    }

    /// <summary>A variable that a process reads as a number is either Redoubt's own or a setting.</summary>
    [Theory]
    [InlineData("Redoubt.Storage/StorageOptions.cs", ProcessRoles.Storage)]
    [InlineData("Redoubt.Compute/Configuration/ComputeOptions.cs", ProcessRoles.Primary)]
    [InlineData("Redoubt.Gateway/GatewayOptions.cs", ProcessRoles.Gateway)]
    [InlineData("Redoubt.Stream/StreamOptions.cs", TuningVariables.Stream)]
    public void Every_tuning_variable_of_a_process_is_admitted_routed_and_documented(string file, string kind)
    {
        string[] read = [.. Tuning().Matches(File.ReadAllText(Repository.PathOf("services", file))).Select(m => m.Groups[1].Value)];
        string definition = File.ReadAllText(Repository.PathOf("crds", "databaseclusters.redoubt.dev.yaml"));
        string manual = File.ReadAllText(Repository.PathOf("docs", "reference", "configuration.md")).Split("\n## ")[1];
        Assert.NotEmpty(read);
        Assert.All(read.Except(["REDOUBT_VOLUME_EXISTS", "REDOUBT_TEST_DROP_PAGES"]), name =>
        {
            Assert.Contains($"'{name}'", definition, StringComparison.Ordinal);
            Assert.Contains($"has(self.{name})", definition, StringComparison.Ordinal);
            Assert.Contains($"`{name}`", manual, StringComparison.Ordinal);
            Assert.Single(TuningVariables.For(kind, [new(name, 1)]));
        });
    }

    private static string? Value(V1Container container, string name) => container.Env.SingleOrDefault(e => e.Name == name)?.Value;

    [GeneratedRegex(@"(?:Number|Time)\(\s*""(REDOUBT_\w+)""")]
    private static partial Regex Tuning();
}
