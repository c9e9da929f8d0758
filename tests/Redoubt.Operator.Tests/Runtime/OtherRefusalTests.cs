using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Quotas, limits, policies and typos of other kinds than those that were met first.</summary>
[Full]
public sealed class OtherRefusalTests
{
    private const string Changed = "{storage: {copies: 1}, postgres: {parameters: {work_mem: 5MB}}}";

    private static string Quota(string hard) => $"{{apiVersion: v1, kind: ResourceQuota, metadata: {{name: q, namespace: default}}, spec: {{hard: {{{hard}}}}}}}";

    private static string Range(string limits) => $"{{apiVersion: v1, kind: LimitRange, metadata: {{name: q, namespace: default}}, spec: {{limits: [{{{limits}}}]}}}}";

    public static TheoryData<string, string, string> Refused => new()
    {
        { Quota("persistentvolumeclaims: '0'"), "Waiting: quota", "persistentvolumeclaims=1" },
        { Quota("requests.storage: 1Gi"), "Waiting: quota", "requests.storage=10" },
        { Quota("count/pods: '0'"), "Waiting: quota", "raise the quota" },
        { Quota("requests.memory: 1Gi"), "Waiting: quota", "must specify requests.memory" },
        { Range("type: Pod, max: {memory: 1Gi}"), "Waiting: limits", "No limit is specified" },
        { Range("type: Pod, min: {cpu: 100m}"), "Waiting: limits", "LimitRange" },
        { Range("type: PersistentVolumeClaim, max: {storage: 1Gi}"), "Waiting: limits", "maximum storage usage per PersistentVolumeClaim is 1Gi" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task What_a_namespace_does_not_take_is_told_in_a_word_and_a_sentence_and_waited_for(string obstacle, string phase, string words)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create(obstacle);
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == phase, () => $"it shows: {harness.Cluster()?.Status?.Phase} {harness.Cluster()?.Status?.Message}");
        Assert.Contains(words, harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
        Assert.Null(harness.Cluster()!.Status!.ComputeGeneration);
        var type = obstacle.Contains("LimitRange", StringComparison.Ordinal) ? BuiltInTypes.LimitRanges : BuiltInTypes.ResourceQuotas;
        harness.Registry.Delete(type, "default", "q", new DeleteOptions());
        harness.Apply(Changed); // at once: the spec is another
        await harness.ReadyAsync();
    }

    [Theory]
    [InlineData("pods: '4'")]
    [InlineData("requests.memory: 4Gi, limits.memory: 8Gi")]
    public async Task A_quota_without_room_for_one_more_pod_holds_no_upgrade_up(string hard)
    {
        const string Resources = "resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}";
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create(Quota(hard));
        harness.Apply($"{{storage: {{copies: 3, {Resources}}}, compute: {{{Resources}}}}}");
        await harness.ReadyAsync();
        harness.Apply($"{{storage: {{copies: 3, {Resources}}}, compute: {{{Resources}}}, images: {{storage: 'redoubt:2', compute: 'redoubt-compute:2'}}}}");
        await harness.UntilAsync(
            () => harness.Registry.List(BuiltInTypes.Pods, "default").Select(p => p.Objects("spec", "containers").Single().Text("image")!).Order().SequenceEqual(["redoubt-compute:2", "redoubt:2", "redoubt:2", "redoubt:2"]),
            () => $"all pods have the new images: {harness.Cluster()?.Status?.Message}");
        await harness.ReadyAsync();
    }

    [Theory]
    [InlineData("services: '0'")]
    [InlineData("configmaps: '0'")]
    [InlineData("secrets: '0'")]
    [InlineData("count/poddisruptionbudgets.policy: '0'")]
    [InlineData("count/networkpolicies.networking.k8s.io: '0'")]
    [InlineData("count/serviceaccounts: '0'")]
    public async Task A_quota_for_something_beside_the_pods_is_told_too(string hard)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create(Quota(hard));
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase is "Waiting: quota" or "Degraded: quota", () => $"the quota shows: {harness.Cluster()?.Status?.Phase} {harness.Cluster()?.Status?.Message}");
        await harness.UntilAsync(() => harness.Events("QuotaExceeded").Count > 0, () => "an event tells it");
        harness.Registry.Delete(BuiltInTypes.ResourceQuotas, "default", "q", new DeleteOptions());
        harness.Apply(Changed);
        await harness.ReadyAsync();
    }

    [Theory]
    [InlineData("violates PodSecurity \"restricted:latest\"", "pod security")]
    [InlineData("ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no", "webhook")]
    [InlineData("Internal error occurred: failed calling webhook \"policy.example.com\"", "webhook")]
    [InlineData("admission webhook \"policy.example.com\" denied the request without explanation", "webhook")]
    [InlineData("injected fault", "API server")]
    public async Task A_policy_that_refuses_has_a_word_and_its_sentence(string words, string word)
    {
        await using var harness = await OperatorHarness.StartAsync();
        var (spec, lift) = await RefuseAsync(harness, words.Split(' ')[0]);
        harness.Apply(spec);
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase is not null, () => "the operator has looked");
        await harness.PassAsync(TimeSpan.FromSeconds(8)); // an error of the server itself is told at the third time
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == $"Waiting: {word}", () => $"it shows: {harness.Cluster()?.Status?.Phase}");
        Assert.Contains(words, harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
        Assert.Null(harness.Cluster()!.Status!.ComputeGeneration);
        lift();
        harness.Apply(Changed);
        await harness.ReadyAsync();
    }

    /// <summary>Has the compute pod refused, by the means whose message begins with a word.</summary>
    /// <returns>The spec that is refused, and what ends the refusal.</returns>
    private static async Task<(string Spec, Action Lift)> RefuseAsync(OperatorHarness harness, string means)
    {
        const string Plain = "{storage: {copies: 1}}";
        const string Probe = "{apiVersion: v1, kind: Pod, metadata: {name: compute}, spec: {containers: [{name: a, image: a}]}}";
        static bool IsCompute(JsonObject value) => value.Text("kind") == "Pod" && value.Name().Contains("compute", StringComparison.Ordinal);
        switch (means)
        {
            case "violates":
                await PodSecurity.EnforceAsync(harness, "restricted");
                return ("{storage: {copies: 1}, compute: {podTemplate: {containers: [{name: a, image: a, securityContext: {runAsUser: 0}}]}}}", () => { });
            case "ValidatingAdmissionPolicy":
                harness.Create("""
                    apiVersion: admissionregistration.k8s.io/v1
                    kind: ValidatingAdmissionPolicy
                    metadata: {name: p}
                    spec:
                      matchConstraints: {resourceRules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
                      validations: [{expression: "!object.metadata.name.contains('compute')", message: 'no'}]
                    """);
                var binding = harness.Registry.Create(
                    "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: b}, spec: {policyName: p, validationActions: [Deny]}}");
                await harness.UntilAsync(() => harness.Registry.RefusalOf(Probe) is not null, () => "the policy is enforced");
                return (Plain, () => harness.Registry.Delete(harness.Registry.FindKind(binding.Text("apiVersion"), binding.Text("kind"))!, "", "b", new DeleteOptions()));
            case "Internal":
                harness.Webhook.Fail((_, value) => IsCompute(value));
                return (Plain, harness.Webhook.AllowAll);
            case "admission":
                harness.Webhook.Refuse((_, value) => IsCompute(value) ? "" : null);
                return (Plain, harness.Webhook.AllowAll);
            default:
                var pods = 0; // the first is the storage pod
                harness.Server.Faults.FailNext(int.MaxValue, 503, (method, path) => method == "POST" && path.EndsWith("/pods", StringComparison.Ordinal) && ++pods > 1);
                return (Plain, () => harness.Server.Faults.FailNext(0));
        }
    }

    [Fact]
    public async Task A_webhook_that_refuses_every_change_stops_neither_the_database_nor_what_can_be_told()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        harness.Webhook.Fail((operation, value) => operation == "UPDATE" && value.Text("kind") != "DatabaseCluster");
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Phase == "Degraded: webhook", () => $"it shows: {harness.Cluster()?.Status?.Phase}");
        Assert.True(OperatorHarness.Is(harness.Cluster(), ConditionTypes.Ready));
        harness.Node.Kill("demo-compute-1", 1);
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "a dead compute is replaced all the same");
        harness.Webhook.AllowAll();
        harness.SkipPause();
        await harness.ReadyAsync();
    }

    [Fact]
    public async Task A_dead_primary_is_replaced_while_the_renewal_of_the_operators_claim_is_refused()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Server.Faults.FailNext(int.MaxValue, 403, (method, path) => method == "PATCH" && path.Split('?')[0].EndsWith("/databaseclusters/demo", StringComparison.Ordinal));
        var due = OperatorClaim.On(harness.Cluster()!)! with { Said = DateTime.UtcNow - OperatorClaim.Renewal };
        harness.Registry.Change(harness.ClusterType, "default", "demo", cluster => cluster["metadata"]!["annotations"]![Names.OperatorAnnotation] = due.ToString());
        await harness.UntilAsync(() => OperatorHarness.Is(harness.Cluster(), ConditionTypes.Degraded), () => "the refusal is reported");
        harness.Node.Kill("demo-compute-1", 1);
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "a dead compute is replaced all the same");
        harness.Server.Faults.FailNext(0);
        harness.SkipPause();
        await harness.ReadyAsync();
    }

    [Fact]
    public async Task Nothing_that_is_mistyped_about_where_pods_run_takes_a_living_database_down()
    {
        (string Change, string Words)[] mistakes =
        [
            ("scheduling: {nodeSelector: {disk: nvme-typo}}", "no node matches spec.scheduling.nodeSelector"),
            ("scheduling: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]}}}", "no node matches spec.scheduling.nodeAffinity"),
            ("scheduling: {priorityClassName: typo}", "no PriorityClass with name typo was found"),
            ("compute: {resources: {requests: {cpu: 1000}}}", "no node has 1k of allocatable cpu"),
            ("compute: {resources: {limits: {memory: 512}}}", "set at least 128Mi"),
            ("compute: {resources: {limits: {cpu: 1m}}}", "set at least 20m"),
            ("compute: {cacheSize: 1Mi}", "set at least 256Mi"),
            ("storage: {copies: 3, resources: {limits: {memory: 1}}}", "set at least 64Mi"),
            ("storage: {copies: 3, resources: {requests: {memory: 10Ti}}}", "no node has 10Ti of allocatable memory"),
            ("storage: {copies: 3, antiAffinity: Required}", "3 copies cannot be on 2 nodes"),
        ];
        await using var harness = await OperatorHarness.StartAsync(nodes: 2);
        harness.Apply("{storage: {copies: 3}}");
        await harness.UntilAsync(() => OperatorHarness.Is(harness.Cluster(), ConditionTypes.Ready) && harness.Cluster()!.Status!.SegmentsReady == "3/3", () => "the cluster serves");
        var uids = Uids();
        foreach (var (change, words) in mistakes)
        {
            harness.Apply(change.StartsWith("storage", StringComparison.Ordinal) ? $"{{{change}}}" : $"{{storage: {{copies: 3}}, {change}}}");
            await harness.UntilAsync(() => Told()?.Contains(words, StringComparison.Ordinal) == true, () => $"{change} is told: {Told()}");
            await harness.ObserveAsync(TimeSpan.FromSeconds(1));
            Assert.True(uids.SequenceEqual(Uids()), $"{change} has replaced a pod");
            Assert.True(OperatorHarness.Is(harness.Cluster(), ConditionTypes.Ready), $"{change} has taken the database down");
            harness.Apply("{storage: {copies: 3}}");
            await harness.UntilAsync(() => Told()?.Contains(words, StringComparison.Ordinal) == false, () => $"{change} is put right");
            Assert.True(uids.SequenceEqual(Uids()), $"the way back from {change} has replaced a pod");
        }

        string? Told() => harness.Condition(ConditionTypes.Degraded)?.Message;

        // A replica is added, which asks an autoscaler for a node that fits.
        List<string> Uids() => [.. harness.Pods(Names.Storage).Concat(harness.Pods(Names.Compute)).Select(p => p.Uid()).Order()];
    }

    /// <summary>What the definition takes and a pod may not have.</summary>
    [Theory]
    [InlineData("compute: {resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}", "less than or equal to memory limit of 1Gi")]
    [InlineData("compute: {resources: {limits: {gpu: 1}}}", "must be a standard resource type or fully qualified")]
    [InlineData("compute: {resources: {requests: {example.com/gpu: 1}}}", "Limit must be set")]
    [InlineData("scheduling: {tolerations: [{key: a, operator: Exists, value: b}]}", "value must be empty")]
    [InlineData("scheduling: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}", "at least one node selector term")]
    [InlineData("scheduling: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {a: 'b c'}}}]}", "labelSelector")]
    [InlineData("compute: {podTemplate: {volumeMounts: [{name: missing, mountPath: /x}]}}", "Not found: \"missing\"")]
    [InlineData("compute: {podTemplate: {volumes: [{name: cache, emptyDir: {}}]}}", "Duplicate value: \"cache\"")]
    [InlineData("compute: {podTemplate: {initContainers: [{name: a, image: a, readinessProbe: {httpGet: {port: 1}}}]}}", "without restartPolicy=Always")]
    public async Task What_no_pod_may_have_is_told_of_a_new_cluster_and_can_be_put_right(string wrong, string words)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply($"{{storage: {{copies: 1}}, {wrong}}}");
        await harness.UntilAsync(
            () => harness.Cluster()?.Status is { Phase: "Waiting: refused" } s && s.Message!.Contains(words, StringComparison.Ordinal), () => $"it is told: {harness.Cluster()?.Status?.Phase}, {harness.Cluster()?.Status?.Message}");
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
    }

    [Fact]
    public async Task A_monitor_without_its_kind_is_told_once_and_made_when_the_kind_comes()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}, monitoring: {podMonitor: true}}");
        await harness.ReadyAsync();
        await harness.UntilAsync(() => harness.Events("PodMonitorNotMade").Count == 1, () => "it is told");
        Assert.Contains("install the Prometheus operator", harness.Events("PodMonitorNotMade").Single().Text("message"), StringComparison.Ordinal);

        harness.Create("""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: podmonitors.monitoring.coreos.com}
            spec:
              group: monitoring.coreos.com
              scope: Namespaced
              names: {kind: PodMonitor, plural: podmonitors}
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
            """);
        await harness.UntilAsync(Exists, () => "it is made");

        // Its kind is not watched.
        harness.Registry.Delete(ResourceType.PodMonitors, "default", "demo", new DeleteOptions());
        harness.Clock.Skip(OperatorClaim.Renewal);
        await harness.UntilAsync(Exists, () => "it is made again");

        bool Exists()
        {
            harness.SkipPause();
            return harness.Registry.TryGet(ResourceType.PodMonitors, "default", "demo") is not null;
        }
    }
}
