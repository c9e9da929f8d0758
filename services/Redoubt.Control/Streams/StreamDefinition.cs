using System.Text.Json.Serialization;

namespace Redoubt.Control.Streams;

/// <summary>What a change stream publishes, and where. Its process gets it as JSON in <c>REDOUBT_STREAM</c>.</summary>
public sealed record StreamDefinition
{
    public required string Name { get; init; }

    /// <summary>Distinguishes the stream from an earlier one of the same name.</summary>
    public required Guid Id { get; init; }

    public required string Database { get; init; }

    /// <summary>The tables to publish, named as in SQL, with or without a schema. Empty: all tables, also those created later.</summary>
    public IReadOnlyList<string> Tables { get; init => field = value ?? []; } = [];

    /// <summary>Whether the partitions of a partitioned table share its topic, instead of having one each.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool PublishViaPartitionRoot { get; init; }

    /// <summary>
    /// By a table's name as in SQL, or by <see cref="AllTables"/>: any text. Each new text gives those tables one new snapshot. Null: none.
    /// </summary>
    public IReadOnlyDictionary<string, string>? SnapshotRequests { get; init; }

    /// <summary>Topics are named <c>PREFIX.SCHEMA.TABLE</c>.</summary>
    public required string TopicPrefix { get; init; }

    /// <summary>Whether keys and values carry their Kafka Connect schema.</summary>
    public bool IncludeSchema { get; init; }

    /// <summary>How decimal values are written, one of <see cref="DecimalHandlings"/>; null: precise.</summary>
    public string? DecimalHandling { get; init; }

    /// <summary>If true, no truncate events are published, so consumers keep the rows that a TRUNCATE has removed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SkipTruncates { get; init; }

    /// <summary>The folder that gets the events. A stream has either this or <see cref="Kafka"/>.</summary>
    public string? Folder { get; init; }

    /// <summary>The brokers that get the events. A stream has either this or <see cref="Folder"/>.</summary>
    public KafkaTarget? Kafka { get; init; }

    /// <summary>The name that the stream's replication slot, publication and pin all have.</summary>
    [JsonIgnore]
    public string Slot => $"{SlotPrefix}{Id:N}";

    /// <summary>The key in <see cref="SnapshotRequests"/> that means all tables.</summary>
    public const string AllTables = "*";

    /// <summary>How every <see cref="Slot"/> begins.</summary>
    public const string SlotPrefix = "redoubt_stream_";
}
