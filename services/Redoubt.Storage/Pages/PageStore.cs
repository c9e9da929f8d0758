using System.Buffers.Binary;
using System.Collections.Immutable;
using Redoubt.Protocol;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Pages.Garbage;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Versions of pages and small things by LSN, in RocksDB with its write-ahead log off: one column family, so that what a crash leaves is
/// always a prefix of what was written, and the applied LSN in it is true.
/// </summary>
internal sealed class PageStore : IDisposable
{
    private const long CheckCacheBytes = 4 << 20;

    /// <summary>Stands in the folder while the pages of a restored volume come as files.</summary>
    private const string FillingFile = "filling";
    private static long _eras;
    private readonly IRowStore _rows;
    private readonly bool _isFilled;
    private CutTable _cuts = CutTable.Empty;
    private (ulong Hits, ulong Misses) _cacheCounts;
    private int _users = 1;
    private long _writes;
    private ulong _parkedApplied;
    private long _era = Interlocked.Increment(ref _eras);
    private Action? _closed;

    private PageStore(string folder, RocksCache cache, long writeBufferBytes, bool isFilled)
        : this(folder, new RocksDb(folder, cache, writeBufferBytes, isFilled)) => _isFilled = isFilled;

    private PageStore(string folder, IRowStore rows)
    {
        (Folder, _rows) = (folder, rows);
        FreeSpace = new FreeSpaceTable(this);
        Held = new HeldPartitions(rows, rows is RocksDb ? folder : null);
    }

    public string Folder { get; }

    /// <summary>Its pages came as files, and all are there. Until it is opened again, it collects less than it could.</summary>
    public bool WantsReopening => _isFilled && Base is not RemoteBase;

    /// <summary>Truncations and drops, as they are now. To read pages, take a <see cref="PageView"/>.</summary>
    public CutTable Cuts => Volatile.Read(ref _cuts);

    /// <summary>Has the pages that this store, a branch's, has not written; null: it is no branch's.</summary>
    public IParentPages? Parent => (Base as ParentBase)?.Parent;

    /// <summary>What lies under its rows. A store finds a remote base by itself, and is given a parent.</summary>
    public IPageBase Base { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = EmptyBase.Instance;

    /// <summary>Whether <see cref="Take"/> works.</summary>
    public bool TakesFiles => _rows is RocksDb;

    /// <summary>Held by whoever looks at old rows and then replaces them: the collector, the reclaimer, and the repair of a page at a pin.</summary>
    public Lock Rewriting { get; } = new();

    /// <summary>Where it may hold garbage.</summary>
    public ExtentTable Extents { get; } = new();

    /// <summary>Frees the space of deleted rows. Null without RocksDB, and while its lowest level is kept for files that it takes.</summary>
    public Reclaimer? Reclaimer => field ??= _rows is RocksDb files && !_isFilled ? new Reclaimer(this, files) : null;

    /// <summary>Where its pages last changed.</summary>
    public ChangeStamps Stamps { get; } = new();

    /// <summary>No other store of the process has this number, and it changes when cuts are forgotten: <see cref="HotPages"/> of another era are void.</summary>
    public long Era => Volatile.Read(ref _era);

    /// <summary>Whose pages it has.</summary>
    public HeldPartitions Held { get; }

    /// <summary>Room on heap pages.</summary>
    public FreeSpaceTable FreeSpace { get; }

    /// <summary>LSN that a crash now would come back to, at least.</summary>
    public ulong FlushedApplied { get; private set; }

    /// <summary>True while its files are closed. Any read or write of a row opens them.</summary>
    public bool IsParked => _rows is RocksDb { IsParked: true };

    /// <summary>Grows after each write.</summary>
    public long Writes => Volatile.Read(ref _writes);

    /// <summary>Bytes on disk.</summary>
    public long Bytes => Files.Sizes.All;

    /// <summary>True while it flushes or merges.</summary>
    public bool IsWritingFiles => Files.GetNumber("rocksdb.num-running-compactions") > 0 || Files.GetNumber("rocksdb.num-running-flushes") > 0;

    /// <inheritdoc cref="MissingTables.Find"/>
    public string? FindMissingFile() => _rows is RocksDb files ? Missing.Find(files, Folder) : null;

    private MissingTables Missing => field ??= new MissingTables();

    /// <summary>For what is about files, which only RocksDB has.</summary>
    private RocksDb Files => (RocksDb)_rows;

    /// <summary>True while a flush or merge runs or waits, as one does that has run out of space.</summary>
    public bool HasFilesToWrite =>
        IsWritingFiles || Files.GetNumber("rocksdb.compaction-pending") > 0 || Files.GetNumber("rocksdb.num-immutable-mem-table") > 0;

    /// <summary>Blocks that were found in the cache, and that were not, since this was asked last.</summary>
    public (ulong Hits, ulong Misses) TakeCacheCounts()
    {
        var (hits, misses) = Files.CacheCounts;
        var (hitsBefore, missesBefore) = _cacheCounts;
        _cacheCounts = (hits, misses);
        return (hits - hitsBefore, misses - missesBefore);
    }

    /// <summary>Opens or makes the store in a folder of its own.</summary>
    /// <param name="folder">Where.</param>
    /// <param name="cache">For its blocks.</param>
    /// <param name="writeBufferBytes">Of what is not in a table yet.</param>
    /// <param name="isSeed">It is a new one whose pages come as files from now on (<see cref="Take"/>), until its remote base has ended and it is opened again.</param>
    /// <exception cref="StoreCorruptException">RocksDB refuses it, or it has a newer format.</exception>
    public static PageStore Open(string folder, RocksCache cache, long writeBufferBytes, bool isSeed = false)
    {
        if (StoreFormat.Refusal(folder) is { } newer)
        {
            throw new StoreCorruptException(newer);
        }

        string filling = Path.Combine(folder, FillingFile);
        PageStore? store = null;
        try
        {
            if (isSeed)
            {
                Directory.CreateDirectory(folder);
                File.WriteAllBytes(filling, []);
            }

            bool isFilled = File.Exists(filling);
            store = new PageStore(folder, cache, writeBufferBytes, isFilled);
            if (isFilled && !isSeed && HydrationMark.Read(store) is null)
            {
                store.Dispose();
                store = null;
                File.Delete(filling);
                store = new PageStore(folder, cache, writeBufferBytes, isFilled: false);
            }

            StoreFormat.Mark(folder);
            return store.Load();
        }
        catch (Exception e) when (e is RocksDbException or StoreCorruptException)
        {
            // It holds the folder's lock, also when the folder is removed and made again.
            store?.Dispose();
            throw new StoreCorruptException($"page store {folder}: {e.Message}", StoreCorruptException.SaysStore(e));
        }
        catch
        {
            store?.Dispose();
            throw;
        }
    }

    /// <summary>Opens a store on rows that are not RocksDB's.</summary>
    public static PageStore Open(string folder, IRowStore rows) => new PageStore(folder, rows).Load();

    /// <summary>Connects <see cref="Base"/> with the parent of a branch or the source of a restore, before the first read.</summary>
    /// <exception cref="StoreCorruptException">It is a branch's, and gets no parent or another one: pages would be wrong.</exception>
    public void ReadThrough(IParentPages? parent, IPageSource? source = null)
    {
        var mark = BranchMark.Read(this);
        if (mark is not null && mark.PinId != parent?.PinId)
        {
            throw new StoreCorruptException($"page store {Folder} belongs to branch {mark.PinId}, and cannot be read without its parent");
        }

        if (Base is RemoteBase remote)
        {
            remote.Source = source;
        }
        else if (parent is not null)
        {
            Base = new ParentBase(parent, mark?.At);
        }
    }

    /// <summary>Comes before its rows or files are copied into another store, which would not have its remote base.</summary>
    /// <exception cref="NeedsBaseException">Its base is remote.</exception>
    public void RequireWhole()
    {
        if (Base is RemoteBase remote)
        {
            throw new NeedsBaseException(KeyRange.All.NotBelow(remote.LocalBelow));
        }
    }

    /// <summary>The applied LSN as of the last write.</summary>
    public ulong ReadApplied() => IsParked ? _parkedApplied
        : Get(StoreKeys.Applied) is { Length: 8 } value ? BinaryPrimitives.ReadUInt64LittleEndian(value) : 0;

    public byte[]? Get(byte[] key) => _rows.Get(key);

    public void Write(WriteBatch batch)
    {
        Rewrite(batch);
        Extents.Note(batch);
    }

    /// <summary>Writes what changes no read and leaves no garbage to find.</summary>
    public void Rewrite(WriteBatch batch)
    {
        _rows.Write(batch);
        Interlocked.Increment(ref _writes);
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _rows.Put(key, value);
        Interlocked.Increment(ref _writes);
        Extents.Note(key);
    }

    /// <summary>Stores an image of a page beside the rows of its changes.</summary>
    /// <param name="key">The page.</param>
    /// <param name="version">Its LSN; no run of changes reaches across it.</param>
    /// <param name="page">The image.</param>
    public void PutImage(in PageKey key, ulong version, ReadOnlySpan<byte> page)
    {
        Span<byte> rowKey = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(rowKey, key, version, StoreKeys.AfterAll);
        Put(rowKey, RowValue.OfImage(page));
    }

    /// <inheritdoc cref="RocksDb.Take"/>
    public void Take(SortedFile file) => Files.Take(file);

    /// <summary>A consistent view; dispose it soon.</summary>
    public Iterator NewIterator(bool scan = false) => _rows.NewIterator(fillCache: !scan);

    /// <summary>A consistent view in which large values are empty.</summary>
    public Iterator NewWalk() => _rows.NewWalk();

    /// <summary>Throws when the iterator stopped for another reason than having reached the end.</summary>
    /// <exception cref="StoreCorruptException">A block fails its checksum, or cannot be read.</exception>
    public static void Check(Iterator iterator)
    {
        try
        {
            iterator.ThrowOnError();
        }
        catch (RocksDbException e)
        {
            throw new StoreCorruptException("page store: " + e.Message, e.IsCorruption);
        }
    }

    /// <summary>Reads from the disk what the open store has in memory only: which files there are, what is in them where, and the rows that are no pages.</summary>
    /// <exception cref="StoreCorruptException">It would not open again.</exception>
    public void CheckFiles()
    {
        try
        {
            Files.CheckFiles(CheckCacheBytes, rowsExcept: StoreKeys.Page);
        }
        catch (RocksDbException e)
        {
            throw new StoreCorruptException($"page store {Folder}: {e.Message}", e.IsCorruption);
        }
    }

    /// <summary>Makes everything written so far durable.</summary>
    public void Flush()
    {
        ulong applied = ReadApplied();
        _rows.Flush();
        FlushedApplied = applied;
    }

    /// <summary>Flushes it and closes its files. What it knows in memory stays true. No WAL may be applied meanwhile.</summary>
    /// <param name="holders">So many hold it without using it now. With any other it stays open.</param>
    /// <param name="opening">Runs before the files open again.</param>
    public bool TryPark(int holders, Action opening)
    {
        Flush();
        _parkedApplied = ReadApplied();
        Stamps.ReleaseMemory();
        return IsParked || (!_isFilled && !HasFilesToWrite && Files.TryPark(() => Volatile.Read(ref _users) == holders, opening));
    }

    /// <summary>Opens its files if it is parked. They stay open while the caller holds it.</summary>
    /// <exception cref="RocksDbException">They do not open.</exception>
    public void Unpark() => _ = (_rows as RocksDb)?.Handle;

    /// <summary>Makes a store of hard links in a new folder: of all that was written, or, where the disk has no room for that, of what was durable before.</summary>
    /// <exception cref="RocksDbException">It cannot be made.</exception>
    public void Checkpoint(string folder)
    {
        try
        {
            Flush();
        }
        catch (RocksDbException e) when (e.IsNoSpace)
        {
            // The log has the rest.
        }

        Files.Checkpoint(folder);
        StoreFormat.Mark(folder);
        StoreFormat.Mark(folder, Held.Now == Partitions.All ? StoreFormat.Full : StoreFormat.Current);
    }

    /// <inheritdoc cref="RocksDb.VerifyTables"/>
    public void VerifyTables() => Files.VerifyTables();

    /// <inheritdoc cref="RocksDb.EndIdleReads"/>
    public void EndIdleReads() => Files.EndIdleReads();

    /// <inheritdoc cref="AbandonedBlobs.Remove"/>
    public void RemoveAbandonedBlobs() => AbandonedBlobs.Remove(Files, Folder);

    /// <inheritdoc cref="RocksDb.FitMerges"/>
    public void FitMerges(long freeBytes) => Files.FitMerges(freeBytes);

    /// <inheritdoc cref="RocksDb.MergeNewTables"/>
    public void MergeNewTables() => Files.MergeNewTables();

    /// <inheritdoc cref="RocksDb.CompactAll"/>
    public void CompactAll(Func<long> freeBytes, CancellationToken cancellation) => (_rows as RocksDb)?.CompactAll(freeBytes, cancellation);

    /// <inheritdoc cref="RocksDb.CollectBlobs"/>
    public void CollectBlobs(long freeBytes) => Files.CollectBlobs(freeBytes);

    /// <summary>Newest version at or below an LSN of something that is not a page; null when there is none.</summary>
    public byte[]? Newest(byte kind, ReadOnlySpan<byte> name, ulong readPoint, out ulong lsn)
    {
        lsn = 0;
        using var iterator = NewIterator();
        iterator.SeekForPrev(StoreKeys.Versioned(kind, name, readPoint));
        if (!iterator.Valid())
        {
            Check(iterator);
            return null;
        }

        var key = iterator.GetKeySpan();
        if (key.Length != 1 + name.Length + 8 || key[0] != kind || !key[1..^8].SequenceEqual(name))
        {
            return null;
        }

        lsn = StoreKeys.LsnOf(key);
        return iterator.GetValueSpan().ToArray();
    }

    /// <summary>Size of a fork at an LSN; null when it does not exist.</summary>
    public uint? ForkSize(in RelFileLocator rel, byte fork, ulong readPoint)
    {
        Span<byte> key = stackalloc byte[StoreKeys.ForkLength];
        StoreKeys.WriteFork(key, StoreKeys.ForkSize, rel, fork, readPoint);
        return Newest(StoreKeys.ForkSize, key[1..^8], readPoint, out _) is { } value ? DecodeSize(value) : null;
    }

    public static uint? DecodeSize(ReadOnlySpan<byte> value)
    {
        uint blocks = BinaryPrimitives.ReadUInt32LittleEndian(value);
        return blocks == uint.MaxValue ? null : blocks;
    }

    /// <summary>For each name of a kind its newest version at or below an LSN.</summary>
    /// <param name="kind">First byte of the keys.</param>
    /// <param name="prefix">Names begin with this.</param>
    /// <param name="readPoint">The LSN.</param>
    /// <param name="visit">Gets name, value.</param>
    public void ForEachNewest(byte kind, ReadOnlySpan<byte> prefix, ulong readPoint, Action<byte[], byte[]> visit)
    {
        using var rows = NewIterator(scan: true);
        NewestVersions.ForEach(rows, [kind, .. prefix], readPoint, (key, value) => visit(key[1..^8].ToArray(), value.ToArray()));
    }

    /// <summary>Changes what is known of cuts in memory.</summary>
    public void Change(Func<CutTable, CutTable> cuts) => ImmutableInterlocked.Update(ref _cuts, cuts);

    /// <summary>Forgets cuts that hide no row any more.</summary>
    public void Forget(IReadOnlyCollection<(RelFileLocator Rel, PageCut Cut)> gone)
    {
        if (gone.Count > 0)
        {
            Volatile.Write(ref _era, Interlocked.Increment(ref _eras));
            Change(cuts => cuts.Without(gone));
        }
    }

    /// <summary>Keeps the store open until <see cref="Release"/>; false when it is closed already.</summary>
    public bool TryAcquire()
    {
        int users = Volatile.Read(ref _users);
        while (users > 0)
        {
            int seen = Interlocked.CompareExchange(ref _users, users + 1, users);
            if (seen == users)
            {
                return true;
            }

            users = seen;
        }

        return false;
    }

    /// <summary>Ends what <see cref="TryAcquire"/> began; the last one out closes.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            _rows.Dispose();
            _closed?.Invoke();
        }
    }

    /// <summary>Closes once nobody reads any more, then calls <paramref name="closed"/>.</summary>
    public void Retire(Action closed)
    {
        _closed = closed;
        Release();
    }

    public void Dispose() => Release();

    private PageStore Load()
    {
        LoadCuts();
        Held.Load();
        Base = HydrationMark.Read(this) is { } mark ? new RemoteBase(this, mark) : EmptyBase.Instance;
        FlushedApplied = ReadApplied();
        Stamps.StampAll(FlushedApplied);
        return this;
    }

    private void LoadCuts()
    {
        var cuts = new List<(RelFileLocator, PageCut)>();
        using var iterator = NewIterator();
        for (iterator.Seek([StoreKeys.Cut]); iterator.Valid() && iterator.GetKeySpan()[0] == StoreKeys.Cut; iterator.Next())
        {
            var (rel, fork, lsn) = StoreKeys.ReadFork(iterator.GetKeySpan());
            cuts.Add((rel, PageCut.Read(fork, lsn, iterator.GetValueSpan())));
        }

        Check(iterator);
        Volatile.Write(ref _cuts, CutTable.Of(cuts));
    }
}
