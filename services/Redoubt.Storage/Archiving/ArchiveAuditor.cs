using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Audits a group's archive, in the copy that writes it. Lost WAL objects are uploaded again from this copy's log. If this copy no longer
/// has that WAL, or if pages are lost, the auditor asks for a new base backup (docs/decisions/0120).
/// </summary>
internal sealed class ArchiveAuditor(
    SegmentContext context, SegmentLedger ledger, LogArchiver log, VolumeArchive archive, ArchiveOptions options)
{
    /// <summary>An audit that needs more requests than this runs proportionally less often.</summary>
    private const double RequestsPerInterval = 100;

    /// <summary>
    /// While the archive is unhealthy, audits are at least this many archiver turns apart. An audit that made more requests than this waits
    /// one turn for each request.
    /// </summary>
    private const int TurnsWhileUnhealthy = 10;
    private readonly LogCutter _cutter = new(context, ledger);
    private long _auditedAt;
    private long _requests;
    private bool _isHealthy;

    /// <summary>True if a base backup has been under way since an audit found the archive unhealthy. Its end makes an audit due.</summary>
    private bool _awaitsBase;
    private bool _hadBase;
    private bool _wasDamaged;

    /// <summary>The LSN at which the restore window began at the last audit that found one; 0 before that.</summary>
    private ulong _from;

    public ArchiveHealth Health { get; private set; } = new(null, null);

    /// <summary>True when the group's newest WAL cannot be restored until a new base backup is taken.</summary>
    public bool NeedsBase { get; private set; }

    /// <param name="isBaseUnderWay">A base backup is being written. An unhealthy archive is audited again when it ends.</param>
    public bool IsDue(bool isBaseUnderWay)
    {
        var elapsed = context.Time.GetElapsedTime(_auditedAt);
        _awaitsBase |= isBaseUnderWay && !_isHealthy;
        bool isRegularDue = elapsed > options.AuditEvery * Math.Max(1, _requests / RequestsPerInterval);
        bool mayRetry = !isBaseUnderWay && !_isHealthy;
        return isRegularDue || (mayRetry && (_awaitsBase || elapsed > options.Every * Math.Max(TurnsWhileUnhealthy, _requests)));
    }

    /// <summary>Audits, and writes lost log again.</summary>
    /// <returns>The group's newest manifest, the objects in the store, those that it lacks, and the end of the last gap after it.</returns>
    public async Task<(BaseManifest? Newest, IdSet Stored, HashSet<string> Lost, ulong GapEnd)> RunAsync(CancellationToken cancellation)
    {
        await log.RequireClaimAsync(cancellation).ConfigureAwait(false);
        bool isLoss = await log.Ownership.ProveKeyAsync(cancellation).ConfigureAwait(false);
        var archived = log.State;
        var audit = new ArchiveAudit(archive);
        var (refilled, hadGaps) = await RefillAsync(audit, archived, cancellation).ConfigureAwait(false);
        long requests = 0;
        if (hadGaps)
        {
            // The audit starts over with fresh listings even if nothing was uploaded. A listing that is made while small WAL objects are
            // being merged may show a gap that does not exist.
            requests = audit.Requests;
            audit = new ArchiveAudit(archive);
        }

        var own = await audit.RunAsync(context.Group, archived.End, cancellation).ConfigureAwait(false);
        var newest = await audit.NewestAsync(context.Group, cancellation).ConfigureAwait(false);
        var parts = await audit.StoredAsync(PartId.Folder(context.Group), cancellation).ConfigureAwait(false);
        var lost = newest is null ? [] : await audit.LostAsync(newest, cancellation).ConfigureAwait(false);
        var coverage = await audit.LogAsync(context.Group, cancellation).ConfigureAwait(false);
        await DeleteReplacedAsync(coverage, cancellation).ConfigureAwait(false);

        // A base backup is of use only if it is whole in every group: group 0 finds the oldest such one for the volume.
        var volume = context.Group == 0 && context.Options.Shape.Groups > 1 && own.Window is not null
            ? await audit.RunAsync(null, 0, cancellation).ConfigureAwait(false)
            : own;
        var window = volume.Window is { } all ? own.Window! with { From = all.From, FromTime = all.FromTime } : null;

        // This group's problem comes first. The volume's problem counts only if no restore window is left.
        string? problem = own.Problem ?? (window is null ? volume.Problem : null)
            ?? (own.Bases == 0 && _hadBase ? "every base backup of the archive is lost or in a cold tier" : null);

        bool mayBeMixed = newest is not null
            && await new ArchiveTrust(archive, audit).MayBeMixedAsync(newest, cancellation).ConfigureAwait(false);
        problem ??= mayBeMixed ? $"{ArchiveTrust.Describe(newest!.At, newest.At)}; a full base backup replaces it" : null;

        bool isDamaged = lost.Count > 0 || (own.Bases == 0 && _hadBase);

        // Retention also moves the start of the window. A later start is a loss only if retention has not passed the old one.
        bool hasShrunk = _from > 0 && window?.From > _from && _from >= await archive.RetiredBelowAsync(cancellation).ConfigureAwait(false);
        if (isLoss || refilled > 0 || hasShrunk || (isDamaged && !_wasDamaged))
        {
            context.Metrics.ArchiveLoss();
            context.Logger.ArchiveLoss(context.Group, problem ?? (hasShrunk
                ? $"nothing before {new Lsn(window!.From)} is in the restore window any more"
                : $"{refilled + (isLoss ? 1 : 0)} object(s) were written again"));
        }

        _auditedAt = context.Time.GetTimestamp();
        _requests = requests + audit.Requests;
        _awaitsBase = false;
        _isHealthy = own.IsHealthy && volume.IsHealthy && !mayBeMixed;
        _wasDamaged = isDamaged;
        _hadBase |= own.Bases > 0;
        _from = window?.From ?? _from;
        Health = new ArchiveHealth(window, problem);
        NeedsBase = !own.IsHealthy || mayBeMixed;
        var start = newest?.LogStart ?? new LogObject(context.Group, 0, 0, 0, 0);
        return (newest, parts, lost, coverage.GapsAfter(start, archived.End).LastOrDefault().To);
    }

    /// <summary>
    /// Deletes WAL objects in a cold tier whose WAL was uploaded again, because a reader might choose them over the new ones.
    /// </summary>
    private async Task DeleteReplacedAsync(LogCoverage coverage, CancellationToken cancellation)
    {
        try
        {
            foreach (var piece in coverage.Cold.Where(coverage.Covers))
            {
                await archive.DeleteAsync(piece.Name, cancellation).ConfigureAwait(false);
            }
        }
        catch (ObjectStoreException e)
        {
            context.Logger.ArchiveFailing(context.Group, $"a WAL object in a cold tier cannot be deleted: {e.Message}");
        }
    }

    /// <summary>Fills the gaps after the oldest base backup, as far as this copy has their log.</summary>
    private async Task<(int Pieces, bool HadGaps)> RefillAsync(ArchiveAudit audit, ArchiveState archived, CancellationToken cancellation)
    {
        var (bases, _) = await audit.CompleteBasesAsync(cancellation).ConfigureAwait(false);
        if (bases.Count == 0 || await audit.ManifestAsync(bases[0], context.Group, cancellation).ConfigureAwait(false) is not { } oldest)
        {
            return (0, false);
        }

        var coverage = await audit.LogAsync(context.Group, cancellation).ConfigureAwait(false);
        var (pieces, hadGaps) = (0, false);
        foreach (var (before, to) in coverage.GapsAfter(oldest.LogStart, archived.End))
        {
            hadGaps = true;
            var (last, end) = (before, new GroupPosition(0, to));
            while (last.To < to && to <= ledger.Chain.Durable().GroupEnd && _cutter.Next(last, end) is var (piece, frames))
            {
                log.Stored(await archive.PutLogAsync(piece, frames, cancellation).ConfigureAwait(false));
                last = piece;
                pieces++;
            }
        }

        // The last piece also says up to which volume LSN the group has no further log.
        var position = new LogObject(context.Group, archived.End, archived.End, archived.At, archived.Time);
        if (archived.At > archived.End && archived.At > bases[^1] && !coverage.Covers(position))
        {
            log.Stored(await archive.PutLogAsync(position, default, cancellation).ConfigureAwait(false));
            return (pieces + 1, true);
        }

        return (pieces, hadGaps);
    }
}
