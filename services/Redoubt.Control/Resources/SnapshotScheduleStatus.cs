using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>What a schedule has done.</summary>
public sealed class SnapshotScheduleStatus
{
    /// <summary>The newest time at which a snapshot was due (RFC 3339).</summary>
    [JsonPropertyName("lastTime")] public string? LastTime { get; set; }

    /// <summary>The next such time.</summary>
    [JsonPropertyName("nextTime")] public string? NextTime { get; set; }

    /// <summary>What is wrong with it, or <c>Active</c>.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; set; }

    /// <summary><c>Ready</c>, and <c>Reconciling</c> or <c>Stalled</c> while that is false.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; set; }
}
