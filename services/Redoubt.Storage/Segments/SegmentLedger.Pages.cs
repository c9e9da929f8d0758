using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>What the rooms above ask and tell: reads, applying, the page store that counts, damage, removing log.</content>
internal sealed partial class SegmentLedger
{
    /// <summary>LSNs of the pins that are held, ascending, and the list that they were found in.</summary>
    private (IReadOnlyList<SnapshotPin>? Among, ulong[] At) _heldAt = (null, []);

    /// <summary>What peers are needed for.</summary>
    public PeerNeed Need() => Locked(NeedLocked);

    /// <summary>
    /// No copy's WAL goes beyond this position. What waits here behind a gap was then never acknowledged, and without a writer nothing
    /// will fill that gap.
    /// </summary>
    public void HearEndOfPeers(ulong scl) => Locked(() => _endOfPeers = scl);

    /// <summary>True when log of the group is missing here and SCL still stands where it was.</summary>
    public bool IsBehindAt(ulong scl) => Locked(() => _core.IsBehind && _core.Chain.Scl == scl);

    /// <summary>True when the truncation of the epoch obeyed is known.</summary>
    public bool IsSettled => Locked(() => _core.Epochs.IsSettled);

    /// <summary>True when a peer's frame is of use.</summary>
    public bool IsWanted(PendingAppend frame)
    {
        lock (_gate)
        {
            return _core.CanTakeFromPeer(frame.Epoch) && frame.Marks[^1].End > _core.Chain.Scl
                && !_core.Chain.Waiting.Any(w => w.From == frame.From && w.Epoch == frame.Epoch && w.To >= frame.Marks[^1].End);
        }
    }

    /// <summary>Everything a read must pass but what is applied: epoch, completeness, horizon. The read point is pinned until <see cref="EndRead"/>.</summary>
    public void BeginRead(ulong epoch, ulong readPoint, ulong completeAt)
    {
        lock (_gate)
        {
            RequireInService();
            _core.RequireReadable(epoch, completeAt);
            if (readPoint < OldestReadPoint && Array.BinarySearch(HeldPoints(), readPoint) < 0)
            {
                throw new HorizonException(
                    $"{_context.Name} keeps versions from {new Lsn(OldestReadPoint)} on, the read asks for {new Lsn(readPoint)}");
            }

            _pins.Add(readPoint);
        }
    }

    public void EndRead(ulong readPoint)
    {
        lock (_gate)
        {
            _pins.Remove(readPoint);
        }
    }

    /// <summary>Read points below the horizon whose versions must stay: of pins, and of reads there; ascending.</summary>
    public ulong[] RetainedBelow(ulong horizon)
    {
        ulong[] held, others;
        lock (_gate)
        {
            held = HeldPoints();
            others = [.. _pins.InProgress.Where(at => at < horizon && Array.BinarySearch(held, at) < 0)];
        }

        held = held[..(Array.BinarySearch(held, horizon) is var below && below >= 0 ? below : ~below)];
        return others.Length == 0 ? held : [.. held.Union(others).Order()];
    }

    /// <summary>Runs of the chain to apply next: whole runs, about so many bytes.</summary>
    public List<LogRun> RunsToApply(long bytes, out ulong limit)
    {
        lock (_gate)
        {
            limit = _core.ApplyLimit;

            // Pages of a peer may be older than the log that is left here: then others have to be copied.
            return limit <= _applyPosition || _applyPosition < _core.Chain.Base ? [] : RunsAfter(_applyPosition, limit, bytes);
        }
    }

    /// <summary>Runs of the chain with entries in a range, about so many bytes of them.</summary>
    public List<LogRun> RunsBetween(ulong after, ulong before, long bytes = long.MaxValue) => Locked(() => RunsAfter(after, before, bytes));

    /// <summary>Everything that counts and ends above a position, beyond gaps too, with the history it is to be read by.</summary>
    public (ulong Epoch, Truncation[] History, List<LogRun> Runs) RunsForPeer(ulong after, ulong before)
    {
        lock (_gate)
        {
            var runs = RunsAfter(after, before, long.MaxValue);
            runs.AddRange(_core.Chain.Waiting.Where(r => r.To > after && r.From < before));
            return (_core.Epochs.Epoch, HistoryLocked(), runs);
        }
    }

    /// <summary>The log that is durable on a write quorum, as far as it is here: its last whole record, and the volume LSN at which the group is complete with it.</summary>
    public GroupPosition Durable()
    {
        lock (_gate)
        {
            ulong end = _core.Chain.RecordEnd <= _core.Vdl ? _core.Chain.RecordEnd : LastMark(_core.Vdl)?.End ?? _core.Chain.Base;
            return new GroupPosition(end >= _core.GroupVdl ? Math.Max(end, _core.Vdl) : end, end);
        }
    }

    /// <summary>End of the group's log in the archive, as far as it is known here; 0: nothing is.</summary>
    public ulong Archived => Volatile.Read(ref _archived);

    /// <summary>The archive has the group's log up to here.</summary>
    public void HearArchived(ulong end)
    {
        lock (_gate)
        {
            _archived = Math.Max(_archived, end);
        }
    }

    /// <summary>The archive has turned out not to be this volume's.</summary>
    public void ForgetArchived() => Locked(() => _archived = 0);

    /// <summary>Where the log begins that is kept.</summary>
    public ulong LogStart => Locked(() => _core.Chain.Base);

    /// <summary>Reads about so many bytes of log files back, and with the first of them the segment file. A bad frame is reported; what is bad beside frames
    /// is put right here, as it is known or says nothing.</summary>
    /// <param name="from">Where the last call stopped.</param>
    /// <param name="budget">Bytes.</param>
    /// <returns>Where to go on (default after the end), the bytes that were read, and whether all of them were good.</returns>
    public (LogPlace Next, long Bytes, bool IsGood) Scrub(LogPlace from, long budget)
    {
        bool isGood = from != default || MendSegmentFile();
        var check = Log.Check(from, budget);
        if (check.Mended is { } mended)
        {
            Mended(mended);
        }

        foreach (var range in check.Bad)
        {
            Log.BetweenAppends(() => Judge(range));
        }

        return (check.Next, check.Bytes, isGood && check.Mended is null && check.Bad.Count == 0);
    }

    /// <summary>Pages are made up to here. Said of a store that does not count any more, it is not heard.</summary>
    /// <param name="generation">Of the store.</param>
    /// <param name="applied">End of the last record in pages.</param>
    /// <param name="position">End of the last entry taken: beyond <paramref name="applied"/> while a record's parts come.</param>
    public void PublishApplied(int generation, ulong applied, ulong position)
    {
        lock (_gate)
        {
            if (generation == _file.StoreGeneration)
            {
                (_applied, _applyPosition, _applyFailure) = (applied, position, null);
            }
        }
    }

    /// <summary>Why log cannot be applied; null: it can.</summary>
    public string? ApplyFailure
    {
        get => Volatile.Read(ref _applyFailure);
        set
        {
            lock (_gate)
            {
                _applyFailure = value;
            }
        }
    }

    /// <summary>What repair is going on, for people; null: none.</summary>
    public string? Repairing
    {
        set
        {
            lock (_gate)
            {
                _repairing = value;
            }
        }
    }

    /// <summary>Pages can be made anew: from the log, or by copying a peer's where the log begins later.</summary>
    public bool CanMakePagesAnew => _hasPeers || Locked(() => _file.BaseEnd == 0);

    /// <summary>Another, empty store counts from now on.</summary>
    public void BeginNewStore()
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            // First: a read takes the store and then asks what is applied, both without the lock.
            ulong applied = Interlocked.Exchange(ref _applied, 0);
            try
            {
                Persist(_file with { StoreGeneration = StoreFolders.NextGeneration(_context.Disk, _context.Folder, _file.StoreGeneration) });
                applied = _applyPosition = 0;
            }
            finally
            {
                _applied = applied;
            }
        }
    }

    /// <summary>An empty store counts until a peer's is copied. False: the store of this generation has been replaced meanwhile.</summary>
    public bool TryDiscardStore(int generation)
    {
        using (_changes.EnterScope())
        {
            if (_file.StoreGeneration != generation)
            {
                return false;
            }

            BeginNewStore();
        }

        SuspectStore();
        _kick();
        return true;
    }

    /// <summary>A store that was copied from a peer counts from now on, with the log behind it.</summary>
    /// <param name="at">What it has applied; older versions may have been collected where it came from.</param>
    /// <param name="sourcePins">Pins of the copy that it came from, as they were when all was copied.</param>
    /// <param name="logFrom">Where a peer's log begins, if replication slots or the holders of other partitions need log below <paramref name="at"/>: it is fetched from there on.</param>
    /// <param name="versionsFrom">The source's horizon when all was copied, if older versions are wanted.</param>
    public void TakeRebuilt(
        ulong at, IReadOnlyCollection<SnapshotPin> sourcePins, ulong logFrom = ulong.MaxValue, ulong versionsFrom = ulong.MaxValue)
    {
        ulong oldest = Math.Min(at, versionsFrom);
        ulong begins = Math.Min(at, logFrom);
        Merge(sourcePins);
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            // Durable before it is said: a position that only memory knows may be taken into a quorum.
            bool movesOn = begins > _core.Chain.Scl;
            SwitchStore(at, _file with
            {
                BaseEnd = movesOn ? begins : _core.Chain.Base,
                BaseStart = movesOn ? 0 : _core.Chain.BaseStart,
                Horizon = Math.Max(_file.Horizon, oldest),
                Pins = PinsAfterRebuild(oldest, sourcePins),
            });
            _core.Rebase(begins);
            _rebuiltAt = at;
            _storeDamaged = false;
            _repairing = null;
            WakeWriters();
        }

        _kick();
    }

    /// <summary>Gives up log that was wanted only for replication slots after a rebuild, and that the peers have removed meanwhile.</summary>
    /// <param name="logFrom">Where the oldest log of the peers begins.</param>
    /// <returns>False when the rebuilt pages do not reach there: they have to be copied.</returns>
    public bool TryBeginLogAt(ulong logFrom)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (logFrom > Math.Min(_rebuiltAt, _applied))
            {
                return false;
            }

            if (logFrom > _core.Chain.Scl)
            {
                Persist(_file with { BaseEnd = logFrom, BaseStart = 0 });
                _core.Rebase(logFrom);
            }

            return true;
        }
    }

    /// <summary>The page store cannot be trusted: it is copied anew from a peer, when there is one.</summary>
    /// <returns>True when that was not known.</returns>
    public bool SuspectStore()
    {
        lock (_gate)
        {
            if (!_hasPeers || _storeDamaged)
            {
                return false;
            }

            _storeDamaged = true;
        }

        PeersWanted.Set();
        return true;
    }

    /// <summary><see cref="SuspectStore"/>, and says so, when an error says that the store itself is damaged.</summary>
    public void SuspectStoreAfter(Exception e)
    {
        if (StoreCorruptException.SaysStore(e) && SuspectStore())
        {
            _context.FoundCorruption();
            _context.Logger.CorruptionFound(_context.Group, "page store", e.Message);
        }
    }

    /// <summary>A durable frame does not read back: it no longer counts, and its entries are asked of peers.</summary>
    public void FoundBadFrame(LogRun run)
    {
        lock (_gate)
        {
            if (!_core.Chain.Damage(run.At))
            {
                return;
            }

            ReportDamage(run.At);
        }

        PeersWanted.Set();
    }

    /// <summary>Damage whose entries are all here again, which are no more damage then.</summary>
    public LogDamage[] TakeRepaired()
    {
        lock (_gate)
        {
            foreach (var at in _unreadable)
            {
                _core.Chain.Damage(at);
            }

            _unreadable.Clear();
            if (_damage.Count == 0 || _core.IsBehind)
            {
                return [];
            }

            LogDamage[] repaired = [.. _damage];
            _damage.Clear();
            return repaired;
        }
    }

    /// <summary>Under both locks: the store in the folder <c>rebuild</c>, which has applied so far, counts with a new segment file.</summary>
    private void SwitchStore(ulong at, SegmentFile next)
    {
        int generation = StoreFolders.NextGeneration(_context.Disk, _context.Folder, _file.StoreGeneration);
        StoreFolders.FinishRebuild(_context.Disk, _context.Folder, generation);

        // As in BeginNewStore: no read may take the new store and then find what the old one had applied.
        ulong applied = Interlocked.Exchange(ref _applied, Math.Min(_applied, at));
        try
        {
            Persist(next with { StoreGeneration = generation });
        }
        catch
        {
            _applied = applied;
            throw;
        }

        (_applied, _applyPosition, _applyFailure) = (at, at, null);
        PartitionsWanted.Set();
    }

    /// <summary>Under the gate. They are sorted only when the pins have changed: appends wait for that lock.</summary>
    private ulong[] HeldPoints()
    {
        var pins = Pins;
        if (!ReferenceEquals(_heldAt.Among, pins))
        {
            _heldAt = (pins, [.. pins.Where(p => p.Holds()).Select(p => p.At).Distinct().Order()]);
        }

        return _heldAt.At;
    }

    private List<LogRun> RunsAfter(ulong after, ulong before, long bytes)
    {
        var runs = new List<LogRun>();
        long taken = 0;
        for (int i = _core.Chain.IndexAfter(after); i < _core.Chain.Runs.Count && taken < bytes && _core.Chain.Runs[i].From < before; i++)
        {
            runs.Add(_core.Chain.Runs[i]);
            taken += _core.Chain.Runs[i].At.Length;
        }

        return runs;
    }

    /// <summary>Bytes of a log file that were durable are not what was written: a frame, or only what is around it.</summary>
    private void Judge(LogDamage range)
    {
        bool IsIn(LogAddress at) => at.Offset - LogEnvelope.Length < range.Offset + range.Length && at.Offset + at.Length > range.Offset
            && Log.PathOf(at.File) == range.Path;

        var runs = Locked(() => _core.Chain.Runs.Concat(_core.Chain.Waiting).Where(r => IsIn(r.At)).ToArray());
        foreach (var run in runs)
        {
            if (Log.Read(run.At) is null)
            {
                FoundBadFrame(run);
            }
            else
            {
                Log.WriteEnvelope(run.At);
                Mended($"{range.Path}, the envelope at offset {run.At.Offset - LogEnvelope.Length}");
            }
        }

        // Of what is damage already the entries are not here again yet.
        if (runs.Length == 0 && !Locked(() => _damage.Exists(d => d.Path == range.Path && d.Offset < range.Offset + range.Length && d.Offset + d.Length > range.Offset)))
        {
            Log.Fill(range);
            Mended($"{range.Path}, {range.Length} bytes at offset {range.Offset} that are no part of the log");
        }
    }

    /// <summary>Writes the segment file again when it does not hold what it should.</summary>
    /// <returns>False when it did not.</returns>
    private bool MendSegmentFile()
    {
        using var change = _changes.EnterScope();
        if (_file.IsOn(_context.Disk, _context.Folder))
        {
            return true;
        }

        Persist(_file);
        Mended(Path.Combine(_context.Folder, SegmentFile.FileName));
        return false;
    }

    private void Mended(string what)
    {
        _context.FoundCorruption();
        _context.Metrics.Repaired();
        _context.Logger.CorruptionFound(_context.Group, what, "it has been written again");
    }

    private void ReportDamage(LogAddress frame)
    {
        Log.Distrust(frame.File);
        ReportDamage(RangeOf(frame));
    }

    private LogDamage RangeOf(LogAddress frame) => new(Log.PathOf(frame.File), frame.Offset - LogEnvelope.Length, LogEnvelope.Footprint(frame.Length));

    private void ReportDamage(LogDamage damage)
    {
        _damage.Add(damage);
        _context.FoundCorruption();
        _context.Logger.CorruptionFound(_context.Group, damage.Path, $"{damage.Length} bytes at offset {damage.Offset}");
    }

    private PeerNeed NeedLocked() =>
        _storeDamaged || _applied < _core.Chain.Base ? PeerNeed.Pages
        : !Joined || _damage.Count > 0 || _core.LacksLog ? PeerNeed.LogAtOnce
        : _core.IsBehind && !(_writers.Count == 0 && _core.Chain.Scl == _endOfPeers && _endOfPeers >= _core.GroupVdl) ? PeerNeed.Log
        : PeerNeed.None;
}
