using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Imports;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Imports;

/// <summary>What <c>kubectl redoubt import</c> leaves in the API when the agent refuses.</summary>
[Full]
public sealed class ImportVerbTests
{
    private const string Uri = "postgresql://admin:hunter2@old.test/postgres", Refusal = "The schema has changed.";

    [Fact]
    public async Task A_check_and_a_refused_start_or_cutover_leave_no_request_behind()
    {
        await using var harness = await OperatorHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{storage: {copies: 1}, promote: Complete}");
        await harness.ReadyAsync();
        Assert.DoesNotContain("hunter2", await plugin.ErrorAsync(2, "import", "start", Uri));
        Assert.Contains("has no import or export", await plugin.ErrorAsync(1, "import", "cutover"));

        var obstacle = new ImportFinding(true, "The source has wal_level = replica.", "Set it to logical.");
        foreach (string action in (string[])["check", "start"])
        {
            string said = await AnsweredAsync(1, ImportPhases.Refused, "import", action, "--from", Uri);
            Assert.Contains(obstacle.Fix, said);
            await harness.UntilAsync(() => harness.Cluster() is { Spec.Bootstrap.Import: null, Status.Import: null }, () => "no import");
            Assert.DoesNotContain(harness.Registry.List(BuiltInTypes.Secrets, "default"), s => s.ToJsonString().Contains("demo-import-"));
        }

        Assert.Contains("is under way", await AnsweredAsync(0, ImportPhases.Following, "import", "start", "demo", "--from", Uri));
        string[] again = ["import", "start", "demo", "--from", Uri, "--postgres", "17"];
        Assert.Contains("is under way", await AnsweredAsync(0, ImportPhases.Following, again));
        Assert.Null(harness.Cluster()!.Spec.Promote);
        Assert.DoesNotContain("hunter2", harness.Registry.Get(harness.ClusterType, "default", "demo").ToJsonString());
        Assert.Contains("unfinished import", await plugin.ErrorAsync(1, "export", "--to", "postgresql://u:p@new.test/postgres"));
        Assert.Contains(Refusal, await AnsweredAsync(1, ImportPhases.Following, "import", "cutover", "--reverse"));
        Assert.True(harness.Cluster()!.Spec.Bootstrap.Import is { Goal: null, Reverse: null });

        Assert.Contains("cannot change under the same id", Change(spec => spec["bootstrap"]!["import"]!["databases"] = new JsonArray("a")));
        Assert.Contains("when the cluster is created", Change(spec => spec["bootstrap"]!["import"]!["method"] = "Physical"));
        Assert.Contains("is cancelled", await AnsweredAsync(0, ImportPhases.Cancelled, "import", "cancel"));
        Assert.Null(harness.Cluster()!.Spec.Bootstrap.Import);

        string Change(Action<JsonNode> change) => Assert.Throws<ApiException>(
            () => harness.Registry.Change(harness.ClusterType, "default", "demo", c => change(c["spec"]!))).Message;

        // Plays the agent, which answers the order that the command causes.
        async Task<string> AnsweredAsync(int exitCode, string phase, params string[] arguments)
        {
            string? before = harness.Cluster()!.Spec.Bootstrap.Import?.Request;
            var run = plugin.RunAsync(exitCode, arguments);
            await harness.UntilAsync(
                () => harness.Cluster() is { Spec.Bootstrap.Import.Request: { } asked, Status.Import.Request: { } given }
                    && asked != before && given.StartsWith(asked, StringComparison.Ordinal),
                () => "the order");
            var status = harness.Cluster()!.Status!.Import;
            var report = new ImportReport
            {
                Id = status?.Id ?? "",
                Request = status?.Request,
                Phase = phase,
                Refusal = exitCode == 0 ? null : Refusal,
                Findings = phase == ImportPhases.Refused ? [obstacle] : null,
            };
            harness.Node.More["*"] = new() { ["import"] = JsonSerializer.SerializeToNode(report, ImportJson.Default.ImportReport) };
            return await run;
        }
    }
}
