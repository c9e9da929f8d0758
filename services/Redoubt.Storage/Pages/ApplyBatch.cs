using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Turns log entries into store rows: entry → record → block changes and small things → one write batch with the applied LSN in it.
/// The changes of a page that a batch meets become one row (<see cref="ChangeRun"/>). Single-threaded.
/// </summary>
/// <remarks>
/// Runs are written together with an applied LSN at or above all of theirs, so that a run is never written again with other bounds. Only the
/// rows of one large entry (a database's copy) may be written before it: they have its LSN alone, and applying it again writes the same.
/// </remarks>
internal sealed partial class ApplyBatch : IDisposable
{
    private const int MaxBatchBytes = 8 << 20;
    private const int MaxSpareRunBytes = 64 << 10;

    /// <summary>One more change of a whole page still fits a buffer that is kept.</summary>
    private const int MaxRunBytes = MaxSpareRunBytes - (9 << 10);
    private const int MaxSpareBytes = 8 << 20;
    private const int MaxSizes = 100_000;
    private readonly RecentStripes _recent;
    private readonly MarkJournal _journal;
    private readonly PageStore _store;
    private readonly GroupRouter _router;
    private readonly int _group;
    private readonly PgVersion _version;
    private readonly Dictionary<(RelFileLocator Rel, byte Fork), uint?> _sizes = [];
    private readonly Dictionary<PageKey, ChangeRun> _runs = [];
    private readonly List<PageKey> _keys = [];
    private readonly Stack<ChangeRun> _spareRuns = [];
    private RecordAssembler _records = new();
    private readonly BatchWriter _writer;
    private int _spareBytes;
    private Partitions _taken;
    private readonly PageHeat _heat;
    private readonly ulong _imagesAhead;
    private readonly byte[] _image = new byte[RowValue.HeaderLength + PageRedo.PageSize];
    private ControlState? _control;
    private bool _hasControl;
    private ulong _lsn;
    private uint _xid;
    private ulong _added;
    private ulong _handedOver;
    private ushort _ordinal;
    private long _batchBytes;

    /// <param name="store">Where rows go.</param>
    /// <param name="router">Which pages are this group's.</param>
    /// <param name="group">This group.</param>
    /// <param name="version">The log's version.</param>
    /// <param name="heat">Learns which pages' chains grow.</param>
    public ApplyBatch(PageStore store, GroupRouter router, int group, PgVersion version, PageHeat heat)
    {
        _store = store;
        _router = router;
        _group = group;
        _version = version;
        _heat = heat;
        _writer = new BatchWriter(store);
        Applied = Position = _added = _handedOver = store.ReadApplied();
        _journal = new MarkJournal(store, Applied);
        _recent = new RecentStripes(Changed);
        _imagesAhead = store.Get(StoreKeys.ImagesAhead) is { Length: 8 } ahead ? BinaryPrimitives.ReadUInt64LittleEndian(ahead) : 0;
        if (store.Newest(StoreKeys.Control, [], Applied, out _) is { } control)
        {
            _control = ControlState.Decode(control);
            _hasControl = true;
        }

        LoadUndecided();
    }

    /// <summary>End of the last record applied and written.</summary>
    public ulong Applied { get; private set; }

    /// <summary>End of the last entry added: beyond <see cref="Applied"/> while a record's parts come.</summary>
    public ulong Position { get; private set; }

    /// <summary>Runs before a database is copied, to bring the pages that it lacks. Without them, <see cref="Bases.NeedsBaseException"/> follows.</summary>
    public Action<DatabaseId>? AwaitPages { get; init; }

    /// <summary>Where the entries that were added here have changed pages, whether or not their rows are written.</summary>
    public ChangeMarks Changed => _journal.Marks;

    /// <summary>Whether base backups need <see cref="Changed"/> after a restart. A store that has the marks keeps them anyway.</summary>
    public Func<bool>? KeepsMarks { get; init; }

    /// <summary>Rows written so far.</summary>
    public long Rows { get; private set; }

    /// <summary>Applies one entry; its rows wait for <see cref="Commit"/>, which is called here when there are many.</summary>
    /// <exception cref="WalFormatException">The record contradicts itself, has no redo, or meets counters of another version.</exception>
    /// <exception cref="LogFrameException">An import item contradicts itself, or parts of a record are missing.</exception>
    public void Add(in LogEntry entry)
    {
        _lsn = entry.End.Value;
        _ordinal = 0;
        if (entry.Kind == LogEntryKind.Import)
        {
            Import(ImportItem.Parse(entry.Body.ToArray()));
        }
        else
        {
            Position = _lsn;
            if (!_records.TryTake(entry, out var record))
            {
                return;
            }

            _control ??= ControlState.Blank(_version);
            if (_control.Version != _version)
            {
                throw new WalFormatException(
                    record.Start, $"WAL of PostgreSQL {(int)_version} cannot follow data of {(int)_control.Version} that is not upgraded.");
            }

            var sink = new Sink(this);
            _xid = record.Xid;
            if (NewRelation.In(record) is { } created)
            {
                DropLeftover(created);
            }

            RecordSplitter.Split(_version, record, _control, ref sink);
            _control.Apply(_version, record);
            Decide(record);
        }

        _added = Position = _lsn;
        if (_lsn <= _imagesAhead)
        {
            // No run may reach across an image.
            EndRuns();
        }

        bool manySizes = _sizes.Count > MaxSizes;
        if (_batchBytes > MaxBatchBytes || manySizes)
        {
            Commit();
        }

        if (manySizes)
        {
            _sizes.Clear();
        }
    }

    /// <summary>Writes what was added, with the new applied LSN.</summary>
    public void Commit()
    {
        _writer.Wait();
        if (_added != _handedOver)
        {
            Seal();
            Write();
        }

        Changed.Through = Applied = _handedOver = _added;
    }

    /// <summary>The same on another thread, while more entries are added. <see cref="Applied"/> moves at the next <see cref="Commit"/>.</summary>
    /// <remarks>Until then only sizes are read from the store, and those that the write changes are in memory.</remarks>
    public void BeginCommit(Func<Action, Task> run)
    {
        if (_added != _handedOver)
        {
            Seal();
            _writer.BeginWrite(_taken, run);
            (_taken, _batchBytes, _handedOver) = (Partitions.None, 0, _added);
        }
    }

    /// <summary>Waits for the write of <see cref="BeginCommit"/>, and throws its error.</summary>
    public void AwaitWrite() => _writer.Wait();

    private void Seal()
    {
        EndRuns();
        if (_hasControl && _control is { } control)
        {
            Put(StoreKeys.Versioned(StoreKeys.Control, [], _added), control.Encode());
        }

        Span<byte> value = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(value, _added);
        Put(StoreKeys.Applied, value);
        _recent.Flush();
        if (_journal.IsKept || KeepsMarks?.Invoke() == true)
        {
            _journal.Append(_writer.Rows, _added);
        }
    }

    /// <summary>Frees the buffers that the largest batch has left, unless rows wait for <see cref="Commit"/>.</summary>
    public void ReleaseMemory()
    {
        if (_batchBytes == 0)
        {
            _spareRuns.Clear();
            _spareBytes = 0;
            _writer.ReleaseMemory();
        }
    }

    /// <summary>Also frees what only makes the next batch faster, unless a batch or a record is under way.</summary>
    public void ReleaseCaches()
    {
        ReleaseMemory();
        if (Position == Applied)
        {
            _records = new RecordAssembler();
            _sizes.Clear();
            _sizes.TrimExcess();
            _runs.TrimExcess();
            _keys.TrimExcess();
        }
    }

    public void Dispose() => _writer.Dispose();

    private void Write()
    {
        _writer.Write(_taken);
        _taken = _runs.Count > 0 ? _taken : Partitions.None;
        _batchBytes = 0;
    }

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Rows++;
        _writer.Rows.Put(key, value);
        _batchBytes += key.Length + value.Length + 16;
    }

    private bool Takes(in PageKey key)
    {
        var held = _store.Held.Now;
        _taken |= held;
        return held.Holds(key);
    }

    private void Block(in BlockChange change)
    {
        var key = change.Key;
        if (_router.GroupOf(key) != _group)
        {
            return;
        }

        _recent.Mark(key, _lsn);
        if (!change.MakesPage && !(SizeOf(key.Rel, (byte)key.Fork) > key.Block))
        {
            return;
        }

        if (!Takes(key))
        {
            // Sizes are the same on all copies.
            Grow(key);
            MarkSpace(change, run: null);
            return;
        }

        bool first = (change.Flags & (BlockChangeFlags.WillInit | BlockChangeFlags.ApplyImage)) != 0
            || (change.Rmgr == BlockChange.Implicit
                && (ImplicitChange)change.Info is ImplicitChange.SlruZeroPage or ImplicitChange.Import);
        var run = RunFor(key, first);
        _batchBytes += run.Add(_lsn, change);
        _ordinal++;
        MarkSpace(change, run);
    }

    /// <summary>The run that the page's next change goes to. The fork grows with a run's beginning: what makes it smaller ends all runs.</summary>
    private ChangeRun RunFor(in PageKey key, bool first)
    {
        ref var run = ref CollectionsMarshal.GetValueRefOrAddDefault(_runs, key, out bool open);
        if (open && !first && run!.Length < MaxRunBytes)
        {
            return run;
        }

        if (open)
        {
            PutRun(key, run!);
        }
        else
        {
            run = TakeSpareRun();
            Grow(key);
        }

        run!.Start(_lsn, _ordinal, first);
        return run;
    }

    private ChangeRun TakeSpareRun()
    {
        if (!_spareRuns.TryPop(out var run))
        {
            return new ChangeRun();
        }

        _spareBytes -= run.Capacity;
        return run;
    }

    /// <remarks>In the order of keys: RocksDB finds the place of a row beside the one before it in a fraction of the time.</remarks>
    private void EndRuns()
    {
        _keys.AddRange(_runs.Keys);
        _keys.Sort();
        foreach (var key in CollectionsMarshal.AsSpan(_keys))
        {
            var run = _runs[key];
            PutRun(key, run);
            if (run.Capacity <= MaxSpareRunBytes && _spareBytes + run.Capacity <= MaxSpareBytes)
            {
                _spareRuns.Push(run);
                _spareBytes += run.Capacity;
            }
        }

        _keys.Clear();
        _runs.Clear();
    }

    private void PutRun(in PageKey key, ChangeRun run)
    {
        Span<byte> rowKey = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(rowKey, key, run.First, run.Ordinal);
        Put(rowKey, run.Seal());
        _store.Stamps.Stamp(key, _lsn);
        _heat.Touch(key, run.StartsPage, run.Count);
    }

    /// <remarks>For pages of which this batch has no run.</remarks>
    private void PutImage(in PageKey key, ReadOnlySpan<byte> page)
    {
        if (!Takes(key))
        {
            return;
        }

        Span<byte> rowKey = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(rowKey, key, _lsn, _ordinal++);
        page.CopyTo(_image.AsSpan(RowValue.HeaderLength));
        RowValue.Seal(_image, RowKind.Image);
        Put(rowKey, _image);
        _store.Stamps.Stamp(key, _lsn);
    }

    private void Grow(in PageKey key)
    {
        if (SizeOf(key.Rel, (byte)key.Fork) is not { } blocks || blocks <= key.Block)
        {
            SetSize(key.Rel, (byte)key.Fork, key.Block + 1);
        }
    }

    private uint? SizeOf(in RelFileLocator rel, byte fork)
    {
        if (_sizes.TryGetValue((rel, fork), out uint? size))
        {
            return size;
        }

        // Only rows before this record: a crash in the middle of it may have left its own.
        size = _store.ForkSize(rel, fork, _lsn - 1);
        _sizes[(rel, fork)] = size;
        return size;
    }

    private void SetSize(in RelFileLocator rel, byte fork, uint? blocks)
    {
        Span<byte> key = stackalloc byte[StoreKeys.ForkLength];
        StoreKeys.WriteFork(key, StoreKeys.ForkSize, rel, fork, _lsn);
        Span<byte> value = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(value, blocks ?? uint.MaxValue);
        Put(key, value);
        _sizes[(rel, fork)] = blocks;
    }

    private void Cut(in RelFileLocator rel, byte fork, uint blocks, uint from = 0)
    {
        EndRuns();
        Span<byte> key = stackalloc byte[StoreKeys.ForkLength];
        StoreKeys.WriteFork(key, StoreKeys.Cut, rel, fork, _lsn);
        Span<byte> value = stackalloc byte[8];
        BinaryPrimitives.WriteUInt32LittleEndian(value, blocks);
        BinaryPrimitives.WriteUInt32LittleEndian(value[4..], from);
        Put(key, value);
        var (named, cut) = (rel, new PageCut(fork, blocks, _lsn, from));
        Changed.MarkCut(rel, cut);
        _store.Change(cuts => cuts.With(named, cut));
    }

    private void Small(byte kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> contents, bool exists = true)
    {
        byte[] value = new byte[1 + contents.Length];
        value[0] = exists ? (byte)1 : (byte)0;
        contents.CopyTo(value.AsSpan(1));
        Put(StoreKeys.Versioned(kind, name, _lsn), value);
    }
}
