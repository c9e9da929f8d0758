using Redoubt.Compute.Life;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>The WAL that PostgreSQL starts with.</summary>
/// <param name="First">The first LSN in the local files.</param>
/// <param name="Last">The start of the last record, which is a shutdown checkpoint.</param>
/// <param name="End">The end of that record, where PostgreSQL continues.</param>
internal sealed record StartingLog(Lsn First, Lsn Last, Lsn End)
{
    /// <summary>Fetches the WAL before <see cref="First"/>. A new volume has none.</summary>
    public LogBeforeBootstrap? Earlier { get; init; }

    /// <summary>The positions from which replication slots need that WAL.</summary>
    public IReadOnlyList<Lsn> NeededBySlots { get; init; } = [];
}
