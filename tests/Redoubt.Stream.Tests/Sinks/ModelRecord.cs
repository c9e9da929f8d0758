namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>A record as a consumer gets it. A null value is a tombstone.</summary>
internal sealed record ModelRecord(string? Key, string? Value, int Partition, Streaming.Sinks.EventPosition? Position);
