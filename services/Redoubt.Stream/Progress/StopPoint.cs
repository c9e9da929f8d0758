using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>Where a stream stops for a problem with a table. It is stored so that a restart does not go further.</summary>
/// <param name="Lsn">The end of the WAL when the problem was found.</param>
/// <param name="Problem">Its message. Another problem gets a point of its own.</param>
internal sealed record StopPoint(Lsn Lsn, string Problem);
