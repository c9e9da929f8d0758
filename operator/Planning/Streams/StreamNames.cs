using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>
/// Names and labels of a change stream's objects. None has <see cref="Names.ClusterLabel"/>, so the cluster's Services, budgets, PodMonitor
/// and plan never see them.
/// </summary>
public static class StreamNames
{
    public const string StreamLabel = "redoubt.dev/stream";

    /// <summary>The cluster whose changes the stream publishes.</summary>
    public const string ClusterLabel = "redoubt.dev/stream-of";
    public const string Finalizer = "redoubt.dev/stream";

    /// <summary>On a cluster's ConfigMap while its <c>wal_level</c> is set for a stream.</summary>
    public const string LogicalAnnotation = "redoubt.dev/streams";

    /// <summary>The container with PostgreSQL.</summary>
    public const string Reader = "reader";

    /// <summary>The NetworkPolicy and the PodMonitor of a cluster's streams. No cluster has a dot in its name.</summary>
    public static string Shared(string cluster) => cluster + ".streams";

    public static string Config(string stream) => stream + "-stream";

    public static string Pod(string stream, long generation) =>
        string.Create(CultureInfo.InvariantCulture, $"{stream}-stream-{generation}");

    public static long GenerationOf(V1Pod pod) =>
        long.TryParse(pod.Name().AsSpan(pod.Name().LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out long number) ? number : 0;

    public static string FolderPath(ChangeStream stream) => stream.Spec.Folder?.Path ?? stream.Name();
}
