using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The custom resource of one copy's place in a <see cref="StoragePool"/> (docs/decisions/0282).</summary>
internal sealed class PoolClaim : IKubernetesObject<V1ObjectMeta>, IJsonOnDeserialized
{
    public const string KindName = "PoolClaim";
    public const string Plural = "poolclaims";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public PoolClaimSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public PoolClaimStatus? Status { get; set; }

    /// <summary>Drops a status that was restored from a backup: it belongs to another claim, and would lead to that claim's copy.</summary>
    public void OnDeserialized() => Status = Status?.ClaimUid == Metadata.Uid ? Status : null;
}
