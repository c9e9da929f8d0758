using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary><c>kubectl redoubt upgrade</c> with the operator on a real API server, which validates every pod and status.</summary>
[Full]
public sealed class UpgradeVerbTests
{
    [Fact]
    public async Task It_rehearses_asks_for_consent_upgrades_and_rolls_back()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Node.Gateways = new FakeGateways(() => harness.Secret("demo-ca", "tls.crt"));
        Say(harness, "failed");
        harness.Apply(BranchHarness.ClusterSpec);
        await harness.ReadyAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Snapshots.Answers = true;
        string[] gateways = [.. harness.Pods(Names.Gateway).Select(p => p.Uid())];
        Assert.Contains("write a newer version", await plugin.ErrorAsync(1, "upgrade", "--postgres", "16"));
        Assert.Contains("no upgrade to roll back", await plugin.ErrorAsync(1, "upgrade", "--rollback"));
        string failed = await plugin.RunAsync(1, "upgrade", "--postgres", "18");
        Assert.Contains("fatal\n", failed);
        Assert.Contains("demo is not upgraded: it is broken. The request is withdrawn", failed);
        await harness.ReadyAsync();

        Say(harness, "done");
        string rehearsed = await plugin.RunAsync(0, "upgrade", "--postgres", "18", "--rehearse", "trial");
        Assert.EndsWith("trial runs PostgreSQL 18. The upgrade of demo would pause it for about 13 s\n", rehearsed);
        string refused = await plugin.RunAsync(1, "upgrade", "--postgres", "18");
        Assert.Contains("Branches: These branches end; detach those that you want to keep: trial.\n", refused);
        Assert.Contains("write --force", refused);
        Assert.Equal((17, null), (harness.Cluster()!.Spec.Postgres.Version, harness.Cluster()!.Spec.Upgrade));

        Assert.Contains("demo serves with PostgreSQL 18", await plugin.RunAsync(0, "upgrade", "--postgres", "18", "--force"));
        await harness.UntilAsync(() => harness.Cluster()!.Status!.Upgrade?.Phase == UpgradePhases.Complete, () => "it is complete");
        await harness.PhaseAsync("trial", BranchPhases.Lost);
        Assert.Equal(["trial"], harness.Branches.Stored.Keys);
        Assert.Equal(gateways, harness.Pods(Names.Gateway).Select(p => p.Uid()));
        Assert.Contains("kubectl redoubt upgrade demo --rollback", await plugin.RunAsync(0, "status", "demo"));
        Assert.Contains("old is ready", await plugin.RunAsync(0, "restore", "demo", "--snapshot", "demo-before-18", "--as", "old"));
        Assert.Equal(17, harness.Cluster("old")!.Spec.Postgres.Version);

        // The pods are not real, so no port is forwarded.
        string kubectl = plugin.Kubectl;
        plugin.Kubectl = Path.Combine(plugin.Folder, "kubectl");
        await File.WriteAllTextAsync(plugin.Kubectl, $"#!/bin/sh\ncase \"$*\" in *port-forward*) exit 1 ;; esac\nexec {kubectl} \"$@\"\n");
        await Chart.Tools.RunAsync("chmod", plugin.Folder, null, "+x", plugin.Kubectl);
        Assert.Contains("unknown how many commits", await plugin.ErrorAsync(1, "upgrade", "demo", "--rollback"));
        Assert.Contains("demo serves with PostgreSQL 17", await plugin.RunAsync(0, "upgrade", "demo", "--rollback", "--force"));
        Assert.Equal((17, null), (harness.Cluster()!.Status!.PostgresVersion, harness.Cluster()!.Spec.Upgrade));
    }

    [Fact]
    public async Task A_temporary_branch_that_no_status_names_is_reported_and_deleted_by_order()
    {
        await using var harness = await BranchHarness.StartAsync();
        string volume = $"{Guid.NewGuid()}", order = $"delete.redoubt.dev/branch-{volume}";
        harness.Branches.Stored["left"] = new Branch { Name = "left", Volume = volume, Owner = UpgradeCall.Owner };
        harness.ApplyBranch("pr-1");
        await harness.UntilAsync(
            () =>
            {
                harness.Clock.Skip(TimeSpan.FromMilliseconds(harness.IsIdle ? 500 : 0));
                return harness.Condition(ConditionTypes.Orphans)?.Message.Contains(order, StringComparison.Ordinal) == true;
            },
            () => "it is reported");
        Assert.True(harness.Branches.Stored.ContainsKey("left"));

        harness.Registry.Change(
            BuiltInTypes.Claims, "default", "demo-storage-0", claim => claim.Child("metadata").Child("annotations")[order] = "yes");
        await harness.UntilAsync(() => harness.Branches.Stored.Keys.SequenceEqual(["pr-1"]), () => "only the user's branch is left");
    }

    /// <summary>What every agent reports from now on.</summary>
    private static void Say(OperatorHarness harness, string stage)
    {
        var report = new JsonObject { ["to"] = 18, ["stage"] = stage, ["nextXid"] = 800 };
        (report["failure"], report["output"]) = stage == "failed" ? ("it is broken", "fatal") : (null, null);
        harness.Node.More["*"] = new JsonObject { ["slots"] = new JsonArray(), ["upgrade"] = report };
        harness.Node.HasBranch = volume => harness.Branches.Stored.Values.Any(b => b.Volume == volume);
    }
}
