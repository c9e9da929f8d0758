using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The custom resource <c>databasesnapshots.redoubt.dev/v1alpha1</c>: a state of a cluster that its storage keeps.</summary>
public sealed class DatabaseSnapshot : IKubernetesObject<V1ObjectMeta>
{
    public const string KindName = "DatabaseSnapshot";
    public const string Plural = "databasesnapshots";

    /// <summary>Begins each <see cref="StoredName"/>.</summary>
    public const string StoredPrefix = "k8s-";

    /// <summary>Has the <see cref="StoredName"/> of a snapshot that was taken for an earlier object.</summary>
    public const string StoredNameAnnotation = "redoubt.dev/stored-name";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public DatabaseSnapshotSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public DatabaseSnapshotStatus? Status { get; set; }

    /// <summary>Its name in storage.</summary>
    public string StoredName() => this.GetAnnotation(StoredNameAnnotation) ?? StoredPrefix + Metadata.Uid;
}
