namespace Redoubt.Streaming.Sinks;

/// <summary>An event of an <see cref="EventBatch"/>: its key, then its value, in the batch's bytes.</summary>
/// <param name="Topic">The same instance for all events of a table.</param>
/// <param name="KeyLength">0: no key.</param>
/// <param name="ValueLength">0: a tombstone.</param>
internal readonly record struct BatchedEvent(string Topic, EventPosition Position, int Offset, int KeyLength, int ValueLength);
