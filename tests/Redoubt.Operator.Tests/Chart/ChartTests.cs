using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Golden;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Chart;

/// <summary>
/// The chart through the real helm: lint, rendering against expected files, and every rendered object against a real API server
/// that refuses unknown fields.
/// </summary>
public sealed class ChartTests
{
    private static readonly string Chart = Repository.PathOf("charts", "redoubt");
    private static readonly string Folder = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Chart");
    private static readonly ConcurrentDictionary<string, Task<string>> Rendered = new();

    public static TheoryData<string> Cases => [.. Directory.GetFiles(Folder, "*.values.yaml").Select(f => Path.GetFileName(f)[..^".values.yaml".Length]).Order(StringComparer.Ordinal)];

    public static TheoryData<int> Helms => [3, 4];

    [Theory]
    [MemberData(nameof(Helms))]
    public async Task Lint_finds_nothing(int helm)
    {
        var (exitCode, output, errors) = await Tools.RunAsync(await Tools.HelmAsync(helm), Chart, null, "lint", ".", "--strict");
        Assert.True(exitCode == 0, output + errors);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Rendering_is_as_expected(string name) =>
        Repository.MatchesGolden(await RenderAsync(name), Path.Combine(Folder, name + ".expected.yaml"));

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Helm_4_renders_the_same_objects(string name) => Assert.Equal(
        YamlText.ReadAll(await RenderAsync(name)).Select(value => value.ToJsonString()),
        YamlText.ReadAll(await TemplateAsync(name, helm: 4)).Select(value => value.ToJsonString()));

    [Theory]
    [InlineData("replcas=3", "replcas")]
    [InlineData("replicas=0", "replicas")]
    [InlineData("imagePrefix=registry.example.com", "imagePrefix")]
    [InlineData("logFormat=xml", "logFormat")]
    public async Task Wrong_values_are_refused(string value, string named)
    {
        foreach (string helm in await Task.WhenAll(Tools.HelmAsync(3), Tools.HelmAsync(4)))
        {
            var (exitCode, _, errors) = await Tools.RunAsync(helm, Chart, null, "template", "redoubt", ".", "--set", value);
            Assert.NotEqual(0, exitCode);
            Assert.Contains(named, errors, StringComparison.Ordinal);
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Rendered_objects_fit_the_schemas_of_Kubernetes(string name)
    {
        await FitSchemasAsync(YamlText.ReadAll(await RenderAsync(name)));
    }

    [Fact]
    public async Task Objects_of_clusters_fit_the_schemas_of_Kubernetes()
    {
        var objects = new List<JsonNode>();
        foreach (var name in (string[])["create-minimal", "create-standard", "storage-up-compute-starts", "zones-unknown"])
        {
            var input = GoldenCase.Read(Repository.PathOf("tests", "Redoubt.Operator.Tests", "Golden", "Cases", name + ".input.yaml"));
            foreach (var value in ClusterPlanner.Plan(input.Snapshot()).Steps.Select(s => (s as PlanStep.Apply)?.Object ?? (s as PlanStep.Create)?.Object))
            {
                if (value is not null)
                {
                    var type = Redoubt.Operator.Runtime.ResourceType.Of(value);
                    (value.ApiVersion, value.Kind) = (type.ApiVersion, type.Kind);
                    objects.Add(JsonNode.Parse(k8s.KubernetesJson.Serialize(value))!);
                }
            }
        }

        await FitSchemasAsync(objects);
    }

    /// <summary>By Prometheus' own tool: each alert fires when it should and only then, and leads to a page.</summary>
    [Fact]
    public async Task Alerts_fire_when_they_should_and_have_a_page_each()
    {
        var promtool = CondaForge.OnPath("promtool");
        Assert.SkipWhen(promtool is null, "promtool is not installed: apt-get install prometheus");
        var rules = Path.Combine(Chart, "monitoring", "rules.yaml");
        foreach (var arguments in (string[][])[["check", "rules", rules], ["test", "rules", Path.Combine(Folder, "rules.test.yaml")]])
        {
            var (exitCode, output, errors) = await Tools.RunAsync(promtool, Folder, null, arguments);
            Assert.True(exitCode == 0, output + errors);
        }

        var alerts = YamlText.ReadAll(await File.ReadAllTextAsync(rules)).Single()["groups"]![0]!["rules"]!.AsArray().Select(r => (string)r!["alert"]!).ToList();
        var tested = await File.ReadAllTextAsync(Path.Combine(Folder, "rules.test.yaml"));
        Assert.All(alerts, a => Assert.Contains($"alertname=\"{a}\"", tested, StringComparison.Ordinal));
        Assert.Equal(alerts.Order(StringComparer.Ordinal), Directory.GetFiles(Repository.PathOf("docs", "runbooks"), "*.md").Select(f => Path.GetFileNameWithoutExtension(f)).Order(StringComparer.Ordinal));
    }

    /// <summary>The operator's rights, as rendered, suffice for a life of a cluster, and it asks for nothing else.</summary>
    [Fact]
    public async Task The_rights_of_the_chart_suffice_for_the_operator()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}, monitoring: {podMonitor: false}, deletionPolicy: Delete}");
        await harness.ReadyAsync();
        harness.Apply("{storage: {copies: 3, size: 20Gi}, postgres: {parameters: {work_mem: 8MB}}, deletionPolicy: Delete}");
        harness.Node.Kill("demo-compute-1", 137);
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "compute is replaced");
        await harness.ReadyAsync();
        Assert.NotEmpty(harness.Events());
        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());
        await harness.UntilAsync(() => harness.Cluster() is null, () => "the cluster is gone");
        Assert.Empty(harness.Server.Complaints);
    }

    /// <summary>Who has the role admin or view of Kubernetes in a namespace may make clusters there, or see them.</summary>
    [Fact]
    public async Task The_roles_of_people_cover_clusters()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        foreach (var role in (string[])["admin", "edit", "view"])
        {
            harness.Create($"{{apiVersion: v1, kind: ServiceAccount, metadata: {{name: {role}, namespace: default}}}}");
            harness.Create($"{{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {{name: {role}, namespace: default}}, roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {role}}}, subjects: [{{kind: ServiceAccount, name: {role}, namespace: default}}]}}");
            await harness.UntilAsync(
                () => harness.Registry.Allows("default", role, role == "view" ? "list" : "create", harness.ClusterType), () => $"the role {role} has the chart's rules");
            harness.Token = harness.Registry.TokenOf("default", role);
            using var client = harness.Client();
            var api = new KubeApi(client);
            Assert.NotNull(await api.ListAsync<Redoubt.Control.Resources.DatabaseCluster>("default", null, CancellationToken.None) is var (items, _) ? items : null);
            var cluster = new Redoubt.Control.Resources.DatabaseCluster { Metadata = new k8s.Models.V1ObjectMeta { Name = role, NamespaceProperty = "default" } };
            if (role == "view")
            {
                Assert.Equal(System.Net.HttpStatusCode.Forbidden, (await Assert.ThrowsAsync<KubeApiException>(() => api.CreateAsync(cluster, CancellationToken.None))).Code);
            }
            else
            {
                await api.CreateAsync(cluster, CancellationToken.None);
            }
        }
    }

    /// <summary>A dry run of each object, but for the Prometheus operator's kinds, which are not served.</summary>
    private static async Task FitSchemasAsync(IEnumerable<JsonNode> objects)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        var values = objects.Select(o => o.AsObject()).Where(o => !o.Text("apiVersion")!.StartsWith("monitoring.", StringComparison.Ordinal)).ToList();
        var accounts = values.Select(v => (Namespace: v.Namespace(), Name: v.Text("spec", "serviceAccountName") ?? "default"));
        foreach (var (ns, account) in accounts.Where(a => a.Namespace != "").Distinct())
        {
            harness.Registry.Apply(BuiltInTypes.Namespaces, "", ns, Yaml.Documents("{apiVersion: v1, kind: Namespace}").Single(), "", new WriteOptions("test"));
            harness.Registry.Apply(BuiltInTypes.ServiceAccounts, ns, account, Yaml.Documents("{apiVersion: v1, kind: ServiceAccount}").Single(), "", new WriteOptions("test"));
        }

        foreach (var name in values.Select(v => v.Text("spec", "priorityClassName")).OfType<string>().Distinct())
        {
            harness.Create($"{{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {{name: '{name}'}}, value: 1}}");
        }

        Assert.All(values, value => harness.Registry.Apply(
            harness.Registry.FindKind(value.Text("apiVersion"), value.Text("kind"))!, value.Namespace(), value.Name(), value, "", new WriteOptions("helm") { DryRun = true, Force = true }));
    }

    private static Task<string> RenderAsync(string name) => Rendered.GetOrAdd(name, _ => SharedSetup.RunAsync(() => TemplateAsync(name, helm: 3)));

    private static async Task<string> TemplateAsync(string name, int helm)
    {
        var (exitCode, output, errors) = await Tools.RunAsync(
            await Tools.HelmAsync(helm), Chart, null, "template", "redoubt", ".", "--namespace", "redoubt-system", "-f", Path.Combine(Folder, name + ".values.yaml"));
        Assert.True(exitCode == 0, errors);
        return output;
    }
}
