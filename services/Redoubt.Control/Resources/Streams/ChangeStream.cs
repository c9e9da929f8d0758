using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The custom resource <c>changestreams.redoubt.dev/v1alpha1</c>: a database's committed changes as events.</summary>
[SuppressMessage("Naming", "CA1711:Identifiers should not have incorrect suffix", Justification = "It is the name of the kind.")]
public sealed class ChangeStream : IKubernetesObject<V1ObjectMeta>
{
    public const string KindName = "ChangeStream";
    public const string Plural = "changestreams";

    [JsonPropertyName("apiVersion")] public string ApiVersion { get; set; } = DatabaseCluster.Group + "/" + DatabaseCluster.Version;
    [JsonPropertyName("kind")] public string Kind { get; set; } = KindName;
    [JsonPropertyName("metadata")] public V1ObjectMeta Metadata { get; set; } = new();
    [JsonPropertyName("spec")] public ChangeStreamSpec Spec { get; set; } = new();
    [JsonPropertyName("status")] public ChangeStreamStatus? Status { get; set; }

    /// <summary>What its topics' names begin with.</summary>
    public string TopicPrefix() => Spec.TopicPrefix ?? Metadata.Name;

    /// <summary>Whether it has ever reported a position.</summary>
    public bool HasBegun() => Status?.Position is not null;
}
