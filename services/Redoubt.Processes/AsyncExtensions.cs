namespace Redoubt;

/// <summary>Patterns of asynchronous code for which .NET has no single call.</summary>
public static class AsyncExtensions
{
    /// <summary>A token source that is cancelled when the token is, or after the timeout. The caller disposes of it.</summary>
    public static CancellationTokenSource WithTimeout(this CancellationToken cancellation, TimeSpan timeout)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        source.CancelAfter(timeout);
        return source;
    }

    /// <summary>Runs the steps that make a new resource usable, and returns it. If they fail, it is disposed of.</summary>
    public static async Task<T> SetUpAsync<T>(this T resource, Func<Task> steps)
        where T : IAsyncDisposable
    {
        try
        {
            await steps().ConfigureAwait(false);
            return resource;
        }
        catch
        {
            await resource.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Waits for the semaphore. Disposing of the result releases it.</summary>
    public static async Task<IDisposable> EnterAsync(this SemaphoreSlim semaphore, CancellationToken cancellation)
    {
        await semaphore.WaitAsync(cancellation).ConfigureAwait(false);
        return new Turn(semaphore);
    }

    private sealed class Turn(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }
}
