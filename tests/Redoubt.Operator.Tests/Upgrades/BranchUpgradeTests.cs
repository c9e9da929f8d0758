using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary>The plans of a branch with <c>spec.postgresVersion</c>.</summary>
public sealed class BranchUpgradeTests
{
    [Theory]
    [InlineData(UpgradeStages.Done)]
    [InlineData(UpgradeStages.Failed)]
    public void Its_first_pod_upgrades_it_without_a_client(string stage)
    {
        var (view, request) = Create(new DatabaseBranchSpec { Cluster = "demo", PostgresVersion = 18 });
        Assert.Equal(18u, request!.PgVersion);
        var plan = BranchPlanner.Plan(view);
        var pod = Created(plan).Single();
        Assert.Equal("redoubt-compute:1-pg18", pod.Spec.Containers[0].Image);
        Assert.Equal("redoubt-compute:1-pg17", pod.Spec.InitContainers[^1].Image);
        Assert.Equal(("18", null), (UpgradeWorld.Env(pod, Variables.PgVersion), UpgradeWorld.Env(pod, Variables.UpgradeMode)));
        Assert.Equal("Upgrading the branch to PostgreSQL 18 (preparing)", plan.Status!.Message);

        view.Branch.Status = plan.Status;
        var report = new UpgradeReport { To = 18, Stage = stage, Failure = "broken", Findings = [new("Notice", "Note.")] };
        var said = new PodReport(null, new ComputeReport { State = ProcessStates.Ready, Upgrade = report }, null);
        plan = BranchPlanner.Plan(view with { Pods = [pod], Reports = new Dictionary<string, PodReport> { [pod.Name()] = said } });
        bool isDone = stage == UpgradeStages.Done;
        Assert.Equal((isDone ? "Ready" : "Failed", "Note."), (plan.Status!.Phase, plan.Status.Upgrade!.Findings![0].Message));
        Assert.Equal(isDone ? 13 : null, plan.Status.Upgrade.ExpectedPauseSeconds);
        Assert.Equal(!isDone, plan.Steps.OfType<PlanStep.Delete>().Any(step => step.Key.Name == pod.Name()));

        view.Branch.Status = plan.Status;
        Assert.Empty(Created(BranchPlanner.Plan(view)));
        Assert.Equal(isDone ? 1 : 0, Created(BranchPlanner.Plan(view with { IsWanted = true })).Count(p => p.Spec.InitContainers is null));
    }

    [Fact]
    public void A_child_waits_for_its_parents_upgrade_and_inherits_the_version_and_the_image()
    {
        var parent = new DatabaseBranch
        {
            Spec = new() { Cluster = "demo" },
            Status = new() { VolumeId = "parent", PostgresVersion = 18, PostgresImage = "mine:18", Upgrade = new() { Stage = "shipping" } },
        };
        var spec = new DatabaseBranchSpec { Cluster = "demo", Parent = "rehearsal" };
        Assert.EndsWith("has not finished its major upgrade", Create(spec, parent).View.Branch.Status!.Message);

        parent.Status = parent.Status with { Upgrade = new() { Stage = UpgradeStages.Done } };
        var (view, request) = Create(spec, parent);
        var pod = Created(BranchPlanner.Plan(view with { IsWanted = true })).Single();
        Assert.Equal(
            (18u, "18", "mine:18"),
            (request!.PgVersion, UpgradeWorld.Env(pod, Variables.PgVersion), pod.Spec.Containers[0].Image));
        Assert.Equal(Names.Agent, pod.Spec.InitContainers.Single().Name);
    }

    [Fact]
    public void A_reset_without_the_field_returns_to_the_clusters_version()
    {
        var (view, _) = Create(new DatabaseBranchSpec { Cluster = "demo", PostgresVersion = 18 });
        view.Branch.Status = BranchPlanner.Plan(view).Status;
        view.Branch.Spec = new DatabaseBranchSpec { Cluster = "demo", Reset = "1" };
        Assert.Equal(17u, Ask(view).Request!.PgVersion);
    }

    [Theory]
    [InlineData(16, null, "the parent has PostgreSQL 17")]
    [InlineData(99, null, "does not run PostgreSQL 99")]
    [InlineData(18, "mine:17", "write one with PostgreSQL 18 in spec.postgresImage")]
    public void A_version_that_cannot_be_had_makes_no_volume(int version, string? image, string said)
    {
        var (view, request) = Create(new DatabaseBranchSpec { Cluster = "demo", PostgresVersion = version }, clusterImage: image);
        Assert.Equal((null, "Failed"), (request, view.Branch.Status!.Phase));
        Assert.Contains(said, view.Branch.Status.Message);
    }

    private static List<V1Pod> Created(BranchPlan plan) => [.. plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>()];

    /// <summary>Plans a new branch until it asks storage, and lets storage have it.</summary>
    private static (BranchView View, CreateBranchRequest? Request) Create(
        DatabaseBranchSpec spec, DatabaseBranch? parent = null, string? clusterImage = null)
    {
        var view = BranchPlannerTests.Idle() with { Stored = [], Parent = parent };
        (view.Branch.Spec, view.Branch.Status, view.Cluster!.Spec.Postgres.Image) = (spec, null, clusterImage);
        return Ask(view);
    }

    private static (BranchView View, CreateBranchRequest? Request) Ask(BranchView view)
    {
        for (int round = 0; round < 4; round++)
        {
            var plan = BranchPlanner.Plan(view);
            view.Branch.Status = plan.Status;
            var secrets = plan.Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Secret>();
            view = view with { Secrets = [.. view.Secrets, .. secrets] };
            if (plan.Call is StorageCall.Create { Request: var request })
            {
                var made = new Branch { Volume = request.Volume, MaxBytes = request.MaxBytes, PgVersion = 18 };
                return (view with { Stored = [made], RoutedVolume = request.Volume }, request);
            }
        }

        return (view, null);
    }
}
