namespace Redoubt.Shared;

/// <summary>A record as kcat shows it. A null value is a tombstone.</summary>
internal sealed record KafkaRecord(int Partition, long Offset, string? Key, string? Value, IReadOnlyDictionary<string, string> Headers)
{
    /// <summary>A change event's position, which sorts as text.</summary>
    public string Position => Headers["redoubt.position"];
}
