using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Streams;
using static Redoubt.Operator.Tests.Rollouts.RolloutWorld;

namespace Redoubt.Operator.Tests.Rollouts;

/// <summary>When a cluster's outdated pods are replaced, and what its repairs get meanwhile.</summary>
public sealed class RolloutPlanTests
{
    private static readonly MaintenanceSpec Supervised = new() { Approval = MaintenanceSpec.ApprovalRequired };
    private static readonly string[] Database = [Names.Storage, Names.Compute, Names.Replica];

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void While_an_upgrade_waits_every_repair_gets_the_old_release(int copies)
    {
        var cluster = new RolloutWorld(Nightly, spec => spec.Storage.Copies = copies) { Tag = 2 };

        // As release 0.4.0 has left it.
        cluster.World.Status.StorageImage = null;
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Empty(cluster.World.Made);
        Assert.Equal(["storage image redoubt:2", "compute image redoubt-compute:2-pg17"], cluster.Rollout!.Changes);
        Assert.Equal((Opening, copies + 2), (cluster.Rollout.NotBefore, cluster.Rollout.Pods!.Count));

        string? id = cluster.Rollout.Id;
        foreach (string role in (string[])[.. Database, Names.Gateway])
        {
            cluster.Lose(role);
            cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        }

        cluster.World.Remove(value => value is V1Pod);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Equal(4 + copies + 4, cluster.World.Made.Count);
        Assert.Equal(("1", id), (cluster.Tags([.. Database, Names.Gateway]), cluster.Rollout.Id));

        cluster.World.Now = Opening;
        cluster.Finish();
        Assert.Equal(("2", "1"), (cluster.Tags(Database), cluster.Tags(Names.Gateway)));
    }

    [Fact]
    public void When_the_window_closes_storage_is_finished_and_the_computes_wait_for_the_next()
    {
        var cluster = new RolloutWorld(Nightly) { Tag = 2 };
        cluster.World.Now = Opening;
        cluster.World.Round();
        Assert.Single(cluster.World.Pods(Names.Storage), pod => pod.IsTerminating());

        cluster.World.Now = Opening.AddHours(1);
        cluster.World.Settle(10);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Equal(("2", "1"), (cluster.Tags(Names.Storage), cluster.Tags(Names.Compute, Names.Replica)));
        cluster.Lose(Names.Storage);
        cluster.Lose(Names.Replica);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Equal(("2", "1"), (cluster.Tags(Names.Storage), cluster.Tags(Names.Compute, Names.Replica)));

        cluster.World.Now = Opening.AddDays(1);
        cluster.Finish();
        Assert.Equal("2", cluster.Tags(Database));
    }

    [Fact]
    public void An_approval_covers_what_was_pending_and_nothing_later()
    {
        var cluster = new RolloutWorld(Nightly with { Approval = MaintenanceSpec.ApprovalRequired });
        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "100Mi");
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Approve(cluster);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);

        cluster.World.Change(spec => spec.Postgres.Parameters = Parameters("work_mem", "9MB"));
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);

        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "200Mi");
        cluster.World.Now = Opening;
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Assert.Empty(cluster.World.Made);
        Approve(cluster);
        cluster.Finish();
        Assert.Equal(2, cluster.World.Made.Count);
    }

    [Fact]
    public void A_reverted_edit_ends_the_wait_and_its_approval()
    {
        var cluster = new RolloutWorld(Nightly with { Approval = MaintenanceSpec.ApprovalRequired });
        string usual = cluster.World.Cluster.Spec.Compute.PrefetchMemory;
        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "100Mi");
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Approve(cluster);
        cluster.World.Change(spec => spec.Compute.PrefetchMemory = usual);
        cluster.Finish();
        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "100Mi");
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Assert.Empty(cluster.World.Made);
    }

    [Fact]
    public void A_parameter_waits_with_its_restart_and_keeps_its_id_under_a_new_operator()
    {
        var cluster = new RolloutWorld(Nightly);
        var old = cluster.World.All<V1Pod>().FindAll(pod => pod.IsCompute()).ConvertAll(pod => pod.Name());
        cluster.Vary = seen => seen with
        {
            Reports = seen.Reports.ToDictionary(each => each.Key, each => old.Contains(each.Key)
                ? each.Value with { Compute = each.Value.Compute! with { PendingRestart = ["max_connections"] } } : each.Value),
        };
        cluster.World.Change(spec => spec.Postgres.Parameters = Parameters("max_connections", "300"));
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Equal(["parameter max_connections"], cluster.Rollout!.Changes);

        string? id = cluster.Rollout.Id;
        cluster.World.Round(writes: 0);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Empty(cluster.World.Made);
        cluster.Annotate(RolloutStatus.ApproveNowAnnotation, id);
        cluster.Finish();
        Assert.DoesNotContain(cluster.World.All<V1Pod>(), pod => old.Contains(pod.Name()));
    }

    [Fact]
    public void A_switchover_and_a_restart_of_the_gateways_do_not_wait()
    {
        var cluster = new RolloutWorld(Supervised) { Tag = 2 };
        cluster.World.Change(spec => spec.Gateway!.Resources = Memory("1Gi"));
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Assert.Empty(cluster.World.Made);

        string replica = cluster.World.Pods(Names.Replica)[0].Name();
        cluster.Annotate(Names.PrimaryAnnotation, replica);
        cluster.Annotate(GatewayStatus.RestartAnnotation, "1");
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Assert.Equal(replica, cluster.World.Status.Primary);
        Assert.Equal(2, cluster.World.Made.Count(pod => pod.Role() == Names.Gateway));
        Assert.Equal("1", cluster.Tags([.. Database, Names.Gateway]));
    }

    [Fact]
    public void A_major_upgrade_brings_storage_up_to_date_and_does_not_wait()
    {
        var cluster = new RolloutWorld(Supervised, spec => spec.Gateway = null) { Tag = 2 };
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        cluster.World.Change(spec => spec.Postgres.Version = 18);
        cluster.World.RunTo(UpgradePhases.Rehearsing);
        Assert.Equal(("2", "1"), (cluster.Tags(Names.Storage), cluster.Tags(Names.Compute, Names.Replica)));
        cluster.World.RunUntil(() => cluster.World.Status is { PostgresVersion: 18, Phase: "Ready", Rollout: null });
        Assert.Equal("2", cluster.Tags(Database));
    }

    [Theory]
    [InlineData("certificate", 4)]
    [InlineData("archive", 3)]
    [InlineData("client CA", 2)]
    [InlineData("password", 2)]
    public void Another_certificate_archive_or_source_of_logins_does_not_wait_and_brings_no_new_image(string change, int pods)
    {
        var cluster = new RolloutWorld(Supervised) { Tag = 2 };
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        cluster.World.Change(spec =>
        {
            spec.Tls.SecretName = change == "certificate" ? "own" : null;
            spec.Tls.ClientCaSecretName = change == "client CA" ? "staff" : null;
            spec.Database.PasswordSecret = change == "password" ? new() { Name = "demo-app" } : null;
            spec.ObjectStore = change == "archive" ? new() { Url = "s3://bucket/shop" } : null;
        });
        cluster.World.Settle(20);
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Assert.Equal((pods, "1"), (cluster.World.Made.Count, cluster.Tags([.. Database, Names.Gateway])));
    }

    [Fact]
    public void An_export_gets_its_pod_without_an_approval()
    {
        var cluster = new RolloutWorld(Supervised) { Tag = 2 };
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        cluster.World.Change(spec => spec.Export = new() { SecretName = "target", Goal = "Check" });
        cluster.World.Settle(20);
        Assert.NotEmpty(cluster.World.Made);
        Assert.Equal("1", cluster.Tags([.. Database, Names.Gateway]));
    }

    [Fact]
    public void A_wrong_image_is_corrected_without_another_approval()
    {
        var cluster = new RolloutWorld(Supervised);
        cluster.World.IsStuck = pod => pod.Spec.Containers[0].Image == "redoubt:9";
        cluster.World.Change(spec => spec.Images.Storage = "redoubt:9");
        cluster.AssertWaits(RolloutReasons.AwaitingApproval);
        Approve(cluster);
        cluster.World.Settle(5);
        Assert.Equal("1 9", cluster.Tags(Names.Storage));
        cluster.World.Change(spec => spec.Images.Storage = null);
        cluster.Finish();
        Assert.Equal("1", cluster.Tags(Names.Storage));
    }

    [Fact]
    public void Only_what_the_operator_causes_takes_a_turn_and_records_it_first()
    {
        var cluster = new RolloutWorld(null) { Turn = RolloutTurn.Waiting };
        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "100Mi");
        cluster.Finish();
        Assert.Equal(2, cluster.World.Made.Count);

        cluster.Vary = seen => seen with { Options = seen.Options with { RunAsUser = 999 } };
        cluster.AssertWaits(RolloutReasons.AwaitingTurn);
        cluster.Turn = RolloutTurn.Granted;
        cluster.World.Round();
        Assert.Equal(RolloutStatus.Rolling, cluster.Rollout!.Phase);
        Assert.DoesNotContain(cluster.World.All<V1Pod>(), pod => pod.IsTerminating());
        cluster.Turn = RolloutTurn.Waiting;
        cluster.Finish();
        Assert.Equal(2 + 5, cluster.World.Made.Count);
    }

    [Fact]
    public void A_rollout_that_does_not_advance_says_so()
    {
        var cluster = new RolloutWorld(null) { Tag = 2 };
        cluster.World.IsStuck = _ => true;
        cluster.World.Settle(5);
        Assert.Null(cluster.Rollout!.Reason);
        cluster.World.Now += RolloutPolicy.StallTimeout;
        cluster.World.Round();
        Assert.Equal(RolloutReasons.Stalled, cluster.Rollout.Reason);
        Assert.Contains("RolloutStalled", cluster.World.Events);
    }

    [Fact]
    public void A_primary_without_a_pod_wakes_with_its_old_image_and_holds_no_turn()
    {
        var cluster = new RolloutWorld(Nightly, spec => spec.Replicas = 0);
        var idle = cluster.World.Pods(Names.Gateway).ToDictionary(pod => pod.Name(), _ => Planning.Sleep.GatewayAnswer.Idle);
        cluster.Vary = seen => seen.Asleep(TimeSpan.FromDays(1)) with { Gateways = idle };
        cluster.World.RunUntil(() => cluster.World.Pods(Names.Compute).Count == 0);
        cluster.Vary = seen => seen;
        cluster.Tag = 2;
        cluster.World.Settle(3);
        Assert.Equal(("Sleeping", RolloutReasons.AwaitingWindow), (cluster.World.Status.Phase, cluster.Rollout?.Reason));

        var restore = cluster.World.BackUp();
        cluster.Annotate(SleepStatus.WakeAnnotation, "1");
        cluster.World.Settle(3);
        Assert.Equal("1", cluster.Tags(Names.Compute));

        restore();
        cluster.Annotate(SleepStatus.WakeAnnotation, null);
        cluster.World.Now = Opening;
        cluster.Finish();
        Assert.Equal(("Sleeping", "redoubt-compute:2-pg17"), (cluster.World.Status.Phase, cluster.World.Status.ComputeImage));
    }

    [Fact]
    public void A_paused_cluster_keeps_its_pending_rollout()
    {
        var cluster = new RolloutWorld(Nightly) { Tag = 2 };
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        string? id = cluster.Rollout!.Id;
        cluster.World.Change(spec => spec.Paused = true);
        cluster.World.Settle(2);
        Assert.Equal((RolloutReasons.Paused, "redoubt:1"), (cluster.Rollout.Reason, cluster.World.Status.StorageImage));
        cluster.World.Change(spec => spec.Paused = false);
        cluster.AssertWaits(RolloutReasons.AwaitingWindow);
        Assert.Equal(id, cluster.Rollout.Id);
    }

    [Fact]
    public void A_stream_keeps_its_pod_and_its_image_until_its_cluster_rolls()
    {
        var view = StreamCases.Running();
        view = view with { Options = Release(view.Options, 2) with { RunAsUser = 999 } };
        Assert.Equal("", view.Reconcile().Acts());
        var repair = (view with { Pods = [] }).Reconcile().Steps.OfType<PlanStep.Create>().Single();
        Assert.Equal(["redoubt-compute:1-pg17", "redoubt:1"], ((V1Pod)repair.Object).Spec.Containers.Select(c => c.Image));

        view = StreamCases.Running() with { Options = view.Options };
        view.Cluster!.Status!.StorageImage = "redoubt:2";
        Assert.Equal("delete orders-stream-1", view.Reconcile().Acts());
    }

    [Theory]
    [InlineData("0 3 * * SUN", null, "2026-03-29T02:59:59Z", "2026-03-29T03:00:00Z")]
    [InlineData("0 3 * * SUN", null, "2026-03-29T03:00:00Z", null)]
    [InlineData("0 3 * * SUN", null, "2026-03-29T05:00:00Z", "2026-04-05T03:00:00Z")]
    [InlineData("0 23 * * SAT", null, "2026-03-29T00:59:59Z", null)]
    [InlineData("0 4 * * SUN", "Europe/Berlin", "2026-03-21T12:00:00Z", "2026-03-22T03:00:00Z")]
    [InlineData("0 4 * * SUN", "Europe/Berlin", "2026-03-28T12:00:00Z", "2026-03-29T02:00:00Z")]
    [InlineData("30 2 * * SUN", "Europe/Berlin", "2026-03-28T12:00:00Z", "2026-03-29T01:00:00Z")]
    public void The_window_follows_its_time_zone(string schedule, string? zone, string now, string? opens)
    {
        var spec = new MaintenanceSpec { Window = new() { Schedule = schedule, Duration = "2h", TimeZone = zone } };
        Assert.Equal(new MaintenanceWindow(opens is null ? null : Utc(opens)), MaintenanceWindow.Of(spec, Utc(now)));

        static DateTime Utc(string text) => DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture).UtcDateTime;
    }

    [Theory]
    [InlineData("0 25 * * *", null, "schedule cannot be read")]
    [InlineData("H 3 * * *", null, "schedule cannot be read")]
    [InlineData("0 3 30 2 *", null, "never matches")]
    [InlineData("* * * * *", "Europe/Atlantis", "no known time zone")]
    [InlineData("* * * * *", "Europe", "no known time zone")]
    public void An_invalid_window_is_reported_and_never_opens(string schedule, string? zone, string message)
    {
        var cluster = new RolloutWorld(null);
        cluster.World.Change(spec => spec.Maintenance = new() { Window = new() { Schedule = schedule, Duration = "2h", TimeZone = zone } });
        cluster.World.Round();
        Assert.Equal("Degraded: window", cluster.World.Status.Phase);
        Assert.Contains(message, cluster.World.Status.Message, StringComparison.Ordinal);
        cluster.Tag = 2;
        cluster.World.Settle(3);
        Assert.Equal((RolloutReasons.WindowInvalid, 0), (cluster.Rollout?.Reason, cluster.World.Made.Count));
    }

    private static void Approve(RolloutWorld cluster) => cluster.Annotate(RolloutStatus.ApproveAnnotation, cluster.Rollout!.Id);

    private static Dictionary<string, JsonElement> Parameters(string name, string value) =>
        new() { [name] = JsonSerializer.SerializeToElement(value) };

    private static ContainerResources Memory(string limit) =>
        new() { Limits = new Dictionary<string, ResourceQuantity> { ["memory"] = new(limit) } };
}
