using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a change stream. The authoritative position is in its destination.</summary>
public sealed record ChangeStreamStatus
{
    /// <summary>The phase of a stream whose slot is yet to be dropped.</summary>
    public const string Deleting = "Deleting";

    /// <summary>The condition that is true from half of the WAL that the slot may hold.</summary>
    public const string SlotAtRisk = "SlotAtRisk";

    /// <summary>One of <see cref="Streams.StreamStates"/> but the last, or <see cref="Deleting"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The same as a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; init; }

    /// <summary><c>Ready</c> and <see cref="SlotAtRisk"/>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; init; }

    /// <summary>The last position that it has reported.</summary>
    [JsonPropertyName("position")] public string? Position { get; init; }

    /// <summary>Null while it is not known.</summary>
    [JsonPropertyName("lagBytes")] public long? LagBytes { get; init; }

    /// <summary>Rounded down; null while it is not known.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; init; }

    /// <summary>Name of its replication slot and its publication.</summary>
    [JsonPropertyName("slot")] public string? Slot { get; init; }

    /// <summary>Its tables that are not excluded.</summary>
    [JsonPropertyName("tableCount")] public int? TableCount { get; init; }

    /// <summary>The first hundred; those that do not stream come first.</summary>
    [JsonPropertyName("tables")] public IList<StreamTableStatus>? Tables { get; init; }

    /// <summary>Its pod; null while it has none.</summary>
    [JsonPropertyName("pod")] public string? Pod { get; init; }

    /// <summary>Number of its newest pod; null: it never had one, and so has no slot.</summary>
    [JsonPropertyName("podGeneration")] public long? PodGeneration { get; init; }
}
