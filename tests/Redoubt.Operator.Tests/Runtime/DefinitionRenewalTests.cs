using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The operator's definitions against those on an API server, which stores them in a form of its own.</summary>
[Full]
public sealed class DefinitionRenewalTests
{
    private static readonly ObjectKey Schedules = new("", "snapshotschedules.redoubt.dev");

    [Fact]
    public async Task A_changed_default_is_replaced_a_later_revision_is_kept_and_equal_definitions_are_not_written()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        using var client = harness.Client();
        var api = new KubeApi(client);
        string manifest = await File.ReadAllTextAsync(Repository.PathOf("crds", Schedules.Name + ".yaml"));
        string other = manifest.Replace("default: 7", "default: 3", StringComparison.Ordinal);

        Assert.Contains("\"default\":7", await RenewAsync(other), StringComparison.Ordinal);
        foreach (string file in Directory.GetFiles(Repository.PathOf("crds")))
        {
            var name = new ObjectKey("", Path.GetFileNameWithoutExtension(file));
            using var stored = await api.GetDocumentAsync(ResourceType.Definitions, name, default);
            Assert.False(Definitions.IsOutdated(stored!.RootElement, await File.ReadAllTextAsync(file)), file);
        }

        Assert.Contains("\"default\":7", await RenewAsync(other, failures: 4), StringComparison.Ordinal);

        string later = other.Replace("revision: \"", "revision: \"99", StringComparison.Ordinal);
        Assert.Contains("\"default\":3", await RenewAsync(later), StringComparison.Ordinal);

        async Task<string> RenewAsync(string before, int failures = 0)
        {
            await api.ApplyAsync(ResourceType.Definitions, Schedules, before, default);
            harness.Server.Faults.FailNext(failures);
            await Definitions.RenewAsync(api, NullLogger.Instance, default);
            using var after = await api.GetDocumentAsync(ResourceType.Definitions, Schedules, default);
            return after!.RootElement.GetRawText();
        }
    }

    [Fact]
    public async Task Snapshots_and_schedules_get_a_status_under_definitions_that_lack_the_fields_of_health()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        foreach (string file in Directory.GetFiles(Repository.PathOf("crds")))
        {
            var definition = Yaml.Documents(await File.ReadAllTextAsync(file)).Single();
            string kind = definition.Text("spec", "names", "kind")!;
            var status = definition["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["status"]!.AsObject();
            status.Remove("default");
            string[] lacking = kind switch
            {
                "DatabaseSnapshot" => ["observedGeneration"],
                "SnapshotSchedule" => ["observedGeneration", "conditions"],
                _ => [],
            };
            Assert.All(lacking, field => Assert.True(status["properties"]!.AsObject().Remove(field)));

            // The operator leaves it alone, as if it had no permission.
            definition["metadata"]!["annotations"]![Definitions.RevisionAnnotation] = "99";
            harness.Registry.Create(BuiltInTypes.CustomResourceDefinitions, "", definition, new WriteOptions("an older release"));
            await harness.UntilAsync(() => harness.Registry.FindKind("redoubt.dev/v1alpha1", kind) is not null, () => $"{kind} is served");
        }

        await harness.Plane.GrantOperatorAsync(_ => { });
        harness.StartOperator();
        const string Head = "apiVersion: redoubt.dev/v1alpha1, metadata: {name: nightly}";
        harness.Create($"{{{Head}, kind: SnapshotSchedule, spec: {{cluster: demo, schedule: '@daily'}} }}");
        harness.Create($"{{{Head}, kind: DatabaseSnapshot, spec: {{cluster: demo}} }}");
        foreach (var type in (ResourceType[])[ResourceType.SnapshotSchedules, ResourceType.DatabaseSnapshots])
        {
            await harness.UntilAsync(
                () => harness.Registry.Get(type, "default", "nightly").Text("status", "message") is not null, () => $"{type.Kind} is told");
        }
    }
}
