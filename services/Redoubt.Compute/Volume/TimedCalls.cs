using Redoubt.Protocol.Recovery;

namespace Redoubt.Compute.Volume;

/// <summary>Calls to copies that may not answer. They continue on the thread that completes them, as the simulator needs.</summary>
internal static class TimedCalls
{
    /// <returns>The default value when the copy is unavailable or the time is over.</returns>
    public static async Task<T?> TryAsync<T>(
        Func<CancellationToken, Task<T>> call, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SegmentUnavailableException or OperationCanceledException or ObjectDisposedException)
        {
            return default;
        }
    }

    public static async IAsyncEnumerable<T> AsTheyArrive<T>(IEnumerable<Task<T>> calls)
    {
        for (var open = calls.ToList(); open.Count > 0;)
        {
            var call = await Task.WhenAny(open).ConfigureAwait(false);
            open.Remove(call);
            yield return await call.ConfigureAwait(false);
        }
    }
}
