using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Resources.Monitoring;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// Mounts the files of custom queries into the pod of a primary or a replica. The kubelet keeps them current, so the operator never reads
/// them. Other pods that run PostgreSQL do not get them.
/// </summary>
internal static class QueryFiles
{
    private const string Volume = "redoubt-queries";
    private const string Folder = "/etc/redoubt/queries";
    private const string Annotation = "redoubt.dev/custom-queries";

    /// <summary>Changes the pod and its hash, unless the spec names no file.</summary>
    /// <returns>The same pod.</returns>
    public static V1Pod WithQueryFiles(this V1Pod pod, MonitoringSpec monitoring)
    {
        if (monitoring.QuerySources() is not [_, ..] sources)
        {
            return pod;
        }

        // The list is the pod's own, because a pod that waits for its replacement still has the files of an earlier spec.
        var annotations = pod.Metadata.Annotations;
        annotations[Annotation] = QuerySource.List(sources);
        annotations[Names.SpecHashAnnotation] = PodParts.Hash(annotations[Names.SpecHashAnnotation] + annotations[Annotation]);
        var field = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = $"metadata.annotations['{Annotation}']" };
        var list = new V1VolumeProjection { DownwardAPI = new() { Items = [new() { Path = QuerySource.ListFile, FieldRef = field }] } };
        var files = new V1ProjectedVolumeSource { DefaultMode = 0x120, Sources = [list, .. sources.Select(ProjectionOf)] }; // 0440
        pod.Spec.Volumes = [.. pod.Spec.Volumes, new V1Volume { Name = Volume, Projected = files }];

        var agent = pod.Spec.Containers[0];
        agent.VolumeMounts = [.. agent.VolumeMounts, PodParts.Mount(Volume, Folder, readOnly: true)];
        agent.Env = [.. agent.Env, PodParts.Env(Variables.CustomQueriesDir, Folder)];
        return pod;
    }

    // Optional, so that a missing object or key keeps no pod from starting.
    private static V1VolumeProjection ProjectionOf(QuerySource source)
    {
        V1KeyToPath[] items = [new() { Key = source.Key, Path = source.Path }];
        return source.Kind == QuerySource.Secret
            ? new() { Secret = new() { Name = source.Name, Items = items, Optional = true } }
            : new() { ConfigMap = new() { Name = source.Name, Items = items, Optional = true } };
    }
}
