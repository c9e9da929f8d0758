using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Maintains the log that a restore would have to apply, in the copy that writes a group's archive: merges its small objects, and
/// estimates how long the restore takes. It makes no request while nothing is archived, and its failures never hold up archiving.
/// </summary>
internal sealed class LogBacklog(SegmentContext context, Func<ArchiveState> state, VolumeArchive archive, ArchiveOptions options)
{
    private const int TurnsAfterFailure = 30;

    /// <summary>A long pause, because credentials often lack the right to delete.</summary>
    private const int TurnsAfterFailedDeletion = 600;
    private static readonly TimeSpan WhileIdle = TimeSpan.FromMinutes(1);
    private volatile Measurement? _measured;
    private BaseManifest? _base;
    private LogMerger? _merger;
    private (ulong End, ulong At) _seen;

    /// <summary>Turns in which log was archived: the writer stores about one object in each.</summary>
    private long _stored;
    private long _mergeAtStored;
    private long _turn;
    private long _measureAtTurn;
    private long _mergeAtTurn;
    private long _deleteAtTurn;
    private bool _isOutdated;
    private bool _hasMergeFailed;

    /// <summary>For a restore from the newest base to the end; null: this copy does not write the archive, or does not know yet.</summary>
    public RestoreEstimate? Estimate
    {
        get
        {
            var now = state();
            return now.IsWriter && _measured is { } measured && measured.Base == now.Base
                ? measured.Estimate with
                {
                    Objects = measured.Estimate.Objects + ((Volatile.Read(ref _stored) - measured.Stored) * context.Options.Shape.Groups),
                    LogBytes = (long)(Math.Max(now.At, now.Base) - now.Base),
                    LocalCopies = Math.Max(1, context.Options.Tenant.Segments.Count(peer => peer.IsLoopback)),
                }
                : null;
        }
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await context.Budget.PauseAsync(options.Every, WhileIdle, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellation.IsCancellationRequested)
            {
                return;
            }

            await TurnAsync(cancellation).ConfigureAwait(false);
            context.Metrics.RestoreEstimate(Estimate?.Seconds);
        }
    }

    private async Task TurnAsync(CancellationToken cancellation)
    {
        var now = state();
        _turn++;
        _isOutdated |= !now.IsWriter;
        if (now is not { IsWriter: true, Base: > 0, Problem: null })
        {
            return;
        }

        if (_seen != (now.End, now.At))
        {
            _seen = (now.End, now.At);
            Interlocked.Increment(ref _stored);
        }

        if ((_isOutdated || _measured?.Base != now.Base) && _turn >= _measureAtTurn
            && !await TryAsync("estimating the restore time", () => MeasureAsync(now.Base, cancellation), cancellation)
                .ConfigureAwait(false))
        {
            _measureAtTurn = _turn + TurnsAfterFailure;
        }

        if (_merger is { } merger && _stored >= _mergeAtStored && _turn >= _mergeAtTurn)
        {
            _hasMergeFailed = !await TryAsync("merging archived WAL", () => MergeAsync(merger, cancellation), cancellation)
                .ConfigureAwait(false);
            _mergeAtTurn = _hasMergeFailed ? _turn + TurnsAfterFailure : 0;
        }

        if (_merger is { IsDeletionDue: true } && _turn >= _deleteAtTurn
            && !await TryAsync("deleting merged WAL", () => _merger.DeleteReplacedAsync(cancellation), cancellation).ConfigureAwait(false))
        {
            _deleteAtTurn = _turn + TurnsAfterFailedDeletion;
        }
    }

    private async Task MeasureAsync(ulong at, CancellationToken cancellation)
    {
        if (_base?.At != at)
        {
            _base = await archive.ReadBaseAsync(at, context.Group, cancellation).ConfigureAwait(false);

            // An object that cannot be read holds up merging only until the next base.
            if (_merger is null || _hasMergeFailed)
            {
                _merger = new LogMerger(archive, context.Group, _base.GroupEnd, context.Time)
                {
                    RunLength = options.MergeRunLength,
                    Grace = options.MergeGrace,
                };
            }
        }

        var estimate = await RestoreEstimate.MeasureAsync(archive, _base, context.Time, cancellation).ConfigureAwait(false);
        _measured = new Measurement(at, _stored, estimate);
        _isOutdated = false;
    }

    private async Task MergeAsync(LogMerger merger, CancellationToken cancellation)
    {
        var (bytes, hasMore) = await merger.MergeAsync(cancellation).ConfigureAwait(false);
        context.Metrics.Archived(bytes);
        if (hasMore)
        {
            context.Budget.Wake();
        }

        _isOutdated |= !hasMore;
        _mergeAtStored = hasMore ? _stored : _stored + options.MergeRunLength;
    }

    private async Task<bool> TryAsync(string what, Func<Task> step, CancellationToken cancellation)
    {
        try
        {
            await step().ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            if (!cancellation.IsCancellationRequested)
            {
                context.BackgroundFailed($"{what}: {(e is ObjectStoreException or ArchiveException ? e.Message : e.ToString())}");
            }

            return false;
        }
    }

    private sealed record Measurement(ulong Base, long Stored, RestoreEstimate Estimate);
}
