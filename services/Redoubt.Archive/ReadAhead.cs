using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Redoubt.Archive;

/// <summary>Keeps many reads in flight and hands them out in order. Small objects are bounded by count, large ones by bytes.</summary>
/// <param name="Requests">The most reads that may be started but not yet handed out.</param>
/// <param name="Bytes">No further read starts while those reads hold this many bytes.</param>
public sealed record ReadAhead(int Requests, long Bytes)
{
    /// <summary>For a reader that has the store to itself.</summary>
    public static ReadAhead Default { get; } = new(128, 48 << 20);

    /// <summary>The share of one of several readers that run together.</summary>
    public ReadAhead SharedBy(int readers) => new(Math.Max(2, Requests / readers), Bytes / readers);

    /// <summary>
    /// Each item with its read, which may still run or have failed. An error of <paramref name="items"/> is thrown after the items
    /// before it. Reads that were not handed out are cancelled when the enumeration ends.
    /// </summary>
    /// <param name="bytesOf">Memory that the result for an item takes.</param>
    public async IAsyncEnumerable<(TItem Item, Task<TResult> Read)> ReadAsync<TItem, TResult>(
        IAsyncEnumerable<TItem> items,
        Func<TItem, long> bytesOf,
        Func<TItem, CancellationToken, Task<TResult>> read,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var source = items.GetAsyncEnumerator(cancellation);
        var started = new Queue<(TItem Item, Task<TResult> Read)>();
        ExceptionDispatchInfo? failure = null;
        long bytes = 0;
        bool hasMore = true;
        try
        {
            while (true)
            {
                while (hasMore && started.Count < Requests && (started.Count == 0 || bytes < Bytes))
                {
                    try
                    {
                        hasMore = await source.MoveNextAsync().ConfigureAwait(false);
                    }
                    catch (Exception e) when (e is not OperationCanceledException)
                    {
                        hasMore = false;
                        failure = ExceptionDispatchInfo.Capture(e);
                    }

                    if (hasMore)
                    {
                        bytes += bytesOf(source.Current);
                        started.Enqueue((source.Current, read(source.Current, abandoned.Token)));
                    }
                }

                if (!started.TryDequeue(out var next))
                {
                    break;
                }

                yield return next;
                bytes -= bytesOf(next.Item);
            }
        }
        finally
        {
            // CancelAsync would run the callbacks on the thread pool, and the deterministic simulator must stay on its one thread.
            abandoned.Cancel();
            foreach (var (_, unused) in started)
            {
                _ = ObserveAsync(unused);
            }
        }

        failure?.Throw();
    }

    private static async Task ObserveAsync(Task read) => await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
