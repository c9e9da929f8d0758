using Redoubt.Archive.Targets;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>The end of a volume's archive, whether or not everything before it can be restored.</summary>
/// <param name="At">The last LSN of the volume.</param>
/// <param name="Time">The time of the newest transaction or heartbeat.</param>
/// <param name="PgVersion">Null: it has no base backup.</param>
internal sealed record ArchiveEnd(Lsn At, DateTimeOffset Time, int? PgVersion)
{
    /// <summary>The latest time at which the volume's storage may have run without writing anything.</summary>
    public DateTimeOffset RanUntil { get; private init; }

    public static async Task<ArchiveEnd> ReadAsync(VolumeArchive archive, CancellationToken cancellation)
    {
        var newest = await new ArchiveAudit(archive).NewestAsync(0, cancellation).ConfigureAwait(false);
        ulong at = newest?.At ?? 0;
        long time = newest?.Time ?? 0;
        await foreach (var piece in archive.LogAsync(0, newest?.GroupEnd ?? 0, cancellation).ConfigureAwait(false))
        {
            at = Math.Max(at, piece.At);
            time = Math.Max(time, piece.Time);
        }

        var committed = TransactionTime.ToMoment(time);
        var heartbeat = await Heartbeat.ReadAsync(archive, cancellation).ConfigureAwait(false);
        return new ArchiveEnd(new Lsn(at), heartbeat?.Time > committed ? heartbeat.Time : committed, newest?.PgVersion)
        {
            RanUntil = heartbeat?.Next > committed ? heartbeat.Next : committed,
        };
    }
}
