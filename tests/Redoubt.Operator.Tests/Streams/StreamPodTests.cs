using System.Text.Json;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Api;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;
using static Redoubt.Operator.Tests.Streams.StreamCases;

namespace Redoubt.Operator.Tests.Streams;

/// <summary>What a stream's pod is made of, and what its cluster does for it.</summary>
public sealed class StreamPodTests
{
    private const string Logical = "wal_level = 'logical'";

    [Fact]
    public void The_process_gets_its_definition_as_written_and_its_credentials_as_files()
    {
        var pod = New(ToKafka + """, tables: ['"$(POD_IP)"', 'a$$b'], includeSchema: true""").Reconcile().Pod();
        var definition = JsonSerializer.Deserialize(pod.Variable(Variables.StreamDefinition)!, StreamJson.Default.StreamDefinition)!;
        Assert.Null(StreamRules.ProblemOf(definition));
        Assert.Equal(["\"$(POD_IP)\"", "a$$b"], definition.Tables);
        Assert.Contains("$$(POD_IP)", pod.Spec.Containers[1].Env.Single(e => e.Name == Variables.StreamDefinition).Value);
        Assert.Equal(
            (Guid.Parse(Uid), "app", "orders", true, true, "PLAIN"),
            (definition.Id, definition.Database, definition.TopicPrefix, definition.IncludeSchema, definition.Kafka!.Tls,
                definition.Kafka.SaslMechanism));
        Assert.Equal("demo-rw.default.svc:5432", pod.Variable(Variables.StreamPrimary));

        string mount = pod.Spec.Containers[1].VolumeMounts.Single(m => m.MountPath == pod.Variable(Variables.KafkaSecretsDir)).Name;
        Assert.Equal(
            ["ca/ca.crt", "client/tls.crt", "client/tls.key", "login/username", "login/password"],
            pod.Spec.Volumes.Single(v => v.Name == mount).Projected.Sources
                .SelectMany(s => s.Secret.Items.Select(i => $"{s.Secret.Name}/{i.Path}")));
        Assert.DoesNotContain(pod.Spec.Containers[0].VolumeMounts, m => m.Name == mount);
    }

    [Fact]
    public void The_Secrets_of_a_Strimzi_user_are_mounted_under_the_names_that_the_process_reads()
    {
        var view = New("""
            decimalHandling: string, skipTruncates: true, kafka: {brokers: ['kafka:9093'], replicationFactor: 2,
            tls: {caSecretName: ca, caKey: bundle, clientSecretName: user, certificateKey: user.crt, privateKeyKey: user.key},
            sasl: {mechanism: SCRAM-SHA-512, secretName: user, username: orders}}
            """.ReplaceLineEndings(" "));
        var ca = Secret("ca", "bundle");
        var lacking = StreamPlanner.Plan(view with { KafkaSecrets = [ca, Secret("user", "user.crt", "password")] });
        Assert.Contains("user.key, which spec.kafka.tls.clientSecretName needs: add it, or set", lacking.Status!.Message);

        var pod = (view with { KafkaSecrets = [ca, Secret("user", "user.crt", "user.key", "password")] }).Reconcile().Pod();
        Assert.Equal(
            ["ca/bundle ca.crt", "user/user.crt tls.crt", "user/user.key tls.key", "user/password password"],
            pod.Spec.Volumes.SelectMany(v => v.Projected?.Sources ?? []).Where(s => s.Secret?.Name is "ca" or "user")
                .SelectMany(s => s.Secret.Items.Select(i => $"{s.Secret.Name}/{i.Key} {i.Path}")));
        var definition = StreamFormats.Read(pod.Variable(Variables.StreamDefinition)!)!;
        Assert.Equal(
            ("string", true, "orders", 2),
            (definition.DecimalHandling, definition.SkipTruncates, definition.Kafka!.SaslUser, definition.Kafka.ReplicationFactor ?? 0));
    }

    [Fact]
    public void A_pod_knows_its_number_and_one_that_is_behind_its_destination_makes_way_for_a_higher()
    {
        var view = Running();
        Assert.Equal("1", view.Pods[0].Variable(Variables.StreamGeneration));
        var behind = Streaming with { State = StreamStates.Stopped, Reason = StreamReasons.Superseded, SupersededBy = 7 };
        Assert.Equal("delete orders-stream-1", (view with { Report = behind }).Reconcile().Acts());

        view = (view with { Pods = [], Report = null }).Started() with { Report = Streaming };
        Assert.Equal(("orders-stream-8", "8"), (view.Pods[0].Name(), view.Pods[0].Variable(Variables.StreamGeneration)));
        Assert.Empty(view.Reconcile().Acts());
    }

    [Fact]
    public void The_reader_has_the_clusters_image_placement_and_extensions_but_no_sidecar()
    {
        var view = New(ToFolder);
        var (spec, status) = (view.Cluster!.Spec, view.Cluster.Status!);
        (status.LastGoodComputeImage, status.LastGoodAgentImage) = ("postgis:17", "redoubt-compute:1-pg17");
        spec.Images.PullSecrets = ["registry"];
        spec.Scheduling = new() { NodeSelector = new Dictionary<string, string> { ["a"] = "b" } };
        spec.Compute.PodTemplate = new PodTemplateSpec
        {
            Containers = [new() { Name = "pooler" }],
            InitContainers = [new() { Name = "unpack" }, new() { Name = "proxy", RestartPolicy = "Always" }],
            Volumes = [PodParts.Scratch("extensions")],
            VolumeMounts = [PodParts.Mount("extensions", "/extensions")],
        };
        var pod = view.Reconcile().Pod().Spec;
        Assert.Equal([("reader", "postgis:17"), ("stream", view.Options.StorageImage)], pod.Containers.Select(c => (c.Name, c.Image)));
        Assert.Equal(["agent", "unpack"], pod.InitContainers.Select(c => c.Name));
        Assert.Equal(("registry", "b"), (pod.ImagePullSecrets.Single().Name, pod.NodeSelector["a"]));
        Assert.Contains(pod.Containers[0].VolumeMounts, m => m.Name == "extensions");
        Assert.Equal(
            pod.Volumes.Select(v => v.Name).Order(StringComparer.Ordinal),
            pod.Containers.SelectMany(c => c.VolumeMounts).Select(m => m.Name).Distinct().Order(StringComparer.Ordinal));
        Assert.Single(pod.Containers.SelectMany(c => c.Env).Where(e => e.Name == Variables.ReaderSocket).DistinctBy(e => e.Value));
        Assert.DoesNotContain(pod.Containers[0].Env, e => e.Name is Variables.RoleFile or Variables.GatewayFile);
    }

    [Fact]
    public void A_reader_with_a_cache_of_its_own_has_the_parameters_of_the_primary()
    {
        var plan = New(ToFolder + ", reader: {cacheSize: 100Gi}").Reconcile();
        var files = ((V1ConfigMap)plan.Steps.OfType<PlanStep.Apply>().Single().Object).Data;
        Assert.Equal("102400", files[PostgresConfigBuilder.CacheSizeKey]);
        Assert.DoesNotContain("max_slot_wal_keep_size", files[PostgresConfigBuilder.ParametersKey]);
        Assert.Contains(Logical, files[PostgresConfigBuilder.ParametersKey]);
    }

    [Fact]
    public void The_primary_is_verified_whether_its_CA_is_known_or_not()
    {
        var view = New();
        Assert.NotNull(Folder("password", "ca.crt"));
        Assert.NotNull(Folder("password"));

        string? Folder(params string[] keys) =>
            StreamPlanner.Plan(view with { ClusterSecrets = [Secret("demo-superuser", keys)] }).Pod().Variable(Variables.ServerTlsDir);
    }

    [Fact]
    public void No_selector_of_the_cluster_finds_the_pod_but_those_for_streams()
    {
        var view = New();
        var pod = view.Reconcile().Pod();
        var seen = GatewayCases.Of("replicas-wanted") with { Streams = [view.Stream] };
        seen.Cluster.Spec.Monitoring.PodMonitor = true;
        var objects = ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Apply>().Select(a => a.Object).ToList();
        Assert.Null(pod.Metadata.Label(Names.ClusterLabel));
        Assert.DoesNotContain(objects, o => Selects((o as V1Service)?.Spec.Selector));
        Assert.DoesNotContain(objects, o => Selects((o as V1PodDisruptionBudget)?.Spec.Selector.MatchLabels));
        var admitted = from policy in objects.OfType<V1NetworkPolicy>()
                       from rule in policy.Spec.Ingress
                       where rule.FromProperty?.Any(peer => Selects(peer.PodSelector?.MatchLabels)) != false
                       select $"{policy.Name()}:{rule.Ports.Single().Port.Value}";
        Assert.Equal(["demo-compute:5432", "demo-gateway:5432", "demo.streams-storage:7000"], admitted);

        var scraped = objects.OfType<PodMonitor>().Single(m => Selects(m.Spec.Selector.MatchLabels)).Spec.PodMetricsEndpoints.Single();
        Assert.Equal(["redoubt_cluster", "cluster", "stream"], scraped.Relabelings.Select(r => (string)r["targetLabel"]));
        Assert.Equal(Names.Stream, pod.Spec.Containers.Single(c => c.Ports.Any(p => p.Name == scraped.Port)).Name);

        bool Selects(IDictionary<string, string>? labels) => labels?.All(l => pod.Metadata.Label(l.Key) == l.Value) == true;
    }

    [Fact]
    public void A_cluster_has_wal_level_logical_for_a_stream_also_before_the_streams_are_listed()
    {
        var seen = Observations.Of("ready");
        Assert.DoesNotContain("wal_level", Parameters(seen));
        Assert.Contains(Logical, Parameters(seen with { Streams = [New().Stream] }));
        Assert.Contains(Logical, Parameters(seen with { WasLogicalForUnlistedStreams = true }));

        seen.Cluster.Spec.Postgres.Parameters = KubernetesJson.Deserialize<Dictionary<string, JsonElement>>("""{"wal_level":"replica"}""");
        Assert.DoesNotContain(Logical, Parameters(seen with { Streams = [New().Stream] }));
        seen = seen with { Streams = [Running().Stream] };
        Assert.Contains(Logical, Parameters(seen));
        Assert.Contains("ChangeStream orders needs it", ClusterPlanner.Plan(seen).Condition(ConditionTypes.Degraded).Message);
    }

    [Fact]
    public void The_first_stream_restarts_the_primary_and_the_end_of_the_last_one_does_not()
    {
        var seen = Observations.Of("parameters-restart")
            .Reporting(r => r with { Compute = r.Compute! with { PendingRestart = ["wal_level"] } });
        Assert.Contains("delete demo-compute-1", ClusterPlanner.Plan(seen with { Streams = [New().Stream], HadStreams = true }).Acts());
        Assert.Empty(ClusterPlanner.Plan(seen with { HadStreams = true }).Acts());
        Assert.Contains("delete demo-compute-1", ClusterPlanner.Plan(seen).Acts());
    }

    [Fact]
    public void A_replica_that_would_take_over_without_logical_WAL_is_restarted()
    {
        var seen = Observations.Of("replicas-restart-first").Reporting(r => r with { Compute = r.Compute! with { PendingRestart = [] } });
        Assert.Empty(ClusterPlanner.Plan(seen).Acts());
        Assert.Contains("delete demo-compute-2", ClusterPlanner.Plan(seen with { Streams = [New().Stream] }).Acts());
    }

    private static string Parameters(ClusterSnapshot seen) => ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Apply>()
        .Select(a => a.Object).OfType<V1ConfigMap>().Single().Data[PostgresConfigBuilder.ParametersKey];
}
