namespace Redoubt.Streaming.Sinks;

/// <summary>Runs a sink's blocking calls off the caller's thread, one at a time, and takes no commit after a failure.</summary>
internal abstract class BlockingSink : IEventSink
{
    /// <summary>Closing a Kafka client can hang in the name resolver, and a file on a dead mount.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private bool _wasOpened;
    private bool _isReady;
    private int _isDisposed;

    public Task<IReadOnlyDictionary<string, byte[]>> OpenAsync(CancellationToken cancellationToken) => RunAsync(
        token =>
        {
            if (_wasOpened)
            {
                throw new InvalidOperationException("A sink is opened once.");
            }

            _wasOpened = true;
            var state = Open(token);
            _isReady = true;
            return state;
        },
        cancellationToken);

    public Task<StreamException?> ObstacleAsync(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken) =>
        RunAsync(token => Obstacle(topics, token), cancellationToken);

    public Task CommitAsync(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken) => RunAsync(
        token =>
        {
            if (!_isReady)
            {
                throw new InvalidOperationException("The sink is not open, or a commit has failed.");
            }

            _isReady = false;
            Commit(batch, state, token);
            return _isReady = true;
        },
        cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        await _closing.CancelAsync();
        var closed = Task.Run(() =>
        {
            lock (_gate)
            {
                Close();
                _closing.Dispose();
            }
        });
        await closed.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    protected abstract IReadOnlyDictionary<string, byte[]> Open(CancellationToken cancellationToken);

    protected virtual StreamException? Obstacle(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken) =>
        null;

    protected abstract void Commit(EventBatch batch, IReadOnlyDictionary<string, byte[]> state, CancellationToken cancellationToken);

    /// <summary>Releases the destination, also after a failed open.</summary>
    protected abstract void Close();

    private Task<T> RunAsync<T>(Func<CancellationToken, T> work, CancellationToken cancellationToken) => Task.Run(
        () =>
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed != 0, this);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closing.Token);
                return work(either.Token);
            }
        },
        cancellationToken);
}
