using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Extensions;

/// <summary>Builds the pod that tries extension images out: a small compute pod that has no way to storage, and ends by itself.</summary>
internal static class ExtensionCheckPod
{
    private static readonly string[] UnusedVolumes = ["config", "tls", "server-tls", "superuser", "app", "roles"];
    private static readonly string[] UnusedVariables = [Variables.Volume, Variables.Segments];
    private static readonly string[] Parameters = ["shared_preload_libraries", "session_preload_libraries", "dynamic_library_path"];

    public static V1Pod Build(DatabaseCluster cluster, long? userId, string volumeId, ComputeImages images)
    {
        var view = HistoryPodBuilder.WithoutClients(cluster);
        view.Spec.Compute.Resources = HistoryPodBuilder.Resources(view.Spec.Compute.Resources);
        var pod = ComputePodBuilder.Build(view, userId, generation: 0, volumeId, images);
        pod.Metadata = Owners.Owned(cluster, $"{cluster.Name()}-{Names.ExtensionCheck}", Names.ExtensionCheck);

        // The pod neither preempts others, nor takes a place that the cluster's scheduling rules reserve for the cluster.
        var spec = pod.Spec;
        spec.PriorityClassName = null;
        spec.TopologySpreadConstraints = null;
        spec.Affinity = spec.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null;
        spec.TerminationGracePeriodSeconds = 1;
        spec.Volumes = [.. spec.Volumes.Where(volume => !UnusedVolumes.Contains(volume.Name))];

        // The parameters are in the pod and not in the ConfigMap, so that a change of them is a new check.
        var preloads = ParameterText.Of(cluster.Spec.Postgres).Good.Where(parameter => Parameters.Contains(parameter.Key));
        string parameters = ParametersFile.Write(preloads).Replace("$", "$$", StringComparison.Ordinal);
        var compute = spec.Containers[0];
        spec.Containers =
        [
            compute with
            {
                Args = [ExtensionImages.CheckMode],
                Ports = null,
                StartupProbe = null,
                LivenessProbe = null,
                ReadinessProbe = null,
                Env = [.. compute.Env.Where(e => !UnusedVariables.Contains(e.Name)), PodParts.Env(Variables.CheckParameters, parameters)],
                VolumeMounts = [.. compute.VolumeMounts.Where(mount => !UnusedVolumes.Contains(mount.Name))],
            },
        ];
        return PodParts.Hashed(cluster, pod, more: null);
    }
}
