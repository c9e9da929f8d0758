using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Disruptions;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>Compute and storage have their own nodes, and a store's keys their own names.</summary>
public sealed class OwnPlacementTests
{
    private const string Apart = """
        {"scheduling": {"priorityClassName": "high", "nodeSelector": {"pool": "general"}},
         "compute": {"scheduling": {"nodeSelector": {"pool": "cpu"}, "tolerations": [{"key": "cpu", "operator": "Exists"}]}},
         "storage": {"scheduling": {"nodeSelector": {"pool": "disk"}}}}
        """;

    [Fact]
    public void Each_kind_of_pod_has_its_own_constraints_and_the_common_ones_that_it_does_not_replace()
    {
        var cluster = With(Apart).Cluster;
        var compute = ComputePodBuilder.Build(cluster, null, 1, "v", new ComputeImages("image", null)).Spec;
        var storage = PodParts.Spec(cluster, Names.Storage, null);
        Assert.Equal(("cpu", "high", 1), (compute.NodeSelector["pool"], compute.PriorityClassName, compute.Tolerations.Count));
        Assert.Equal(("disk", "high", null), (storage.NodeSelector["pool"], storage.PriorityClassName, storage.Tolerations));
        Assert.Equal("general", PodParts.Spec(cluster, Names.Gateway, null).NodeSelector["pool"]);
    }

    [Fact]
    public void Zones_are_those_of_the_storage_nodes_and_a_taint_drains_only_the_pods_that_do_not_tolerate_it()
    {
        var tainted = Node("cpu", "a");
        tainted.Spec.Taints = [new V1Taint { Key = "cpu", Effect = "NoSchedule" }];
        var seen = With(Apart) with { Nodes = [tainted, Node("disk", "b"), Node("disk", "c")] };
        Assert.Equal(["b", "c"], Zones.Known(seen.Cluster.Spec, seen.Nodes));

        var drains = new NodeDrains(seen);
        Assert.False(drains.IsLeaving(tainted, Names.Replica));
        Assert.True(drains.IsLeaving(tainted, Names.Storage));
        Assert.Equal([tainted], drains.OpenNodes(zone: null, Names.Compute));
    }

    [Fact]
    public void A_stores_keys_become_the_files_that_storage_reads()
    {
        var store = With("""
            {"objectStore": {"url": "s3://bucket", "region": "r", "encryptionKey": {"name": "b", "key": "seal"},
             "endpointCA": {"name": "c", "key": "root.pem"},
             "s3Credentials": {"accessKeyId": {"name": "a", "key": "id"}, "secretAccessKey": {"name": "b", "key": "secret"}}}}
            """).Cluster.Spec.ObjectStore!;
        var files = ObjectStoreParts.Files("archive", store).Projected.Sources
            .SelectMany(source => source.Secret.Items.Select(item => $"{source.Secret.Name}/{item.Key} {item.Path}"));
        Assert.Equal(["a/id AWS_ACCESS_KEY_ID", "b/secret AWS_SECRET_ACCESS_KEY", "b/seal key", "c/root.pem ca.crt"], files);
        Assert.Equal("s3://bucket?region=r&credentials=/f&ca=/f/ca.crt", store.Locator("/f"));
        Assert.Equal("/f/key", ObjectStoreParts.KeyFile(store, "/f"));
    }

    private static ClusterSnapshot With(string spec)
    {
        var seen = Observations.Of("ready");
        seen.Cluster.Spec = KubernetesJson.Deserialize<DatabaseClusterSpec>(spec);
        return seen;
    }

    private static V1Node Node(string pool, string zone) => new()
    {
        Metadata = new()
        {
            Name = zone,
            Labels = new Dictionary<string, string> { ["pool"] = pool, ["topology.kubernetes.io/zone"] = zone },
        },
        Spec = new(),
        Status = new() { Conditions = [new V1NodeCondition { Type = "Ready", Status = "True" }] },
    };
}
