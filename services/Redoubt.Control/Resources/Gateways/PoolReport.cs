using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The backends that the sessions of one database and role share at one gateway.</summary>
public sealed record PoolReport
{
    /// <summary>Name of the branch; null for the cluster itself.</summary>
    [JsonPropertyName("branch")] public string? Branch { get; init; }

    [JsonPropertyName("database")] public string? Database { get; init; }

    /// <summary>The role that logged in.</summary>
    [JsonPropertyName("role")] public string? Role { get; init; }

    /// <summary>Clients that have logged in, with or without a backend.</summary>
    [JsonPropertyName("sessions")] public int Sessions { get; init; }

    /// <summary>Shared backends; those of pinned sessions do not count.</summary>
    [JsonPropertyName("backends")] public int Backends { get; init; }

    /// <summary>Shared backends that are in a transaction or a statement.</summary>
    [JsonPropertyName("busy")] public int Busy { get; init; }

    /// <summary>Sessions that wait for a backend.</summary>
    [JsonPropertyName("waiting")] public int Waiting { get; init; }

    /// <summary>How long the first waiting session has waited, ms.</summary>
    [JsonPropertyName("longestWaitMs")] public long LongestWaitMs { get; init; }

    /// <summary>Sessions that keep a backend to themselves.</summary>
    [JsonPropertyName("pinned")] public int Pinned { get; init; }
}
