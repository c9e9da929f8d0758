using Grpc.Core;

namespace Redoubt.Operator.Runtime;

/// <summary>Takes keys from a queue and reconciles them. A failure is retried with backoff, and logged now and then.</summary>
/// <param name="reconcile">Returns when to reconcile again even if nothing changes.</param>
/// <param name="failed">Logs the key, the error, and how often it has occurred.</param>
public sealed class QueueWorker(
    WorkQueue<ObjectKey> queue,
    Repeats repeats,
    Func<ObjectKey, CancellationToken, Task<TimeSpan?>> reconcile,
    Action<string, string, int> failed)
{
    /// <summary>Works until cancelled. Several of these may run at once.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await WorkAsync(await queue.TakeAsync(cancel), cancel);
            }
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            // gRPC reports a cancellation with an exception of its own.
        }
    }

    private async Task WorkAsync(ObjectKey key, CancellationToken cancel)
    {
        try
        {
            var again = await reconcile(key, cancel);
            queue.Forget(key);
            repeats.Forget(key.ToString());
            if (again is { } delay)
            {
                queue.AddAfter(key, delay);
            }
        }
        catch (Exception e) when (!cancel.IsCancellationRequested)
        {
            queue.AddRateLimited(key);
            if (repeats.IsWorthSaying(key.ToString(), e.Message, out int times))
            {
                failed(key.ToString(), e is RpcException rpc ? rpc.Status.Detail : e.Message, times);
            }
        }
        finally
        {
            queue.Done(key);
        }
    }
}
