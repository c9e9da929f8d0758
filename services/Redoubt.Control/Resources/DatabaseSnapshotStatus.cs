using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a snapshot.</summary>
public sealed class DatabaseSnapshotStatus
{
    /// <summary><c>Waiting</c>, <c>Ready</c> or <c>Gone</c>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; set; }

    /// <summary>The same as a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }

    /// <summary>Everything that ended at or below it is in the snapshot.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; set; }

    /// <summary>When it was made (RFC 3339).</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>The volume that keeps it.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }

    /// <summary>The snapshot's id in that volume.</summary>
    [JsonPropertyName("pin")] public string? Pin { get; set; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; set; }

    /// <summary><c>Ready</c>, and <c>Reconciling</c> or <c>Stalled</c> while that is false.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; set; }
}
