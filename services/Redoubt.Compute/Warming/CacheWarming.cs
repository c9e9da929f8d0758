using System.Diagnostics;
using Redoubt.Processes;

namespace Redoubt.Compute.Warming;

/// <summary>Cache warming for one run of PostgreSQL: it warms the cache from the stored list, and keeps that list up to date.</summary>
/// <remarks>
/// pgshim → <see cref="UsageRing"/> → <see cref="UsageTracker"/> → <see cref="WorkingSet"/> → <see cref="WorkingSetStore"/>, and in the
/// next compute → <see cref="Warmer"/>. A replica must replay every change to a page that it holds, so one that serves no reads takes none
/// of the primary's pages and saves no list.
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

    /// <summary>What storage has; null until it has said so.</summary>
    private WorkingSet? _stored;
    private bool _hasSavedActivity;

    /// <summary>Begins; PostgreSQL serves already. A cache that `isWarm` from before a sleep has nothing to fetch.</summary>
    /// <remarks>The client that woke it, or those that reconnect when it `isPromoted`, log in first.</remarks>
    public CacheWarming(
        string ringPath, WorkingSetStore store, Warmer warmer, WarmingMetrics metrics, ILogger logger, bool isWarm = false,
        bool isPromoted = false)
    {
        _wasWarm = isWarm;
        (_ring, _store, _warmer, _metrics) = (new UsageRing(ringPath), store, warmer, metrics);
        _tracking = Task.Run(() => TrackAsync(isWarm || isPromoted ? DrainInterval : TimeSpan.Zero, _stop.Token), _stop.Token);
        _ = _tracking.ContinueWith(
            failed => logger.WarmingFailed(failed.Exception!.GetBaseException().Message),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default);
    }

    /// <summary>True when there is nothing left to fetch.</summary>
    public bool IsWarm => _wasWarm || (_stored is not null && _warming.IsCompleted);

    private bool MaySave => _stored is not null && (_tracker.IsActive || !_store.IsReplica);

    /// <summary>Stops warming and saves the list once more, for a clean stop.</summary>
    public Task StopAsync() => _lastSave = SaveLastAsync();

    /// <summary>Stops, and waits for no storage process.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _giveUp.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_tracking, _lastSave).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _giveUp.Dispose();
        _ring.Dispose();

        // A thread that waits for storage puts no page after the cache has closed, and ends by itself.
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
            (_stored, _hasSavedActivity) = (list, _tracker.IsActive);
            _metrics.Listed.Set(list.Pages);
            _metrics.Saves.Inc();
        }
    }
}
