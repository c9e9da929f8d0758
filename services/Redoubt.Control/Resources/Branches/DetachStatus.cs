using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The last state of a branch that becomes a cluster.</summary>
public sealed record DetachStatus
{
    /// <summary>Name of the snapshot in storage; new for each attempt, so that an earlier one is never taken for it.</summary>
    [JsonPropertyName("snapshot")] public string Snapshot { get; init; } = "";

    /// <summary>Its id; null until it is taken.</summary>
    [JsonPropertyName("pin")] public string? Pin { get; init; }

    [JsonPropertyName("lsn")] public string? Lsn { get; init; }
}
