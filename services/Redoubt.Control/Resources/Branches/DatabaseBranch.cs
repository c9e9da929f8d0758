using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The custom resource <c>databasebranches.redoubt.dev/v1alpha1</c>: a writable copy in a cluster's storage.</summary>
public sealed class DatabaseBranch : IKubernetesObject<V1ObjectMeta>
{
    public const string KindName = "DatabaseBranch";
    public const string Plural = "databasebranches";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public DatabaseBranchSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public DatabaseBranchStatus? Status { get; set; }

    /// <summary>Whether its data is in the cluster's storage, or is about to be.</summary>
    public bool TakesStorage() => Status is { Next: not null } or { VolumeId: not null, Phase: not BranchPhases.Lost };
}
