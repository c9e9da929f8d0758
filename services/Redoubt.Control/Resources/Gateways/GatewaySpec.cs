using System.Text.Json.Serialization;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>The gateways of a cluster.</summary>
public sealed class GatewaySpec
{
    /// <summary>Value of <see cref="ReleasePodAfter"/> that keeps the pod.</summary>
    public const string Never = "never";

    /// <summary>Whether the gateways of the cluster's StoragePool serve it; null: it has its own.</summary>
    [JsonPropertyName("shared")] public bool? Shared { get; set; }

    [JsonPropertyName("instances")] public int Instances { get; set; } = 2;

    /// <summary>Requests and limits of each gateway container.</summary>
    [JsonPropertyName("resources")] public ContainerResources? Resources { get; set; }

    /// <summary>How long the primary sleeps before its pod is deleted, or <see cref="Never"/>.</summary>
    [JsonPropertyName("releasePodAfter")] public string ReleasePodAfter { get; set; } = "1h";

    /// <summary>Null: each active session has its own backend.</summary>
    [JsonPropertyName("pool")] public GatewayPoolSpec? Pool { get; set; }

    /// <summary><c>Primary</c>, <c>ReadOnly</c> or <c>Auto</c>; null: <c>Primary</c>.</summary>
    [JsonPropertyName("reads")] public string? Reads { get; set; }

    /// <summary>Whether the Services lead a client to a gateway in its own zone; null: they do.</summary>
    [JsonPropertyName("preferSameZone")] public bool? PreferSameZone { get; set; }

    /// <summary><see cref="ReleasePodAfter"/> as a time; null: never.</summary>
    public TimeSpan? ReleaseDelay() => ReleasePodAfter == Never ? null : Duration.Parse(ReleasePodAfter).Length;
}
