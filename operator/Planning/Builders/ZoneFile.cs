using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// Tells a compute its zone (docs/decisions/0255). A pod cannot read its node's labels, so the operator copies the zone into an annotation,
/// which the kubelet writes into a file.
/// </summary>
internal static class ZoneFile
{
    private const string Volume = "redoubt-zone", Folder = "/etc/redoubt/zone", File = "name", Annotation = Names.ZoneLabel;

    public static void AddTo(V1Pod pod, V1Container agent)
    {
        var field = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = $"metadata.annotations['{Annotation}']" };
        var files = new V1DownwardAPIVolumeSource { DefaultMode = 0x124, Items = [new() { Path = File, FieldRef = field }] }; // 0444
        pod.Spec.Volumes = [.. pod.Spec.Volumes, new V1Volume { Name = Volume, DownwardAPI = files }];
        agent.VolumeMounts = [.. agent.VolumeMounts, PodParts.Mount(Volume, Folder, readOnly: true)];
        agent.Env = [.. agent.Env, PodParts.Env(Variables.ZoneFile, $"{Folder}/{File}")];
    }

    /// <summary>The steps that fill the files of pods that have got a node.</summary>
    public static IEnumerable<PlanStep> Fill(IEnumerable<V1Pod> pods, IEnumerable<V1Node> nodes, DatabaseClusterSpec spec) =>
        from pod in pods
        where pod.IsLiving() && pod.Metadata.Annotation(Annotation) is null && pod.Spec.Volumes?.Any(v => v.Name == Volume) == true
        let zone = nodes.FirstOrDefault(node => node.Name() == pod.Spec.NodeName)?.Metadata.Label(spec.Storage.TopologyKey)
        where !string.IsNullOrEmpty(zone)
        let annotation = new Dictionary<string, string?> { [Annotation] = zone }
        select new PlanStep.MarkPod(ObjectKey.Of(pod), new Dictionary<string, string?>(), annotation, $"it is in zone {zone}");
}
