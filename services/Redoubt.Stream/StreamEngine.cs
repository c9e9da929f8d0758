using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Decoding;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Setup;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Snapshots;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;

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
        catch (StreamException e) when (e.InnerException is PostgresException { SqlState: ['2', '8', ..] })
        {
            await LearnSuperuserAsync(cancellation);
            throw;
        }

        await _reader.UnpinAsync(cancellation);
        _status.Enter(StreamStates.Dropped, "The stream's slot, publication and pin are gone.");
        _status.Succeed();
    }

    /// <summary>The primary has refused the login. A decoder tells whether the superuser has another name by now.</summary>
    private async Task LearnSuperuserAsync(CancellationToken cancellation)
    {
        try
        {
            using var decoder = await _reader.DecodeAsync(cancellation);
        }
        catch (StreamException)
        {
            // The primary's refusal is what the user must read.
        }
    }

    private async Task PublishAsync(CancellationToken cancellation)
    {
        await using var sink = _sinks();
        using var destination = await Destination.OpenAsync(sink, _options.Definition, _status.Committed, cancellation);
        _status.Opened(destination.State);
        string volume = await CheckVolumeAsync(destination.State.Position, cancellation);
        Admission? admission = null;
        if (destination.State.Position is null)
        {
            var (position, tables) = await _setup.BeginAsync(volume, cancellation);
            await destination.CommitAsync(null, state => state with { Position = position }, cancellation);
            admission = tables.Count > 0 ? await _setup.AdmitAsync(tables, cancellation) : null;
        }

        while (true)
        {
            await new SnapshotRun(_options, _reader, destination, _status, _logger).RunAsync(admission, cancellation);
            admission = await new DecodingRun(_options, _reader, _setup, _slot, destination, _status, _logger).RunAsync(cancellation);
        }
    }

    private async Task<string> CheckVolumeAsync(StreamPosition? position, CancellationToken cancellation)
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(_options.PollInterval, cancellation))
        {
            var storage = await _reader.InspectAsync(cancellation);
            position?.RequireVolume(storage.Volume);
            if (position is null || position.Lsn <= storage.End)
            {
                return storage.Volume;
            }

            // Storage learns a moment late what is durable.
            if (Stopwatch.GetElapsedTime(began) > _options.AdvanceInterval)
            {
                throw new StreamException(
                    StreamReasons.VolumeChanged,
                    $"The WAL of database {UserText.Quote(_options.Definition.Database)} ends at {storage.End}, before the stream's position "
                    + $"{position.Lsn}, so the cluster runs on an older copy of its volume; {Failures.BeginAgain}.");
            }
        }
    }
}
