using System.Net;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Runtime;
using static Redoubt.Operator.Tests.Streams.StreamCases;

namespace Redoubt.Operator.Tests.Streams;

/// <summary>When a stream gets a pod, loses it and goes away, and what its status says.</summary>
public sealed class StreamPlannerTests
{
    [Theory]
    [InlineData("standby", "StandbyCluster", "promote it first")]
    [InlineData("new cluster", "NoDatabase", "has no database yet")]
    [InlineData("paused", "Paused", "set its spec.paused to false")]
    [InlineData("replica level", "WalLevelReplica", "remove it from spec.postgres.parameters")]
    [InlineData("bad table", "SpecInvalid", "a.b.c")]
    [InlineData("many tables", "SpecInvalid", "too long together")]
    [InlineData("no Secret", "NoSecret", "There is no Secret login")]
    [InlineData("no key", "NoSecret", "nothing under the key password")]
    [InlineData("cluster's Secret", "NoSecret", "belongs to a database")]
    [InlineData("no claim", "NoClaim", "There is no PersistentVolumeClaim events")]
    [InlineData("same topics", "DestinationTaken", "ChangeStream older writes to the same topics")]
    [InlineData("same folder", "DestinationTaken", "another spec.folder.path")]
    public void A_stream_that_cannot_run_gets_a_sentence_and_no_pod(string fault, string reason, string said)
    {
        var view = New(fault is "no claim" or "same folder" ? ToFolder : ToKafka);
        var (cluster, spec, login) = (view.Cluster!, view.Stream.Spec, view.KafkaSecrets![2]);
        var before = view.Now.AddDays(-1);
        _ = fault switch
        {
            "standby" => cluster.Status!.Restore = new RestoreStatus { Follows = true },
            "new cluster" => cluster.Status = null,
            "paused" => cluster.Spec.Paused = true,
            "replica level" => cluster.Spec.Postgres.Parameters = Parameters("wal_level", "replica"),
            "bad table" => view.Stream.Spec = spec with { Tables = ["a.b.c"] },
            "many tables" =>
                view.Stream.Spec = spec with { Tables = [.. Enumerable.Range(0, 1000).Select(i => $"{new string('ä', 25)}{i}")] },
            "no Secret" => login.Metadata.Name = "other",
            "no key" => login.Data["password"] = [],
            "cluster's Secret" => login.Metadata.Labels = Names.Labels("demo"),
            "no claim" => view = view with { Claim = null },
            "same topics" => view = view with { Neighbours = [Stream("older", ToKafka + ", topicPrefix: orders", before), view.Stream] },
            _ => (object?)(view = view with { Neighbours = [Stream("older", "folder: {claimName: events, path: orders}", before)] }),
        };
        var plan = view.Reconcile();
        Assert.Equal(
            ("", StreamStates.Waiting, "False", reason), (plan.Acts(), plan.Status!.Phase, plan.Ready().Status, plan.Ready().Reason));
        Assert.Contains(said, plan.Status.Message);
        Assert.Equal((true, reason), plan.Events.Select(e => (e.Warning, e.Reason)).Single());
        Assert.Empty(view.Reconcile().Events);
        Assert.Equal("release", view.Deleted().Reconcile().Acts());
    }

    [Fact]
    public void A_destination_stays_with_the_stream_that_has_written_to_it()
    {
        var view = Running();
        var older = Stream("older", ToKafka + ", topicPrefix: orders", view.Now.AddDays(-9));
        Assert.Equal("create orders-stream-2", (view with { Pods = [], Neighbours = [older, view.Stream] }).Reconcile().Acts());
    }

    [Fact]
    public void A_stream_that_runs_needs_no_request_and_survives_a_missed_answer()
    {
        var view = Running() with { KafkaSecrets = null };
        var status = view.Stream.Status!;
        var later = StreamPlanner.Plan(view with { Report = Streaming with { Position = "0/3000000", LagBytes = 9, Message = "9 bytes" } });
        Assert.Equal(("", false, "0/3000000"), (later.Acts(), later.NeedsReferences, later.Status!.Position));
        Assert.True(StreamStatusPlan.SayTheSame(status, later.Status));
        Assert.Same(status, StreamPlanner.Plan(view with { Report = null, SilentSince = view.Now.AddSeconds(-3) }).Status);

        var silent = StreamPlanner.Plan(view with { Report = null, SilentSince = view.Now.AddMinutes(-1) });
        Assert.Equal(
            ("", "PodSilent", "0/2000000", null), (silent.Acts(), silent.Ready().Reason, silent.Status!.Position, silent.Status.LagBytes));
        Assert.False(StreamStatusPlan.SayTheSame(status, silent.Status));
    }

    [Fact]
    public void A_stop_and_a_slot_at_risk_are_conditions_and_events()
    {
        var view = Running();
        var stopped = Streaming with { State = StreamStates.Stopped, Reason = StreamReasons.EventTooLarge, SlotWarning = "It holds 60%." };
        var plan = (view with { Report = stopped }).Reconcile();
        Assert.Equal(["Ready False EventTooLarge", "SlotAtRisk True SlotNearLimit", "Stalled True EventTooLarge"], Conditions(plan));
        Assert.Equal([(true, "EventTooLarge"), (true, "SlotAtRisk")], plan.Events.Select(e => (e.Warning, e.Reason)));
        Assert.Equal("SlotAtRisk True SlotNearLimit", Conditions((view with { Pods = [] }).Reconcile())[1]);
        Assert.Equal([(false, "Streaming"), (false, "SlotRecovered")], view.Reconcile().Events.Select(e => (e.Warning, e.Reason)));

        static string[] Conditions(StreamPlan plan) => [.. plan.Status!.Conditions!.Select(c => $"{c.Type} {c.Status} {c.Reason}")];
    }

    [Fact]
    public void A_stream_with_a_held_table_is_not_ready_and_warns()
    {
        var view = Running();
        var plan = (view with { Report = Streaming with { Tables = [new() { Name = "t", State = StreamTableStates.Held }] } }).Reconcile();
        Assert.Equal((StreamStates.Streaming, "False", "TableHeld"), (plan.Status!.Phase, plan.Ready().Status, plan.Ready().Reason));
        Assert.Contains(plan.Status.Conditions!, c => c is { Type: "Stalled", Status: "True" });
        Assert.Equal([(true, "TableHeld")], plan.Events.Select(e => (e.Warning, e.Reason)));
        Assert.Equal("True", view.Reconcile().Ready().Status);
    }

    [Fact]
    public void Of_many_tables_the_status_has_those_that_do_not_stream()
    {
        var table = Streaming.Tables![0];
        StreamTableReport[] tables =
            [.. Enumerable.Range(0, 5000).Select(i => table with { Name = $"t{i}" }), new() { Name = "z", State = "Excluded" }];
        var status = (Running() with { Report = Streaming with { Tables = tables } }).Reconcile().Status!;
        Assert.Equal((5000, 100, "z"), (status.TableCount, status.Tables!.Count, status.Tables[0].Name));
    }

    [Theory]
    [InlineData("tables")]
    [InlineData("image")]
    [InlineData("compute image")]
    [InlineData("volume")]
    [InlineData("parameters")]
    public void A_change_replaces_the_pod_and_the_new_one_waits_for_the_old(string change)
    {
        var view = Running();
        _ = change switch
        {
            "tables" => view.Stream.Spec = view.Stream.Spec with { Tables = ["orders"] },
            "image" => view.Cluster!.Status!.StorageImage = view.Cluster.Spec.Images.Storage = "redoubt:2",
            "compute image" => view.Cluster!.Status!.LastGoodComputeImage = "redoubt-compute:2-pg17",
            "volume" => view.Cluster!.Status!.VolumeId = Uid,
            _ => (object)(view.Cluster!.Spec.Postgres.Parameters = Parameters("max_connections", "500")),
        };
        var plan = view.Reconcile();
        Assert.Equal(("delete orders-stream-1", "False"), (plan.Acts(), plan.Ready().Status));
        view.Pods[0].Metadata.DeletionTimestamp = view.Now.AddSeconds(30);
        Assert.Equal("", view.Reconcile().Acts());
        Assert.Equal("create orders-stream-2", (view with { Now = view.Now.AddMinutes(1) }).Reconcile().Acts());
        Assert.Equal("create orders-stream-2", (view with { Pods = [] }).Reconcile().Acts());
    }

    [Fact]
    public void A_pod_does_not_make_way_for_one_that_cannot_start()
    {
        var view = Running();
        view.Stream.Spec = Stream("orders", "kafka: {brokers: ['kafka:9093'], tls: {caSecretName: typo}}", view.Now).Spec;
        Assert.True(StreamPlanner.Plan(view with { KafkaSecrets = null }).NeedsReferences);
        var plan = view.Reconcile();
        Assert.Equal(("", "NoSecret", "orders-stream-1"), (plan.Acts(), plan.Ready().Reason, plan.Status!.Pod));
    }

    [Fact]
    public void An_evicted_pod_is_replaced_at_once_and_one_that_is_refused_again_after_a_pause()
    {
        var view = Running();
        foreach (int number in (int[])[1, 2])
        {
            view.Pods[0].Status = new V1PodStatus { Phase = "Failed", Reason = "Evicted" };
            Assert.Equal($"delete orders-stream-{number}, create orders-stream-{number + 1}", StreamPlanner.Plan(view).Acts());
            view = view.Started();
        }

        view.Pods[0].Status = new V1PodStatus { Phase = "Failed", Reason = "OutOfmemory" };
        var plan = view.Reconcile();
        Assert.Equal(("", "PodEnded"), (plan.Acts(), plan.Ready().Reason));
        Assert.EndsWith("create orders-stream-4", (view with { Now = view.Now.AddSeconds(30) }).Reconcile().Acts());
    }

    [Theory]
    [InlineData(ToKafka, "delete orders-stream-1, create orders-stream-2", "Starting")]
    [InlineData(ToFolder, "delete orders-stream-1", "NodeLost")]
    public void A_pod_on_a_dead_node_is_replaced_but_never_do_two_write_to_a_folder(string spec, string acts, string reason)
    {
        var view = Running(spec) with { Nodes = [Node(isReady: false)] };
        Assert.Equal("", view.Reconcile().Acts());
        var plan = (view with { Report = null, SilentSince = view.Now.AddSeconds(-10) }).Reconcile();
        Assert.Equal((acts, reason), (plan.Acts(), plan.Ready().Reason));
    }

    [Theory]
    [InlineData(ToKafka)]
    [InlineData(ToFolder)]
    public void A_deleted_stream_goes_when_a_pod_without_its_destination_has_dropped_the_slot(string spec)
    {
        var view = Running(spec).Deleted() with { KafkaSecrets = [], Claim = null };
        Assert.Equal("delete orders-stream-1", view.Reconcile().Acts());
        view = (view with { Pods = [] }).Started();
        var pod = view.Pods[0];
        Assert.Equal("1", pod.Variable(Variables.StreamDrop));
        Assert.DoesNotContain(pod.Spec.Volumes, v => v.Projected is not null || v.PersistentVolumeClaim is not null);
        var definition = JsonSerializer.Deserialize(pod.Variable(Variables.StreamDefinition)!, StreamJson.Default.StreamDefinition)!;
        Assert.Equal((null, view.Stream.Status!.Slot), (StreamRules.ProblemOf(definition), definition.Slot));

        var waiting = new ChangeStreamReport { State = StreamStates.Waiting, Reason = StreamReasons.DatabaseUnavailable, Message = "Away" };
        var plan = (view with { Report = waiting }).Reconcile();
        Assert.Equal(("", ChangeStreamStatus.Deleting, waiting.Reason), (plan.Acts(), plan.Status!.Phase, plan.Ready().Reason));
        Assert.Equal("delete orders-stream-2, release", (view with { Report = new() { State = StreamStates.Dropped } }).Reconcile().Acts());
    }

    [Fact]
    public void A_deletion_waits_for_a_paused_cluster_and_the_garbage_collector_but_not_for_a_cluster_or_namespace_that_goes()
    {
        var view = Running().Deleted() with { Pods = [] };
        view.Stream.Metadata.Finalizers.Add("foregroundDeletion");
        Assert.Equal("", view.Reconcile().Acts());
        view.Stream.Metadata.Finalizers.Remove("foregroundDeletion");
        var refused = new KubeApiException(HttpStatusCode.Forbidden, "Forbidden", "no", ["NamespaceTerminating"]);
        Assert.Equal("release", (view with { Refusals = [new Refusal(StepSubject.PodsOf(Names.Stream), 1, refused)] }).Reconcile().Acts());

        view.Cluster!.Spec.Paused = true;
        var plan = view.Reconcile();
        Assert.Equal(("", "Paused"), (plan.Acts(), plan.Ready().Reason));
        Assert.Equal("release", (view with { Cluster = null }).Reconcile().Acts());
        view.Cluster.Metadata.DeletionTimestamp = view.Now;
        Assert.Equal("release", view.Reconcile().Acts());
    }

    private static Dictionary<string, JsonElement> Parameters(string name, string value) =>
        new() { [name] = JsonSerializer.SerializeToElement(value) };
}
