using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.History;

/// <summary><c>spec.history</c> reaches storage, and what storage keeps reaches the status.</summary>
public sealed class HistoryWindowPlanTests
{
    private static readonly HistoryReport Kept =
        new() { FromLsn = "0/1000000", FromTime = DateTimeOffset.UnixEpoch, Bytes = 7, MaxBytes = 9 };

    [Fact]
    public void A_window_replaces_the_storage_pods_one_at_a_time_and_no_compute()
    {
        var seen = Observations.Of("ready");
        seen.Cluster.Spec.History = new HistorySpec { Window = "2h", MaxSize = "1Gi" };
        string deleted = Assert.Single(seen.Reconcile().Acts())["delete ".Length..];
        Assert.StartsWith("demo-storage-", deleted, StringComparison.Ordinal);
        var variables = Assert.Single(seen.Without(deleted).Reconcile().Created()).Spec.Containers[0].Env.ToDictionary(e => e.Name);
        Assert.Equal(("7200000", "1073741824"), (variables[Variables.HistoryWindowMs].Value, variables[Variables.HistoryMaxBytes].Value));
    }

    [Fact]
    public void A_shortened_window_has_a_condition_and_one_event_and_does_not_degrade_the_cluster()
    {
        var seen = WithWindow();
        var plan = Reporting(seen, Kept).Reconcile();
        Assert.Equal(("1970-01-01T00:00:00Z", 7), (plan.Status!.History!.FromTime, plan.Status.History.Bytes));
        Assert.Equal("True", Condition(plan).Status);

        var limited = Reporting(seen, Kept with { LimitedBy = HistoryLimits.Size });
        plan = limited.Reconcile();
        Assert.Equal(("False", HistoryLimits.Size, "Ready"), (Condition(plan).Status, Condition(plan).Reason, plan.Status!.Phase));
        Assert.Contains("spec.history.maxSize", Assert.Single(plan.Events).Message, StringComparison.Ordinal);
        Assert.Empty(limited.Reconcile().Events);

        // An operator that has just started has asked nobody.
        Assert.Equal(HistoryLimits.Size, Condition((seen with { Reports = new Dictionary<string, PodReport>() }).Reconcile()).Reason);

        seen.Cluster.Spec.History = null;
        plan = limited.Reconcile();
        Assert.Null(plan.Status!.History);
        Assert.DoesNotContain(plan.Status.Conditions!, c => c.Type == ConditionTypes.HistoryWindow);
    }

    [Theory]
    [InlineData(true, null, "86400000")]
    [InlineData(true, "off", null)]
    [InlineData(true, "1h", "3600000")]
    [InlineData(false, null, null)]
    public void The_claims_say_whether_a_cluster_has_the_default_window_also_without_a_status(bool isMarked, string? window, string? ms)
    {
        var seen = Observations.Of("ready") with { Pods = [], Reports = new Dictionary<string, PodReport>() };
        (seen.Cluster.Status, seen.Cluster.Spec.History) = (null, window is null ? null : new HistorySpec { Window = window });
        if (isMarked)
        {
            seen.Claims[0].SetAnnotation(Names.DefaultHistoryAnnotation, "true");
        }

        var pod = seen.Reconcile().Created().First(p => p.Role() == Names.Storage);
        Assert.Equal(ms, pod.Spec.Containers[0].Env.SingleOrDefault(e => e.Name == Variables.HistoryWindowMs)?.Value);
    }

    [Fact]
    public void A_cluster_without_a_window_keeps_its_pods_and_says_how_far_back_it_reaches()
    {
        var plan = Reporting(Observations.Of("ready"), null, reach: Kept).Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Equal(("off", "1970-01-01T00:00:00Z"), (plan.Status!.History!.Window, plan.Status.History.FromTime));
        Assert.DoesNotContain(plan.Status.Conditions!, c => c.Type == ConditionTypes.HistoryWindow);
    }

    private static V1Condition Condition(ClusterPlan plan) => plan.Status!.Conditions!.Single(c => c.Type == ConditionTypes.HistoryWindow);

    /// <summary>A ready cluster whose storage pods have the window.</summary>
    private static ClusterSnapshot WithWindow()
    {
        var seen = Observations.Of("ready");
        seen.Cluster.Spec.History = new HistorySpec { Window = "2h" };
        foreach (var (index, pod) in seen.Pods.Where(p => p.Role() == Names.Storage).Index())
        {
            var built = StoragePodBuilder.Build(
                seen.Cluster, seen.Options.RunAsUser, index, pod.GetLabel(Names.ZoneLabel), seen.Cluster.Status!.VolumeId!,
                seen.Options.StorageImage);
            (pod.Spec.Containers, pod.Metadata.Annotations) = (built.Spec.Containers, built.Metadata.Annotations);
        }

        return seen;
    }

    private static ClusterSnapshot Reporting(ClusterSnapshot seen, HistoryReport? history, HistoryReport? reach = null) => seen with
    {
        Reports = seen.Reports.ToDictionary(
            r => r.Key,
            r => r.Value.Storage is { } storage ? r.Value with { Storage = storage with { History = history, Reach = reach } } : r.Value),
    };
}
