using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>An operator with very many branches, and with none that it can see.</summary>
[Full]
public sealed class BranchFleetTests
{
    private const int Count = 1000;

    [Fact]
    public async Task Clusters_are_served_where_the_kind_cannot_be_installed()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        foreach (string file in Directory.GetFiles(Repository.PathOf("crds")).Where(f => !f.Contains(DatabaseBranch.Plural)))
        {
            harness.Create(await File.ReadAllTextAsync(file));
        }

        await harness.Plane.GrantOperatorAsync(value =>
        {
            foreach (var rule in value.Objects("rules").Where(r => r.Strings("resources").Contains("customresourcedefinitions")))
            {
                rule["verbs"] = new JsonArray("get");
            }
        });
        await harness.UntilAsync(() => harness.Registry.FindKind("redoubt.dev/v1alpha1", "DatabaseCluster") is not null, () => "served");
        harness.StartOperator();
        harness.Apply(BranchHarness.ClusterSpec);
        await harness.ReadyAsync();
        await harness.StopOperatorAsync();
        Assert.Null(harness.Registry.FindKind("redoubt.dev/v1alpha1", DatabaseBranch.KindName));
        Assert.All(harness.Server.Complaints, c => Assert.Contains("databasebranches", c, StringComparison.Ordinal));
        harness.Server.Complaints.Clear();
    }

    [Fact]
    [Soak]
    public async Task Idle_branches_cause_no_request_when_the_operator_and_the_gateways_restart()
    {
        await using var harness = await BranchHarness.StartAsync();
        for (int made = 1; made <= Count; made++)
        {
            harness.ApplyBranch($"pr-{made}");
            if (made % 100 == 0)
            {
                await harness.UntilAsync(() => Sleeping() == made, () => $"{made} branches are ready, now {Sleeping()}");
            }
        }

        await harness.StopOperatorAsync();
        string[] before = Versions();
        int calls = harness.Branches.Calls.Count;
        harness.Node.Gateways!.Restart();
        harness.StartOperator();

        // The queue has all branches before it gets this wish.
        await harness.UntilAsync(() => harness.Node.Gateways.Routes("pr-1").Count == 2, () => "the gateways have the routes");
        harness.Node.Gateways.Want($"pr-{Count}");
        await harness.PhaseAsync($"pr-{Count}", BranchPhases.Ready);
        Assert.Single(Versions().Except(before));
        Assert.Equal(calls, harness.Branches.Calls.Count);
        Assert.InRange(harness.Writes + harness.Metrics.ApiRequests.WithLabels("get").Value, 1, Count / 20);

        double Sleeping() => harness.Metrics.ClusterBranches.WithLabels("default", "demo", BranchPhases.Sleeping).Value;
        string[] Versions() =>
            [.. harness.Registry.List(ResourceType.DatabaseBranches).Select(b => b.Text("metadata", "resourceVersion")!)];
    }
}
