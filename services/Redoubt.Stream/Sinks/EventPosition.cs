namespace Redoubt.Streaming.Sinks;

/// <summary>Where an event stands in its topic's history. It is the same whenever the event is sent again.</summary>
/// <param name="Lsn">The LSN of its transaction's commit record; for a row of a snapshot, just below the snapshot's LSN.</param>
/// <param name="Index">Its number in the transaction; for a row of a snapshot, a number made of its block and item.</param>
internal readonly record struct EventPosition(ulong Lsn, long Index);
