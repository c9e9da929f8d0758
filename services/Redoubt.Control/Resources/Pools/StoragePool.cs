using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The custom resource of storage nodes that many clusters share.</summary>
internal sealed class StoragePool : IKubernetesObject<V1ObjectMeta>
{
    public const string KindName = "StoragePool";
    public const string Plural = "storagepools";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public StoragePoolSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public StoragePoolStatus? Status { get; set; }
}
