using Grpc.Core;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages;

/// <summary>
/// Reads over gRPC: asks one segment that is complete for the read point, the first of <see cref="ReadOrder"/>; a second one when the first is
/// slow; others when it fails; and waits, rather than failing, while none can serve. No answer is never a page.
/// </summary>
public sealed class SegmentReads(IReadTargets targets, int timeoutMs, PageMetrics metrics)
{
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>The epoch that requests carry.</summary>
    public ulong Epoch => targets.Epoch;

    /// <summary>Gets an answer from one of a group's segments, at <see cref="IReadTargets.ReadPoint"/>.</summary>
    /// <param name="group">The group.</param>
    /// <param name="what">What is asked for, for people.</param>
    /// <param name="ask">Asks one segment at a read point; may throw <see cref="RpcException"/> or <see cref="PageUnavailableException"/>.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <exception cref="PageUnavailableException">Nobody could serve it in time.</exception>
    public Task<T> GetAsync<T>(
        int group, string what, Func<GrpcSegment, GroupPosition, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
        where T : class => GetAsync(group, Partitions.None, what, ask, cancellationToken);

    /// <summary>Sets of partitions that together are all which a connected copy holds, each whole on some copy.</summary>
    internal IEnumerable<Partitions> Parts(int group) => targets.Candidates(group, targets.ReadPoint(group)) is var all
        && (all.Count == 0 || all.Exists(c => c.Holds == Partitions.All))
        ? [Partitions.All]
        : Partitions.Shards.Where(shard => all.Exists(c => c.Holds.Covers(shard)));

    /// <summary>The same from a holder of some partitions, or of one of them.</summary>
    internal async Task<T> GetAsync<T>(
        int group, Partitions held, string what, Func<GrpcSegment, GroupPosition, CancellationToken, Task<T>> ask,
        CancellationToken cancellationToken)
        where T : class
    {
        long deadline = Environment.TickCount64 + timeoutMs;
        string last = "no segment is connected";
        while (true)
        {
            var readPoint = targets.ReadPoint(group);
            var candidates = targets.Candidates(group, readPoint).FindAll(c => held == Partitions.None || c.Holds.Overlaps(held));
            if (candidates.Count > 0)
            {
                var (answer, error) = await AskAsync(candidates, (segment, token) => ask(segment, readPoint, token), cancellationToken).ConfigureAwait(false);
                if (answer is not null)
                {
                    return answer;
                }

                last = error;
            }

            if (Environment.TickCount64 >= deadline)
            {
                throw new PageUnavailableException($"group {group}: no segment served {what} at {new Lsn(readPoint.At)} within {timeoutMs} ms: {last}");
            }

            metrics.Retries.Inc();
            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<(T? Answer, string Error)> AskAsync<T>(
        List<ReadTarget> candidates, Func<GrpcSegment, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
        where T : class
    {
        using var attempt = cancellationToken.WithTimeout(AttemptTimeout);
        var calls = new List<Task<T>>(Hedging.MostAtOnce);
        var all = new List<(Task<T> Call, CancellationTokenSource End)>();
        string error = string.Empty;
        int next = 0;
        try
        {
            while (true)
            {
                if (calls.Count == 0)
                {
                    if (next == candidates.Count)
                    {
                        return (null, error);
                    }

                    AskNext();
                }

                if (next < candidates.Count)
                {
                    using var enough = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token);
                    var pause = Task.Delay(Hedging.Patience(candidates[next - 1], candidates[next], calls.Count), enough.Token);
                    bool slow = await Task.WhenAny([.. calls, pause]).ConfigureAwait(false) == pause && !attempt.IsCancellationRequested;
                    await enough.CancelAsync().ConfigureAwait(false);
                    if (slow)
                    {
                        metrics.Hedges.Inc();
                        if (calls.Count == Hedging.MostAtOnce)
                        {
                            await all.Find(a => a.Call == calls[0]).End.CancelAsync().ConfigureAwait(false);
                            calls.RemoveAt(0);
                        }

                        AskNext();
                        continue;
                    }
                }

                var done = await Task.WhenAny(calls).ConfigureAwait(false);
                try
                {
                    return (await done.ConfigureAwait(false), error);
                }
                catch (Exception e) when (e is RpcException or PageUnavailableException or OperationCanceledException)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    error = e is RpcException rpc ? rpc.Reason() : e.Message;
                    calls.Remove(done);
                }
            }
        }
        finally
        {
            await attempt.CancelAsync().ConfigureAwait(false);
            foreach (var (call, end) in all)
            {
                end.Dispose();
                _ = call.ContinueWith(static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            }
        }

        void AskNext()
        {
            var end = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token);
            calls.Add(AskOneAsync(candidates[next++], ask, end.Token));
            all.Add((calls[^1], end));
        }
    }

    private static async Task<T> AskOneAsync<T>(
        ReadTarget whom, Func<GrpcSegment, CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        long began = whom.Latency.Begin();
        var outcome = ReadOutcome.Failed;
        try
        {
            var answer = await ask(whom.Segment, cancellationToken).ConfigureAwait(false);
            outcome = ReadOutcome.Answered;
            return answer;
        }
        catch (RpcException) when (cancellationToken.IsCancellationRequested)
        {
            outcome = ReadOutcome.Overtaken; // not its fault: another one was quicker
            throw;
        }
        finally
        {
            whom.Latency.End(began, outcome);
        }
    }
}
