using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Streams;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Extensions;

/// <summary>How <c>spec.postgres.extensions</c> reaches the pods, and what keeps it from them.</summary>
public sealed class ExtensionPlanTests
{
    [Fact]
    public void A_change_reaches_the_computes_only_after_its_check_and_stalls_nothing_meanwhile()
    {
        var world = Running(spec => spec.Replicas = 1);
        var before = world.Pods(Names.Compute).Concat(world.Pods(Names.Replica)).ToList();
        world.Vary = seen => seen with
        {
            Reports = seen.Reports.ToDictionary(r => r.Key, r => r.Key == before[0].Name()
                ? r.Value with { Compute = r.Value.Compute! with { ParametersRejected = [new("shared_preload_libraries", "cron", "no")] } }
                : r.Value),
        };
        world.Change(spec => spec.Postgres.Extensions = Cron("cron:18"));
        world.Settle(5);
        Assert.Equal(before, world.Pods(Names.Compute).Concat(world.Pods(Names.Replica)));
        Assert.Null(world.Condition(ConditionTypes.Stalled));

        var check = world.Pods(Names.ExtensionCheck).Single();
        AssertMounts(check, "cron:18");
        Assert.Null(UpgradeWorld.Env(check, Variables.Segments));
        Assert.DoesNotContain(check.Spec.Volumes, volume => volume.Secret is not null);

        End(check, 0);
        world.Settle(15);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:18");
        AssertMounts(world.Pods(Names.Replica).Single(), "cron:18");
        string template = world.All<V1ConfigMap>().Single(map => map.Name() == "demo-postgres").Data[HistoryPod.TemplateKey];
        AssertMounts(KubernetesJson.Deserialize<V1Pod>(template), "cron:18");
        Assert.Empty(world.Pods(Names.ExtensionCheck));
        Assert.Null(world.Condition(ConditionTypes.Reconciling));

        world.Change(spec => spec.PointInTimeReplicas = [new() { Name = "then", Lsn = "0/1000000" }]);
        world.Settle(3);
        AssertMounts(world.Pods(Names.PointInTime).Single(), "cron:18");

        // A removal is checked too, because the library may still be preloaded.
        world.Change(spec => spec.Postgres.Extensions = null);
        world.Settle(3);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:18");
        End(world.Pods(Names.ExtensionCheck).Single(), 0);
        world.Settle(15);
        Assert.DoesNotContain(world.Pods(Names.Compute).Single().Spec.Volumes, volume => volume.Image is not null);
    }

    [Theory]
    [InlineData("unmounted", "is not mounted")]
    [InlineData("ErrImagePull", "check image.reference")]
    [InlineData("CreateContainerError", "containerd 2.1")]
    [InlineData("old node", "has containerd://1.7.27-k3s1")]
    public void A_failed_check_is_a_condition_and_the_primary_stays(string failure, string words)
    {
        var world = Running();
        var primary = world.Pods(Names.Compute).Single();
        world.Change(spec => spec.Postgres.Extensions = Cron("cron:18"));
        world.Round();
        var check = world.Pods(Names.ExtensionCheck).Single();
        switch (failure)
        {
            case "unmounted":
                End(check, ImageFallback.Unusable, "The image of extension pg_cron is not mounted.");
                break;
            case "old node":
                End(check, 0);
                world.Observe().Nodes[^1].Status.NodeInfo = new() { ContainerRuntimeVersion = "containerd://1.7.27-k3s1" };
                break;
            default:
                SetState(check, "Pending", new() { Waiting = new() { Reason = failure, Message = "cron:18" } });
                break;
        }

        world.Settle(10);
        Assert.Same(primary, world.Pods(Names.Compute).Single());
        Assert.Equal("ExtensionUnavailable", world.Condition(ConditionTypes.Stalled)!.Reason);
        Assert.Contains(words, world.Condition(ConditionTypes.Stalled)!.Message, StringComparison.Ordinal);

        // A primary that is lost meanwhile comes back as it was.
        world.Remove(item => ReferenceEquals(item, primary));
        world.Settle(5);
        Assert.Null(UpgradeWorld.Env(world.Pods(Names.Compute).Single(), Variables.Extensions));

        world.Change(spec => spec.Postgres.Extensions = null);
        world.Settle(5);
        Assert.Equal("Ready", world.Status.Phase);
        Assert.Empty(world.Pods(Names.ExtensionCheck));
    }

    [Fact]
    public void A_new_cluster_starts_no_PostgreSQL_before_the_check()
    {
        var world = Running();
        world.Remove(item => item is V1Pod pod && pod.IsCompute());
        world.Status.ComputeImage = null;
        world.Status.LastGoodComputeImage = null;
        world.Change(spec => spec.Postgres.Extensions = Cron("cron:18"));
        world.Settle(5);
        Assert.Empty(world.Pods(Names.Compute));

        End(world.Pods(Names.ExtensionCheck).Single(), 0);
        world.Settle(5);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:18");
    }

    [Fact]
    public void A_compute_that_cannot_mount_a_checked_image_falls_back_until_the_spec_changes()
    {
        var world = Running();
        world.IsStuck = pod => pod.IsCompute() && UpgradeWorld.Env(pod, Variables.Extensions) is not null;
        world.Change(spec => spec.Postgres.Extensions = Cron("cron:18"));
        world.Round();
        End(world.Pods(Names.ExtensionCheck).Single(), 0);
        world.RunUntil(() => world.Pods(Names.Compute).Any(world.IsStuck));
        End(world.Pods(Names.Compute).Single(world.IsStuck), ImageFallback.Unusable);
        world.Settle(10);
        Assert.Null(UpgradeWorld.Env(world.Pods(Names.Compute).Single(pod => pod.IsReady()), Variables.Extensions));
        Assert.Equal("cron:18", world.Status.FailedComputeImage);
        Assert.Equal("ExtensionUnavailable", world.Condition(ConditionTypes.Stalled)!.Reason);

        world.Change(spec => spec.Postgres.Extensions = Cron("cron:18-again"));
        world.Settle(3);
        AssertMounts(world.Pods(Names.ExtensionCheck).Single(), "cron:18-again");
    }

    [Fact]
    public void A_major_upgrade_brings_the_new_versions_images_and_its_job_has_those_of_both()
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.Postgres = new PostgresSpec { Version = 18, Extensions = Cron("cron:18") });
        world.RunTo(UpgradePhases.Complete);
        Assert.All(
            world.Made.Where(pod => pod.IsCompute()),
            pod => Assert.Equal(UpgradeWorld.Env(pod, Variables.PgVersion) == "18", pod.Spec.Volumes.Any(v => v.Image is not null)));

        world.Vary = seen => seen with
        {
            Options = seen.Options with { ComputeImages = new Dictionary<int, string>(seen.Options.ComputeImages) { [19] = "compute:19" } },
        };
        world.Outcome = world.Outcome with { To = 19 };
        world.Change(spec => spec.Postgres = new PostgresSpec { Version = 19, Extensions = Cron("cron:19") });
        world.RunUntil(() => world.Pods(Names.Upgrade).Count > 0);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:18");
        AssertMounts(world.Pods(Names.Upgrade).Single(), "cron:19");
        AssertMounts(world.Pods(Names.Upgrade).Single(), "cron:18", "/extensions-old", Variables.UpgradeOldExtensions);
        var scratch = ScratchClusterBuilder.Build(world.Cluster, world.Observe().Options, world.Now).Spec.Postgres;
        Assert.Equal((18, "cron:18"), (scratch.Version, scratch.Extensions!.Single().Image.Reference));

        world.RunTo(UpgradePhases.Complete);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:19");
        Assert.Equal(["cron:18"], ExtensionImages.References(world.Status.Upgrade!.Rollback!.Extensions));

        world.Change(spec => spec.Postgres.Version = 18);
        world.Change(spec => spec.RestoreTo = new RestoreToSpec { Id = "back", Snapshot = "demo-before-19" });
        world.Settle(5);
        Assert.Contains("has cron:19, the image for PostgreSQL 19", KubernetesJson.Serialize(world.Status), StringComparison.Ordinal);
        AssertMounts(world.Pods(Names.Compute).Single(), "cron:19");
    }

    [Fact]
    public void Branches_and_the_readers_of_streams_have_the_images_that_serve()
    {
        var branch = BranchPlannerTests.Idle() with { IsWanted = true };
        var stream = StreamCases.New(StreamCases.ToFolder);
        foreach (var cluster in (DatabaseCluster[])[branch.Cluster!, stream.Cluster!])
        {
            cluster.Spec.Postgres.Extensions = Cron("cron:unchecked");
            cluster.Status!.LastGoodComputeImage = "compute:18";
            cluster.Status.LastGoodExtensions = ExtensionImages.ToJson(Cron("cron:18"));
        }

        AssertMounts(BranchPlanner.Plan(branch).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>().Single(), "cron:18");
        AssertMounts(stream.Reconcile().Pod(), "cron:18");
    }

    private static UpgradeWorld Running(Action<DatabaseClusterSpec>? arrange = null) => new(spec =>
    {
        spec.Postgres.Version = 18;
        arrange?.Invoke(spec);
    });

    private static List<ExtensionImageSpec> Cron(string image) =>
        [new() { Name = "pg_cron", Image = new() { Reference = image }, Env = [new() { Name = "A", Value = "$(POD_IP)" }] }];

    private static void AssertMounts(V1Pod pod, string image, string folder = "/extensions", string variable = Variables.Extensions)
    {
        var mount = pod.Spec.Containers[0].VolumeMounts.Single(m => m.MountPath == $"{folder}/pg_cron");
        Assert.Equal(image, pod.Spec.Volumes.Single(volume => volume.Name == mount.Name).Image.Reference);
        Assert.Equal([image], ExtensionImages.References(UpgradeWorld.Env(pod, variable)));
        Assert.DoesNotContain('$', UpgradeWorld.Env(pod, variable)!);
    }

    private static void End(V1Pod pod, int status, string? message = null) =>
        SetState(pod, status == 0 ? "Succeeded" : "Failed", new() { Terminated = new() { ExitCode = status, Message = message } });

    private static void SetState(V1Pod pod, string phase, V1ContainerState state) =>
        pod.Status = new V1PodStatus { Phase = phase, ContainerStatuses = [new() { Name = Names.Compute, State = state }] };
}
