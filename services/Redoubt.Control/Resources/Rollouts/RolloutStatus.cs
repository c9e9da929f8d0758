using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A rolling update of a cluster or a pool that waits, or is under way.</summary>
public sealed record RolloutStatus
{
    public const string Pending = "Pending", Rolling = "Rolling";

    /// <summary>An annotation that users set to an <see cref="Id"/>. It approves that rollout.</summary>
    public const string ApproveAnnotation = "redoubt.dev/approve";

    /// <summary>Like <see cref="ApproveAnnotation"/>, and the rollout waits neither for the window nor for its turn.</summary>
    public const string ApproveNowAnnotation = "redoubt.dev/approve-now";

    /// <summary>A further change gets another id, and no id comes back. Null while only the cluster's pool can end the wait.</summary>
    [JsonPropertyName("id")] public string? Id { get; init; }

    /// <summary><see cref="Pending"/> or <see cref="Rolling"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>One of <see cref="RolloutReasons"/>; null while it advances.</summary>
    [JsonPropertyName("reason")] public string? Reason { get; init; }

    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>The new images, and the parameters that need a restart. Other changes of the pods' specs are not listed.</summary>
    [JsonPropertyName("changes")] public IList<string>? Changes { get; init; }

    /// <summary>The names of the pods that are yet to be replaced.</summary>
    [JsonPropertyName("pods")] public IList<string>? Pods { get; init; }

    /// <summary>When it began to wait or, while it rolls, when it last advanced. UTC.</summary>
    [JsonPropertyName("since")] public DateTime? Since { get; init; }

    /// <summary>When the maintenance window opens next, UTC; null while it is open, and without one.</summary>
    [JsonPropertyName("notBefore")] public DateTime? NotBefore { get; init; }

    /// <summary>Whether the operator has caused it, and not an edit of the spec. Only such rollouts take turns.</summary>
    [JsonPropertyName("operatorUpgrade")] public bool? OperatorUpgrade { get; init; }

    /// <summary>Hashes of the wanted pods and parameters, by which the operator notices a further change.</summary>
    [JsonPropertyName("target")] public string? Target { get; init; }
}
