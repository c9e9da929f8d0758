using Redoubt.Control.Load;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Server;

/// <summary>Reads and caches the recent load. The verdict and the overview's charts share it, because each read starts a process.</summary>
internal sealed class LoadWatch(Func<LoadQuery, CancellationToken, Task<LoadReport>> read, TimeProvider time, CancellationToken stop)
{
    private const int RangeMinutes = 5, Points = 100;
    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(4), StaleAfter = TimeSpan.FromSeconds(15);

    /// <summary>Counted from the start of a read. The page calls a status late after three seconds.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1.5);

    private readonly Lock _lock = new();
    private Task<RecentLoad>? _reading;
    private Task _waited = Task.CompletedTask;
    private (RecentLoad Load, DateTimeOffset At) _last = (new(), DateTimeOffset.MinValue);

    /// <summary>Completes when the read under way has ended its process.</summary>
    public Task Idle => _reading ?? Task.CompletedTask;

    /// <summary>Returns a result of the last few seconds, however long the read takes.</summary>
    public Task<RecentLoad> ReadAsync()
    {
        lock (_lock)
        {
            if (_reading is null || (_reading.IsCompleted && Age() >= RefreshAfter))
            {
                _reading = Task.Run(RefreshAsync, CancellationToken.None);
                _waited = Task.WhenAny(_reading, Task.Delay(LongestWait, time, stop));
            }

            return _reading;
        }
    }

    /// <summary>Returns a recent result, and waits only briefly for one. If there is none by then, it returns an empty result.</summary>
    public async Task<RecentLoad> PeekAsync()
    {
        _ = ReadAsync();
        if (Current() is null)
        {
            await _waited;
        }

        return Current() ?? new();
    }

    /// <summary>The age of the latest result. It uses the wall clock, which also runs while a laptop is suspended.</summary>
    private TimeSpan Age() => (time.GetUtcNow() - _last.At).Duration();

    private RecentLoad? Current()
    {
        lock (_lock)
        {
            return Age() < StaleAfter ? _last.Load : null;
        }
    }

    private async Task<RecentLoad> RefreshAsync()
    {
        RecentLoad load;
        try
        {
            load = new(await read(new LoadQuery { Volume = "", From = time.GetUtcNow().AddMinutes(-RangeMinutes), Points = Points }, stop));
        }
        catch (Exception e)
        {
            load = new(Problem: e.Message);
        }

        lock (_lock)
        {
            _last = (load, time.GetUtcNow());
            return load;
        }
    }
}
