using System.Globalization;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Redoubt.EndToEnd.Failover;

/// <summary>
/// Failures of kubelets and the control plane while a client writes through -rw. Each test ends by looking for every acknowledged row, and
/// for errors that a connection pool does not retry.
/// </summary>
[Collection(Collections.Alone)]
public sealed class FailoverTests(InstalledFixture installed, FailoverFixture shared) : IClassFixture<FailoverFixture>, IAsyncDisposable
{
    private const string Policy = "pods-name-their-team";

    /// <summary>How long a fault is kept up to see that something does not happen.</summary>
    private static readonly TimeSpan Observation = TimeSpan.FromSeconds(Tier.IsSoak ? 60 : 10);

    private Target Target => installed.Target;

    private LocalCluster Cluster => Target.Local;

    /// <summary>A test that passes has undone its faults; the fixture takes back the controller manager's flags, once for all.</summary>
    public ValueTask DisposeAsync() =>
        TestContext.Current.TestState?.Result == TestResult.Failed ? new(Cluster.RestoreAsync()) : ValueTask.CompletedTask;

    [Fact]
    public Task While_all_nodes_are_NotReady_no_pod_is_deleted_and_the_status_says_that_the_primary_serves() => AllNodesNotReadyAsync(
        async () =>
        {
            await Task.WhenAll(LocalCluster.Nodes.Select(Cluster.StopKubeletAsync));
            await Cluster.StartAsync(
                Component.ControllerManager, "--leader-elect=false", "--node-monitor-period=1s", "--node-monitor-grace-period=3s");
        },
        stays: true);

    /// <summary>A controller manager that outlives the API server's absence finds every heartbeat overdue.</summary>
    [Fact]
    [Soak]
    public Task After_a_minute_without_API_server_no_pod_is_deleted() => AllNodesNotReadyAsync(
        async () =>
        {
            await Cluster.StartAsync(Component.ControllerManager, "--leader-elect=false");
            await Task.Delay(TimeSpan.FromSeconds(15)); // it has to see the nodes first
            await Cluster.StopAsync(Component.ApiServer);
            await Task.Delay(TimeSpan.FromMinutes(1)); // the fault itself
            await Cluster.StartAsync(Component.ApiServer);
        },
        stays: false);

    /// <summary>The API server ends at whatever step the operator has reached by then. A second database has no failover.</summary>
    [Fact]
    public async Task Without_API_server_commits_go_on_no_operator_ends_and_a_failover_that_has_begun_ends_with_the_same_replica()
    {
        var database = await shared.DatabaseAsync();
        await using var bystander = await Ledger.StartAsync(await installed.StandardAsync());
        var (primary, replica) = await database.HealthyAsync();
        await Cluster.KeepNodesReadyAsync();
        await using var writer = await database.WriteAsync();
        var before = await database.NextCommitAsync(writer);
        var operators = new OperatorPlacement(Target);
        var (leader, follower) = await operators.PodsAsync();
        var began = DateTime.UtcNow;

        await Target.Client.DeleteNamespacedPodAsync(primary.Name(), primary.Namespace());
        await Cluster.StopAsync(Component.ApiServer);
        await database.UntilAsync("the operator to give up its Lease", async () =>
            !await OperatorPlacement.LeadsAsync(leader) && !await OperatorPlacement.LeadsAsync(follower));
        await bystander.AdvancesAsync();
        await Cluster.StartAsync(Component.ApiServer);
        var back = RowWriter.Now;

        var first = await database.CommitOnNewPrimaryAsync(writer, before);
        double seconds = (first.Acknowledged - back).TotalSeconds;
        TestContext.Current.TestOutputHelper?.WriteLine($"next commit {seconds:0.0} s after the API server's return");
        Assert.Equal(replica.Uid(), (await database.HealthyAsync()).Primary.Uid());
        await database.VerifyAsync(writer);
        await bystander.AdvancesAsync();
        await bystander.NothingIsLostAsync();

        var now = await operators.PodsAsync();
        Assert.All([now.Leader, now.Follower], pod => Assert.True(
            pod.Status.ContainerStatuses.Single().State.Running?.StartedAt <= began, $"{pod.Name()} has been started again."));
    }

    [Fact]
    [Soak]
    public async Task Three_minutes_without_CPU_on_the_primarys_node_cause_one_failover_at_most()
    {
        var database = await shared.DatabaseAsync();
        var (primary, _) = await database.SettledAsync();
        await using var writer = await database.WriteAsync();

        await Cluster.StarveAsync(primary.Spec.NodeName, 0.01);
        await Task.Delay(TimeSpan.FromMinutes(3)); // the fault itself
        await Cluster.RestoreAsync();

        await database.HealthyAsync();
        await database.NextCommitAsync(writer);
        await database.VerifyAsync(writer);
        Assert.InRange(writer.Commits.DistinctBy(commit => commit.Server).Count(), 1, 2);
    }

    [Fact]
    public async Task A_switchover_needs_no_kubelet_on_the_replicas_node()
    {
        var database = await shared.DatabaseAsync();
        var (_, replica) = await database.HealthyAsync();
        await Cluster.KeepNodesReadyAsync();
        await using var writer = await database.WriteAsync();
        var before = await database.NextCommitAsync(writer);

        await Cluster.StopKubeletAsync(replica.Spec.NodeName);
        string said = await database.Database.PluginAsync("switchover", database.Database.Name);
        Assert.Contains($"{replica.Name()} is the primary", said, StringComparison.Ordinal);
        await database.CommitOnNewPrimaryAsync(writer, before);

        await Cluster.StartKubeletAsync(replica.Spec.NodeName);
        Assert.Equal(replica.Uid(), (await database.HealthyAsync()).Primary.Uid());
        await database.NextCommitAsync(writer);
        await database.VerifyAsync(writer);
    }

    [Fact]
    public async Task A_refused_promotion_is_reported_and_retried_slowly_and_goes_on_when_the_policy_is_gone()
    {
        var database = await shared.DatabaseAsync();
        string ns = database.Database.Namespace;
        var (primary, replica) = await database.HealthyAsync();
        await using var writer = await database.WriteAsync();
        var before = await database.NextCommitAsync(writer);
        long generation = await GenerationAsync();
        try
        {
            Assert.Contains("created", await Target.KubectlAsync(PolicyManifest(ns), "apply", "-f", "-"), StringComparison.Ordinal);
            await database.UntilAsync("the policy to be in force", async () => Names(await RefusalOfChangeAsync(replica)));
            await Target.Client.DeleteNamespacedPodAsync(primary.Name(), ns);
            await database.UntilAsync("the status to name the policy", async () =>
                Names((string?)(await database.StatusAsync())["message"]));

            var began = RowWriter.Now;
            long earlier = await RefusalsAsync();
            var versions = new HashSet<string>();
            await ObserveAsync(async () => versions.Add((string)(await database.Database.ReadAsync())["metadata"]!["resourceVersion"]!));
            long refusals = await RefusalsAsync() - earlier;

            // The time that has really passed: a busy machine stretches the observation, and cannot raise the rates.
            double seconds = (RowWriter.Now - began).TotalSeconds;
            Assert.True(versions.Count <= seconds, $"The status was written {versions.Count} times in {seconds:0} s.");
            Assert.InRange(refusals, 0, seconds);
            Assert.InRange(await GenerationAsync() - generation, 0, 1);
            Assert.True(Names((string?)(await database.StatusAsync())["message"]), await database.Database.StoryAsync());
        }
        finally
        {
            await Target.KubectlAsync(PolicyManifest(ns), "delete", "-f", "-");
        }

        // The operator retries both the promotion and a new pod. Whichever is accepted first is the primary.
        await database.CommitOnNewPrimaryAsync(writer, before);
        await database.HealthyAsync();
        Assert.InRange(await GenerationAsync() - generation, 1, 2); // the primary, and a new replica after a promotion
        await database.VerifyAsync(writer);

        static bool Names(string? message) => message?.Contains(Policy, StringComparison.Ordinal) == true;
        async Task<long> GenerationAsync() => (long)(await database.StatusAsync())["computeGeneration"]!;
    }

    /// <summary>The second client keeps connecting to the replica itself, and so meets every stage of the promotion.</summary>
    [Fact]
    public async Task During_a_promotion_no_client_is_told_that_there_is_no_pg_hba_entry()
    {
        var database = await shared.DatabaseAsync();
        for (int round = 0; round < (Tier.IsSoak ? 24 : 2); round++)
        {
            var (primary, replica) = await database.HealthyAsync();
            await using var writer = await database.WriteAsync();
            await using var direct = database.WriteTo(replica);
            var before = await database.NextCommitAsync(writer);
            await (round % 2 == 0
                ? Target.KillAsync(primary.Namespace(), primary.Name())
                : Target.Client.DeleteNamespacedPodAsync(primary.Name(), primary.Namespace()));
            await database.CommitOnNewPrimaryAsync(writer, before);
            await database.NextCommitAsync(direct);
            await database.VerifyAsync(writer, direct);
        }
    }

    private static string PolicyManifest(string ns) => $$"""
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicy
        metadata: {name: {{Policy}}}
        spec:
          matchConstraints:
            resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods]}]
          validations:
            - {expression: "has(object.metadata.labels) && 'team' in object.metadata.labels", message: pods need the label team}
        ---
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicyBinding
        metadata: {name: {{Policy}}}
        spec:
          policyName: {{Policy}}
          validationActions: [Deny]
          matchResources:
            namespaceSelector:
              matchLabels: {kubernetes.io/metadata.name: {{ns}}}
        """;

    private static async Task ObserveAsync(Func<Task> look)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var end = RowWriter.Now + Observation; RowWriter.Now < end; await timer.WaitForNextTickAsync())
        {
            await look();
        }
    }

    /// <summary>Why the API server would refuse to change the pod; null if it would not.</summary>
    private async Task<string?> RefusalOfChangeAsync(V1Pod pod)
    {
        try
        {
            var change = new V1Patch("""{"metadata": {"annotations": {"trial": "1"}}}""", V1Patch.PatchType.MergePatch);
            await Target.Client.PatchNamespacedPodAsync(change, pod.Name(), pod.Namespace(), dryRun: "All");
            return null;
        }
        catch (HttpOperationException e)
        {
            return e.Response.Content;
        }
    }

    /// <summary>How many requests the policy has refused, by the API server's own count.</summary>
    private async Task<long> RefusalsAsync()
    {
        var counters = (await Target.KubectlAsync(null, "get", "--raw", "/metrics")).Split('\n')
            .Where(line => line.StartsWith("apiserver_validating_admission_policy_check_total{", StringComparison.Ordinal))
            .Where(line => line.Contains($"policy=\"{Policy}\"", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(counters);
        return counters.Sum(line => long.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
    }

    /// <param name="fault">Makes Kubernetes mark every node NotReady.</param>
    /// <param name="stays">Whether the nodes stay NotReady until the fault is undone.</param>
    private async Task AllNodesNotReadyAsync(Func<Task> fault, bool stays)
    {
        var database = await shared.DatabaseAsync();
        var (primary, _) = await database.HealthyAsync();
        var pods = await LivingPodsAsync();
        await using var writer = await database.WriteAsync();

        await fault();
        await database.UntilAsync("no node and no pod to be Ready", async () => await Target.ReadyNodesAsync() is var ready
            && (!stays || (ready.Count == 0 && !(await database.Database.PodsAsync()).Any(Pods.Serves))));
        await ObserveAsync(async () =>
        {
            var status = await database.StatusAsync();
            var holding = status["conditions"]!.AsArray().Where(c => (string?)c!["status"] == "True").Select(c => (string?)c!["type"]);
            if (!pods.SetEquals(await LivingPodsAsync()) || !holding.ToHashSet().IsSupersetOf(["Ready", "WriteQuorum"]))
            {
                string story = await database.Database.StoryAsync();
                Assert.Fail($"A pod was deleted, or the status denies that {primary.Name()} serves:\n{status["phase"]}\n{story}");
            }
        });
        await database.NextCommitAsync(writer);

        await Cluster.RestoreAsync();
        Assert.Equal(primary.Uid(), (await database.HealthyAsync()).Primary.Uid());
        Assert.Equal(pods, await LivingPodsAsync());
        await database.NextCommitAsync(writer);
        await database.VerifyAsync(writer);
        Assert.Single(writer.Commits.DistinctBy(commit => commit.Server));

        async Task<HashSet<string>> LivingPodsAsync() =>
            [.. (await database.Database.PodsAsync()).Where(p => p.Metadata.DeletionTimestamp is null).Select(p => p.Uid())];
    }
}
