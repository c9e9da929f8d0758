using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>The observed state of a change stream. The authoritative position is in its destination.</summary>
public sealed record ChangeStreamStatus
{
    /// <summary>The phase of a stream that is being deleted and whose slot is not dropped yet.</summary>
    public const string Deleting = "Deleting";

    /// <summary>The condition that is true once the slot retains half of the WAL that it may retain.</summary>
    public const string SlotAtRisk = "SlotAtRisk";

    /// <summary>One of <see cref="Streams.StreamStates"/> except <c>Dropped</c>, or <see cref="Deleting"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The phase, explained in a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    [JsonPropertyName("observedGeneration")] public long? ObservedGeneration { get; init; }

    /// <summary><c>Ready</c> and <see cref="SlotAtRisk"/>.</summary>
    [JsonPropertyName("conditions")] public IList<V1Condition>? Conditions { get; init; }

    /// <summary>The last position that the stream has reported: the LSN before which every commit is in the destination.</summary>
    [JsonPropertyName("position")] public string? Position { get; init; }

    /// <summary>The WAL between <see cref="Position"/> and the end of the log; null while that is not known.</summary>
    [JsonPropertyName("lagBytes")] public long? LagBytes { get; init; }

    /// <summary>Age of the oldest commit that is not in the destination, rounded down; null while that is not known.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; init; }

    /// <summary>Name of the stream's replication slot, and of its publication.</summary>
    [JsonPropertyName("slot")] public string? Slot { get; init; }

    /// <summary>How many tables the stream has, without the excluded ones.</summary>
    [JsonPropertyName("tableCount")] public int? TableCount { get; init; }

    /// <summary>At most 100 of the tables. Those that are not streaming come first.</summary>
    [JsonPropertyName("tables")] public IList<StreamTableStatus>? Tables { get; init; }

    /// <summary>Name of the stream's pod; null while it has none.</summary>
    [JsonPropertyName("pod")] public string? Pod { get; init; }

    /// <summary>The sequence number of the stream's newest pod; null: the stream has never had a pod, and so has no slot.</summary>
    [JsonPropertyName("podGeneration")] public long? PodGeneration { get; init; }
}
