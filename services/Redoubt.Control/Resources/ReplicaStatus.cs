using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>One replica.</summary>
public sealed class ReplicaStatus
{
    /// <summary>Name of its pod.</summary>
    [JsonPropertyName("name")] public string Name { get; set; } = "";
    [JsonPropertyName("node")] public string? Node { get; set; }

    /// <summary>
    /// <c>starting</c>, <c>ready</c>, <c>lagging</c> (left out of the Service <c>-ro</c>), <c>unresponsive</c> or <c>unreachable</c>.
    /// </summary>
    [JsonPropertyName("state")] public string State { get; set; } = "";
    [JsonPropertyName("replayLsn")] public string? ReplayLsn { get; set; }

    /// <summary>Durable log that it has not replayed, bytes.</summary>
    [JsonPropertyName("lagBytes")] public long? LagBytes { get; set; }

    /// <summary>Age of the oldest commit that it has not replayed, milliseconds.</summary>
    [JsonPropertyName("lagMs")] public long? LagMs { get; set; }
}
