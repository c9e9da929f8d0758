using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Tracks which page store is the current one, and how much WAL it has applied.</summary>
internal sealed class LedgerStore(SegmentContext context, LedgerState shared, LedgerChain chain, LedgerPins pinned, LedgerShards shards)
{
    private ulong _applied;
    private ulong _rebuiltAt;
    private string? _applyFailure;
    private string? _repairing;

    /// <summary>The number N of the folder <c>pages-N</c> that is the current page store. It is read without the lock.</summary>
    public int Generation => shared.File.StoreGeneration;

    /// <summary>The applied LSN: the end of the last record that is in the page store.</summary>
    public ulong Applied => Volatile.Read(ref _applied);

    /// <summary>The bytes of durable WAL that are not applied yet.</summary>
    public ulong ApplyLag
    {
        get
        {
            lock (shared.Gate)
            {
                return shared.Core.ApplyLimit > ApplyPosition ? shared.Core.ApplyLimit - ApplyPosition : 0;
            }
        }
    }

    /// <summary>Why log cannot be applied; null: it can.</summary>
    public string? ApplyFailure
    {
        get => Volatile.Read(ref _applyFailure);
        set
        {
            lock (shared.Gate)
            {
                _applyFailure = value;
            }
        }
    }

    /// <summary>Describes the repair in progress; null: there is none.</summary>
    public string? Repairing
    {
        get => Volatile.Read(ref _repairing);
        set
        {
            lock (shared.Gate)
            {
                _repairing = value;
            }
        }
    }

    /// <summary>True if the pages can be made anew: from a peer's store, or from this copy's log if none of it was ever removed.</summary>
    public bool CanMakePagesAnew => shared.HasPeers || shared.Locked(() => shared.File.BaseEnd == 0);

    internal ulong ApplyPosition { get; private set; }

    internal bool IsDamaged { get; private set; }

    /// <summary>Returns about <paramref name="bytes"/> of whole runs to apply next, and the LSN up to which they may be applied.</summary>
    public List<LogRun> RunsToApply(long bytes, out ulong limit)
    {
        lock (shared.Gate)
        {
            limit = shared.Core.ApplyLimit;

            // A store from a peer may be older than the start of this log. Nothing can be applied then, and another must be copied.
            return limit <= ApplyPosition || ApplyPosition < shared.Core.Chain.Base ? [] : chain.RunsAfter(ApplyPosition, limit, bytes);
        }
    }

    /// <summary>Publishes how far WAL is applied. A call for a store that has been replaced is ignored.</summary>
    /// <param name="position">End of the last entry taken: beyond <paramref name="applied"/> while a record's parts come.</param>
    public void PublishApplied(int generation, ulong applied, ulong position)
    {
        lock (shared.Gate)
        {
            if (generation == shared.File.StoreGeneration)
            {
                _applied = applied;
                ApplyPosition = position;
                _applyFailure = null;
            }
        }
    }

    /// <summary>Replaces the page store by an empty one.</summary>
    public void BeginNewStore()
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            // First: a read takes the store and then asks what is applied, both without the lock.
            ulong applied = Interlocked.Exchange(ref _applied, 0);
            try
            {
                shared.Persist(shared.File with { StoreGeneration = NextGeneration() });
                applied = ApplyPosition = 0;
            }
            finally
            {
                _applied = applied;
            }
        }
    }

    /// <summary>Uses an empty store until a peer's is copied. False: the store of this generation was already replaced.</summary>
    public bool TryDiscardStore(int generation)
    {
        using (shared.Changes.EnterScope())
        {
            if (shared.File.StoreGeneration != generation)
            {
                return false;
            }

            BeginNewStore();
        }

        SuspectStore();
        shared.Kick();
        return true;
    }

    /// <summary>Makes a store that was copied from a peer the current one, with the log after it.</summary>
    /// <param name="at">The new store's applied LSN. Its source may have collected older versions.</param>
    /// <param name="sourcePins">The source's pins, as they were when the copy ended.</param>
    /// <param name="logFrom">
    /// Where a peer's log begins, if replication slots or the holders of other partitions need log below <paramref name="at"/>: it is
    /// fetched from there on.
    /// </param>
    /// <param name="versionsFrom">The source's horizon when all was copied, if older versions are wanted.</param>
    public void TakeRebuilt(
        ulong at, IReadOnlyCollection<SnapshotPin> sourcePins, ulong logFrom = ulong.MaxValue, ulong versionsFrom = ulong.MaxValue)
    {
        ulong oldest = Math.Min(at, versionsFrom);
        ulong begins = Math.Min(at, logFrom);
        pinned.Merge(sourcePins);
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            // The file is written first, because a quorum must not count a position that only memory has.
            bool movesOn = begins > shared.Core.Chain.Scl;
            SwitchStore(at, shared.File with
            {
                BaseEnd = movesOn ? begins : shared.Core.Chain.Base,
                BaseStart = movesOn ? 0 : shared.Core.Chain.BaseStart,
                Horizon = Math.Max(shared.File.Horizon, oldest),
                Pins = PinsAfterRebuild(oldest, sourcePins),
            });
            shared.Core.Rebase(begins);
            _rebuiltAt = at;
            IsDamaged = false;
            _repairing = null;
            shared.WakeWriters();
        }

        shared.Kick();
    }

    /// <summary>
    /// Gives up log that was wanted only for replication slots after a rebuild, and that the peers have removed meanwhile.
    /// </summary>
    /// <param name="logFrom">Where the oldest log of the peers begins.</param>
    /// <returns>False if the rebuilt store does not reach that LSN, so that a store must be copied again.</returns>
    public bool TryBeginLogAt(ulong logFrom)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (logFrom > Math.Min(_rebuiltAt, _applied))
            {
                return false;
            }

            if (logFrom > shared.Core.Chain.Scl)
            {
                shared.Persist(shared.File with { BaseEnd = logFrom, BaseStart = 0 });
                shared.Core.Rebase(logFrom);
            }

            return true;
        }
    }

    /// <summary>Marks the page store as untrustworthy, so that it is rebuilt from a peer. It does nothing if there is no peer.</summary>
    /// <returns>True if the store was not marked before and is now.</returns>
    public bool SuspectStore()
    {
        lock (shared.Gate)
        {
            if (!shared.HasPeers || IsDamaged)
            {
                return false;
            }

            IsDamaged = true;
        }

        shared.PeersWanted.Set();
        return true;
    }

    /// <summary>Calls <see cref="SuspectStore"/> and logs it, if an error shows that the store itself is damaged.</summary>
    public void SuspectStoreAfter(Exception e)
    {
        if (StoreCorruptException.SaysStore(e) && SuspectStore())
        {
            context.FoundCorruption();
            context.Logger.CorruptionFound(context.Group, "page store", e.Message);
        }
    }

    /// <summary>Opens a page store's files if it is parked, and notes their damage.</summary>
    /// <exception cref="SegmentNotReadyException">They do not open.</exception>
    public void Unpark(PageStore store)
    {
        try
        {
            store.Unpark();
        }
        catch (RocksDbException e)
        {
            SuspectStoreAfter(e);
            context.BackgroundFailed(e.Message);
            throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"{context.Name} cannot open its page store: {e.Message}");
        }
    }

    internal int NextGeneration() => StoreFolders.NextGeneration(context.Disk, context.Folder, shared.File.StoreGeneration);

    /// <summary>Notes that the current store is empty. The caller holds both locks.</summary>
    internal void ForgetApplied() => _applied = ApplyPosition = 0;

    /// <summary>Replaces the store by the one in the folder <c>rebuild</c>, which has more partitions. The log stays as it is.</summary>
    /// <param name="generation">The generation of the store that is replaced.</param>
    /// <param name="oldest">Below it, the pages that have come have only the versions of pins.</param>
    /// <param name="keeps">Whether it has the versions of such a pin.</param>
    /// <returns>False: another store counts, the log behind it has gone, or a read that it could not serve is under way.</returns>
    public bool TryTakeWidened(int generation, ulong at, ulong oldest, Predicate<SnapshotPin> keeps)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            oldest = Math.Max(oldest, shared.File.Horizon);
            var pins = shared.File.Pins.ConvertAll(p => p with { IsHeld = p.IsInForce() && (p.At >= oldest || keeps(p)) });

            // A store that brings no missing partition must not cost a pin, not even one that was taken while it was copied.
            bool losesPin = !shards.LacksPartitions
                && shared.File.Pins.Zip(pins).Any(p => p.First.IsHeld && !p.Second.IsHeld && p.First.HoldsData());
            if (generation != shared.File.StoreGeneration || at < shared.File.BaseEnd || losesPin
                || shared.Reads.InProgress.Any(read => read < oldest && !pins.Exists(p => p.At == read && p.IsHeld)))
            {
                return false;
            }

            SwitchStore(at, shared.File with { Horizon = oldest, Pins = pins });
        }

        shared.Kick();
        return true;
    }

    /// <summary>Marks the pins that a copied store holds: those that its source held, and those that the log after it covers.</summary>
    private List<SnapshotPin> PinsAfterRebuild(ulong oldest, IReadOnlyCollection<SnapshotPin> source)
    {
        var held = source.Where(s => s.Holds()).Select(s => (s.Id, s.At)).ToHashSet();
        return shared.File.Pins.ConvertAll(p => (p.IsInForce() && (p.At >= oldest || held.Contains((p.Id, p.At)))) == p.IsHeld
            ? p
            : p with { IsHeld = !p.IsHeld });
    }

    /// <summary>Makes the store in the folder <c>rebuild</c> current, with a new segment file. The caller holds both locks.</summary>
    private void SwitchStore(ulong at, SegmentFile next)
    {
        int generation = NextGeneration();
        StoreFolders.FinishRebuild(context.Disk, context.Folder, generation);

        // As in BeginNewStore, no read may take the new store and then see the old one's applied LSN.
        ulong applied = Interlocked.Exchange(ref _applied, Math.Min(_applied, at));
        try
        {
            shared.Persist(next with { StoreGeneration = generation });
        }
        catch
        {
            _applied = applied;
            throw;
        }

        _applied = at;
        ApplyPosition = at;
        _applyFailure = null;
        shared.PartitionsWanted.Set();
    }
}
