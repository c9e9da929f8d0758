using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using Redoubt.Control.Resources;
using Redoubt.Operator.Api;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>What people bring to a cluster of their own: containers, variables, issuers, nodes without zones, slow disks.</summary>
[Full]
public sealed class ExtrasTests
{
    private const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: PLURAL.GROUP}
        spec:
          group: GROUP
          scope: Namespaced
          names: {kind: KIND, listKind: KINDList, plural: PLURAL, singular: SINGULAR}
          versions:
            - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-preserve-unknown-fields: true}}}}}
        """;

    private static Task DefineAsync(OperatorHarness harness, string group, string kind)
    {
        harness.Create(Definition.Replace("GROUP", group, StringComparison.Ordinal).Replace("PLURAL", kind.ToLowerInvariant() + "s", StringComparison.Ordinal)
            .Replace("SINGULAR", kind.ToLowerInvariant(), StringComparison.Ordinal).Replace("KIND", kind, StringComparison.Ordinal));
        return harness.UntilAsync(() => harness.Registry.FindKind($"{group}/v1", kind) is not null, () => $"{kind} is served");
    }

    [Fact]
    public async Task Containers_variables_and_volumes_of_the_spec_are_in_the_pods_of_a_restricted_namespace()
    {
        await using var harness = await OperatorHarness.StartAsync();
        await PodSecurity.EnforceAsync(harness, "restricted");
        const string More = """
            volumes: [{name: authorities, configMap: {name: corporate-ca}}], volumeMounts: [{name: authorities, mountPath: /etc/corporate}],
            env: [{name: SSL_CERT_FILE, value: /etc/corporate/ca.crt}, {name: DOTNET_EnableDiagnostics, value: '1'}, {name: SECRET, valueFrom: {secretKeyRef: {name: s, key: k}}}], envFrom: [{configMapRef: {name: proxy}}]
            """;
        harness.Apply("""
            {storage: {copies: 1, podTemplate: {MORE}}, compute: {podTemplate: {MORE,
            initContainers: [{name: pooler, image: 'pgbouncer:1', restartPolicy: Always, ports: [{name: pooler, containerPort: 6432}], readinessProbe: {tcpSocket: {port: pooler}}}],
            containers: [{name: logs, image: 'fluent-bit:4', resources: {limits: {memory: 64Mi}}, volumeMounts: [{name: authorities, mountPath: /etc/corporate}]}]}}}
            """.Replace("MORE", More, StringComparison.Ordinal).ReplaceLineEndings(" "));
        await harness.ReadyAsync();
        foreach (var pod in (JsonObject[])[harness.Pods(Names.Compute).Single(), harness.Pods(Names.Storage).Single()])
        {
            var own = pod.Objects("spec", "containers").First();
            Assert.Equal(pod.Text("metadata", "labels", Names.RoleLabel), own.Text("name"));
            Assert.Equal("/etc/corporate/ca.crt", own.Objects("env").Single(e => e.Text("name") == "SSL_CERT_FILE").Text("value"));
            Assert.Equal("1", own.Objects("env").Single(e => e.Text("name") == "DOTNET_EnableDiagnostics").Text("value"));
            Assert.Equal("proxy", own.Objects("envFrom").Single().Text("configMapRef", "name"));
            Assert.Contains(own.Objects("volumeMounts"), m => m.Text("mountPath") == "/etc/corporate");
        }

        var compute = harness.Pods(Names.Compute).Single();
        Assert.Equal(["compute", "logs"], compute.Objects("spec", "containers").Select(c => c.Text("name")));
        Assert.Equal("Always", compute.Objects("spec", "initContainers").Single().Text("restartPolicy"));
        Assert.Contains(
            harness.Registry.Get(BuiltInTypes.NetworkPolicies, "default", "demo-compute").Objects("spec", "ingress").SelectMany(r => r.Objects("ports")), p => p.Integer("port") == 6432);
    }

    [Fact]
    public void A_sidecar_that_ends_with_its_pod_is_not_what_ended_it()
    {
        static V1ContainerStatus Ended(string name, int exitCode) => new() { Name = name, State = new V1ContainerState { Terminated = new V1ContainerStateTerminated { ExitCode = exitCode } } };
        var pod = new V1Pod { Status = new V1PodStatus { Phase = "Failed", InitContainerStatuses = [Ended("pooler", 137)], ContainerStatuses = [Ended(Names.Compute, 3)] } };
        Assert.Equal(3, pod.Ended()!.ExitCode);
    }

    [Fact]
    public async Task An_issuer_of_cert_manager_signs_what_clients_are_shown_once_there_is_a_certificate()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        const string WithIssuer = "{storage: {copies: 1}, tls: {hosts: [db.example.com, 10.1.2.3], issuerRef: {name: corporate, kind: ClusterIssuer}}}";
        harness.Apply(WithIssuer);
        await harness.UntilAsync(() => harness.Condition(ConditionTypes.Degraded)?.Message.Contains("no cert-manager", StringComparison.Ordinal) == true, () => "what is missing is told");
        Assert.Equal("Degraded: certificates", harness.Cluster()!.Status!.Phase);

        await DefineAsync(harness, Certificate.Group, Certificate.KindName);
        var type = harness.Registry.FindKind("cert-manager.io/v1", "Certificate")!;
        harness.Apply(WithIssuer.Replace("{copies: 1}", "{copies: 1}, postgres: {parameters: {work_mem: 5MB}}", StringComparison.Ordinal)); // at once: the spec is another
        await harness.UntilAsync(() => harness.Registry.TryGet(type, "default", "demo-server") is not null, () => "the certificate is asked for");
        var asked = harness.Registry.Get(type, "default", "demo-server");
        Assert.Contains("db.example.com", asked.Strings("spec", "dnsNames"));
        Assert.Contains("10.1.2.3", asked.Strings("spec", "ipAddresses"));
        Assert.Equal("ClusterIssuer", asked.Text("spec", "issuerRef", "kind"));
        await harness.ObserveAsync(TimeSpan.FromSeconds(1));
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);

        // cert-manager's part.
        harness.Create($$"""
            apiVersion: v1
            kind: Secret
            type: kubernetes.io/tls
            metadata: {name: {{asked.Text("spec", "secretName")}}, namespace: default, labels: {{asked.Object("spec", "secretTemplate", "labels")!.ToJsonString()}} }
            stringData: {tls.crt: certificate, tls.key: key, ca.crt: corporate authority}
            """);
        await harness.UntilAsync(() => harness.Cluster()!.Status!.Primary == "demo-compute-2", () => "PostgreSQL gets it");
        await harness.ReadyAsync();
        var volume = harness.Pods(Names.Compute).Single(p => p.Name() == "demo-compute-2").Objects("spec", "volumes").Single(v => v.Text("name") == "server-tls");
        Assert.Equal("demo-server", volume.Text("secret", "secretName"));
        Assert.StartsWith("corporate authority\n-----BEGIN", Authorities(), StringComparison.Ordinal);

        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => harness.Registry.TryGet(type, "default", "demo-server") is null, () => "it is asked for no more");
        await harness.ReadyAsync();
        Assert.StartsWith("-----BEGIN", Authorities(), StringComparison.Ordinal);

        string Authorities() => Encoding.UTF8.GetString(Convert.FromBase64String(harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app").Text("data", "ca.crt")!));
    }

    [Fact]
    public async Task A_monitor_of_somebody_else_with_the_clusters_name_stays()
    {
        await using var harness = await OperatorHarness.StartAsync();
        await DefineAsync(harness, PodMonitor.Group, PodMonitor.KindName);
        var type = harness.Registry.FindKind("monitoring.coreos.com/v1", "PodMonitor")!;
        harness.Create("{apiVersion: monitoring.coreos.com/v1, kind: PodMonitor, metadata: {name: demo, namespace: default}, spec: {selector: {}}}");
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Apply("{storage: {copies: 1}, postgres: {parameters: {work_mem: 5MB}}}");
        await harness.ReadyAsync();
        Assert.NotNull(harness.Registry.TryGet(type, "default", "demo"));
    }

    [Fact]
    public async Task Where_every_node_stands_for_itself_replicas_and_copies_are_spread_over_nodes()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3, topologyKey: kubernetes.io/hostname}, replicas: 1}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.ReplicasReady == "1/1", () => $"PostgreSQL runs: {harness.Cluster()?.Status?.Message}");
    }

    [Fact]
    public async Task A_copy_that_is_only_slow_is_told_and_when_it_is_so_no_more()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        harness.Time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        harness.Node.AckMs["demo-storage-1"] = 240;
        harness.StartOperator();
        harness.Apply("{storage: {copies: 3}}");
        await WhileTimePassesAsync(() => harness.Cluster()?.Status?.Phase == "Degraded: slow copy");
        Assert.StartsWith("demo-storage-1 takes 200 ms to make WAL durable, and the others 2: ", harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
        harness.Node.AckMs.Clear();
        await WhileTimePassesAsync(() => harness.Cluster()?.Status?.Phase == "Ready");

        Task WhileTimePassesAsync(Func<bool> condition) => harness.AdvanceUntilAsync(
            TimeSpan.FromSeconds(15),
            condition,
            () => $"it changes: {harness.Cluster()?.Status?.Phase} {harness.Cluster()?.Status?.Message}");
    }
}
