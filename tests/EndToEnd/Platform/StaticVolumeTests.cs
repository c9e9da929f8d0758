using System.Globalization;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>Kubernetes' own <c>local</c> volumes, which exist before their claims, with the real scheduler.</summary>
[Collection(Collections.Alone)]
public sealed class StaticVolumeTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_class_that_binds_immediately_is_named_when_a_volume_is_in_another_zone_than_its_copy()
    {
        var shop = await StartAsync("immediate", "Immediate", ["node-2"], "copies: 1, zones: [a]");
        await shop.UntilAsync("the class to be blamed", async () =>
            await shop.ConditionAsync("Degraded") is ("True", "Unschedulable", { } message)
            && message.Contains($"StorageClass {shop.Namespace} has volumeBindingMode: Immediate", StringComparison.Ordinal));
        await shop.DeleteNamespaceAsync();
    }

    [Fact]
    public async Task A_copy_whose_node_is_deleted_is_rebuilt_on_another_volume()
    {
        var cluster = Target.Local;

        // One failure domain, so that the copy may go to another node.
        var shop = await StartAsync(
            "static", "WaitForFirstConsumer", [.. LocalCluster.Nodes, .. LocalCluster.Nodes], "copies: 3, topologyKey: kubernetes.io/os");
        await shop.IsWholeAsync();
        await shop.SqlAsync("CREATE TABLE t AS SELECT generate_series(1, 1000) i");

        // The node whose loss costs least time: without the primary and the leading operator, where there is such a one.
        string leader = (await Target.Client.ListNamespacedLeaseAsync(Target.OperatorNamespace)).Items.Single().Spec.HolderIdentity;
        var busy = (await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Where(p => p.Name() == leader)
            .Concat(await shop.PodsAsync("compute")).Select(p => p.Spec.NodeName).ToList();
        var copy = (await shop.PodsAsync("storage")).GroupBy(p => p.Spec.NodeName).Where(node => node.Count() == 1)
            .OrderBy(node => busy.Contains(node.Key)).First().Single();
        var claim = await Target.Client.ReadNamespacedPersistentVolumeClaimAsync(copy.Name(), shop.Namespace);
        Assert.Null(claim.GetAnnotation("volume.kubernetes.io/selected-node"));
        try
        {
            await cluster.DeleteNodeAsync(copy.Spec.NodeName);
            await shop.UntilAsync("another volume for the copy", async () =>
            {
                await BackdateAsync(shop, copy.Name());
                return (await Target.Client.ReadNamespacedPersistentVolumeClaimAsync(copy.Name(), shop.Namespace)).Uid() != claim.Uid();
            });
            await shop.IsWholeAsync();
            Assert.Equal(1000L, await shop.SqlAsync("SELECT count(*) FROM t"));
        }
        finally
        {
            await shop.DeleteNamespaceAsync();
            await cluster.RestoreAsync();
        }
    }

    /// <summary>The operator waits five minutes for a deleted node, counted from when the scheduler found no place for the pod.</summary>
    private async Task BackdateAsync(Database shop, string name)
    {
        var pod = await Target.Client.ReadNamespacedPodAsync(name, shop.Namespace);
        var before = DateTime.UtcNow.AddMinutes(-5);
        if (pod.Status.Conditions?.Any(c => c.Reason == "Unschedulable" && c.LastTransitionTime > before) == true)
        {
            string time = before.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
            string patch = $$$"""{"status": {"conditions": [{"type": "PodScheduled", "lastTransitionTime": "{{{time}}}"}]}}""";
            var merge = new V1Patch(patch, V1Patch.PatchType.StrategicMergePatch);
            await Target.Client.PatchNamespacedPodStatusAsync(merge, name, shop.Namespace);
        }
    }

    /// <summary>Creates a namespace, a class of its name with a volume on each of the nodes, and a cluster that uses it.</summary>
    private async Task<Database> StartAsync(string suffix, string binding, string[] nodes, string storage)
    {
        string state = Path.GetDirectoryName(Target.Local.Kubeconfig)!;
        var shop = new Database(Target, $"{installed.Namespace}-{suffix}", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        var volumes = nodes.Select((node, index) => $$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: {{shop.Namespace}}-{{index}} }
            spec:
              storageClassName: {{shop.Namespace}}
              capacity: {storage: 1Gi}
              accessModes: [ReadWriteOnce]
              local: {path: {{Directory.CreateDirectory(Path.Combine(state, node, "volumes", $"{shop.Namespace}-{index}")).FullName}} }
              nodeAffinity:
                required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{node}}]}]}]}
            ---

            """);
        await shop.ApplyAsync($$"""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: {{shop.Namespace}} }
            provisioner: kubernetes.io/no-provisioner
            volumeBindingMode: {{binding}}
            ---
            {{string.Concat(volumes)}}
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              compute: {resources: {requests: {cpu: 50m, memory: 256Mi} } }
              storage: { {{storage}}, storageClassName: {{shop.Namespace}}, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi} } }
            """);
        return shop;
    }
}
