using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>
/// The volumes of the StorageClass <c>limited</c>: each is a tmpfs of the requested size in its node's mount namespace, and is expanded
/// online, as a CSI driver's resizer does it. Its data does not outlive a reboot of the node.
/// </summary>
internal static class LimitedVolumes
{
    public const string ClassName = "limited";

    public static Task MountAsync(V1PersistentVolume volume) => OnNodeAsync(
        volume, "mount", "-t", "tmpfs", "-o", $"size={volume.Spec.Capacity["storage"].ToInt64()},huge=never", "redoubt-test");

    /// <summary>Nothing is mounted on a node that has rebooted since.</summary>
    public static Task UnmountAsync(V1PersistentVolume volume) => OnNodeAsync(volume, "sh", "-c", "umount -l \"$0\" || :");

    public static async Task ResizeAsync(Kubernetes client, V1PersistentVolumeClaim claim, CancellationToken cancellation)
    {
        var size = claim.Spec.Resources.Requests["storage"];
        if (claim is not { Spec.StorageClassName: ClassName, Status.Phase: "Bound" }
            || claim.Status.Capacity["storage"].ToInt64() >= size.ToInt64())
        {
            return;
        }

        var volume = await client.ReadPersistentVolumeAsync(claim.Spec.VolumeName, cancellationToken: cancellation);
        await OnNodeAsync(volume, "mount", "-o", $"remount,size={size.ToInt64()}");
        await client.PatchNamespacedPersistentVolumeClaimStatusAsync(
            Capacity("status"), claim.Name(), claim.Namespace(), cancellationToken: cancellation);
        await client.PatchPersistentVolumeAsync(Capacity("spec"), volume.Name(), cancellationToken: cancellation);

        V1Patch Capacity(string part) => new($$"""{"{{part}}": {"capacity": {"storage": "{{size}}"} } }""", V1Patch.PatchType.MergePatch);
    }

    private static Task<string> OnNodeAsync(V1PersistentVolume volume, params string[] command) => Tool.RunAsync(
        LocalCluster.Script,
        ["on", volume.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Values[0], .. command, volume.Spec.Local.Path]);
}
