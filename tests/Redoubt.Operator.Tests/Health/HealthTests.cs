using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Operator.Tests.Runtime;
using Redoubt.Operator.Tests.Streams;

namespace Redoubt.Operator.Tests.Health;

/// <summary>Flux and Argo CD take an object for healthy when it has reached its spec, and for failed when somebody has to act.</summary>
public sealed class HealthTests
{
    private const string Healthy = "Current Healthy", Progressing = "InProgress Progressing", Failed = "Failed Degraded";

    [Theory]
    [InlineData("DatabaseCluster", "{}")]
    [InlineData("DatabaseBranch", "{cluster: demo}")]
    [InlineData("DatabaseSnapshot", "{cluster: demo}")]
    [InlineData("SnapshotSchedule", "{cluster: demo, schedule: '@daily'}")]
    [InlineData("ChangeStream", "{cluster: demo, folder: {claimName: events}}")]
    public async Task An_object_that_no_operator_has_seen_is_in_progress(string kind, string spec)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        var made = harness.Registry.Create($"{{apiVersion: redoubt.dev/v1alpha1, kind: {kind}, metadata: {{name: new}}, spec: {spec}}}");
        Assert.Equal(Progressing, await JudgeAsync(made));
    }

    [Theory]
    [InlineData("ready", Healthy)]
    [InlineData("zones-unknown", Healthy)]
    [InlineData("collations-1-changed", Healthy)]
    [InlineData("create-minimal", Progressing)]
    [InlineData("upgrade-begins", Progressing)]
    [InlineData("upgrade-waits", Progressing)]
    [InlineData("switchover-1-prepare", Progressing)]
    [InlineData("failover-2-lease-over", Progressing)]
    [InlineData("replica-silent", Progressing)]
    [InlineData("unschedulable", Progressing)]
    [InlineData("volumes-cannot-grow", Failed)]
    [InlineData("compute-crash-loop", Failed)]
    [InlineData("archive-other-key", Failed)]
    [InlineData("storage-volumes-all-gone", Failed)]
    [InlineData("delete-3-volumes", "Terminating Progressing")]
    public async Task A_cluster(string name, string verdicts) => Assert.Equal(verdicts, await JudgeAsync(Observations.Of(name)));

    [Fact]
    public void No_cluster_is_current_unless_it_is_ready_and_no_pod_changes()
    {
        foreach (var seen in Observations.All.Where(s => !s.Cluster.Spec.Paused))
        {
            var plan = seen.Reconcile();
            var types = (plan.Status?.Conditions ?? []).Where(c => c.Status == "True").Select(c => c.Type).ToList();
            Assert.False(types.Contains(ConditionTypes.Reconciling) && types.Contains(ConditionTypes.Stalled));
            if (GitOpsTools.Flux(Json(seen.Cluster)) == "Current")
            {
                Assert.Contains(ConditionTypes.Ready, types);
                Assert.DoesNotContain(ConditionTypes.Progressing, types);
                Assert.Empty(plan.Acts());
            }
        }
    }

    [Fact]
    public async Task A_changed_parameter_is_in_progress_until_PostgreSQL_has_it()
    {
        var seen = Observations.Of("ready");
        Assert.Equal(Healthy, await JudgeAsync(seen));
        seen.Cluster.Metadata.Generation++;
        Assert.Equal(Progressing, await JudgeAsync(Json(seen.Cluster)));
        var stale = seen.Reporting(r => r with { Compute = r.Compute! with { ParametersHash = "earlier" } });
        Assert.Equal(Progressing, await JudgeAsync(stale));
        Assert.Equal(Healthy, await JudgeAsync(seen));
    }

    [Theory]
    [InlineData("1Mi", Progressing)]
    [InlineData("1Pi", Healthy)]
    public async Task Larger_volumes_are_in_progress_until_they_have_grown(string capacity, string verdicts)
    {
        var seen = Observations.Of("volumes-grow");
        seen.Claims[0].Status.Capacity = new Dictionary<string, ResourceQuantity> { ["storage"] = new(capacity) };
        Assert.Equal(verdicts, await JudgeAsync(seen));
    }

    [Fact]
    public async Task A_cluster_is_healthy_while_it_sleeps_loses_its_pod_and_wakes()
    {
        var seen = GatewayCases.Of("ready").Asleep(TimeSpan.FromDays(1));
        Assert.Equal(Healthy, await JudgeAsync(seen));
        Assert.Equal(Healthy, await JudgeAsync(seen));
        seen = seen.Without(GatewayCases.Primary);
        Assert.Equal((Healthy, null), (await JudgeAsync(seen), seen.Cluster.Status!.Primary));
        seen = seen with { Gateways = seen.Gateways.ToDictionary(g => g.Key, _ => Planning.Sleep.GatewayAnswer.Wanted) };
        Assert.Equal((Healthy, "Waking"), (await JudgeAsync(seen), seen.Cluster.Status!.Phase));
    }

    [Theory]
    [InlineData("ready", "Current Suspended")]
    [InlineData("upgrade-begins", "InProgress Suspended")]
    public async Task A_paused_cluster_is_current_only_if_the_pause_holds_nothing_back(string name, string verdicts)
    {
        var seen = Observations.Of(name);
        seen.Cluster.Spec.Paused = true;
        Assert.Equal(verdicts, await JudgeAsync(seen));
    }

    [Fact]
    public async Task A_restore_in_place_is_in_progress_from_its_first_plan()
    {
        var seen = Observations.Of("ready");
        var snapshot = new DatabaseSnapshot { Metadata = new V1ObjectMeta { Name = "good" } };
        seen.Cluster.Spec.RestoreTo = new RestoreToSpec { Id = "back", Snapshot = "good" };
        Assert.Equal(Failed, await JudgeAsync(seen));
        seen = seen with { Snapshots = [snapshot] };
        Assert.Equal(Progressing, await JudgeAsync(seen));
        snapshot.Status = new DatabaseSnapshotStatus { Phase = "Ready", Pin = "7", Lsn = "0/1", VolumeId = seen.Cluster.Status!.VolumeId };
        HoldingReport[] held = [new(HoldingKinds.Snapshot, "7", "good", "0/1")];
        seen = seen with
        {
            Reports = seen.Reports.ToDictionary(
                r => r.Key, r => r.Value.Storage is { } copy ? r.Value with { Storage = copy with { Holdings = held } } : r.Value),
        };
        Assert.Equal(Progressing, await JudgeAsync(seen));
        Assert.NotNull(seen.Cluster.Status!.Restoring);
    }

    [Theory]
    [InlineData("Sleeping", Healthy)]
    [InlineData("Expired", Healthy)]
    [InlineData("Detached", Healthy)]
    [InlineData("Resetting", Progressing)]
    [InlineData("Waiting", Progressing)]
    [InlineData("Lost", Failed)]
    [InlineData("Failed", Failed)]
    public async Task A_branch(string phase, string verdicts)
    {
        var view = BranchPlannerTests.Idle();
        var (branch, status) = (view.Branch, view.Branch.Status!);
        var restore = new RestoreStatus { VolumeId = status.VolumeId!, Copied = true };
        var copy = new DatabaseCluster { Metadata = new() { Name = "own" }, Status = new() { Restore = restore } };
        branch.Metadata.Generation = 1;
        branch.Metadata.Finalizers = phase == "Waiting" ? [] : branch.Metadata.Finalizers;
        branch.Spec = branch.Spec with { ExpiresAfter = phase == "Expired" ? "1s" : null, Reset = phase == "Resetting" ? "now" : null };
        branch.Status = status with
        {
            ScriptError = phase == "Failed" ? "division by zero" : null,
            Detach = phase == "Detached" ? new DetachStatus { Snapshot = "s", Pin = "p", Lsn = "0/1" } : null,
        };
        branch.Status = BranchPlanner.Plan(view with
        {
            Now = view.Now.AddHours(1),
            Cluster = phase == "Waiting" ? null : view.Cluster,
            Stored = phase == "Lost" ? [] : view.Stored,
            Copies = phase == "Detached" ? [copy] : [],
        }).Status;
        Assert.Equal((phase, verdicts), (branch.Status!.Phase, await JudgeAsync(Json(branch))));
    }

    [Theory]
    [InlineData(StreamStates.Streaming, null, Healthy)]
    [InlineData(StreamStates.Snapshotting, null, Healthy)]
    [InlineData(StreamStates.Starting, null, Progressing)]
    [InlineData(StreamStates.Waiting, StreamReasons.DestinationUnavailable, Progressing)]
    [InlineData(StreamStates.Stopped, StreamReasons.SlotLost, Failed)]
    public async Task A_stream(string state, string? reason, string verdicts)
    {
        var view = StreamCases.Running() with { Report = StreamCases.Streaming with { State = state, Reason = reason } };
        view.Reconcile();
        Assert.Equal(verdicts, await JudgeAsync(Json(view.Stream)));
    }

    [Fact]
    public async Task A_stream_waits_for_its_Secret_and_fails_for_its_spec()
    {
        var view = StreamCases.New() with { KafkaSecrets = [] };
        Assert.Equal(("NoSecret", Progressing), (view.Reconcile().Ready().Reason, await JudgeAsync(Json(view.Stream))));
        view = StreamCases.New("kafka: {brokers: ['no port:x']}");
        Assert.Equal(("SpecInvalid", Failed), (view.Reconcile().Ready().Reason, await JudgeAsync(Json(view.Stream))));
    }

    [Fact]
    public async Task A_snapshot()
    {
        var seen = Observations.Of("ready");
        var snapshot = new DatabaseSnapshot { Metadata = new() { Generation = 1 }, Spec = new() { Cluster = "demo" } };
        snapshot.Status = SnapshotPhases.WaitsFor(snapshot, "demo has no database yet", seen.Now);
        Assert.Equal(Progressing, await JudgeAsync(Json(snapshot)));
        snapshot.Status = SnapshotPhases.Taken(snapshot, new Protocol.V1.Snapshot { Id = "7" }, seen.Cluster.Status!.VolumeId!, seen.Now);
        Assert.Equal(Healthy, await JudgeAsync(Json(snapshot)));
        snapshot.Status = SnapshotPhases.Made(snapshot, seen.Cluster, [], seen.Now);
        Assert.Equal(Failed, await JudgeAsync(Json(snapshot)));
    }

    [Theory]
    [InlineData("@daily", false, true, Healthy)]
    [InlineData("@daily", true, true, "Current Suspended")]
    [InlineData("@daily", false, false, Progressing)]
    [InlineData("61 * * * *", false, true, Failed)]
    [InlineData("0 0 30 2 *", false, true, Failed)]
    public async Task A_schedule(string times, bool paused, bool hasCluster, string verdicts)
    {
        var seen = Observations.Of("ready");
        var schedule = new SnapshotSchedule
        {
            Metadata = new V1ObjectMeta { Name = "nightly", Generation = 1 },
            Spec = new SnapshotScheduleSpec { Cluster = "demo", Schedule = times, Paused = paused },
        };
        var view = new SnapshotsView("default", "demo", hasCluster ? seen.Cluster : null, [], [schedule], seen.Now);
        schedule.Status = SchedulePlan.Of(view).Statuses.Single().Status;
        Assert.Equal(verdicts, await JudgeAsync(Json(schedule)));
    }

    private static JsonObject Json(IKubernetesObject<V1ObjectMeta> value)
    {
        value.Kind = ResourceType.Of(value).Kind;
        return JsonNode.Parse(KubernetesJson.Serialize(value))!.AsObject();
    }

    private static Task<string> JudgeAsync(ClusterSnapshot seen)
    {
        seen.Reconcile();
        return JudgeAsync(Json(seen.Cluster));
    }

    private static async Task<string> JudgeAsync(JsonObject value) => $"{GitOpsTools.Flux(value)} {await GitOpsTools.ArgoAsync(value)}";
}
