using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Streams;

/// <summary>The kind ChangeStream and its controller on a real API server.</summary>
[Full]
public sealed class StreamTests
{
    private const string Kafka = "kafka: {brokers: ['kafka:9092']}";

    [Fact]
    public async Task Wrong_streams_and_changes_are_refused_with_the_remedy()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        Refused(Kafka, "choose a shorter name", new string('a', 41));
        Refused(Kafka, "put dots into spec.topicPrefix", "a.b");
        Refused("database: app", "write either kafka or folder");
        Refused($"{Kafka}, {StreamCases.ToFolder}", "write either kafka or folder");
        Refused($"{Kafka}, tables: []", "remove spec.tables to publish all");
        Refused($"{Kafka}, tables: [a, a]", "duplicate entries");
        Refused($"{Kafka}, topicPrefix: 'a b'", "not valid in a topic's name");
        Refused($"{Kafka}, reader: {{cacheSize: 1Mi}}", "from 256Mi");
        Refused("kafka: {brokers: [kafka]}", "such as kafka:9092");
        Refused("kafka: {brokers: ['a:1,b:1']}", "one HOST:PORT in each entry");
        Refused("kafka: {brokers: ['a:1'], sasl: {mechanism: GSSAPI, secretName: a}}", "SCRAM-SHA-512");
        Refused("kafka: {brokers: ['a:1'], sasl: {mechanism: PLAIN, secretName: a}}", "in clear text");
        Refused("kafka: {brokers: ['a:1'], sasl: {mechanism: PLAIN, secretName: a, username: u, usernameKey: k}}", "either username or");
        Refused("kafka: {brokers: ['a:1'], tls: {caKey: k}}", "write caSecretName too");
        Refused("kafka: {brokers: ['a:1'], tls: {privateKeyKey: k}}", "write clientSecretName too");
        Refused("folder: {claimName: a, path: ../b}", "not a relative path");

        Apply(harness, Kafka);
        Refused($"{Kafka}, database: other", "spec.database cannot change");
        Refused($"{Kafka}, topicPrefix: other", "spec.topicPrefix cannot change");
        Refused($"{Kafka}, includeSchema: true", "spec.includeSchema cannot change");
        Refused(StreamCases.ToFolder, "spec.folder cannot be changed");
        Refused($"{Kafka}, decimalHandling: string", "spec.decimalHandling cannot change");
        Apply(harness, "kafka: {brokers: ['kafka:9092'], partitions: 3, replicationFactor: 2}, skipTruncates: true");
        Apply(harness, $"{Kafka}, decimalHandling: precise");
        Apply(harness, "kafka: {brokers: ['[::1]:9093'], tls: {}, maxEventBytes: 2000000}, tables: [a], reader: {cacheSize: 1Gi}");

        void Refused(string spec, string said, string name = "orders") =>
            Assert.Contains(said, Assert.Throws<ApiException>(() => Apply(harness, spec, name)).Message);
    }

    [Fact]
    public async Task A_stream_waits_for_what_it_needs_runs_beside_its_cluster_and_drops_its_slot_before_it_goes()
    {
        await using var harness = await OperatorHarness.StartAsync();
        await PodSecurity.EnforceAsync(harness, "restricted");
        var (answers, mayDrop) = (0, false);
        string? requested = null;
        harness.Node.Streams = value =>
        {
            var pod = KubernetesJson.Deserialize<V1Pod>(value);
            Volatile.Write(ref requested, StreamFormats.Read(pod.Variable(Variables.StreamDefinition)!)!.SnapshotRequests?.Keys.Single());
            var report = StreamCases.Streaming with { LagBytes = Interlocked.Increment(ref answers) };
            report = pod.Variable(Variables.StreamDrop) is null ? report
                : report with { State = Volatile.Read(ref mayDrop) ? StreamStates.Dropped : StreamStates.Starting };
            return JsonSerializer.SerializeToNode(report, StreamJson.Default.ChangeStreamReport)!.AsObject();
        };
        Apply(harness, "kafka: {brokers: ['kafka:9092'], sasl: {mechanism: SCRAM-SHA-512, secretName: login}}");
        await ReasonAsync(harness, "NoCluster");
        harness.Apply("{storage: {copies: 1}}");
        await ReasonAsync(harness, "NoSecret");
        harness.Create(
            "{apiVersion: v1, kind: Secret, metadata: {name: login, namespace: default}, stringData: {username: a, password: b}}");
        await ReasonAsync(harness, StreamStates.Streaming);
        await harness.ReadyAsync();
        Assert.Equal(1, harness.Metrics.StreamReady.WithLabels("default", "demo", "orders").Value);

        // A new operator neither takes the level away for a moment, nor writes each answer.
        await harness.StopOperatorAsync();
        string config = Config().Text("metadata", "resourceVersion")!;
        Assert.Contains("wal_level = 'logical'", Config().Text("data", PostgresConfigBuilder.ParametersKey));
        var clock = new FrozenTime();
        harness.Time = clock;
        int asked = Volatile.Read(ref answers);
        harness.StartOperator();
        await harness.UntilAsync(() => Find(harness)!.Status!.LagBytes > asked, () => "the new operator has written once");
        (long? lag, asked) = (Find(harness)!.Status!.LagBytes, Volatile.Read(ref answers));
        await harness.UntilAsync(() => Volatile.Read(ref answers) >= asked + 2, () => "it is asked twice more");
        Assert.Equal((lag, config), (Find(harness)!.Status!.LagBytes, Config().Text("metadata", "resourceVersion")));
        clock.Thaw();

        using var plugin = await PluginRunner.OfAsync(harness);
        Assert.Matches(
            @"(?s)schemas.enable=false.*\npublic.orders +orders.public.orders +Streaming",
            await plugin.RunAsync(0, "stream", "status", "orders"));
        Assert.Matches(@"\norders +demo +Streaming +1 +0/2000000 ", await plugin.RunAsync(0, "status", "demo"));

        Assert.Contains("has no table 'public.typo'", await plugin.RunAsync(1, "stream", "snapshot", "orders", "--tables", "typo"));
        await plugin.RunAsync(0, "stream", "snapshot", "orders", "--tables", "Orders");
        await Wait.UntilAsync("a pod with the request", () => Volatile.Read(ref requested) == "public.orders");
        await ReasonAsync(harness, StreamStates.Streaming);

        harness.Registry.Delete(BuiltInTypes.Secrets, "default", "login", new DeleteOptions());
        harness.Registry.Delete(ResourceType.ChangeStreams, "default", "orders", new DeleteOptions());
        await harness.UntilAsync(
            () => Find(harness)!.Status is { Phase: ChangeStreamStatus.Deleting, Pod: "orders-stream-3" }, () => "a pod drops the slot");
        Volatile.Write(ref mayDrop, true);
        await harness.UntilAsync(
            () => Find(harness) is null && harness.Pods(Names.Stream).Count == 0 && harness.Events("Dropped").Count == 1
                && !Config().Text("data", PostgresConfigBuilder.ParametersKey)!.Contains("wal_level", StringComparison.Ordinal),
            () => "nothing is left of the stream");
        await harness.UntilAsync(() => !harness.Metrics.StreamReady.GetAllLabelValues().Any(), () => "it raises no alert");

        Apply(harness, Kafka);
        await ReasonAsync(harness, StreamStates.Streaming);
        await harness.StopOperatorAsync();
        using var client = harness.Client();
        Assert.Equal(0, await Uninstall.RunAsync(new KubeApi(client), null, [], force: true, TextWriter.Null, TextWriter.Null));
        Assert.Empty(Find(harness)!.Metadata.Finalizers ?? []);

        JsonObject Config() => harness.Registry.Get(ResourceType.ConfigMaps, "default", "demo-postgres");
    }

    private static void Apply(OperatorHarness harness, string spec, string name = "orders") => harness.Registry.Apply(
        ResourceType.ChangeStreams, "default", name, Yaml.Documents($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: ChangeStream
            metadata: {name: {{name}} }
            spec: {cluster: demo, {{spec}} }
            """).Single(), "", new WriteOptions("user") { Force = true });

    private static ChangeStream? Find(OperatorHarness harness) =>
        harness.Registry.TryGet(ResourceType.ChangeStreams, "default", "orders") is { } found
            ? KubernetesJson.Deserialize<ChangeStream>(found)
            : null;

    private static Task ReasonAsync(OperatorHarness harness, string reason) => harness.UntilAsync(
        () => Find(harness)?.Status?.Conditions?.Any(c => c.Type == ConditionTypes.Ready && c.Reason == reason) == true,
        () => $"the reason is {reason}, now: {KubernetesJson.Serialize(Find(harness))}");

    /// <summary>Its timers run, but the time of day stands still until it thaws.</summary>
    private sealed class FrozenTime : TimeProvider
    {
        private readonly DateTimeOffset _at = System.GetUtcNow();
        private volatile bool _isThawed;

        public void Thaw() => _isThawed = true;

        public override DateTimeOffset GetUtcNow() => _isThawed ? base.GetUtcNow() : _at;
    }
}
