using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Reconcile.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>The plans of a branch that exists, and of a cluster that has one.</summary>
public sealed class BranchPlannerTests
{
    private const string Volume = "aaaaaaaa-0000-0000-0000-000000000001";

    [Fact]
    public void An_idle_branch_asks_for_nothing_and_its_status_stays()
    {
        var view = Idle();
        var plan = BranchPlanner.Plan(view with { Now = view.Now.AddDays(100), RoutedVolume = null, Stored = null });
        Assert.Equal((null, null), (plan.Call, plan.CheckAgainAfter));
        Assert.All(plan.Steps, step => Assert.IsType<PlanStep.Apply>(step));
        Assert.Equal(KubernetesJson.Serialize(view.Branch.Status), KubernetesJson.Serialize(plan.Status));
    }

    [Theory]
    [InlineData(null, "arm64")]
    [InlineData(18, null)]
    public void The_pod_needs_the_architecture_of_its_cluster_unless_the_branch_is_upgraded(int? version, string? pin)
    {
        var view = Idle();
        view.Cluster!.Status!.Architecture = "arm64";
        view.Branch.Status = view.Branch.Status! with { PostgresVersion = version };
        Assert.Equal(pin, ArchitecturePlanTests.PinOf(Wake(view)));
    }

    [Fact]
    public void An_upgraded_branch_gets_the_release_that_its_cluster_runs()
    {
        var view = Idle();
        view.Branch.Status = view.Branch.Status! with { PostgresVersion = 18 };
        view = view with { Options = Rollouts.RolloutWorld.Release(view.Options, 2) };
        view.Cluster!.Status!.LastGoodComputeImage = "redoubt-compute:1-pg17";
        Assert.Equal("redoubt-compute:1-pg18", Wake(view).Spec.Containers[0].Image);
        view.Cluster.Status.LastGoodComputeImage = "redoubt-compute:2-pg17";
        Assert.Equal("redoubt-compute:2-pg18", Wake(view).Spec.Containers[0].Image);
    }

    [Fact]
    public void The_pod_has_nothing_of_the_cluster_and_none_of_its_selectors_finds_it()
    {
        var view = Idle();
        var spec = view.Cluster!.Spec;
        spec.Compute.PodTemplate = new PodTemplateSpec { Volumes = [PodParts.SecretFiles("more", "demo-superuser", "password")] };
        (spec.Tls.SecretName, spec.Monitoring.PodMonitor) = ("public-certificate", true);
        var pod = Wake(view);
        Assert.All(pod.Spec.Volumes, v => Assert.True(
            v.EmptyDir is not null || v.DownwardAPI is not null || v.Secret?.SecretName == "pr-1-branch-aaaaaaaa", v.Name));
        Assert.Equal("demo.branches", pod.Spec.ServiceAccountName);

        var objects = ClusterPlanner.Plan(Host(view.Branch)).Steps.OfType<PlanStep.Apply>().Select(a => a.Object).ToList();
        Assert.DoesNotContain(objects, o => Selects((o as V1Service)?.Spec.Selector));
        Assert.DoesNotContain(objects, o => Selects((o as V1PodDisruptionBudget)?.Spec.Selector.MatchLabels));
        var admitted = from policy in objects.OfType<V1NetworkPolicy>()
                       from rule in policy.Spec.Ingress
                       where rule.FromProperty?.Any(peer => Selects(peer.PodSelector?.MatchLabels)) == true
                       select $"{policy.Spec.PodSelector.MatchLabels[Names.RoleLabel]}:{rule.Ports.Single().Port.Value}";
        Assert.Equal(["storage:7000", "gateway:7200"], admitted);

        bool Selects(IDictionary<string, string>? labels) => labels?.All(l => pod.Metadata.Label(l.Key) == l.Value) == true;
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(null, 1)]
    public void A_new_pod_waits_until_the_old_one_has_saved_its_unlogged_tables(bool? unsaved, int created)
    {
        var view = Idle();
        var pod = Wake(view);
        (pod.Metadata.DeletionTimestamp, pod.Status) = (view.Now.AddSeconds(60), new V1PodStatus { Phase = "Running" });
        var stopping = new ComputeReport { State = ProcessStates.Stopping, UnsavedUnlogged = unsaved };
        var ready = Observations.Of("ready").Reports[GatewayCases.Primary];
        var reports = new Dictionary<string, PodReport> { [pod.Name()] = ready with { Compute = stopping } };
        var plan = BranchPlanner.Plan(view with { Pods = [pod], IsWanted = true, Reports = reports });
        Assert.Equal(created, plan.Steps.Count(step => step is PlanStep.Create { Object: V1Pod }));
        Assert.Equal(unsaved is null ? null : pod.Name(), plan.Stopping);
    }

    [Fact]
    public void A_pod_that_keeps_failing_is_replaced_after_a_pause_and_only_for_a_client()
    {
        var view = Idle();
        var pod = Wake(view);
        pod.Metadata.Annotations[Names.AttemptAnnotation] = "5";
        var ended = new V1ContainerStateTerminated { ExitCode = 1, StartedAt = view.Now, FinishedAt = view.Now };
        pod.Status =
            new V1PodStatus { Phase = "Failed", ContainerStatuses = [new() { Name = "compute", State = new() { Terminated = ended } }] };
        view = view with { Pods = [pod], IsWanted = true };
        Assert.Empty(Pods(BranchPlanner.Plan(view)));
        Assert.Empty(Pods(BranchPlanner.Plan(view with { Now = view.Now.AddMinutes(1), IsWanted = false })));
        Assert.Equal("pr-1-branch-2", Pods(BranchPlanner.Plan(view with { Now = view.Now.AddMinutes(1) })).Single().Name());
    }

    [Fact]
    public void A_silent_pod_is_given_up_when_a_client_waits()
    {
        var view = Idle();
        var pod = Wake(view);
        var reports = new Dictionary<string, PodReport> { [pod.Name()] = new(null, null, view.Now.AddMinutes(-1)) };
        view = view with { Pods = [pod], Reports = reports };
        Assert.Empty(BranchPlanner.Plan(view).Steps.OfType<PlanStep.Delete>());
        Assert.Single(BranchPlanner.Plan(view with { IsWanted = true }).Steps.OfType<PlanStep.Delete>());
    }

    [Theory]
    [InlineData(ProcessStates.Unresponsive, "ComputeSilent")]
    [InlineData(ProcessStates.Isolated, "QuorumMissing")]
    public void A_branch_that_is_frozen_or_lacks_a_quorum_is_not_ready_while_that_lasts_and_keeps_its_pod(string state, string reason)
    {
        var view = Idle() with { IsWanted = true };
        var pod = Wake(view);
        pod.Status = new V1PodStatus { Phase = "Running" };

        var plan = PlanWith(state);
        var ready = plan.Status!.Conditions!.Single(c => c.Type == ConditionTypes.Ready);
        Assert.Equal((BranchPhases.Waiting, "False", reason), (plan.Status.Phase, ready.Status, ready.Reason));
        Assert.Empty(plan.Steps.OfType<PlanStep.Delete>());

        view.Branch.Status = plan.Status;
        Assert.Equal(BranchPhases.Ready, PlanWith(ProcessStates.Ready).Status!.Phase);

        BranchPlan PlanWith(string said) => BranchPlanner.Plan(view with
        {
            Pods = [pod],
            Reports = new Dictionary<string, PodReport> { [pod.Name()] = new(null, new ComputeReport { State = said }, null) },
        });
    }

    [Fact]
    public void A_pod_on_a_lost_node_is_replaced_elsewhere_when_its_lease_is_over()
    {
        var view = Idle();
        var pod = Wake(view);
        (pod.Spec.NodeName, pod.Status) = ("w1", new V1PodStatus { Phase = "Running" });
        var reports = new Dictionary<string, PodReport> { [pod.Name()] = new(null, new ComputeReport { State = "ready" }, view.Now) };
        view = view with { Pods = [pod], Reports = reports, IsWanted = true };
        Assert.Empty(BranchPlanner.Plan(view with { Now = view.Now.AddSeconds(9) }).Steps.OfType<PlanStep.Delete>());
        Assert.Single(BranchPlanner.Plan(view with { Now = view.Now.AddSeconds(10) }).Steps.OfType<PlanStep.Delete>());

        pod.Metadata.DeletionTimestamp = view.Now;
        Assert.Equal(["w1", "w2"], Wake(view with { SilentNodes = ["w2"] }).AvoidedNodes());
    }

    [Fact]
    public void A_pod_that_was_bound_to_a_lost_node_is_replaced_once()
    {
        var view = Idle() with { IsWanted = true };
        var first = Wake(view);
        first.Spec.NodeName = "w1";
        Assert.Empty(BranchPlanner.Plan(view with { Pods = [first] }).Steps.OfType<PlanStep.Delete>());
        view = view with { Pods = [first], SilentNodes = ["w1"] };
        Assert.Single(BranchPlanner.Plan(view).Steps.OfType<PlanStep.Delete>());

        first.Metadata.DeletionTimestamp = view.Now;
        var second = Wake(view);
        second.Spec.NodeName = "w1";
        Assert.Empty(BranchPlanner.Plan(view with { Pods = [first, second] }).Steps.OfType<PlanStep.Delete>());
    }

    [Fact]
    public void The_certificate_of_a_running_branch_is_renewed_when_it_is_due()
    {
        var view = Idle() with { IsWanted = true };
        var files = Files(BranchPlanner.Plan(view));
        view = view with { Secrets = [.. view.Secrets, files], Pods = [Wake(view)] };
        Assert.Equal(files.Data["branch.crt"], Files(BranchPlanner.Plan(view with { Now = view.Now.AddDays(59) })).Data["branch.crt"]);
        Assert.NotEqual(files.Data["branch.crt"], Files(BranchPlanner.Plan(view with { Now = view.Now.AddDays(61) })).Data["branch.crt"]);

        static V1Secret Files(BranchPlan plan) => plan.Steps.Select(s => (s as PlanStep.Apply)?.Object ?? (s as PlanStep.Create)?.Object)
            .OfType<V1Secret>().Single(s => s.Data.ContainsKey("branch.crt"));
    }

    [Fact]
    public void A_branch_whose_scripts_are_lost_gets_no_pod()
    {
        var view = Idle() with { IsWanted = true };
        view.Branch.Status = view.Branch.Status! with { Scripts = 1 };
        var plan = BranchPlanner.Plan(view);
        Assert.Equal(("ScriptsLost", 0), (plan.Status!.Conditions![0].Reason, Pods(plan).Count));
        Assert.NotNull(plan.Status.Refusal);
    }

    [Fact]
    public void Without_a_gateway_the_condition_says_what_to_add()
    {
        var view = Idle() with { IsWanted = true };
        view.Cluster!.Spec.Gateway = null;
        var plan = BranchPlanner.Plan(view);
        Assert.Contains("-p 'spec: {gateway: {}}'", plan.Status!.Conditions![0].Message, StringComparison.Ordinal);
        Assert.Empty(Pods(plan));
    }

    [Fact]
    public void A_branch_that_is_copied_is_neither_reset_nor_deleted_and_opens_again_without_the_copy()
    {
        var view = Idle();
        view.Branch.Status = view.Branch.Status! with { Detach = new DetachStatus { Snapshot = "s", Pin = "p", Lsn = "0/1" } };
        var copy = new DatabaseCluster { Metadata = new() { Name = "own" }, Status = new() { Restore = new() { VolumeId = Volume } } };
        Assert.True(BranchPlanner.Plan(view) is { Status: { Detach: null, Refusal: null }, Call: null });

        view = view with { Copies = [copy], Now = view.Now.AddHours(1) };
        view.Branch.Spec = view.Branch.Spec with { Reset = "now", ExpiresAfter = "1s" };
        Assert.True(BranchPlanner.Plan(view) is { Status: { Next: null, VolumeId: Volume }, Call: null });
        view.Branch.Metadata.DeletionTimestamp = view.Now.AddMinutes(-30);
        Assert.True(BranchPlanner.Plan(view) is { Steps: [], Call: null });
        copy.Status.Restore!.Copied = true;
        Assert.IsType<PlanStep.SetFinalizer>(Assert.Single(BranchPlanner.Plan(view).Steps));
    }

    [Fact]
    public void A_copy_that_comes_back_holds_its_reopened_branch_and_does_not_close_it()
    {
        var restore = new RestoreStatus { VolumeId = Volume, Pin = "p" };
        var view = Idle() with { Copies = [new() { Metadata = new() { Name = "own" }, Status = new() { Restore = restore } }] };
        Assert.True(BranchPlanner.Plan(view).Status is { Detach: null, Refusal: null });
        view.Branch.Metadata.DeletionTimestamp = view.Now;
        Assert.Contains("has copied all pages", BranchPlanner.Plan(view).Status!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_retained_claims_of_a_copy_hold_the_branch_whose_pages_they_lack()
    {
        var view = Idle();
        view = view with { ClaimsOfCopy = "own", Now = view.Now.AddHours(1) };
        view.Branch.Spec = view.Branch.Spec with { Reset = "now", ExpiresAfter = "1s" };
        Assert.True(BranchPlanner.Plan(view) is { Status: { Next: null, VolumeId: Volume }, Call: null });
        view.Branch.Metadata.DeletionTimestamp = view.Now.AddMinutes(-30);
        Assert.True(BranchPlanner.Plan(view) is { Steps: [], Call: null });
        Assert.EndsWith("kubectl delete pvc,poolclaim -l redoubt.dev/cluster=own", BranchPlanner.Plan(view).Status!.Message);
        Assert.IsType<PlanStep.SetFinalizer>(Assert.Single(BranchPlanner.Plan(view with { ClaimsOfCopy = null }).Steps));
    }

    [Fact]
    public void A_cluster_with_branches_keeps_its_volume()
    {
        var seen = Host(Idle().Branch) with { Snapshots = [] };
        seen.Cluster.Spec.RestoreTo = new RestoreToSpec { Id = "back", Snapshot = "yesterday" };
        Assert.Contains("would lose its branches (pr-1)", ClusterPlanner.Plan(seen).Status!.Message, StringComparison.Ordinal);

        seen.Cluster.Status!.Restoring = new RestoreStatus { Id = "back", Before = "b" };
        var plan = ClusterPlanner.Plan(seen);
        Assert.Null(plan.Status!.Restoring);
        Assert.Empty(plan.Acts());
    }

    [Fact]
    public void No_restore_begins_before_the_branches_are_known()
    {
        var seen = GatewayCases.Of("ready") with { Snapshots = [], HadBranches = true, KnowsBranches = false };
        seen = seen with { Reports = seen.Reports.Where(r => r.Value.Storage is null).ToDictionary() };
        seen.Cluster.Spec.RestoreTo = new RestoreToSpec { Id = "back", Snapshot = "yesterday" };
        string status = KubernetesJson.Serialize(ClusterPlanner.Plan(seen).Status);
        Assert.Contains("has not listed its branches", status, StringComparison.Ordinal);
    }

    [Fact]
    public void Volumes_of_an_earlier_detach_do_not_count_as_the_branch_s_data()
    {
        var seen = Observations.Of("ready") with { SourceBranch = Idle().Branch, Pods = [] };
        seen.Cluster.Spec.Bootstrap.Branch = new BranchSourceSpec { Name = "pr-1" };
        (seen.Cluster.Metadata.Uid, seen.Cluster.Status) = (Guid.NewGuid().ToString(), null);
        seen.Claims[0].SetAnnotation("redoubt.dev/origin-v1", "branch pr-1");
        var status = ClusterPlanner.Plan(seen).Status!;
        Assert.Null(status.Restore);
        Assert.Contains("may lack commits of DatabaseBranch pr-1", status.Message, StringComparison.Ordinal);
        Assert.True(ClusterPlanner.Plan(seen with { SourceBranch = null }).Status!.Restore!.Copied);

        seen.Claims[0].SetAnnotation(Names.RestoreAnnotation, """{"cluster":"source","pin":"p"}""");
        Assert.Contains("still need its pages", ClusterPlanner.Plan(seen).Status!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reset_that_storage_was_asked_for_goes_on_when_it_is_withdrawn()
    {
        var view = Idle();
        view.Branch.Spec = view.Branch.Spec with { Reset = "now" };
        view.Branch.Status = BranchPlanner.Plan(view).Status;
        string next = view.Branch.Status!.Next!.VolumeId;
        var scripts = BranchPlanner.Plan(view).Steps.Select(s => (s as PlanStep.Apply)?.Object ?? (s as PlanStep.Create)?.Object)
            .OfType<V1Secret>().Single(s => s.Metadata.Label(Names.VolumeLabel) == next);

        view.Branch.Spec = view.Branch.Spec with { Reset = null };
        Assert.Null(BranchPlanner.Plan(view).Status!.Next);
        var plan = BranchPlanner.Plan(view with { Secrets = [.. view.Secrets, scripts] });
        Assert.Equal((next, "now"), (plan.Status!.Next!.VolumeId, plan.Status.Next.Reset));
        Assert.IsType<StorageCall.Create>(plan.Call);

        // No failure without storage's decision makes it one that can be withdrawn.
        foreach (var code in new[] { Grpc.Core.StatusCode.Unavailable, Grpc.Core.StatusCode.Internal })
        {
            var result = new CallResult(plan.Call.Subject, code, "it broke");
            var status = BranchPlanner.Plan(view with { Secrets = [.. view.Secrets, scripts], Result = result }).Status!;
            Assert.Equal((BranchPhases.Resetting, next), (status.Phase, status.Next!.VolumeId));
            Assert.StartsWith("The outcome of the reset is open", status.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_script_that_a_withdrawn_reset_left_in_the_spec_is_reported()
    {
        var view = Idle();
        view.Branch.Spec = view.Branch.Spec with { Script = new BranchScriptSpec { Sql = "DELETE FROM cards" } };
        Assert.Equal("ScriptNotRun", BranchPlanner.Plan(view).Status!.Conditions![1].Reason);
    }

    [Theory]
    [InlineData("upgrade-begins")]
    [InlineData("storage-volume-deleting")]
    public void No_copy_is_taken_away_while_another_lacks_a_branch(string name)
    {
        var seen = Observations.Of(name);
        Assert.NotEmpty(ClusterPlanner.Plan(seen).Acts());
        var reports = seen.Reports.ToDictionary(r => r.Key, r => r.Value.Storage is not { } storage ? r.Value : r.Value with
        {
            Storage = storage with { Branches = new BranchesReport(3, 0, 1, 0) },
        });
        Assert.Empty(ClusterPlanner.Plan(seen with { Reports = reports }).Acts());
    }

    [Fact]
    public void A_list_that_is_older_than_a_creation_does_not_lose_the_branch()
    {
        var (catalogs, cluster) = (new BranchCatalogs(), new ObjectKey("default", "demo"));
        catalogs.Replace(cluster, "root", [], catalogs.Stamp());
        long asked = catalogs.Stamp();
        catalogs.Set(cluster, "me", [new Branch { Volume = Volume, Name = "me" }]);
        Assert.Empty(catalogs.Replace(cluster, "root", [], asked)!);
        Assert.Single(catalogs.Of(cluster, "root", "me")!);
        Assert.Equal(["me"], catalogs.Replace(cluster, "root", [], catalogs.Stamp())!);
        Assert.Null(catalogs.Of(cluster, "another root", "me"));
    }

    private static ClusterSnapshot Host(DatabaseBranch branch) => GatewayCases.Of("ready") with { Branches = [branch] };

    private static List<V1Pod> Pods(BranchPlan plan) => [.. plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>()];

    private static V1Pod Wake(BranchView view) => Pods(BranchPlanner.Plan(view with { IsWanted = true })).Single();

    /// <summary>A branch that is ready and has no pod.</summary>
    internal static BranchView Idle()
    {
        var seen = GatewayCases.Of("ready");
        var branch = new DatabaseBranch
        {
            Metadata = new V1ObjectMeta { Name = "pr-1", NamespaceProperty = "default", Uid = "uid", Finalizers = [BranchNames.Finalizer] },
            Spec = new DatabaseBranchSpec { Cluster = "demo" },
            Status = new DatabaseBranchStatus { VolumeId = Volume, RootVolumeId = seen.Cluster.Status!.VolumeId, CreatedAt = seen.Now },
        };
        var trusted = new Dictionary<string, byte[]> { ["ca.crt"] = Encoding.UTF8.GetBytes("trusted") };
        var view = new BranchView
        {
            Branch = branch,
            Cluster = seen.Cluster,
            Options = seen.Options,
            Now = seen.Now,
            NewId = () => Guid.NewGuid().ToString(),
            NewPassword = () => "password",
            NewCertificate = (_, _, _) => new IssuedCertificate(Guid.NewGuid().ToString(), "key"),
            NewServerCertificate = () => new IssuedCertificate("server", "key"),
            ClusterSecrets = [new V1Secret { Metadata = new V1ObjectMeta { Name = "demo-tls" }, Data = trusted }],
            Stored = [new Branch { Volume = Volume, MaxBytes = 10UL << 30 }],
            RoutedVolume = Volume,
        };
        view = view with { Secrets = [.. BranchPlanner.Plan(view).Steps.OfType<PlanStep.Create>().Select(s => (V1Secret)s.Object)] };
        branch.Status = BranchPlanner.Plan(view).Status;
        Assert.Equal(BranchPhases.Sleeping, branch.Status!.Phase);
        return view;
    }
}
