using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Storage.Confirmation;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Confirms a written base backup and stores its manifest. It decides when one that was not confirmed is tried again.</summary>
internal sealed class BasePublisher(
    SegmentContext context, BaseConfirmer confirmer, BaseObjects objects, LogArchiver log, ArchiveOptions options)
{
    private const int TurnsToFirstRetry = 10;
    private long _failedAt;
    private TimeSpan _pause;

    /// <summary>True after a holder has contradicted the last attempt. The next attempt then reuses no pack.</summary>
    public bool MustReadAll { get; private set; }

    /// <summary>The error message after a holder has contradicted an attempt that read every page; otherwise null.</summary>
    public string? Dispute { get; private set; }

    /// <summary>False for a while after a base backup was disputed or left unconfirmed: the next one is compared whole.</summary>
    public bool MayRetry => context.Time.GetElapsedTime(_failedAt) >= _pause;

    /// <exception cref="ArchiveException">It is not published: an object is lost, a holder differs, or the parent is retired.</exception>
    public async Task<BaseManifest> PublishAsync(WrittenBase written, BaseManifest? parent, CancellationToken cancellation)
    {
        var at = new Lsn(written.Manifest.At);
        string? problem = await ConfirmAsync(written, cancellation).ConfigureAwait(false);

        // A base backup also names packs that were stored long ago. If some are gone, the next turn stores their pages again.
        if (await written.Manifest.SampleAsync(objects.Archive, cancellation).ConfigureAwait(false) is { Missing: > 0 and int lost })
        {
            throw new ArchiveException($"{lost} object(s) of the base backup at {at} are lost or in a cold tier, and are written again");
        }

        if (problem is not null && Dispute is not null)
        {
            // A holder contradicted an earlier attempt, and this one is unconfirmed. The dispute stands until a holder agrees.
            BackOff();
            throw new ArchiveException(Dispute);
        }

        var manifest = written.Manifest with { IsConfirmed = problem is null };
        await log.RequireClaimAsync(cancellation).ConfigureAwait(false);
        manifest = await BaseDrafts.PublishAsync(objects.Archive, manifest, parent, cancellation).ConfigureAwait(false);
        (MustReadAll, Dispute) = (false, null);
        if (manifest.IsConfirmed)
        {
            _pause = TimeSpan.Zero;
        }
        else
        {
            context.Logger.BaseUnconfirmed(context.Group, at, problem!);
            BackOff();
        }

        return manifest;
    }

    private async Task<string?> ConfirmAsync(WrittenBase written, CancellationToken cancellation)
    {
        var store = new ReadBack(objects.Archive, context.Group);
        try
        {
            return await confirmer.ConfirmAsync(written, store, cancellation).ConfigureAwait(false);
        }
        catch (HolderException e)
        {
            string what = $"the base backup at {new Lsn(written.Manifest.At)} is discarded, because {e.Message}";
            if (MustReadAll)
            {
                Dispute = $"{what}; replace the copy that differs from the others";
                BackOff();
            }

            MustReadAll = true;
            throw new ArchiveException(what);
        }
        finally
        {
            store.Unreadable.ToList().ForEach(objects.Lose);
        }
    }

    private void BackOff()
    {
        long ticks = Math.Max(options.Every.Ticks * TurnsToFirstRetry, Math.Min(2 * _pause.Ticks, options.AuditEvery.Ticks));
        _failedAt = context.Time.GetTimestamp();
        _pause = TimeSpan.FromTicks(ticks);
    }
}
