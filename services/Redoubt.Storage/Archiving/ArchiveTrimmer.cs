using Redoubt.Archive;
using Redoubt.Archive.Targets;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Runs retention by the slowest of three clocks: the machine's date, the time that this process has run, and the dates that the store
/// gives its objects. One that jumps ahead therefore expires nothing (docs/decisions/0273).
/// </summary>
internal sealed class ArchiveTrimmer(SegmentContext context, SnapshotMaker snapshots, VolumeArchive archive, ArchiveOptions options)
{
    /// <summary>Retention runs this many times per retention period, so that little is kept longer than needed.</summary>
    private const int TrimsInRetention = 24;
    private readonly (DateTimeOffset Date, long Timestamp) _began = (context.Time.GetUtcNow(), context.Time.GetTimestamp());
    private long _trimmed;

    public bool IsDue => options.Retention > TimeSpan.Zero
        && (_trimmed == 0 || context.Time.GetElapsedTime(_trimmed) > options.Retention / TrimsInRetention);

    /// <exception cref="SnapshotException">Too few copies answer to know all snapshots and branches.</exception>
    public async Task<(long Objects, Lsn From)> TrimAsync(LogArchiver log, CancellationToken cancellation)
    {
        _trimmed = context.Time.GetTimestamp();
        await log.RequireClaimAsync(cancellation).ConfigureAwait(false);
        var stored = DateTimeOffset.UnixEpoch;
        foreach (string prefix in (string[])[Heartbeat.Name, LogObject.Before(context.Group, log.State.End)])
        {
            stored = await archive.FindAsync(prefix, cancellation).ConfigureAwait(false) is { Written: var written } && written > stored
                ? written
                : stored;
        }

        var now = new[] { context.Time.GetUtcNow(), _began.Date + context.Time.GetElapsedTime(_began.Timestamp), stored }.Min();
        var retention = new ArchiveRetention(archive)
        {
            Grace = options.RetirementGrace,
            Time = context.Time,
            Now = now,
            StoredBefore = stored - options.Retention,
            LeaseExpired = context.Logger.ArchiveLeaseExpired,
            Pinned = PinnedAsync,
        };
        return await retention.TrimAsync(context.Group, now - options.Retention, now - options.UnfinishedAge, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>This copy's own pins prove nothing: it may have been away, and only group 0 has the catalog of branches.</summary>
    private async Task<IReadOnlyList<ulong>> PinnedAsync(CancellationToken cancellation) =>
        (await snapshots.KnownAsync(cancellation, withBranches: true).ConfigureAwait(false)).NeededOfArchive();
}
