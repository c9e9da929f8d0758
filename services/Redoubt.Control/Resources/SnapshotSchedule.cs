using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>
/// The custom resource <c>snapshotschedules.redoubt.dev/v1alpha1</c>: makes a <see cref="DatabaseSnapshot"/> at each of its times, and
/// deletes old ones.
/// </summary>
public sealed class SnapshotSchedule : IKubernetesObject<V1ObjectMeta>
{
    public const string KindName = "SnapshotSchedule";
    public const string Plural = "snapshotschedules";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public SnapshotScheduleSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public SnapshotScheduleStatus? Status { get; set; }
}
