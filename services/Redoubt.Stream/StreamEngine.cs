using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Decoding;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Setup;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Snapshots;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming;

/// <summary>
/// Runs a change stream: it opens the destination, sets the stream up if that has no state, and then alternates between snapshots and
/// decoding. Every failure ends such a run, and the next one knows only what the destination has committed.
/// </summary>
internal sealed class StreamEngine
{
    private readonly StreamOptions _options;
    private readonly Func<IEventSink> _sinks;
    private readonly StreamStatus _status;
    private readonly ILogger _logger;
    private readonly PrimaryServer _primary;
    private readonly ReaderClient _reader;
    private readonly PrimarySetup _setup;
    private readonly SlotKeeper _slot;
    private bool _hasSeenDatabase;
    private bool _hasAskedForSuperuser;

    /// <summary>Why the stream could not begin, where the WAL ended then, and its topics if the destination had refused those.</summary>
    private (StreamException, Lsn, string[]?)? _refusal;

    public StreamEngine(StreamOptions options, Func<IEventSink> sinks, StreamStatus status, ILogger logger)
    {
        (_options, _sinks, _status, _logger) = (options, sinks, status, logger);
        _primary = new PrimaryServer(options);
        _reader = new ReaderClient(options, user => _primary.User = user);
        _setup = new PrimarySetup(options, _primary, status, logger);
        _slot = new SlotKeeper(options, _primary, _reader, status, logger);
    }

    /// <summary>Returns when it is cancelled, or when a drop is done.</summary>
    public Task RunAsync(CancellationToken cancellation) => _options.Drop
        ? RetryAsync(DropAsync, cancellation)
        : Task.WhenAll(RetryAsync(PublishAsync, cancellation), _slot.RunAsync(cancellation));

    private async Task RetryAsync(Func<CancellationToken, Task> run, CancellationToken cancellation)
    {
        for (int failures = 0; !cancellation.IsCancellationRequested; failures++)
        {
            long successes = _status.Successes;
            StreamException failure;
            try
            {
                await run(cancellation);
                return;
            }
            catch (Exception e)
            {
                if (cancellation.IsCancellationRequested)
                {
                    return;
                }

                failure = await ExplainAsync(e, cancellation);
            }

            _status.Fail(failure);
            failures = _status.Successes == successes ? Math.Min(failures, 10) : 0;
            double polls = failure.IsTransient ? Math.Min(0.1 * (1 << failures), 5) : Math.Min(1 << failures, 30);
            await Task.Delay(polls * _options.PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<StreamException> ExplainAsync(Exception error, CancellationToken cancellation)
    {
        if (Failures.Of(error, _options.Definition) is not { } failure)
        {
            _logger.UnexpectedError(error);
            return new StreamException(StreamReasons.DatabaseUnavailable, $"The stream starts over after an error: {error.Message}", error);
        }

        if (failure.Reason != StreamReasons.SlotLost || _hasSeenDatabase)
        {
            return failure;
        }

        // DROP DATABASE takes the slot along. A database that exists is not asked again, as each session keeps the primary awake.
        bool? isMissing = await _primary.IsDatabaseMissingAsync(cancellation);
        _hasSeenDatabase = isMissing == false;
        return isMissing == true ? Failures.DatabaseMissing(_options.Definition) : failure;
    }

    private async Task DropAsync(CancellationToken cancellation)
    {
        _status.Enter(StreamStates.Starting, "The stream drops its slot, publication and pin.");
        try
        {
            await _setup.DropAsync(cancellation);
        }
        catch (StreamException e) when (IsLoginRefused(e))
        {
            await LearnSuperuserAsync(cancellation);
            await _setup.DropAsync(cancellation);
        }

        await _reader.UnpinAsync(cancellation);
        _status.Enter(StreamStates.Dropped, "The stream's slot, publication and pin are gone.");
        _status.Succeed();
    }

    /// <summary>A row that cannot be published ends its run. Only a requested snapshot gets the next run past it.</summary>
    private async Task PublishAsync(CancellationToken cancellation)
    {
        StreamException? obstacle = null;
        while (true)
        {
            try
            {
                await PublishAsync(obstacle, cancellation);
            }
            catch (StreamException e) when (e.Topic is not null)
            {
                if (!IsRequested(_status.State.Tables[e.Topic]))
                {
                    throw new StreamException(
                        e.Reason, $"{e.Message} Or request a new snapshot of the table, which replaces its changes since then.", e);
                }

                obstacle = e;
            }
            catch (Exception e) when (Failures.IsOfRow(e, _options.Definition))
            {
                // The decoder itself fails at this change. Only a snapshot of all tables lets the position jump past it.
                var failure = Failures.Of(e, _options.Definition)!;
                if (obstacle is { Topic: null } || !IsAllRequested(_status.State))
                {
                    throw new StreamException(failure.Reason, $"{failure.Message} Then request a new snapshot of all tables.", e);
                }

                obstacle = failure;
            }
        }
    }

    /// <summary>
    /// Whether a requested snapshot is due. A retired table has failed at that snapshot's truncate event, and would again.
    /// </summary>
    private bool IsRequested(TableState owner) =>
        !owner.IsRetired && new SnapshotRequests(_options.Definition).IsDue(owner, owner.Ancestors);

    /// <summary>Ends a topic's events until its requested snapshot.</summary>
    private StreamState Hold(StreamState state, TableState owner, StreamException failure) => state.Retire([owner], _options.Definition)
        .Change([owner], table => table with { Hold = TableHold.Of(failure, _options.Definition) });

    private bool IsAllRequested(StreamState state)
    {
        var requests = new SnapshotRequests(_options.Definition);
        bool IsDue(TableState table) => requests.IsDue(table, table.Ancestors);
        bool isAnyDue = state.Tables.IsEmpty ? _options.Definition.SnapshotRequests is { Count: > 0 } : state.Tables.Values.Any(IsDue);
        return state.Position is not null && isAnyDue && state.Live.All(IsDue);
    }

    private async Task PublishAsync(StreamException? obstacle, CancellationToken cancellation)
    {
        await using var sink = _sinks();
        using var destination = await Destination.OpenAsync(sink, _options.Definition, _status.Committed, cancellation);
        _status.Opened(destination.State);
        var storage = await CheckVolumeAsync(destination, cancellation);
        var admission = destination.State.Position is null ? await BeginAsync(destination, storage, cancellation) : null;
        if (obstacle is { Topic: { } topic })
        {
            await destination.CommitAsync(null, state => Hold(state, state.Tables[topic], obstacle), cancellation);
        }
        else if (obstacle is not null && IsAllRequested(destination.State))
        {
            await destination.CommitAsync(null, state => state.Retire(state.Live, _options.Definition), cancellation);
            _logger.ChangesReplaced(destination.Position.Lsn, Failures.TextOf(obstacle));
            admission = await _setup.AdmitAllAsync(destination.State, cancellation);
        }

        while (true)
        {
            await new SnapshotRun(_options, _reader, destination, _status, _logger).RunAsync(admission, cancellation);
            admission = await new DecodingRun(_options, _reader, _setup, _slot, destination, _status, _logger).RunAsync(cancellation);
        }
    }

    private async Task<Admission?> BeginAsync(Destination destination, StorageView storage, CancellationToken cancellation)
    {
        // A stream that cannot begin must let the cluster sleep: a fix writes WAL, and its user wakes the primary.
        if (_refusal is var (refusal, end, refused)
            && (end == storage.End || await _primary.IsDatabaseMissingAsync(cancellation) is null)
            && (refused is null || await destination.ObstacleAsync(refused, cancellation) is not null))
        {
            throw refusal;
        }

        try
        {
            _refusal = null;
            var (position, tables) = await _setup.BeginAsync(storage.Volume, ObstacleAsync, cancellation);
            await destination.CommitAsync(null, state => state with { Position = position }, cancellation);
            return tables.Count > 0 ? await _setup.AdmitAsync(tables, cancellation) : null;
        }
        catch (StreamException e) when (IsLoginRefused(e))
        {
            await LearnSuperuserAsync(cancellation);
            throw;
        }
        catch (StreamException e) when (e is { IsTransient: false, Reason: not StreamReasons.DestinationRefused })
        {
            _refusal = (e, storage.End, null);
            throw;
        }

        async Task<StreamException?> ObstacleAsync(string[] topics)
        {
            var obstacle = await destination.ObstacleAsync(topics, cancellation);
            _refusal = obstacle is null ? null : (obstacle, storage.End, topics);
            return obstacle;
        }
    }

    /// <summary>Whether the error has SQLSTATE class 28. With passwords, a missing role looks like a wrong password.</summary>
    private bool IsLoginRefused(StreamException failure) =>
        !_hasAskedForSuperuser && failure.InnerException is PostgresException { SqlState: ['2', '8', ..] };

    /// <summary>Users can rename the superuser. Any server of the reader tells its name, and one at a pin needs no slot.</summary>
    private async Task LearnSuperuserAsync(CancellationToken cancellation)
    {
        var pin = await _reader.PinAsync((await _reader.InspectAsync(cancellation)).End, cancellation);
        (await _reader.SnapshotAsync(pin, cancellation)).Dispose();
        await _reader.UnpinAsync(cancellation);
        _hasAskedForSuperuser = true;
    }

    private async Task<StorageView> CheckVolumeAsync(Destination destination, CancellationToken cancellation)
    {
        var storage = await _reader.InspectAsync(cancellation);
        if (destination.State.Position is { } position)
        {
            position.RequireVolume(storage.Volume);
            await _reader.RequireHistoryAsync(position, cancellation);
        }

        return storage;
    }
}
