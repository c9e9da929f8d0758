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

    /// <summary>A status that was restored with the claim is another's, and would lead to its copy.</summary>
    public void OnDeserialized() => Status = Status?.ClaimUid == Metadata.Uid ? Status : null;
}
