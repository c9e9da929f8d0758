using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Log into pages, up to what is durable and never beyond, so that nothing is ever undone.</summary>
/// <remarks>One thread at a time applies; no other lock is waited for meanwhile. When another store counts, the next turn goes on there.</remarks>
internal sealed class Applier : IDisposable
{
    private const int ApplyBatchBytes = 4 << 20;
    private const int SmallApplyBatchBytes = 1 << 20;

    /// <summary>With so many bytes waiting, the writer is about to be slowed down: rows are then written on another thread, in slices.</summary>
    private const int OverlapLagBytes = 6 << 20, OverlapSliceBytes = 1 << 20;
    private const int GatePatienceMs = 10;
    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(10);
    private readonly SegmentContext _context;
    private readonly SegmentLedger _ledger;
    private readonly StoreSlot _slot;
    private readonly Action _hurry;
    private readonly Lock _applyGate = new();
    private readonly Lock _waitersGate = new();
    private readonly List<(ulong At, TaskCompletionSource Done)> _waiters = [];
    private StoreLease _lease;
    private ApplyBatch _apply;
    private readonly StoreFailure _failure;
    private readonly TemplateFetch _template;
    private readonly Repeated _repeated = new();
    private long _retryAt;
    private byte[] _buffer = [];
    private bool _isOpen = true;
    private bool _disposed;
    private volatile bool _awaitsFlush;

    /// <param name="context">Of the segment.</param>
    /// <param name="ledger">What may be applied.</param>
    /// <param name="slot">Where pages go.</param>
    /// <param name="hurry">A read or the writer waits for the apply.</param>
    public Applier(SegmentContext context, SegmentLedger ledger, StoreSlot slot, Action hurry)
    {
        _context = context;
        _ledger = ledger;
        _slot = slot;
        _hurry = hurry;
        _failure = new StoreFailure(context.Folder);
        _template = new TemplateFetch(context, hurry);
        _lease = slot.Acquire();
        _apply = NewBatch();
        AppliedUpTo();
    }

    /// <summary>True when a read waits for the apply.</summary>
    public bool IsAwaited
    {
        get
        {
            lock (_waitersGate)
            {
                return _waiters.Count > 0;
            }
        }
    }

    /// <summary>A new writer needs one copy with all log applied, and asks the one that has least left: the first one goes on.</summary>
    private bool GivesWay => IsAwaited || (_context.Options.Index > 0 && _context.Budget.IsResting);

    /// <summary>Rows written to the store so far.</summary>
    public long Rows => Volatile.Read(ref _apply).Rows;

    /// <inheritdoc cref="ApplyBatch.Changed"/>
    public ChangeMarks Changed => Volatile.Read(ref _apply).Changed;

    /// <summary>Blocks while more than <paramref name="lag"/> bytes wait to be applied, for <paramref name="atMostMs"/> at most. An apply that fails is not
    /// waited for: log is durable without it. While the volume rests, twice as much may wait; more ends it.</summary>
    public void AwaitLag(AppendSession session, ulong lag, int atMostMs)
    {
        ulong waiting = _ledger.Store.ApplyLag;
        if (waiting <= lag || (waiting <= 2 * lag && _context.Budget.IsResting))
        {
            return;
        }

        _context.Budget.EndRest();
        _hurry();
        _context.IsHeldBack = true;
        long until = Environment.TickCount64 + atMostMs;
        while (_ledger.Store.ApplyLag > lag && _ledger.Store.ApplyFailure is null && session.Failure is null && Environment.TickCount64 < until
            && !_context.Budget.IsResting)
        {
            Thread.Sleep(1);
        }

        _context.IsHeldBack = false;
    }

    /// <summary>Applies about four MiB of log. False: there was nothing to do, or it cannot be done now.</summary>
    /// <param name="inBackground">It is called on a thread that others go before: what a read waits for is left to another one, and so is the rest of what is under way.</param>
    public bool ApplySome(bool inBackground = false)
    {
        lock (_applyGate)
        {
            if (_disposed || (inBackground && GivesWay))
            {
                return false;
            }

            if (!FollowStore())
            {
                return false;
            }

            var runs = TakeRuns(out ulong limit);
            if (runs.Count == 0 || !TryUnpark())
            {
                return false;
            }

            using var activity = StorageTracing.Source.StartActivity("storage.apply");
            ulong before = _apply.Position, last = before;
            try
            {
                long bytes = ApplyRuns(runs, limit, inBackground, ref last);
                if (last == before)
                {
                    return false;
                }

                _apply.Commit();
                StoreWorks();
                _context.Metrics.Applied(bytes);
            }
            catch (NeedsBaseException e)
            {
                _template.Begin(e.Range.First.Rel.Database, _lease.Store.Base);
                RestartBatch();
                return false;
            }
            catch (Exception e)
            {
                ApplyFailed(e);
                return false;
            }

            AppliedUpTo();
            return true;
        }
    }

    /// <summary>As <see cref="ApplyBatch.UndecidedAt"/>; also null while WAL is being applied, or for another store.</summary>
    public byte[][]? UndecidedAt(PageStore store, ulong lsn)
    {
        if (!_applyGate.TryEnter(GatePatienceMs))
        {
            return null;
        }

        try
        {
            return _isOpen && !_disposed && _lease.Store == store ? _apply.UndecidedAt(lsn) : null;
        }
        finally
        {
            _applyGate.Exit();
        }
    }

    /// <inheritdoc cref="ApplyBatch.ReleaseMemory"/>
    public void ReleaseMemory()
    {
        lock (_applyGate)
        {
            if (!_disposed)
            {
                _apply.ReleaseMemory();
                _buffer = [];
            }
        }
    }

    /// <summary>Flushes the page store and closes its files until their next use. False: it is in use.</summary>
    public bool TryPark()
    {
        lock (_applyGate)
        {
            if (_disposed || !_isOpen)
            {
                return false;
            }

            _apply.ReleaseCaches();
            _buffer = [];
            return _slot.TryPark(_lease, _context.ExpectStore);
        }
    }

    /// <summary>The page store failed somebody else than the apply, which is who opens it again.</summary>
    public void StoreFailed(Exception error) => _failure.Failed(error);

    /// <summary>The page store takes writes and makes them durable.</summary>
    public void StoreWorks()
    {
        _failure.Works();
        _repeated.Reset();
        if (_awaitsFlush)
        {
            _awaitsFlush = false;
            _hurry();
        }
    }

    /// <summary>Waits until the log is applied up to a position.</summary>
    /// <exception cref="SegmentNotReadyException">Not within the time that a read may wait.</exception>
    public async Task WaitAsync(ulong at, CancellationToken cancellation)
    {
        TaskCompletionSource done;
        lock (_waitersGate)
        {
            if (_ledger.Store.Applied >= at)
            {
                return;
            }

            if (_ledger.Store.ApplyFailure is { } failure)
            {
                throw new SegmentNotReadyException(NotReadyReason.NotApplied, failure);
            }

            done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add((at, done));
        }

        _hurry();
        try
        {
            await done.Task.WaitAsync(ReadPatience, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new SegmentNotReadyException(NotReadyReason.NotApplied,
                $"{_context.Name} has applied {new Lsn(_ledger.Store.Applied)}, the read needs {new Lsn(at)}");
        }
        finally
        {
            lock (_waitersGate)
            {
                _waiters.RemoveAll(w => w.Done == done);
            }
        }
    }

    public void Dispose()
    {
        lock (_applyGate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            _template.Dispose();
            if (!_isOpen)
            {
                _apply.Dispose();
                return;
            }

            try
            {
                _lease.Store.Flush();
            }
            catch (RocksDbException e)
            {
                _context.BackgroundFailed(e.Message);
            }

            _apply.Dispose();
            _lease.Dispose();
        }
    }

    /// <summary>Before the batch takes an entry: one that fails halfway is replaced, and its successor needs the store.</summary>
    private bool TryUnpark()
    {
        try
        {
            _ledger.Store.Unpark(_lease.Store);
            return true;
        }
        catch (SegmentNotReadyException e)
        {
            _retryAt = Environment.TickCount64 + 1_000;
            _ledger.Store.ApplyFailure = e.Message;
            return false;
        }
    }

    private List<LogRun> TakeRuns(out ulong limit)
    {
        limit = 0;
        if ((_ledger.Store.ApplyFailure is not null && Environment.TickCount64 < _retryAt) || _template.IsPending(_lease.Store.Base))
        {
            return [];
        }

        if (_context.Space.Room is not { State: >= DiskState.Tight, Free: < 2L * NodeOptions.WriteBufferBytes })
        {
            return _ledger.Store.RunsToApply(ApplyBatchBytes, out limit);
        }

        // Log is removed only after its pages are flushed, and full write buffers would not fit: one log file at a time pays for the next.
        _awaitsFlush = _ledger.Store.Applied > _lease.Store.FlushedApplied + (ulong)_context.Options.LogFileBytes;
        return _awaitsFlush ? [] : _ledger.Store.RunsToApply(SmallApplyBatchBytes, out limit);
    }

    /// <returns>The bytes that were read.</returns>
    private long ApplyRuns(List<LogRun> runs, ulong limit, bool inBackground, ref ulong last)
    {
        var helper = inBackground && _ledger.Store.ApplyLag > OverlapLagBytes ? _context.RunInBackground : null;
        long bytes = 0, handedOver = 0;
        try
        {
            foreach (var run in runs)
            {
                if (helper is not null && bytes - handedOver >= OverlapSliceBytes)
                {
                    _apply.BeginCommit(helper);
                    handedOver = bytes;
                }

                if (!_ledger.Log.TryRead(run.At, ref _buffer, fromMemory: true))
                {
                    _ledger.Damage.FoundBadFrame(run);
                    break;
                }

                bytes += run.At.Length;
                if (!ApplyFrame(_buffer, run, limit, ref last) || (inBackground && GivesWay))
                {
                    break;
                }
            }

            return bytes;
        }
        catch
        {
            // The next batch begins at the store's applied LSN. A write that came later would have WAL applied twice.
            _apply.AwaitWrite();
            throw;
        }
    }

    private bool ApplyFrame(byte[] bytes, LogRun run, ulong limit, ref ulong last)
    {
        foreach (var entry in LogFrame.Checked(bytes).StoredEntries)
        {
            if (entry.End.Value <= last || entry.End.Value <= run.From)
            {
                continue;
            }

            if (entry.End.Value > run.To || entry.End.Value > limit)
            {
                return false;
            }

            if (entry.PrevEnd.Value != last)
            {
                throw new LogFrameException($"entry {entry.End} follows {entry.PrevEnd}, but {new Lsn(last)} is applied");
            }

            _apply.Add(entry);
            last = entry.End.Value;
        }

        return true;
    }

    private void ApplyFailed(Exception e)
    {
        // A full disk gets space again; a record that cannot be applied may be one that a restart with a newer program can.
        // A branch that copies a database needs its parent's pages, which come or are repaired.
        bool passes = e is RocksDbException or SegmentNotReadyException or StoreCorruptException { IsParents: true };
        _retryAt = Environment.TickCount64 + (passes ? 1_000 : 60_000);
        _failure.Failed(e);
        if (_repeated.IsDue(e.Message, out int times))
        {
            _context.Logger.ApplyFailed(_context.Group, new Lsn(_apply.Applied), times, e.Message);
        }

        string failure = $"WAL cannot be applied after {new Lsn(_apply.Applied)}: {e.Message}";
        _ledger.Store.SuspectStoreAfter(e);
        RestartBatch();
        _ledger.Store.ApplyFailure = failure;
    }

    /// <summary>What a failed batch left in memory must not leak into a later one. What it has written itself counts.</summary>
    private void RestartBatch()
    {
        var old = _apply;
        Volatile.Write(ref _apply, NewBatch());
        old.Dispose();
        AppliedUpTo();
    }

    private void AppliedUpTo()
    {
        _ledger.Store.PublishApplied(_lease.Generation, _apply.Applied, _apply.Position);
        List<TaskCompletionSource>? done = null;
        lock (_waitersGate)
        {
            ulong applied = _ledger.Store.Applied;
            for (int i = _waiters.Count - 1; i >= 0; i--)
            {
                if (_waiters[i].At <= applied)
                {
                    (done ??= []).Add(_waiters[i].Done);
                    _waiters.RemoveAt(i);
                }
            }
        }

        done?.ForEach(d => d.TrySetResult());
    }

    /// <summary>Goes on with the store that counts. False: it cannot be opened now.</summary>
    private bool FollowStore()
    {
        if (_isOpen && _failure.IsDue)
        {
            CloseFailedStore();
        }
        else if (_isOpen && _lease.Store.WantsReopening)
        {
            CloseStore();
        }

        if (!_isOpen && Environment.TickCount64 < _retryAt)
        {
            return false;
        }

        StoreLease lease;
        try
        {
            lease = _slot.Acquire();
        }
        catch (Exception e) when (!_isOpen && e is StoreCorruptException or SegmentNotReadyException)
        {
            _retryAt = Environment.TickCount64 + 1_000;
            _ledger.Store.SuspectStoreAfter(e);
            _ledger.Store.ApplyFailure = e.Message;
            return false;
        }

        if (_isOpen)
        {
            if (lease.Generation == _lease.Generation)
            {
                lease.Dispose();
                return true;
            }

            _lease.Dispose();
        }

        _apply.Dispose();
        _lease = lease;
        _isOpen = true;
        Volatile.Write(ref _apply, NewBatch());
        AppliedUpTo();
        return true;
    }

    /// <summary>What the store had not made durable is applied again. No read takes the store as it is opened again for one that has it: that it has not
    /// is published before it can be acquired.</summary>
    private void CloseFailedStore()
    {
        ulong flushed = CloseStore();
        _ledger.Store.ApplyFailure = "the page store failed and is reopened";
        _failure.Works();
        _context.Logger.StoreReopened(_context.Group, new Lsn(flushed));
    }

    private ulong CloseStore()
    {
        var closed = _lease;
        _isOpen = false;
        ulong flushed = closed.Store.FlushedApplied;
        _ledger.Store.PublishApplied(closed.Generation, flushed, flushed);
        closed.Dispose();
        _slot.Reopen(closed.Store);
        return flushed;
    }

    private ApplyBatch NewBatch() => new(_lease.Store, _context.Router, _context.Group, _context.Options.PgVersion, _context.Heat)
    {
        KeepsMarks = _context.IsArchived,
    };
}
