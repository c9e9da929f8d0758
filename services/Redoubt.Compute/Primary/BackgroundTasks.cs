namespace Redoubt.Compute.Primary;

/// <summary>Tasks that are cancelled and awaited together.</summary>
internal sealed class BackgroundTasks : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];

    public CancellationToken Token => _stop.Token;

    public Task Start(Func<CancellationToken, Task> work)
    {
        var task = work(Token);
        _tasks.Add(task);
        return task;
    }

    /// <summary>Ignores the tasks' exceptions. It may be called more than once.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _stop.Dispose();
    }
}
