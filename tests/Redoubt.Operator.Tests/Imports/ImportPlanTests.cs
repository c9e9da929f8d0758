using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.Imports;

/// <summary>The orders that an import's spec becomes, beside the rest of a cluster's life.</summary>
public sealed class ImportPlanTests
{
    private const string Following = "import-2-following", Primary = GatewayCases.Primary;

    [Fact]
    public void Promote_asks_for_one_cutover_which_is_repeated_only_on_request()
    {
        var seen = Observations.Of(Following);
        var follow = OrderIn(seen.Reconcile())!;
        Assert.Equal((ImportGoal.Follow, "demo-rw.default.svc:5432"), (follow.Goal, follow.ClusterAddress));

        seen.Cluster.Spec.Promote = "Complete";
        var cutover = OrderIn(seen.Reconcile())!;
        Assert.Equal((ImportGoal.Cutover, follow.Id), (cutover.Goal, cutover.Id));
        seen = Answer(seen, cutover, ImportPhases.Following, "The schema has changed.") with { Now = seen.Now.AddHours(1) };
        var refused = seen.Reconcile();
        Assert.Equal(cutover.Request, OrderIn(refused)!.Request);
        Assert.Equal("CutoverRefused", refused.Condition(ConditionTypes.Stalled).Reason);

        Change(seen, spec => spec with { Request = "again" });
        var again = OrderIn(seen.Reconcile())!;
        Assert.NotEqual(cutover.Request, again.Request);
        var done = Answer(seen, again, ImportPhases.Complete).Reconcile();
        Assert.Equal(("Ready", "True"), (done.Status!.Phase, done.Condition(ConditionTypes.CutOver).Status));
    }

    [Fact]
    public void A_refused_start_is_checked_again_after_a_minute_and_stays_refused_meanwhile()
    {
        var seen = Observations.Of("import-1-refused");
        var first = OrderIn(seen.Reconcile())!;
        Assert.Equal(first.Request, OrderIn(seen.Reconcile())!.Request);

        seen = seen with { Now = seen.Now.AddMinutes(1) };
        var second = OrderIn(seen.Reconcile())!;
        Assert.NotEqual(first.Request, second.Request);
        Assert.Equal("Degraded: import", Answer(seen, second, ImportPhases.Checking).Reconcile().Status!.Phase);
        Assert.Equal("Importing", Answer(seen, second, ImportPhases.Copying).Reconcile().Status!.Phase);
    }

    [Fact]
    public void A_verification_is_ordered_once_even_if_a_cutover_runs_its_own()
    {
        var seen = Observations.Of(Following);
        Change(seen, spec => spec with { VerifyRequest = "1" });
        Assert.Equal("1", OrderIn(seen.Reconcile())!.VerifyRequest);
        foreach (string? request in (string?[])["1", null])
        {
            var result = new ImportVerification { Request = request, Differences = ["orders has no row 7"] };
            var report = seen.Reports[Primary].Compute!.Import! with { Verification = result };
            var plan = seen.Reporting(r => r with { Compute = r.Compute! with { Import = report } }).Reconcile();
            Assert.Null(OrderIn(plan)!.VerifyRequest);
            Assert.Equal(request is not null, plan.Events.Any(e => e is { Reason: "ImportDiffers", Warning: true }));
        }
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("replaced")]
    [InlineData("deleted")]
    public void What_is_no_longer_wanted_is_cancelled_first_or_else_named(string how)
    {
        foreach (bool succeeds in (bool[])[true, false])
        {
            var seen = Observations.Of(Following);
            string id = OrderIn(seen.Reconcile())!.Id;
            seen.Cluster.Metadata.DeletionTimestamp = how == "deleted" ? seen.Now : null;
            Change(seen, spec => how switch { "removed" => null, "replaced" => spec with { Id = "2", SecretName = "other" }, _ => spec });
            var waiting = seen.Reconcile();
            Assert.Equal((id, ImportGoal.Cancel), (OrderIn(waiting)!.Id, OrderIn(waiting)!.Goal));
            Assert.Empty(waiting.Acts());

            seen = Answer(seen, OrderIn(waiting)!, succeeds ? ImportPhases.Cancelled : ImportPhases.Cancelling);
            var plan = (seen with { Now = seen.Now.AddMinutes(succeeds ? 0 : 2) }).Reconcile();
            Assert.NotEqual(id, OrderIn(plan)?.Id);
            Assert.Equal(how == "replaced", plan.Status!.Import is not null);
            Assert.Equal(how == "removed", plan.Acts() is []);
            Assert.Equal(!succeeds, plan.Events.Any(e => e.Reason == "ImportLeftBehind" && e.Message.Contains("redoubt_import_1")));
        }
    }

    [Fact]
    public void A_pod_with_the_Secret_of_another_server_never_sees_a_new_order()
    {
        var seen = Observations.Of(Following);
        seen = Answer(seen, OrderIn(seen.Reconcile())!, ImportPhases.Checked);
        Change(seen, spec => spec with { Id = "2", SecretName = "other" });
        var replacing = seen.Reconcile();
        Assert.Null(OrderIn(replacing));
        Assert.Contains(Assert.Single(replacing.Created()).Spec.Volumes, v => v.Secret?.SecretName == "other");

        Assert.Equal(ImportGoal.Follow, OrderIn(seen.Without(Primary).Reconcile())!.Goal);
    }

    [Fact]
    public void A_deletion_without_a_primary_names_the_slot()
    {
        var seen = Observations.Of(Following);
        seen.Reconcile();
        seen.Cluster.Metadata.DeletionTimestamp = seen.Now;
        Assert.Contains(seen.Without(Primary).Reconcile().Events, e => e.Warning && e.Message.Contains("redoubt_import_1"));
    }

    [Fact]
    public void A_successor_gets_the_order_and_the_status_outlives_the_failover()
    {
        var seen = Observations.Of(Following);
        seen.Reconcile();
        var plan = seen.Without(Primary).Reconcile();
        var pod = Assert.Single(plan.Created());
        Assert.Contains(pod.Spec.Volumes, v => v.Secret is { SecretName: "old", Optional: true });
        Assert.Contains(pod.Spec.Containers[0].Env, e => e.Name == Variables.ImportFile);
        Assert.Equal(ImportPhases.Following, plan.Status!.Import!.Phase);
    }

    [Fact]
    public void Removing_a_complete_import_restarts_nothing()
    {
        var seen = Observations.Of(Following);
        seen = Answer(seen, OrderIn(seen.Reconcile())!, ImportPhases.Complete);
        Change(seen, _ => null);
        string[] pending = ["wal_level", "max_worker_processes"];
        var plan = seen.Reporting(r => r with { Compute = r.Compute! with { PendingRestart = [.. pending] } }).Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Null(OrderIn(plan));
    }

    [Fact]
    public void An_in_place_restore_waits_for_the_import_and_does_not_repeat_it()
    {
        var seen = Observations.Of(Following);
        seen.Cluster.Spec.RestoreTo = new RestoreToSpec { Id = "1", Snapshot = "before" };
        var waiting = seen.Reconcile();
        Assert.Contains("unfinished import", waiting.Condition(ConditionTypes.Degraded).Message);

        seen.Cluster.Spec.RestoreTo = null;
        Answer(seen, OrderIn(waiting)!, ImportPhases.Complete).Reconcile();
        seen.Cluster.Status!.VolumeId = "99999999-2222-3333-4444-555555555555";
        Assert.Null(OrderIn((seen with { Claims = [], Pods = [] }).Reconcile()));
    }

    [Fact]
    public void The_order_keeps_the_end_that_an_agent_has_reported_whatever_a_later_one_reports()
    {
        var seen = Observations.Of(Following);
        var order = OrderIn(seen.Reconcile())!;
        Assert.Equal(ImportMilestone.Begun, order.Reached);
        Assert.Equal(ImportMilestone.Complete, OrderIn(Answer(seen, order, ImportPhases.Complete).Reconcile())!.Reached);
        Assert.Equal(ImportMilestone.Complete, OrderIn(Answer(seen, order, ImportPhases.Checking).Reconcile())!.Reached);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void On_a_later_volume_an_export_does_not_begin_for_an_object_that_has_lost_its_status(bool isLost)
    {
        var world = new Upgrades.UpgradeWorld();
        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle();
        world.Change(spec => spec.Export = new ImportSpec { SecretName = "new", Goal = nameof(ImportGoal.Cutover) });
        if (isLost)
        {
            (world.Cluster.Status, world.Cluster.Metadata.Annotations) = (null, null);
        }

        world.Round();
        world.RunUntil(() => world.Cluster.Status?.Import is not null);
        Assert.Equal(isLost ? ImportMilestone.Begun : null, world.Status.Import!.Milestone);
    }

    [Fact]
    public void A_sleeping_primary_is_woken_for_an_order()
    {
        var seen = GatewayCases.Of(Following);
        seen = Answer(seen, OrderIn(seen.Reconcile())!, ImportPhases.Complete).Asleep(TimeSpan.FromSeconds(5));
        Assert.DoesNotContain($"wake {Primary}", seen.Reconcile().Acts());
        Change(seen, spec => spec with { Goal = nameof(ImportGoal.Cancel) });
        Assert.Contains($"wake {Primary}", seen.Reconcile().Acts());
    }

    [Fact]
    public void No_copy_of_the_cluster_gets_the_order_or_the_Secret()
    {
        var seen = Observations.Of("export-begins");
        seen.Cluster.Spec.ObjectStore = new ArchiveSpec { Url = "s3://backups", Region = "eu" };
        Assert.Null(ScratchClusterBuilder.Build(seen.Cluster, seen.Options, seen.Now).Spec.Export);

        // The pods and files of branches, streams and point-in-time replicas are made from these.
        Assert.DoesNotContain("import.json", PostgresConfigBuilder.Build(seen.Cluster).Data.Keys);
        var pod = ComputePodBuilder.Build(seen.Cluster, null, 1, "volume", ComputeImages.Wanted(seen.Cluster.Spec, seen.Options));
        Assert.DoesNotContain(pod.Spec.Volumes, v => v.Secret?.SecretName == "new");
        Assert.DoesNotContain(pod.Spec.Containers[0].Env, e => e.Name == Variables.ImportFile);
    }

    [Fact]
    public void A_physical_import_may_keep_the_primary_closed_for_days_and_remembers_a_refused_cutover()
    {
        var seen = Observations.Of(Following);
        seen.Cluster.Status!.Import = null;
        Change(seen, spec => spec with { Method = nameof(ImportMethod.Physical) });
        seen.Pods.Single(p => p.Metadata.Name == Primary).Status.Conditions.Single(c => c.Type == "Ready").Status = "False";
        seen = seen.Reporting(r => r with { Compute = r.Compute! with { State = Control.Status.ProcessStates.AwaitingCutover } });
        seen = Answer(seen, OrderIn(seen.Reconcile())!, ImportPhases.Following) with { Now = seen.Now.AddDays(2) };
        var following = seen.Reconcile();
        Assert.Equal("Importing", following.Status!.Phase);
        Assert.DoesNotContain(following.Status.Conditions!, c => c.Type == ConditionTypes.Stalled);
        Assert.Empty(following.Created());

        seen.Cluster.Spec.Promote = "Complete";
        var cutover = OrderIn(seen.Reconcile())!;
        var refused = Answer(seen, cutover, ImportPhases.Following, "The source has a prepared transaction.").Reconcile();
        Assert.Equal((null, cutover.Request), (cutover.RefusedRequest, OrderIn(refused)!.RefusedRequest));
        Assert.Equal("Importing: import", refused.Status!.Phase);
    }

    private static ImportOrder? OrderIn(ClusterPlan plan) => ImportOrder.Parse(string.Concat(plan.Steps.OfType<PlanStep.Apply>()
        .Select(s => s.Object).OfType<V1ConfigMap>().SelectMany(c => c.Data).Where(d => d.Key == "import.json").Select(d => d.Value)));

    private static void Change(ClusterSnapshot seen, Func<ImportSpec, ImportSpec?> change) =>
        seen.Cluster.Spec.Bootstrap.Import = change(seen.Cluster.Spec.Bootstrap.Import!);

    private static ClusterSnapshot Answer(ClusterSnapshot seen, ImportOrder order, string phase, string? refusal = null)
    {
        var report = new ImportReport { Id = order.Id, Request = order.Request, Phase = phase, Refusal = refusal };
        return seen.Reporting(r => r with { Compute = r.Compute! with { Import = report } });
    }
}
