using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>Lets a test act before each commit of a sink.</summary>
internal sealed class HookedSink(IEventSink sink, Func<SeenCommit, Task> before) : IEventSink
{
    private int _batches;

    public Task<IReadOnlyDictionary<string, byte[]>> OpenAsync(CancellationToken cancellationToken) => sink.OpenAsync(cancellationToken);

    public Task<StreamException?> ObstacleAsync(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken) =>
        sink.ObstacleAsync(topics, cancellationToken);

    public async Task CommitAsync(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken)
    {
        await before(new SeenCommit(batch.Count, _batches, state)).WaitAsync(cancellationToken);
        _batches += batch.Count > 0 ? 1 : 0;
        await sink.CommitAsync(batch, state, cancellationToken);
    }

    public ValueTask DisposeAsync() => sink.DisposeAsync();
}
