using System.Diagnostics;
using Redoubt.Processes;

namespace Redoubt.Compute.Warming;

/// <summary>Warms the cache from the stored list of pages during one run of PostgreSQL, and keeps that list up to date.</summary>
/// <remarks>
/// pgshim reports page use in the <see cref="UsageRing"/>. The <see cref="UsageTracker"/> makes a <see cref="WorkingSet"/> of it, which the
/// <see cref="WorkingSetStore"/> saves for the next compute's <see cref="Warmer"/>. A replica must replay every change to a page that it
/// has cached. A replica that serves no reads therefore does not fetch the primary's pages, and saves no list.
/// </remarks>
internal sealed class CacheWarming : IAsyncDisposable
{
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LastSaveTimeout = TimeSpan.FromSeconds(5);

    private readonly UsageRing _ring;
    private readonly WorkingSetStore _store;
    private readonly Warmer _warmer;
    private readonly WarmingMetrics _metrics;
    private readonly UsageTracker _tracker = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _giveUp = new();
    private readonly Task _tracking;
    private readonly bool _wasWarm;
    private Task _warming = Task.CompletedTask;
    private Task _lastSave = Task.CompletedTask;

    /// <summary>The list that storage has; null until it has been loaded.</summary>
    private WorkingSet? _stored;
    private bool _hasSavedActivity;

    /// <summary>Starts warming while PostgreSQL already serves. A cache that is still warm from before a sleep fetches nothing.</summary>
    /// <remarks>After a wake or a promotion it waits briefly, so that the waiting clients log in first.</remarks>
    public CacheWarming(
        string ringPath, WorkingSetStore store, Warmer warmer, WarmingMetrics metrics, ILogger logger, bool isWarm = false,
        bool isPromoted = false)
    {
        _wasWarm = isWarm;
        _ring = new UsageRing(ringPath);
        _store = store;
        _warmer = warmer;
        _metrics = metrics;
        _tracking = Task.Run(() => TrackAsync(isWarm || isPromoted ? DrainInterval : TimeSpan.Zero, _stop.Token), _stop.Token);
        _ = _tracking.ContinueWith(
            failed => logger.WarmingFailed(failed.Exception!.GetBaseException().Message),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default);
    }

    public bool IsWarm => _wasWarm || (_stored is not null && _warming.IsCompleted);

    private bool MaySave => _stored is not null && (_tracker.IsActive || !_store.IsReplica);

    /// <summary>Stops warming and saves the list once more, for a clean stop.</summary>
    public Task StopAsync() => _lastSave = SaveLastAsync();

    /// <summary>Stops at once, without waiting for any storage process.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _giveUp.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_tracking, _lastSave).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _giveUp.Dispose();
        _ring.Dispose();

        // The warming threads are not awaited. One that waits for storage writes no page after the cache has closed, and ends by itself.
        _ = _warming.ContinueWith(_ => _stop.Dispose(), TaskScheduler.Default);
    }

    private async Task TrackAsync(TimeSpan after, CancellationToken stop)
    {
        await Task.Delay(after, stop).ConfigureAwait(false);
        var stored = await _store.LoadAsync(ofReplicas: _store.IsReplica, stop).ConfigureAwait(false);
        _warming = _wasWarm ? Task.CompletedTask : _warmer.RunAsync(stored, stop);
        _metrics.Listed.Set(stored.Pages);
        _tracker.Inherit(stored);
        _stored = stored;
        bool wantsPrimarysList = _store.IsReplica && stored.Pages == 0;
        var pause = DrainInterval;
        for (long checkedAt = Stopwatch.GetTimestamp(); ;)
        {
            await Cadence.WaitAsync(pause, stop).ConfigureAwait(false);
            pause = _ring.IsFilling ? DrainInterval : QuietInterval;
            _ring.DrainInto(_tracker);
            if (wantsPrimarysList && _tracker.IsActive)
            {
                wantsPrimarysList = false;
                _warming = _warmer.RunAsync(await _store.LoadAsync(ofReplicas: false, stop).ConfigureAwait(false), stop);
            }

            if (MaySave && Stopwatch.GetElapsedTime(checkedAt) >= SaveInterval)
            {
                _store.Resend();
                await SaveAsync(list => list.DiffersMuchFrom(_stored), stop).ConfigureAwait(false);
                checkedAt = Stopwatch.GetTimestamp();
            }
        }
    }

    private async Task SaveLastAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _tracking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ring.DrainInto(_tracker);
        if (MaySave)
        {
            _giveUp.CancelAfter(LastSaveTimeout);
            await SaveAsync(list => list.ChangedPages(_stored!) > 0, _giveUp.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The first list after clients have begun to work is always saved, so that the decay of inherited counts lasts.</summary>
    private async Task SaveAsync(Func<WorkingSet, bool> hasChanged, CancellationToken cancellation)
    {
        var list = _tracker.List();
        bool isDue = _tracker.IsActive != _hasSavedActivity || hasChanged(list);
        if (isDue && await _store.SaveAsync(list, cancellation).ConfigureAwait(false))
        {
            _stored = list;
            _hasSavedActivity = _tracker.IsActive;
            _metrics.Listed.Set(list.Pages);
            _metrics.Saves.Inc();
        }
    }
}
