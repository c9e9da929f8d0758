using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// What the log says about which pages may leave the local disk: relations whose pages are in the log at all, and the oldest transaction that may still run.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A page's LSN does not prove that storage has that page. The pages of an unlogged relation are nowhere else, some with the LSN that they were copied with; and
/// of a database that is being copied file by file storage knows nothing before the copy is complete.
/// </remarks>
public sealed class LogFacts
{
    private const byte RunningTransactions = 0x10; // XLOG_RUNNING_XACTS, storage/standbydefs.h
    private const int NextAt = 12;
    private const int OldestRunningAt = 16;

    private readonly Lock _gate = new();
    private readonly KnownRelations _relations;
    private readonly Dictionary<ulong, (Lsn From, Lsn To)> _prepared = [];
    private readonly ControlState _control;
    private int _generation;
    private readonly Queue<(Lsn At, uint Next)> _reports = [];
    private uint _oldestRunning;
    private ulong _finishedAt;

    /// <summary>What holds where the log begins, with no transaction running.</summary>
    /// <param name="control">Its counters.</param>
    /// <param name="forks">All forks that storage knows.</param>
    public LogFacts(ControlState control, IEnumerable<(RelFileLocator Rel, Fork Fork)> forks)
        : this(control, forks.Any() ? ForkSizes.Of(forks.Select(f => new PackedFork(f.Rel, f.Fork, 0))) : ForkSizes.Empty)
    {
    }

    internal LogFacts(ControlState control, ForkSizes forks)
    {
        _control = control;
        _oldestRunning = (uint)control.NextFullXid;
        _relations = new KnownRelations(forks);
    }

    /// <summary>No transaction before this one runs any more.</summary>
    public uint OldestRunning => Volatile.Read(ref _oldestRunning);

    /// <summary>All transactions that had begun to write before this LSN have ended.</summary>
    public ulong FinishedAt => Volatile.Read(ref _finishedAt);

    /// <summary>True after a record that is longer than a WAL file. Storage may not be able to rebuild the files around it.</summary>
    internal bool HasSeenHugeRecord { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Where pages that change are noted, when they are.</summary>
    public ChangedPages? Changed { get; set; }

    /// <summary>Takes the next record, or the first part of one, before it is shipped.</summary>
    public void Follow(PgVersion version, in WalRecord record)
    {
        Changed?.Follow(version, record);
        if (record.Part == RecordPart.First && BinaryPrimitives.ReadUInt32LittleEndian(record.Bytes) > WalAddress.SegmentSize)
        {
            HasSeenHugeRecord = true;
        }

        if (record.Part == RecordPart.First && record.IsPrepare)
        {
            // Its first part does not say which transaction it is, so it stays until a checkpoint. The key is no transaction's ID.
            Lsn end = WalAddress.RecordEnd(record.Start, BinaryPrimitives.ReadUInt32LittleEndian(record.Bytes));
            lock (_gate)
            {
                _prepared[~record.Start.Value] = (record.Start, end);
            }
        }

        if (record.Part == RecordPart.Whole && record.Rmgr == RmgrId.Sequence)
        {
            NoteSequence(record);
        }

        if (record.Part != RecordPart.Whole || (record.Rmgr is not (RmgrId.Storage or RmgrId.Database or RmgrId.Standby) && !record.IsOfPrepared))
        {
            return;
        }

        if (record.Rmgr == RmgrId.Standby)
        {
            // xl_running_xacts: three words, nextXid, oldestRunningXid; the record has no blocks, so its data is what its end holds.
            if ((record.Info & 0xF0) == RunningTransactions)
            {
                RecordParts.Parse(record, out RecordParts parts);
                Report(record.Start, BinaryPrimitives.ReadUInt32LittleEndian(parts.MainData[NextAt..]), BinaryPrimitives.ReadUInt32LittleEndian(parts.MainData[OldestRunningAt..]));
            }

            return;
        }

        lock (_gate)
        {
            var sink = new LogFactsSink(_relations, new LoggedSince(_generation, record.End.Value), _prepared, (record.Start, record.End));
            RecordSplitter.Split(version, record, _control, ref sink);
        }
    }

    /// <summary>True when all of a relation's main fork is in the log up to a position.</summary>
    public bool Holds(in RelFileLocator rel, ulong readPoint) => LoggedFrom(rel) <= readPoint;

    /// <summary>The position from which on <see cref="Holds"/> is true; null for a relation that is unlogged or not known.</summary>
    public ulong? LoggedFrom(in RelFileLocator rel)
    {
        lock (_gate)
        {
            return _relations.IsLogged(rel, out var since) ? since.Lsn : null;
        }
    }

    /// <summary>The logged sequences that have a record in this life, each with the end of its last one.</summary>
    public IReadOnlyList<(RelFileLocator Rel, Lsn End)> Sequences()
    {
        lock (_gate)
        {
            return [.. _relations.Changed.Where(r => r.Value.SequenceEnd != 0).Select(r => (r.Key, new Lsn(r.Value.SequenceEnd)))];
        }
    }

    /// <summary>The log is not here before an LSN: a checkpoint has put the transactions that were prepared there into files of their own.</summary>
    public void ForgetPrepared(Lsn before)
    {
        lock (_gate)
        {
            foreach (var (xid, record) in _prepared)
            {
                if (record.From < before)
                {
                    _prepared.Remove(xid);
                }
            }
        }
    }

    /// <summary>What transactions that are prepared, and have not ended, have written into a piece of the log; ascending.</summary>
    public IReadOnlyList<(Lsn From, Lsn To)> Prepared(Lsn from, Lsn to)
    {
        lock (_gate)
        {
            return [.. _prepared.Values.Where(p => p.From < to && p.To > from).Select(p => (p.From < from ? from : p.From, p.To > to ? to : p.To)).OrderBy(p => p.Item1.Value)];
        }
    }

    /// <summary>Begins a look at the files; its end is <see cref="ForgetMissing"/>.</summary>
    public void BeginLook()
    {
        lock (_gate)
        {
            _generation++;
        }
    }

    /// <summary>Forgets the relations that were known when the look began and had no file: their numbers may be another's one day.</summary>
    /// <param name="hasFile">True for those that had one.</param>
    /// <param name="readPoint">When the look began: what came later may not have had its file yet, because a replica hears of it before it replays it.</param>
    public void ForgetMissing(Func<RelFileLocator, bool> hasFile, ulong readPoint)
    {
        var missing = _relations.FindMissing(hasFile); // commits wait for the lock
        lock (_gate)
        {
            _relations.Forget(missing, (rel, since) => since.Look < _generation && since.Lsn <= readPoint && !hasFile(rel));
        }
    }

    /// <summary>True for a record that creates a relation of which older files may be here.</summary>
    internal bool MeetsLeftover(in WalRecord record)
    {
        if (NewRelation.In(record) is not { } created)
        {
            return false;
        }

        lock (_gate)
        {
            return Holds(created, record.Start.Value) || _relations.MayBeUnlogged(created, record.Start.Value);
        }
    }

    /// <inheritdoc cref="KnownRelations.MayHaveUnlogged"/>
    internal bool MayHaveUnlogged()
    {
        lock (_gate)
        {
            return _relations.MayHaveUnlogged;
        }
    }

    /// <inheritdoc cref="KnownRelations.IsNewUnlogged"/>
    internal bool IsNewUnlogged(in RelFileLocator rel)
    {
        lock (_gate)
        {
            return _relations.IsNewUnlogged(rel);
        }
    }

    /// <inheritdoc cref="KnownRelations.ToList"/>
    internal ForkSizes Relations()
    {
        lock (_gate)
        {
            return _relations.ToList();
        }
    }

    private void NoteSequence(in WalRecord record)
    {
        RecordParts.Parse(record, out RecordParts parts);
        lock (_gate)
        {
            foreach (ref readonly var block in parts.Blocks)
            {
                if (block.Fork == Fork.Main && _relations.IsLogged(block.Rel, out var since))
                {
                    _relations.SetLogged(block.Rel, since with { SequenceEnd = record.End.Value });
                }
            }
        }
    }

    /// <summary>PostgreSQL assigns no transaction ID between its look at the running ones and that record.</summary>
    private void Report(Lsn at, uint next, uint oldestRunning)
    {
        _reports.Enqueue((at, next));
        while (_reports.TryPeek(out var oldest) && (int)(oldestRunning - oldest.Next) >= 0)
        {
            Volatile.Write(ref _finishedAt, _reports.Dequeue().At.Value);
        }

        Volatile.Write(ref _oldestRunning, oldestRunning);
    }
}
