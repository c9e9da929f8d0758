using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How far a standby cluster is behind the archive that it follows.</summary>
public sealed class FollowStatus
{
    /// <summary>Everything that was archived this many seconds ago has arrived.</summary>
    [JsonPropertyName("lagSeconds")] public long LagSeconds { get; set; }

    /// <summary>Why following is stalled.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
}
