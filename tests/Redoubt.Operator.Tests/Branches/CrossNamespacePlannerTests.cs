using System.Text;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Pools;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>The plans of a branch in the namespace <c>team</c>, whose cluster is <c>default/demo</c>.</summary>
public sealed class CrossNamespacePlannerTests
{
    private const string Others = "99999999-9999-4999-8999-999999999999";

    [Fact]
    public void Stored_names_are_stable_and_no_two_namespaces_share_one()
    {
        (string Namespace, string Name)[] places =
        [
            ("a", "b"), ("b-c", "a"), ("c", "a-b"), (new string('n', 63), new string('x', 40)), (new string('m', 63), new string('x', 40)),
        ];
        List<string> names = [.. places.Select(place => NewBranch(place.Namespace, place.Name).StoredName())];
        Assert.Distinct(names);
        Assert.All(names, name => Assert.True(name.Length > 40 && BranchName.IsValid(name), name));
        Assert.Equal("pr-123-previews-f27d7c552cde5b413efced177", NewBranch("previews", "pr-123").StoredName());
        Assert.Equal("pr-123", NewBranch("default", "pr-123").StoredName());
    }

    [Fact]
    public void The_pod_has_only_its_own_Secret_and_namespace()
    {
        var view = Idle();
        view.Cluster!.Spec.Scheduling = new SchedulingSpec { NodeSelector = new Dictionary<string, string> { ["for"] = "production" } };
        var plan = BranchPlanner.Plan(view with { IsWanted = true });
        var pod = Assert.Single(Created<V1Pod>(plan));
        var variables = pod.Spec.Containers[0].Env.ToDictionary(variable => variable.Name, variable => variable.Value);

        Assert.Equal(("team", view.Branch.StoredName()), (variables[Variables.Namespace], variables[Variables.Branch]));
        Assert.Contains(variables.Values, value => value?.Contains(".demo-storage.default.svc", StringComparison.Ordinal) == true);
        Assert.Equal(("default", false), (pod.Spec.ServiceAccountName, pod.Spec.AutomountServiceAccountToken));
        Assert.Null(pod.Spec.NodeSelector);
        Assert.All(
            pod.Spec.Volumes.Where(volume => volume is { EmptyDir: null, DownwardAPI: null }),
            volume => Assert.StartsWith("pr-1-branch-", volume.Secret.SecretName, StringComparison.Ordinal));

        var policy = Assert.Single(plan.Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1NetworkPolicy>());
        Assert.True(policy.Spec.PodSelector.Matches(pod.Metadata));
        Assert.Equal(["default"], policy.Spec.Ingress[0].FromProperty[0].NamespaceSelector.MatchExpressions[0].Values);
        V1ObjectMeta[] made = [pod.Metadata, policy.Metadata];
        Assert.All(made, own => Assert.Equal(("team", "uid"), (own.NamespaceProperty, own.OwnerReferences[0].Uid)));

        var peer = CrossNamespaceBuilder.BranchPods(new ObjectKey("default", "demo"), ["team"]);
        Assert.True(peer.PodSelector.Matches(pod.Metadata));
        var pool = PoolPlanner.Plan(new PoolWorld(3).View() with { BranchPeers = [peer] });
        var admitted = pool.Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1NetworkPolicy>().Single().Spec.Ingress;
        Assert.Equal($"{Ports.StorageGrpc}", admitted.Single(rule => rule.FromProperty.Contains(peer)).Ports.Single().Port.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_status_that_names_another_volume_gets_no_certificate_and_no_deletion(bool hasStorageAnswered)
    {
        var view = Idle() with { Stored = hasStorageAnswered ? [] : null, IsWanted = true };
        string own = view.Branch.Status!.VolumeId!;
        view.Branch.Status = view.Branch.Status with { VolumeId = Others, Detach = new DetachStatus { Snapshot = "theirs" } };
        var plan = BranchPlanner.Plan(view);
        Assert.Empty(plan.Steps.OfType<PlanStep.Create>());
        Assert.Null(plan.Call);

        view.Branch.Status = view.Branch.Status with { Next = new NextVolumeStatus { VolumeId = Others } };
        view.Branch.Metadata.DeletionTimestamp = view.Now.AddHours(-1);
        Assert.Empty(Orders(view));

        // Its own volume is still deleted while storage is silent.
        view.Branch.Status = view.Branch.Status with { VolumeId = own };
        Assert.Equal([VolumeLedger.BranchOrder + own], Orders(view with { Stored = null }));
    }

    [Fact]
    public void Neither_the_new_volume_nor_the_parent_can_be_chosen_through_a_status()
    {
        var view = Idle();
        view.Branch.Spec = view.Branch.Spec with { Reset = "again" };
        var next = BranchPlanner.Plan(view).Status!.Next!;
        view.Branch.Status = view.Branch.Status! with { Next = next };
        view = view with { Secrets = [.. view.Secrets, .. Created<V1Secret>(BranchPlanner.Plan(view))] };
        var request = Assert.IsType<StorageCall.Create>(BranchPlanner.Plan(view).Call).Request;
        Assert.Equal((view.Branch.StoredName(), next.VolumeId), (request.Name, request.Volume));
        Assert.True(FinishedRequests.HasReset(request.Volume, "again"));

        view.Branch.Status = view.Branch.Status with { Next = next with { VolumeId = next.VolumeId[..8] + Others[8..] } };
        var plan = BranchPlanner.Plan(view);
        Assert.Null(plan.Call);
        Assert.True(VolumeProof.IsMarked(view.Branch, plan.Status!.Next!.VolumeId));

        var parent = NewBranch("team", "base");
        parent.Status = new DatabaseBranchStatus { VolumeId = Others };
        view.Branch.Spec = view.Branch.Spec with { Parent = "base" };
        view = view with { Parent = parent, StoredParent = [] };
        Assert.Equal("NoParent", BranchPlanner.Plan(view).Status!.Conditions![0].Reason);
        var adopted = view with { StoredParent = [new Branch { Volume = Others }] };
        Assert.Equal(Others, BranchPlanner.Plan(adopted).Status!.Next!.ParentVolumeId);
    }

    [Fact]
    public void A_wrong_volume_in_a_status_takes_no_route_from_others()
    {
        var view = Idle();
        string root = view.Cluster!.Status!.VolumeId!;
        string volume = view.Branch.Status!.VolumeId!;
        DatabaseBranch[] branches =
        [
            Naming("a", root), Naming("b", "no id"), Naming("c", Others), Naming("d", volume), Naming("e", volume.ToUpperInvariant()),
            view.Branch, Naming("default", Others),
        ];
        var list = BranchHostPlan.Routes(view.Cluster, branches);
        Assert.Null(list.ProblemFor(root));
        Assert.Equal([("x", Others), (view.Branch.StoredName(), volume)], list.Routes.Select(route => (route.Name, route.Volume)));

        static DatabaseBranch Naming(string ns, string id)
        {
            var branch = NewBranch(ns, "x");
            branch.Status = new DatabaseBranchStatus { VolumeId = id };
            return branch;
        }
    }

    [Fact]
    public void A_snapshot_of_another_cluster_reads_like_none()
    {
        var view = Idle();
        view.Branch.Spec = view.Branch.Spec with { Snapshot = "golden", Reset = "again" };
        var snapshot = new DatabaseSnapshot { Spec = new() { Cluster = "payroll" } };
        var status = BranchPlanner.Plan(view with { Snapshot = snapshot }).Status!;
        Assert.Equal(("NoSnapshot", BranchPlanner.Plan(view).Status!.Message), (status.Conditions![0].Reason, status.Message));
    }

    [Fact]
    public void A_wake_request_starts_a_pod_and_replaces_one_that_sleeps()
    {
        var view = Idle();
        view.Branch.SetAnnotation(SleepStatus.WakeAnnotation, "first");
        var pod = Assert.Single(Created<V1Pod>(BranchPlanner.Plan(view)));
        view = view with { Pods = [pod] };
        view.Branch.Status = BranchPlanner.Plan(view).Status;
        Assert.Equal("first", view.Branch.Status!.WakeRequest);

        var asleep = new PodReport(null, new ComputeReport { State = ProcessStates.Sleeping }, null);
        view = view with { Reports = new Dictionary<string, PodReport> { [pod.Name()] = asleep } };
        Assert.Empty(BranchPlanner.Plan(view).Steps.OfType<PlanStep.Delete>());
        view.Branch.SetAnnotation(SleepStatus.WakeAnnotation, "second");
        var plan = BranchPlanner.Plan(view);
        Assert.Equal((pod.Name(), "first"), (plan.Steps.OfType<PlanStep.Delete>().Single().Key.Name, plan.Status!.WakeRequest));
    }

    [Fact]
    public void Without_its_cluster_only_a_copy_in_another_namespace_loses_its_address()
    {
        var view = Idle() with { Cluster = null };
        view.Branch.Metadata.Finalizers = null;
        Assert.Empty(BranchPlanner.Plan(view).Steps);

        view.Secrets[0].Data[BranchBuilder.OptionsKey] = Encoding.UTF8.GetBytes(BranchBuilder.Options(NewBranch("original", "pr-1")));
        Assert.IsType<PlanStep.Patch>(Assert.Single(BranchPlanner.Plan(view).Steps));
    }

    [Fact]
    public void A_cluster_reports_a_namespace_that_the_operator_does_not_watch()
    {
        var seen = GatewayCases.Of("ready");
        seen.Cluster.Spec.Branches = new BranchAccessSpec { Namespaces = ["team"] };
        Assert.DoesNotContain("NamespaceNotWatched", Reasons(seen.Options));
        Assert.Contains("NamespaceNotWatched", Reasons(seen.Options with { WatchNamespace = "default" }));
        Assert.Contains("NamespaceNotWatched", Reasons(seen.Options with { ExcludeNamespaces = new HashSet<string> { "team" } }));

        IEnumerable<string> Reasons(OperatorOptions options) =>
            ClusterPlanner.Plan(seen with { Options = options }).Status!.Conditions!.Select(condition => condition.Reason);
    }

    private static IEnumerable<T> Created<T>(BranchPlan plan) => plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<T>();

    private static IEnumerable<string> Orders(BranchView view) =>
        BranchPlanner.Plan(view).Steps.OfType<PlanStep.Annotate>().SelectMany(step => step.Annotations.Keys);

    private static DatabaseBranch NewBranch(string ns, string name) => new()
    {
        Metadata = new V1ObjectMeta { Name = name, NamespaceProperty = ns, Uid = $"{ns}/{name}", Finalizers = [BranchNames.Finalizer] },
        Spec = new DatabaseBranchSpec { Cluster = "default/demo" },
    };

    /// <summary>A branch that is ready and has no pod.</summary>
    private static BranchView Idle()
    {
        var view = BranchPlannerTests.Idle();
        var branch = NewBranch("team", "pr-1");
        branch.Metadata.Uid = "uid";
        string volume = VolumeProof.Mark(branch, view.Branch.Status!.VolumeId!);
        branch.Status = view.Branch.Status with { VolumeId = volume };
        var claim = new V1PersistentVolumeClaim { Metadata = new V1ObjectMeta { Name = "demo-storage-0", NamespaceProperty = "default" } };
        view = view with
        {
            Branch = branch,
            Secrets = [],
            Stored = [new Branch { Volume = volume, MaxBytes = 10UL << 30 }],
            Root = new VolumeLedger(branch.Status.RootVolumeId!, 1, [claim]),
            RoutedVolume = volume,
        };
        return view with { Secrets = [.. Created<V1Secret>(BranchPlanner.Plan(view))] };
    }
}
