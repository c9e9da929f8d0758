using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How far a cluster is that follows an archive.</summary>
public sealed class FollowStatus
{
    /// <summary>All that was archived so long ago is here.</summary>
    [JsonPropertyName("lagSeconds")] public long LagSeconds { get; set; }

    /// <summary>Why it does not get on.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
}
