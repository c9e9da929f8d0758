using System.Runtime.ExceptionServices;

namespace Redoubt.Streaming;

/// <summary>Runs jobs side by side, so that none outlives the call.</summary>
internal static class TaskGroup
{
    /// <summary>The first failure cancels the other jobs, and is thrown when all have ended.</summary>
    /// <param name="untilFirst">Whether the first job that returns ends the others as well.</param>
    public static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> jobs, bool untilFirst, CancellationToken cancellation)
    {
        using var group = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var first = new TaskCompletionSource<ExceptionDispatchInfo?>();
        await Task.WhenAll(jobs.Select(job => Task.Run(() => RunOneAsync(job), CancellationToken.None)));
        first.TrySetResult(null);
        (await first.Task)?.Throw();

        async Task RunOneAsync(Func<CancellationToken, Task> job)
        {
            ExceptionDispatchInfo? failure = null;
            try
            {
                await job(group.Token);
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }

            if ((failure is not null || untilFirst) && first.TrySetResult(failure))
            {
                await group.CancelAsync();
            }
        }
    }
}
