using System.Diagnostics;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Status;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Commits decoded events with two batches: one is filled while the destination commits the other. Only the reader may touch the first
/// between <see cref="TryEnter"/> and <see cref="Leave"/>. Between transactions it is committed as soon as the destination is free.
/// </summary>
/// <param name="reader">Gives the fingerprint of the decoder's WAL.</param>
/// <param name="startedAt">The end of the WAL when the decoder started. A stream that reaches it is healthy.</param>
/// <param name="received">The highest LSN in any message of the decoder, keepalives included.</param>
/// <param name="confirm">Tells the decoder what the destination has committed.</param>
internal sealed class BatchExchange(
    StreamOptions options,
    ReaderClient reader,
    Destination destination,
    StreamStatus status,
    Lsn startedAt,
    Func<Lsn> received,
    Action<Lsn> confirm) : IDisposable
{
    private static readonly Lsn NoLimit = new(ulong.MaxValue);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _wake = new(0);

    /// <summary>Null while the other batch is handed over or being committed.</summary>
    private EventBatch? _spare = new();
    private Handover? _handed;

    /// <summary>The position once <see cref="Filling"/> is committed.</summary>
    private (Lsn Lsn, ChangeCursor? Split) _reached = (destination.Position.Lsn, destination.Position.Split);

    /// <summary>What <see cref="Filling"/> adds to the <see cref="TableState.NetRows"/> of each entry.</summary>
    private Dictionary<string, long> _rows = [];
    private TaskCompletionSource? _flushing;
    private bool _isInTransaction;
    private bool _isFinishing;
    private Lsn _limit = NoLimit;
    private Lsn _finishAt = NoLimit;
    private long _oldestMicros;
    private long _newestMicros;

    public EventBatch Filling { get; private set; } = new();

    /// <summary>Inside a transaction: counts the rows that <see cref="Filling"/> has just got or lost for an adopted table.</summary>
    public void Count(string id, int rows) => _rows[id] = _rows.GetValueOrDefault(id) + rows;

    /// <summary>Holds back all transactions that have not begun.</summary>
    /// <returns>An LSN before which the commit records of all other transactions begin.</returns>
    public Lsn Hold()
    {
        lock (_gate)
        {
            _limit = _reached.Lsn;
            return _isInTransaction || _reached.Split is not null ? _reached.Lsn + 1 : _reached.Lsn;
        }
    }

    /// <summary>Lets <see cref="RunAsync"/> return when exactly the transactions before <paramref name="end"/> are committed.</summary>
    /// <param name="end">The end of a record, not before what <see cref="Hold"/> has returned.</param>
    public void FinishAt(Lsn end)
    {
        lock (_gate)
        {
            _limit = _finishAt = end;
        }

        _wake.Release();
    }

    /// <summary>Begins a transaction, or returns false if it is held back. The rest of a split transaction is never held back.</summary>
    public bool TryEnter(Lsn commit, long commitMicros)
    {
        lock (_gate)
        {
            if (_reached.Split is null)
            {
                // Transactions come in the order of their commits, so all earlier ones have been here.
                Reach(commit);
                if (_isFinishing || commit >= _limit)
                {
                    return false;
                }

                if (commit != _reached.Lsn)
                {
                    throw new InvalidDataException($"The decoder has sent the transaction at {commit} after it had passed {_reached.Lsn}.");
                }
            }

            _isInTransaction = true;
            _newestMicros = commitMicros;
            _oldestMicros = Filling.Count == 0 ? commitMicros : _oldestMicros;
            return true;
        }
    }

    public void Leave(Lsn end)
    {
        lock (_gate)
        {
            _isInTransaction = false;
            _reached = (end, null);
            if (_spare is null || Filling.Count == 0)
            {
                return;
            }

            HandOver();
        }

        _wake.Release();
    }

    /// <summary>Inside a transaction: hands the batch over, and returns when <see cref="Filling"/> is an empty one.</summary>
    /// <param name="split">How much of the transaction is done with that batch; null: nothing.</param>
    public Task FlushAsync(ChangeCursor? split, CancellationToken cancellation)
    {
        var flushing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _reached.Split = split;
            _flushing = flushing;
        }

        _wake.Release();
        return flushing.Task.WaitAsync(cancellation);
    }

    /// <summary>Commits batches, and confirms each to the decoder only after its commit.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        long committedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            if (Take(Stopwatch.GetElapsedTime(committedAt), out bool isFinished) is not { } next)
            {
                if (isFinished)
                {
                    return;
                }

                await _wake.WaitAsync(options.PollInterval / 4, cancellation);
                continue;
            }

            var fingerprint = destination.Position.Fingerprint is { } known && known.End >= next.Decoded ? known
                : await reader.FollowedAsync(next.Decoded, cancellation);
            await destination.CommitAsync(next.Batch, state => next.Apply(state, fingerprint), cancellation);
            committedAt = Stopwatch.GetTimestamp();
            confirm(next.Lsn);
            next.Batch.Clear();
            lock (_gate)
            {
                // One large event must not keep its memory.
                _spare = next.Batch.Bytes.Capacity > 4L * Math.Max(options.BatchBytes, 1 << 20) ? new EventBatch() : next.Batch;
                status.Decoded(next.Lsn, _isInTransaction || Filling.Count > 0 ? _oldestMicros : null);
            }
        }
    }

    public void Dispose() => _wake.Dispose();

    private Handover? Take(TimeSpan sinceCommit, out bool isFinished)
    {
        // Read before the lock: if no transaction is open then, every message up to this one has been dealt with, or it begins
        // a transaction that commits later.
        var keepalive = received();
        lock (_gate)
        {
            isFinished = false;
            if (_handed is null && _flushing is not null)
            {
                HandOver();
            }
            else if (_handed is null && !_isInTransaction && _reached.Split is null)
            {
                // Keepalives may never stop coming, so they no longer move the position once the run is finishing.
                Reach(_isFinishing ? Lsn.Invalid : keepalive);
                _isFinishing |= _reached.Lsn >= _finishAt;
                bool hasMoved = _reached != (destination.Position.Lsn, destination.Position.Split);
                if (Filling.Count > 0 || (hasMoved && _isFinishing)
                    || sinceCommit >= (hasMoved ? options.PollInterval : options.AdvanceInterval))
                {
                    HandOver();
                }
                else
                {
                    isFinished = _isFinishing;
                    status.Decoded(_reached.Lsn, null);
                    if (_reached.Lsn >= startedAt && _limit == NoLimit)
                    {
                        status.Succeed();
                    }
                }
            }

            var next = _handed;
            _handed = null;
            return next;
        }
    }

    private void Reach(Lsn lsn)
    {
        lsn = lsn < _limit ? lsn : _limit;
        _reached.Lsn = lsn > _reached.Lsn ? lsn : _reached.Lsn;
    }

    private void HandOver()
    {
        if (Filling.Count > 0)
        {
            status.Decoded(Lsn.Invalid, _oldestMicros);
        }

        _handed = new Handover(Filling, _reached.Lsn, _reached.Split, _rows);
        _rows = [];
        Filling = _spare!;
        _spare = null;
        _oldestMicros = _newestMicros;
        _flushing?.SetResult();
        _flushing = null;
    }

    private sealed record Handover(EventBatch Batch, Lsn Lsn, ChangeCursor? Split, Dictionary<string, long> Rows)
    {
        /// <summary>How far the batch depends on the WAL. A part of a transaction depends on its commit record.</summary>
        public Lsn Decoded => Split is null ? Lsn : Lsn + 1;

        public StreamState Apply(StreamState state, WalFingerprint fingerprint)
        {
            var position = state.Position! with { Lsn = Lsn, Split = Split, Fingerprint = fingerprint };
            return position == state.Position ? state : state.Count(Rows) with { Position = position };
        }
    }
}
