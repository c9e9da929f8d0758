using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Progress;

/// <summary>An open sink and the state that it has committed. Commits run one at a time, and after one fails all later ones fail.</summary>
internal sealed class Destination(IEventSink sink, StreamState stored, Action<StreamState, EventBatch, TimeSpan> committed) : IDisposable
{
    /// <summary>Time that a cancelled commit gets to finish. An aborted one would show twice to consumers that read uncommitted.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly EventBatch _noEvents = new();
    private volatile StreamState _state = stored;
    private ExceptionDispatchInfo? _failure;

    /// <summary>The state of the last successful commit.</summary>
    public StreamState State => _state;

    public StreamPosition Position => _state.Position ?? throw new InvalidOperationException("The stream has not begun.");

    /// <param name="sink">A sink that is not open yet. The caller disposes of it.</param>
    /// <param name="committed">Called after each commit, with its duration.</param>
    public static async Task<Destination> OpenAsync(
        IEventSink sink, StreamDefinition stream, Action<StreamState, EventBatch, TimeSpan> committed, CancellationToken cancellation) =>
        new(sink, StreamState.Read(await sink.OpenAsync(cancellation), stream), committed);

    /// <summary>Commits events together with what <paramref name="change"/> makes of the latest state.</summary>
    public async Task CommitAsync(EventBatch? events, Func<StreamState, StreamState> change, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            _failure?.Throw();
            var next = change(_state);
            long began = Stopwatch.GetTimestamp();
            using var late = new CancellationTokenSource();
            await using var ending = cancellation.Register(() => late.CancelAfter(Grace));
            await sink.CommitAsync(events ?? _noEvents, next.ChangesSince(_state), late.Token);
            _state = next;
            committed(next, events ?? _noEvents, Stopwatch.GetElapsedTime(began));
        }
        catch (Exception e)
        {
            _failure ??= ExceptionDispatchInfo.Capture(e);
            throw;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the reason why one of the topics cannot take a snapshot of its table, or null if no obstacle is known.</summary>
    public async Task<StreamException?> ObstacleAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        _failure?.Throw();
        var unfinished = _state.Live.Where(table => table.Ranges.Count > 0).Select(table => table.Topic).ToHashSet();
        var uses = topics.Select(topic => (topic, UseOf(topic))).ToList();
        return uses.Count == 0 ? null : await sink.ObstacleAsync(uses, cancellation);

        TopicUse UseOf(string topic) => topic switch
        {
            _ when unfinished.Contains(topic) => TopicUse.ResumedSnapshot,
            _ when _state.Tables.ContainsKey(topic) => TopicUse.NewSnapshot,
            _ => TopicUse.FirstSnapshot,
        };
    }

    /// <summary>
    /// Writes the position again, which fails if a later process has taken over. Call it before a step that could disturb that process.
    /// </summary>
    public Task RequireUnfencedAsync(CancellationToken cancellation) =>
        CommitAsync(null, state => state with { Position = state.Position! with { } }, cancellation);

    public void Dispose() => _turn.Dispose();
}
