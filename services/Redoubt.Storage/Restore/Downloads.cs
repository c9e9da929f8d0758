namespace Redoubt.Storage.Restore;

/// <summary>
/// Caches running downloads and the few that were used last, because a reader of one page soon wants its neighbours. Readers of one
/// object share a download, and different objects download in parallel. Thread-safe.
/// </summary>
/// <param name="mostKept">The most finished downloads that stay in memory.</param>
/// <param name="time">If a clock is given, finished downloads expire after a while without requests.</param>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never made.")]
internal sealed class Downloads<T>(int mostKept = 6, TimeProvider? time = null)
{
    private const int KeepSeconds = 15;

    /// <summary>The most downloads that run at once. It bounds the memory, because a pack takes up to 8 MiB.</summary>
    private const int MostAtOnce = 16;

    private readonly SemaphoreSlim _slots = new(MostAtOnce);
    private readonly Lock _gate = new();

    /// <summary>The downloads in LRU order, the most recently used last.</summary>
    private readonly List<(string Id, TaskCompletionSource<T> Result)> _entries = [];
    private ITimer? _expiry;

    /// <param name="download">Runs to its end when this reader leaves, because others may wait for it. A failure is not kept.</param>
    /// <param name="cancellation">Ends only the wait.</param>
    public Task<T> GetAsync(string id, Func<Task<T>> download, CancellationToken cancellation)
    {
        TaskCompletionSource<T>? known, result;
        lock (_gate)
        {
            known = _entries.Find(entry => entry.Id == id).Result;
            result = known ?? new TaskCompletionSource<T>();
            _entries.Remove((id, result));
            _entries.Add((id, result));
            _expiry?.Change(TimeSpan.FromSeconds(KeepSeconds), Timeout.InfiniteTimeSpan);
        }

        if (known is null)
        {
            _ = RunAsync(id, download, result);
        }

        return result.Task.WaitAsync(cancellation);
    }

    private async Task RunAsync(string id, Func<Task<T>> download, TaskCompletionSource<T> result)
    {
        var running = InSlotAsync(download);
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (!running.IsCompletedSuccessfully)
            {
                _entries.Remove((id, result));
            }

            while (_entries.Count(entry => entry.Result.Task.IsCompleted) >= mostKept)
            {
                _entries.RemoveAt(_entries.FindIndex(entry => entry.Result.Task.IsCompleted));
            }

            _expiry?.Dispose();
            _expiry = time?.CreateTimer(_ => Expire(), null, TimeSpan.FromSeconds(KeepSeconds), Timeout.InfiniteTimeSpan);
        }

        result.SetFromTask(running);
    }

    private void Expire()
    {
        lock (_gate)
        {
            _entries.RemoveAll(entry => entry.Result.Task.IsCompleted);
        }
    }

    private async Task<T> InSlotAsync(Func<Task<T>> download)
    {
        using var turn = await _slots.EnterAsync(CancellationToken.None).ConfigureAwait(false);
        return await download().ConfigureAwait(false);
    }
}
