using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A session that keeps its backend although pooling is on. Its names may have control characters.</summary>
public sealed record PinnedSession
{
    /// <summary>As in <c>pg_stat_activity</c>.</summary>
    [JsonPropertyName("processId")] public int ProcessId { get; init; }

    /// <summary>Name of the branch; null for the cluster itself.</summary>
    [JsonPropertyName("branch")] public string? Branch { get; init; }

    [JsonPropertyName("database")] public string? Database { get; init; }

    /// <summary>The role that logged in.</summary>
    [JsonPropertyName("role")] public string? Role { get; init; }

    [JsonPropertyName("application")] public string? Application { get; init; }

    /// <summary>Completes the sentence "The session is pinned because".</summary>
    [JsonPropertyName("reason")] public string? Reason { get; init; }

    /// <summary>UTC: when it was pinned.</summary>
    [JsonPropertyName("since")] public DateTime Since { get; init; }
}
