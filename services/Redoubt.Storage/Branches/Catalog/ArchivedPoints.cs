using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Storage.History;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Finds a point in the root's archive, and the base backup from which one new branch starts (docs/decisions/0274).</summary>
/// <remarks>
/// It fails with <see cref="BeforeArchiveException"/>, <see cref="ArchiveException"/> or <see cref="ObjectStoreException"/>.
/// </remarks>
/// <param name="log">Proves that the archive is the root's own.</param>
/// <param name="isTemporary">The branch will not copy the pages.</param>
/// <param name="requireAllowed">Throws a <see cref="SnapshotException"/> if this branch cannot start from a base backup.</param>
internal sealed class ArchivedPoints(VolumeArchive archive, ParentLog log, bool isTemporary, Action requireAllowed)
{
    /// <summary>Applying this much WAL takes about as long as fetching the first pages of a base backup.</summary>
    private const ulong ShortReplayBytes = 64 << 20;

    /// <summary>Applying WAL writes at most this many bytes of page store rows for each byte of WAL.</summary>
    private const int RowsPerWal = 2;

    private readonly RestorePlanner _planner = new(archive);
    private readonly OwnBases _bases = new(archive);

    public async Task<ulong> LsnOfAsync(DateTimeOffset moment, CancellationToken cancellation)
    {
        var first = await FirstAsync(cancellation).ConfigureAwait(false);

        // Before this volume began, the cluster ran on another volume, whose commits this archive lacks.
        if (await VolumeRecord.ReadAsync(archive, cancellation).ConfigureAwait(false) is { Replaces: not null } record
            && moment < record.Began)
        {
            throw new BeforeArchiveException($"the cluster was restored in place or upgraded at {record.Began:u}", first.At);
        }

        if (TransactionTime.Of(moment) < first.Time)
        {
            throw Before(first);
        }

        return await _planner.AtTimeAsync(moment, cancellation).ConfigureAwait(false) is { IsEnd: false } point
            ? point.At
            : throw new ArchiveException("the archive does not reach that time yet");
    }

    public async Task<BranchPoint> AtLsnAsync(ulong lsn, CancellationToken cancellation)
    {
        var first = await FirstAsync(cancellation).ConfigureAwait(false);
        if (lsn < first.At)
        {
            throw Before(first);
        }

        var point = await _planner.AtLsnAsync(new Lsn(lsn), cancellation).ConfigureAwait(false);
        var groups = await _bases.GroupsAsync(point.Base.At, cancellation).ConfigureAwait(false)
            ?? throw new ArchiveException(ArchiveTrust.Describe(point.Base.At, point.Base.At));
        requireAllowed();
        long bytes = (groups.Sum(group => group.Pages) * PageRedo.PageSize) + (RowsPerWal * (long)(point.At - point.Base.At));
        return BranchPoint.InArchive(point.At, point.Base.At, Math.Max(1, bytes));
    }

    /// <summary>Null unless a base backup saves more WAL than it costs. It never fails, as the pin may serve.</summary>
    public async Task<BranchPoint?> CheaperThanPinAsync(ulong pinnedAt, ulong lsn, CancellationToken cancellation)
    {
        try
        {
            var point = lsn - pinnedAt > ShortReplayBytes ? await AtLsnAsync(lsn, cancellation).ConfigureAwait(false) : null;
            return point?.Start > pinnedAt + ShortReplayBytes + (isTemporary ? 0 : (ulong?)point?.ArchivedBytes) ? point : null;
        }
        catch (Exception e) when (e is BeforeArchiveException or ArchiveException or ObjectStoreException or SnapshotException)
        {
            return null;
        }
    }

    private static BeforeArchiveException Before(BaseManifest first) =>
        new($"the archive's first verified base backup is of {TransactionTime.ToMoment(first.Time):u}", first.At);

    private async Task<BaseManifest> FirstAsync(CancellationToken cancellation)
    {
        var first = await _bases.FirstAsync(above: 0, cancellation).ConfigureAwait(false)
            ?? throw new BeforeArchiveException("the archive has no verified base backup", ulong.MaxValue);
        await log.RequireOwnArchiveAsync(0, cancellation).ConfigureAwait(false);
        return first;
    }
}
