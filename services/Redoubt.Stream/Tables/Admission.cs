using Redoubt.Wal;

namespace Redoubt.Streaming.Tables;

/// <summary>
/// Tables that are ready for their snapshot: every transaction that commits from <paramref name="From"/> on publishes them.
/// </summary>
/// <param name="Tables">With the membership for which that is true.</param>
/// <param name="From">Durable on the primary.</param>
/// <param name="Pin">The stream's pin, at which its position is; null: the snapshot makes one.</param>
internal sealed record Admission(IReadOnlyList<WantedTable> Tables, Lsn From, Lsn? Pin = null);
