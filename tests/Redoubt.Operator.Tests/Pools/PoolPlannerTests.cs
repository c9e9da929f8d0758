using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Pools;

public sealed class PoolPlannerTests
{
    private static string NewVolume => Guid.NewGuid().ToString();

    [Fact]
    public void Claims_of_one_pass_get_different_nodes_and_no_more_than_fits()
    {
        var (world, volume) = (new PoolWorld(6), NewVolume);
        Enumerable.Range(0, 6).ToList().ForEach(copy => world.Ask("team", "a", volume, copy, "6Gi"));
        var late = world.Ask("team", "b", NewVolume, 0, "6Gi");
        var plan = world.Plan();
        Assert.Equal(world.Answers.Keys, plan.Steps.OfType<PlanStep.Patch>().Select(step => (string)step.Fields["spec"]!["node"]!).Order());
        Assert.Contains("has room for 6Gi", plan.ClaimStatuses[late].Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stranger", "1Gi", "is not open to namespace stranger")]
    [InlineData("team", "11Gi", "has no room")]
    public void A_claim_that_its_writer_has_bound_passes_no_check(string ns, string size, string said)
    {
        var world = new PoolWorld(3);
        var claim = world.Ask(ns, "a", NewVolume, 0, size);
        claim.Spec = claim.Spec with { Node = PoolWorld.Node(0), Placement = NewVolume };
        Assert.Empty(world.Plan().Orders);
        Assert.Contains(said, world.Plan().ClaimStatuses[claim].Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("storage", "shop")]
    [InlineData("team", "other")]
    public void A_copied_claim_neither_runs_nor_deletes_the_copy_of_the_original(string ns, string cluster)
    {
        var world = new PoolWorld(3);
        var own = world.Add("shop");
        var copied = world.Ask(ns, cluster, own[0].Volume(), 0);
        copied.Spec = own[0].Spec;
        Assert.Equal(own, world.Plan().Orders.Select(order => order.Claim));
        Assert.Null(world.Plan().ClaimStatuses[copied].ServiceAddress);
        PoolWorld.Delete(copied);
        Assert.Equal(own, world.Plan().Orders.Select(order => order.Claim));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Claims_from_before_a_switch_neither_run_the_old_volume_nor_delete_the_new_one(bool hasSwitched)
    {
        var world = new PoolWorld(3);
        var (old, next) = (world.Add("shop", copies: 1)[0], world.Add("shop", copies: 1)[0]);
        var copy = world.Answers[PoolWorld.Node(0)].Tenants[^1];
        (next.Metadata.Name, next.Metadata.Labels[Names.ReservedLabel]) = ("shop-storage-v2-0", "yes");
        (copy.Owner, copy.Phase, copy.UsedBytes) = ("team/shop-storage-v2-0", TenantPhase.Stopped, hasSwitched ? 1UL : 0);
        world.Volumes.RemoveAt(1);

        foreach (var step in (Action[])[() => { }, () => PoolWorld.Delete(next), () => world.Claims.Remove(next)])
        {
            step();
            Assert.Equal(hasSwitched ? 0 : world.Claims.Count, world.Plan().Orders.Count);
            Assert.Equal(hasSwitched ? next.Volume() : null, world.Plan().ClaimStatuses[old].LaterVolume);
        }

        old.Status = null;
        Assert.Equal(next.Volume(), Assert.Single(world.Plan().Unclaimed).Volume);
    }

    [Fact]
    public void A_replaced_volume_stays_stopped_until_all_nodes_show_that_its_successor_is_gone()
    {
        var world = new PoolWorld(3);
        var (old, next) = (world.Add("shop", copies: 1)[0], world.Ask("team", "shop", NewVolume, 1));
        next.Metadata.Name = "shop-storage-v2-0";
        world.Answers[PoolWorld.Node(0)].Tenants[0].ReplacedBy = Assert.Single(world.Plan().Orders).ReplacedBy;
        world.Claims.Remove(next);
        Assert.Empty(Assert.Single(world.Plan().Orders).ReplacedBy);

        world.Stop(1, minutesAgo: 1);
        Assert.Empty(world.Plan().Orders);
        Assert.Equal(next.Volume(), world.Plan().ClaimStatuses[old].LaterVolume);
    }

    [Fact]
    public void A_copy_without_a_claim_holds_a_deleted_pool_until_an_order_names_it()
    {
        var world = new PoolWorld(3);
        var claims = world.Add("shop");
        world.Claims.Clear();
        PoolWorld.Delete(world.Pool);
        Assert.Empty(world.Plan().Orders);
        Assert.Empty(Deleted(world));
        Assert.Equal(3, world.Plan().Status!.Unclaimed!.Count);

        world.Claims.Add(claims[1]);
        world.Pool.Spec = world.Pool.Spec with { Discard = [claims[0].Spec.Placement!, claims[1].Spec.Placement!] };
        Assert.Equal(ClaimPlan.IdOf(claims[0]), Assert.Single(world.Plan().Orders, order => order.Claim is null).Id);
    }

    [Fact]
    public void A_pool_whose_namespace_is_deleted_keeps_every_disk_and_names_the_way_back()
    {
        var world = new PoolWorld(3);
        world.Add("shop", copies: 1);
        PoolWorld.Delete(world.Pool);
        Assert.DoesNotContain("delete them", world.Plan().Status!.Message, StringComparison.Ordinal);

        world.Disks.ForEach(PoolWorld.Delete);
        world.Answers.Clear();
        world.Pods.Clear();
        var plan = world.Plan();
        Assert.DoesNotContain(plan.Steps, step => step is not PlanStep.SetFinalizer { Present: true });
        Assert.Equal(("0/3", "NamespaceDeleted"), (plan.Status!.NodesReady, Assert.Single(plan.Problems).Reason));

        // A pool that Git brings back too early takes none of the names.
        world.Pool.Metadata.DeletionTimestamp = null;
        world.Disks.Clear();
        world.Secrets.Clear();
        Assert.Empty(world.Plan().Steps.OfType<PlanStep.Create>());
        Assert.Contains(world.Plan().Problems, problem => problem.Reason == "KeyLost");
    }

    [Fact]
    public void A_new_cluster_waits_for_the_unclaimed_copies_of_its_name_and_claims_them_when_it_is_told_to()
    {
        var world = new PoolWorld(3);
        string volume = world.Add("shop")[0].Volume();
        world.Claims.Clear();
        var seen = Plans.Observations.Of("create-minimal") with { Pools = [world.Pool] };
        (seen.Cluster.Metadata.Name, seen.Cluster.Metadata.NamespaceProperty) = ("shop", "team");
        (seen.Cluster.Spec.Storage.Pool, seen.Cluster.Spec.Storage.Copies) = ("storage/p", 3);
        List<PooledClaim> Made()
        {
            world.Pool.Status = world.Plan().Status;
            var plan = ClusterPlanner.Plan(seen);
            seen.Cluster.Status = plan.Status;
            return [.. plan.Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<PooledClaim>()];
        }

        var answers = world.Answers.ToList();
        world.Answers.Clear();
        Assert.Empty(Made());
        answers.ForEach(answer => world.Answers[answer.Key] = answer.Value);
        Assert.Empty(Made());
        Assert.Contains($"redoubt.dev/adopt-volume={volume}", seen.Cluster.Status!.Message, StringComparison.Ordinal);

        seen.Cluster.SetAnnotation("redoubt.dev/adopt-volume", volume);
        seen.Cluster.Spec.Storage.KnownCopies = null;
        Assert.Empty(Made());

        seen.Cluster.Spec.Storage.Copies = 3;
        seen = seen with { Claims = [.. Made().Select(claim => PooledClaim.Of(claim.ToResource()))] };
        Assert.Equal(3, seen.Claims.Count);
        Assert.Equal(volume, ClusterPlanner.Plan(seen).Status!.VolumeId);
    }

    [Fact]
    public void Neither_silence_nor_a_lost_key_nor_deleted_volumes_give_up_a_disk()
    {
        var world = new PoolWorld(3);
        world.Pool.Spec = world.Pool.Spec with { Drain = [PoolWorld.Node(0)] };
        world.Stop(0, minutesAgo: 600);
        Assert.Empty(Deleted(world));

        world = new PoolWorld(3);
        world.Add("shop");
        world.Disks.ForEach(PoolWorld.Delete);
        world.Answers.Clear();
        world.Pods.Clear();
        Assert.Empty(world.Plan().Steps.OfType<PlanStep.Patch>());
        Assert.Contains(world.Plan().Problems, problem => problem.Reason == "VolumeDeleted");

        world.Secrets[0].Metadata.Finalizers = null;
        Assert.Contains(world.Plan().Steps, step => step is PlanStep.Patch { Key.Name: "p-pool" });

        world.Secrets.Clear();
        Assert.Empty(world.Plan().Steps.OfType<PlanStep.Create>());
        Assert.Contains(world.Plan().Problems, problem => problem.Reason == "KeyLost");
    }

    [Fact]
    public void A_quota_grows_only_into_room_and_a_removed_namespace_keeps_its_copies()
    {
        var world = new PoolWorld(3);
        var (a, b) = (world.Add("a")[0], world.Add("b")[0]);
        world.Pool.Spec = world.Pool.Spec with { Namespaces = null };
        (a.Spec, b.Spec) = (a.Spec with { Size = "6Gi" }, b.Spec with { Size = "6Gi" });
        var orders = world.Plan().Orders.Where(order => order.Node.Name == PoolWorld.Node(0));
        Assert.Equal([6, 1], orders.Select(order => order.QuotaBytes / PoolWorld.Gibibyte));
    }

    [Fact]
    public void The_copies_of_a_lost_node_go_to_many_nodes_and_the_weakest_first()
    {
        var world = new PoolWorld(12);
        var clusters = Enumerable.Range(0, 8).Select(number => world.Add($"db{number}", copies: 6)).ToList();
        world.Weaken(clusters[^1][1]);
        world.Stop(0, minutesAgo: 1);
        Assert.DoesNotContain(world.Plan().ClaimStatuses.Values, status => status.MoveTo is not null);

        world.Stop(0, minutesAgo: 11);
        var statuses = world.Plan().ClaimStatuses;
        Assert.Equal(["p-node-6", "p-node-6", "p-node-9", "p-node-9"], statuses.Values.Select(s => s.MoveTo).OfType<string>().Order());
        Assert.NotNull(statuses[clusters[^1][0]].MoveTo);
    }

    [Fact]
    public void A_drained_node_gets_a_replacement_in_its_zone_and_a_smaller_pool_stays_even()
    {
        var world = new PoolWorld(6);
        world.Pool.Spec = world.Pool.Spec with { Drain = [PoolWorld.Node(1)] };
        Assert.Equal(new PoolNode("p-node-6", "b"), world.Plan().Nodes[^1]);
        Assert.Empty(Deleted(world));
        world.Pool.Spec = world.Pool.Spec with { Nodes = 3 };
        Assert.Equal(((int[])[1, 3, 5]).Select(number => $"PersistentVolumeClaim {PoolWorld.Node(number)}"), Deleted(world));
    }

    [Fact]
    public void A_node_restarts_or_is_evicted_only_while_its_tenants_are_complete_elsewhere()
    {
        var world = new PoolWorld(3);
        var shop = world.Add("shop");
        Assert.Equal("2", Budget());
        world.Weaken(shop[2]);
        Assert.Equal("3", Budget());
        world.Pool.Spec = world.Pool.Spec with { Image = "redoubt:2" };
        Assert.Equal(["Pod p-node-2"], Deleted(world));
        world.Weaken(shop[1]);
        Assert.Empty(Deleted(world));
        world.Answers.Clear();
        Assert.Empty(Deleted(world));

        string Budget() => world.Plan().Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1PodDisruptionBudget>()
            .Single().Spec.MinAvailable.Value;
    }

    [Fact]
    public void Neither_a_refused_cluster_nor_a_move_without_a_place_holds_up_a_roll()
    {
        var world = new PoolWorld(3);
        world.Add("shop").ForEach(own => world.Ask("storage", "shop", own.Volume(), own.Copy()).Spec = own.Spec);
        var shop = world.Volumes[0];
        var twin = new DatabaseCluster { Metadata = new() { NamespaceProperty = "storage", Name = "shop" } };
        world.Volumes.Add(shop with { Cluster = twin, Complete = new HashSet<string>() });
        world.Volumes[0] = shop with { Disks = [shop.Disks[0] with { Successor = "shop-storage-0-m1" }, .. shop.Disks.Skip(1)] };
        world.Pool.Spec = world.Pool.Spec with { Image = "redoubt:2" };
        Assert.Equal(["Pod p-node-0"], Deleted(world));
        Assert.Equal(1, world.Plan().Status!.Clusters);
        world.Volumes[0] = world.Volumes[0] with { IsMoving = true };
        Assert.Empty(Deleted(world));
    }

    [Fact]
    public void A_size_that_was_not_granted_stops_neither_a_drain_nor_its_successor()
    {
        var world = new PoolWorld(4);
        var shop = world.Add("shop");
        shop.ForEach(claim => claim.Spec = claim.Spec with { Size = "150Gi" });
        world.Pool.Spec = world.Pool.Spec with { Nodes = 3, Drain = [PoolWorld.Node(0)] };
        Assert.Equal("p-node-3", world.Plan().ClaimStatuses[shop[0]].MoveTo);
        var successor = world.Ask("team", "shop", shop[0].Volume(), 0, "150Gi");
        successor.Metadata.Name += "-m1";
        string? node = (string?)world.Plan().Steps.OfType<PlanStep.Patch>().Single().Fields["spec"]!["node"];
        successor.Spec = successor.Spec with { Node = node, Placement = NewVolume };
        Assert.Equal(PoolWorld.Gibibyte, world.Plan().ClaimStatuses[successor].QuotaBytes);
    }

    [Fact]
    public void A_repair_is_not_called_off_in_its_joint_phase()
    {
        var world = new PoolWorld(4);
        var shop = world.Add("shop");
        world.Stop(0, minutesAgo: 11);
        shop[0].Status = world.Plan().ClaimStatuses[shop[0]];
        var successor = world.Ask("team", "shop", shop[0].Volume(), 0);
        successor.Metadata.Name += "-m1";
        successor.Spec = successor.Spec with { Node = "p-node-3", Placement = NewVolume };
        var disks = world.Volumes[0].Disks;
        world.Volumes[0] = world.Volumes[0] with { Disks = [disks[0] with { Successor = successor.Name() }, .. disks.Skip(1)] };
        shop.ForEach(world.Weaken);
        Assert.Equal("p-node-3", world.Plan().ClaimStatuses[shop[0]].MoveTo);
    }

    [Fact]
    public void A_rebuilt_copy_keeps_the_number_of_its_last_move() => Assert.Equal(
        ["a-storage-0", "a-storage-1-m2"], CopyDisks.Of("a", 1, 2, [], [], ["a-storage-1-m2", "a-storage-v2-0-m1"]).Select(c => c.Holder));

    [Theory]
    [InlineData("s3://b?credentials=/k", true)]
    [InlineData("s3://b?endpoint=https%3A%2F%2Fs3.test%2F&credentials=/k", true)]
    [InlineData("s3://b", false)]
    [InlineData("s3://b?endpoint=https://s3.test.other&credentials=/k", false)]
    [InlineData("s3://b?endpoint=https://s3.test&%65ndpoint=https://other&credentials=/k", false)]
    public void An_object_store_needs_keys_and_a_listed_endpoint(string url, bool isAllowed) =>
        Assert.Equal(isAllowed, PoolRules.AgainstStore(new() { Spec = new() { Endpoints = ["https://s3.test"] } }, url) is null);

    private static IEnumerable<string> Deleted(PoolWorld world) =>
        world.Plan().Steps.OfType<PlanStep.Delete>().Select(step => $"{step.Type.Kind} {step.Key.Name}");
}
