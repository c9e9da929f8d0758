using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Progress;

/// <summary>An open sink and the state that it has committed. Commits take turns, and after one has failed all do.</summary>
internal sealed class Destination : IDisposable
{
    /// <summary>For a running commit when its run ends. An aborted one would show twice to consumers that read uncommitted.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly EventBatch _noEvents = new();
    private readonly IEventSink _sink;
    private readonly Action<StreamState, EventBatch, TimeSpan> _committed;
    private volatile StreamState _state;
    private ExceptionDispatchInfo? _failure;

    private Destination(IEventSink sink, StreamState state, Action<StreamState, EventBatch, TimeSpan> committed) =>
        (_sink, _state, _committed) = (sink, state, committed);

    /// <summary>What is committed, never more.</summary>
    public StreamState State => _state;

    /// <summary>Of a stream that has begun.</summary>
    public StreamPosition Position => _state.Position ?? throw new InvalidOperationException("The stream has not begun.");

    /// <param name="sink">Not open yet; it stays the caller's.</param>
    /// <param name="stream">Whose state it must be.</param>
    /// <param name="committed">Told of each commit and its duration.</param>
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
            await _sink.CommitAsync(events ?? _noEvents, next.ChangesSince(_state), late.Token);
            _state = next;
            _committed(next, events ?? _noEvents, Stopwatch.GetElapsedTime(began));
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

    /// <summary>Why one of the topics cannot take the snapshot of its table; null: nothing is known against them.</summary>
    public async Task<StreamException?> ObstacleAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        _failure?.Throw();
        var unfinished = _state.Live.Where(table => table.Ranges.Count > 0).Select(table => table.Topic).ToHashSet();
        var uses = topics.Select(topic => (topic, unfinished.Contains(topic) ? TopicUse.ResumedSnapshot
            : _state.Tables.ContainsKey(topic) ? TopicUse.NewSnapshot : TopicUse.FirstSnapshot)).ToList();
        return uses.Count == 0 ? null : await _sink.ObstacleAsync(uses, cancellation);
    }

    /// <summary>Fails if a later process has taken over, by writing the position again. It precedes what could disturb that one.</summary>
    public Task RequireUnfencedAsync(CancellationToken cancellation) =>
        CommitAsync(null, state => state with { Position = state.Position! with { } }, cancellation);

    public void Dispose() => _turn.Dispose();
}
