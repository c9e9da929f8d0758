using System.Globalization;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Status;

/// <summary>
/// Reports a stream's condition as status, metrics and log. A problem is shown until the stream has made progress again, so that its
/// retries do not make an alert flap.
/// </summary>
internal sealed class StreamStatus
{
    private const double WarnFrom = 0.5;

    private readonly Lock _gate = new();
    private readonly LagClock _lag = new();
    private readonly string _name;
    private readonly StreamMetrics _metrics;
    private readonly ILogger _logger;
    private readonly TimeProvider _clock;
    private string _phase = StreamStates.Starting;
    private string _message = "The stream opens its destination.";
    private string? _wait;
    private StreamException? _problem;
    private StreamState _state = StreamState.Empty;
    private TableSelection? _selection;
    private StorageView? _storage;
    private long _events;
    private long _successes;
    private (string, string) _logged;

    public StreamStatus(string name, StreamMetrics metrics, ILogger logger, TimeProvider clock)
    {
        (_name, _metrics, _logger, _clock) = (name, metrics, logger, clock);
        metrics.Registry.AddBeforeCollectCallback(() => metrics.Show(Summary(), SnapshotRemaining(), _selection?.Held.Count));
    }

    /// <summary>Grows with each <see cref="Succeed"/>.</summary>
    public long Successes => Interlocked.Read(ref _successes);

    /// <summary>Events that this process has committed.</summary>
    public long Events => Interlocked.Read(ref _events);

    /// <summary>The last state that the destination is known to have committed.</summary>
    public StreamState State => Volatile.Read(ref _state);

    public StreamPosition? Position => State.Position;

    /// <summary>The reason of the problem that is shown; null without one.</summary>
    public string? Reason => Volatile.Read(ref _problem)?.Reason;

    public void Enter(string state, string message) => Change(() => (_phase, _message, _wait) = (state, message, null));

    /// <summary>Shows what new tables are waiting for; null when they no longer wait.</summary>
    public void WaitFor(string? sentence) => Change(() => _wait = sentence);

    public void Fail(StreamException problem) => Change(() =>
    {
        _problem = problem;
        _phase = StreamStates.Starting;
        _wait = null;
        _message = "The stream starts over.";
    });

    /// <summary>Records progress, which clears the problem.</summary>
    public void Succeed()
    {
        Interlocked.Increment(ref _successes);
        if (Volatile.Read(ref _problem) is not null)
        {
            Change(() => _problem = null);
        }
    }

    public void Selected(TableSelection selection) => Change(() =>
    {
        foreach (var table in selection.Held.Except(_selection?.Held ?? []).Where(_ => _state.Position is not null))
        {
            _logger.TableHeld(UserText.Quote(table.Name.ToString()), table.Reason, table.Message);
        }

        _selection = selection;
    });

    public void Opened(StreamState state)
    {
        lock (_gate)
        {
            _state = state;
            _lag.Reached(state.Position?.Lsn ?? Lsn.Invalid);
        }
    }

    public void Committed(StreamState state, EventBatch batch, TimeSpan duration)
    {
        Opened(state);
        if (batch.Count > 0)
        {
            Interlocked.Add(ref _events, batch.Count);
            _metrics.Events.Inc(batch.Count);
            _metrics.EventBytes.Inc(batch.Bytes.WrittenCount);
            _metrics.CommitSeconds.Observe(duration.TotalSeconds);
            Succeed();
        }
    }

    /// <param name="reached">The destination has every commit before this LSN.</param>
    /// <param name="oldestMicros">Commit time of the oldest decoded transaction that is missing, in Unix time; null: none.</param>
    public void Decoded(Lsn reached, long? oldestMicros)
    {
        lock (_gate)
        {
            _lag.Reached(reached);
            _lag.OldestCommit =
                oldestMicros is { } micros ? DateTimeOffset.UnixEpoch.AddTicks(micros * TimeSpan.TicksPerMicrosecond) : null;
        }
    }

    public void Inspected(StorageView storage)
    {
        lock (_gate)
        {
            if (SlotWarning(storage) is { } warning && SlotWarning(_storage) is null)
            {
                _logger.SlotAtRisk(warning);
            }

            _storage = storage;
            _lag.SawEnd(storage.End, _clock.GetUtcNow());
        }
    }

    public ChangeStreamReport Report()
    {
        ChangeStreamReport summary;
        TableSelection? selection;
        StreamState state;
        string? wait;
        lock (_gate)
        {
            (summary, selection, state, wait) = (Summary(), _selection, _state, _wait);
        }

        return summary with { Tables = selection?.Report(state, wait) };
    }

    private static string? SlotWarning(StorageView? storage) => storage?.SlotUsed is >= WarnFrom and var used
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"The slot holds {storage.SlotHeldBytes >> 20} MiB of WAL, {100 * used:F0} % of what it may hold before the stream is lost; "
            + $"get the stream going, end long transactions, or give the volume more space.")
        : null;

    private ChangeStreamReport Summary()
    {
        lock (_gate)
        {
            var position = _state.Position;

            long? lagBytes = _storage switch
            {
                null => null,

                // While the destination has never answered, the slot gives an upper bound.
                _ when position is null => _storage.SlotHeldBytes,
                _ when position.Volume != _storage.Volume => null,
                _ => _storage.End > position.Lsn ? (long)(_storage.End - position.Lsn) : 0,
            };
            return new ChangeStreamReport
            {
                Name = _name,
                State = _problem switch { null => _phase, { IsTransient: true } => StreamStates.Waiting, _ => StreamStates.Stopped },
                Reason = _problem?.Reason,
                Message = _problem?.Message ?? _wait ?? (_selection?.Notice is { } notice ? $"{_message} {notice}" : _message),
                SupersededBy = _problem?.SupersededBy,
                DestinationOwner = _problem?.DestinationOwner,

                // Callers take a position as the sign that the definition's tables have been compared with the state.
                Position = _selection is not null || _problem is { IsTransient: false } ? position?.Lsn.ToString() : null,
                LagBytes = lagBytes,
                LagSeconds = lagBytes is null ? null : Math.Round(_lag.SecondsAt(_clock.GetUtcNow()), 3),
                Events = Events,
                SlotUsed = _storage?.SlotUsed,
                SlotWarning = SlotWarning(_storage),
            };
        }
    }

    private double SnapshotRemaining()
    {
        var tables = Volatile.Read(ref _state).Live.ToList();
        return tables.Find(table => table.Ranges.Count > 0) is { } unfinished
            ? (double)tables.Sum(table => table.BlocksLeft)
                / tables.Where(table => table.Since == unfinished.Since).Sum(table => table.Blocks)
            : 0;
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            var shown = Summary();
            if (_logged == (shown.State!, shown.Message!))
            {
                return;
            }

            _logged = (shown.State!, shown.Message!);
            if (shown.Reason is null)
            {
                _logger.StateChanged(shown.State!, shown.Message!);
            }
            else
            {
                _logger.ProblemFound(shown.State!, shown.Reason, shown.Message!);
            }
        }
    }
}
