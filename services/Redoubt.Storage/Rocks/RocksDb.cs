using System.Globalization;
using System.Text;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Rocks;

/// <summary>
/// One database with a single column family and no write-ahead log. Safe for many threads; close it when nobody uses it any more.
/// </summary>
internal sealed unsafe class RocksDb : IRowStore
{
    /// <summary>Of tables.</summary>
    public const int FormatVersion = 5;

    /// <summary>The size that a compaction gives its tables.</summary>
    public const long TableBytes = 16 << 20;

    /// <summary>Values of this size stand in blob files.</summary>
    public const ulong MinBlobBytes = 4 << 10;

    private const ulong BlobFileBytes = 64 << 20;
    // rocksdb/statistics.h: BLOCK_CACHE_MISS, BLOCK_CACHE_HIT, kExceptHistogramOrTimers.
    private const uint CacheMiss = 0;
    private const uint CacheHit = 1;
    private const int CountersOnly = 1;
    private const int UniversalCompaction = 1;
    private const byte RewriteLowestLevel = 3; // BottommostLevelCompaction::kForceOptimized
    private const nuint DeletionWindow = 4096;
    private const double MuchGarbage = 0.4;
    private const double LittleGarbage = 0.2;
    private const int MostNewTables = 8;
    private const int MostSubcompactions = 4;
    private const long RoomForTable = 128 << 20;
    private readonly nint _reads = ReadOptions(fillCache: true);
    private readonly nint _scans = ReadOptions(fillCache: false);
    private readonly nint _walks = ReadOptions(fillCache: false, withBlobs: false);
    private readonly nint _writes = RocksNative.rocksdb_writeoptions_create();
    private readonly nint _flush = RocksNative.rocksdb_flushoptions_create();
    private readonly nint _options;
    private readonly string _folder;
    private readonly BranchStoreOptions? _branch;
    private readonly ReadAhead? _readAhead;
    private readonly IdleIterators _idle = new();
    private readonly RocksHandle _handle;
    private volatile bool _hasTakenFiles;
    private FileSizes? _sizes;
    private bool _collectsBlobs;
    private bool _mergesAtOnce;
    private double _blobShare = 1;
    private int _newTables = MostNewTables;

    /// <summary>Opens or makes a database.</summary>
    /// <param name="folder">Where.</param>
    /// <param name="cache">For its blocks.</param>
    /// <param name="writeBufferBytes">Of what is not in a table yet.</param>
    /// <param name="takesFiles">For <see cref="Take"/> it keeps its lowest level free, so nothing is collected there meanwhile.</param>
    /// <exception cref="RocksDbException">RocksDB refuses the folder.</exception>
    public RocksDb(string folder, RocksCache cache, long writeBufferBytes, bool takesFiles = false)
    {
        _folder = folder;
        _branch = cache.Branch;
        _readAhead = cache.ReadAhead;
        RocksNative.rocksdb_writeoptions_disable_WAL(_writes, 1);
        RocksNative.rocksdb_flushoptions_set_wait(_flush, 1);
        nint table = RocksNative.rocksdb_block_based_options_create();
        nint options = _options = RocksNative.rocksdb_options_create();
        try
        {
            Configure(options, table, cache, writeBufferBytes);
            _branch?.Configure(options);
            if (takesFiles)
            {
                // Only this style leaves the lowest level alone.
                RocksNative.rocksdb_options_set_compaction_style(options, UniversalCompaction);
                RocksNative.rocksdb_options_set_cf_allow_ingest_behind(options, 1);
            }

            _handle = new RocksHandle(folder, options);
        }
        catch
        {
            Dispose();
            throw;
        }
        finally
        {
            RocksNative.rocksdb_block_based_options_destroy(table);
        }
    }

    /// <summary>True while RocksDB empties all blob files in turn (<see cref="CollectBlobs"/>).</summary>
    public bool CollectsBlobs => _collectsBlobs;

    public FileSizes Sizes => _sizes = IsParked ? _sizes! : FileSizes.Of(this, _sizes);

    /// <summary>True while it is closed until its next use.</summary>
    public bool IsParked => _handle.IsParked;

    public nint Handle => _handle.Value;

    /// <summary>A numeric property (rocksdb/db.h); null when there is none of this name.</summary>
    public long? GetNumber(string property) =>
        long.TryParse(GetText(property), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>A property (rocksdb/db.h); null when there is none of this name.</summary>
    public string? GetText(string property)
    {
        fixed (byte* name = Encoding.UTF8.GetBytes(property + '\0'))
        {
            byte* value = RocksNative.rocksdb_property_value(Handle, name);
            if (value == null)
            {
                return null;
            }

            string text = System.Runtime.InteropServices.Marshal.PtrToStringUTF8((nint)value)!;
            RocksNative.rocksdb_free(value);
            return text;
        }
    }

    /// <summary>Blocks that were found in the cache, and that were not, since it was opened.</summary>
    public (ulong Hits, ulong Misses) CacheCounts =>
        (RocksNative.rocksdb_options_statistics_get_ticker_count(_options, CacheHit),
            RocksNative.rocksdb_options_statistics_get_ticker_count(_options, CacheMiss));

    /// <summary>The value of a key; null when there is none.</summary>
    /// <exception cref="RocksDbException">It cannot be read.</exception>
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        byte* error = null;
        nuint length;
        fixed (byte* k = key)
        {
            byte* value = RocksNative.rocksdb_get(Handle, _reads, k, (nuint)key.Length, &length, &error);
            RocksNative.Check(error);
            if (value == null)
            {
                return null;
            }

            byte[] copy = new ReadOnlySpan<byte>(value, checked((int)length)).ToArray();
            RocksNative.rocksdb_free(value);
            return copy;
        }
    }

    /// <exception cref="RocksDbException">It cannot be written.</exception>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _branch?.RequireSpace();
        byte* error = null;
        fixed (byte* k = key, v = value)
        {
            RocksNative.rocksdb_put(Handle, _writes, k, (nuint)key.Length, v, (nuint)value.Length, &error);
        }

        RocksNative.Check(error);
    }

    /// <exception cref="RocksDbException">It cannot be written.</exception>
    public void Write(WriteBatch batch)
    {
        _branch?.RequireSpace();
        byte* error = null;
        RocksNative.rocksdb_write(Handle, _writes, batch.Handle, &error);
        GC.KeepAlive(batch);
        RocksNative.Check(error);
    }

    /// <summary>Makes everything written so far durable; waits for it.</summary>
    /// <exception cref="RocksDbException">It cannot be written.</exception>
    public void Flush()
    {
        if (!IsParked)
        {
            Flush(Handle);
        }
    }

    /// <summary>Flushes and closes it until its next use.</summary>
    /// <param name="isUnused">Asked while new uses wait. True promises that no earlier use goes on.</param>
    /// <param name="opening">Runs before it opens again.</param>
    /// <exception cref="RocksDbException">The flush has failed, and it stays open.</exception>
    public bool TryPark(Func<bool> isUnused, Action opening)
    {
        var sizes = Sizes;
        return _handle.TryPark(Prepare, opening);

        bool Prepare(nint handle)
        {
            if (!isUnused())
            {
                return false;
            }

            Flush(handle);
            _idle.Clear();

            // It opens with its first options, and counts its versions anew.
            (_collectsBlobs, _blobShare, _newTables, _sizes) = (false, 1, MostNewTables, sizes with { Stamp = default });
            return true;
        }
    }

    /// <summary>Makes a database of what is flushed in a folder that is not there yet; its large files are hard links.</summary>
    /// <exception cref="RocksDbException">It cannot be made.</exception>
    public void Checkpoint(string folder)
    {
        byte* error = null;
        nint checkpoint = RocksNative.rocksdb_checkpoint_object_create(Handle, &error);
        RocksNative.Check(error);
        fixed (byte* path = Encoding.UTF8.GetBytes(folder + '\0'))
        {
            RocksNative.rocksdb_checkpoint_create(checkpoint, path, logSizeForFlush: ulong.MaxValue, &error);
        }

        RocksNative.rocksdb_checkpoint_object_destroy(checkpoint);
        RocksNative.Check(error);
    }

    /// <summary>Compares every block of every table with its checksum; for the other files see <see cref="BlobFile"/>.</summary>
    /// <exception cref="RocksDbException">One differs.</exception>
    public void VerifyTables()
    {
        byte* error = null;
        RocksNative.rocksdb_verify_checksum(Handle, &error);
        RocksNative.Check(error);
    }

    /// <summary>A merge frees nothing until it has written all that stays: with little room (bytes) fewer new tables wait for one.</summary>
    /// <exception cref="RocksDbException">The change is refused.</exception>
    public void FitMerges(long freeBytes)
    {
        _mergesAtOnce = _mergesAtOnce && GetNumber("rocksdb.num-files-at-level0") > 0;
        int tables = _mergesAtOnce ? 1 : (int)Math.Clamp(freeBytes / RoomForTable, 2, MostNewTables);
        if (tables != _newTables)
        {
            _newTables = tables;
            SetOption("level0_file_num_compaction_trigger", tables.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>From the next <see cref="FitMerges"/> on, the new tables that are there now wait for no other.</summary>
    public void MergeNewTables() => _mergesAtOnce = true;

    /// <summary>Frees the space of all deleted rows now; waits for it. Half of a store may be deleted in runs too short to start a merge.</summary>
    /// <param name="freeBytes">Of the disk.</param>
    /// <param name="cancellation">Ends it. The database compacts nothing on request afterwards.</param>
    public void CompactAll(Func<long> freeBytes, CancellationToken cancellation)
    {
        using var ending = cancellation.Register(() => RocksNative.rocksdb_disable_manual_compaction(Handle));
        nint options = RocksNative.rocksdb_compactoptions_create();
        try
        {
            // The first pass finds out which values in blob files are garbage. Each further one moves as many others as there is room for.
            for (long before = long.MaxValue, garbage; ; before = garbage)
            {
                RocksNative.rocksdb_compact_range_opt(Handle, options, null, 0, null, 0);
                cancellation.ThrowIfCancellationRequested();
                if ((garbage = Sizes.BlobGarbage) == 0 || garbage >= before)
                {
                    return;
                }

                CollectBlobs(freeBytes());
                RocksNative.rocksdb_compactoptions_set_bottommost_level_compaction(options, RewriteLowestLevel);
            }
        }
        finally
        {
            RocksNative.rocksdb_compactoptions_destroy(options);
        }
    }

    /// <summary>Takes over a file of rows as it is: they are durable then. They stand below all that the database has, so that nothing needs to be merged with them; above it,
    /// where a file of the same keys was taken before.</summary>
    /// <exception cref="RocksDbException">It is refused.</exception>
    public void Take(SortedFile file)
    {
        _hasTakenFiles = true;
        try
        {
            Take(file, isLowest: true);
        }
        catch (RocksDbException)
        {
            Take(file, isLowest: false);
        }
    }

    private void Take(SortedFile file, bool isLowest)
    {
        nint options = RocksNative.rocksdb_ingestexternalfileoptions_create();
        byte* error = null;
        fixed (byte* path = Encoding.UTF8.GetBytes(file.Path + '\0'))
        {
            RocksNative.rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
            RocksNative.rocksdb_ingestexternalfileoptions_set_ingest_behind(options, isLowest ? (byte)1 : (byte)0);
            RocksNative.rocksdb_ingest_external_file(Handle, &path, 1, options, &error);
        }

        RocksNative.rocksdb_ingestexternalfileoptions_destroy(options);
        RocksNative.Check(error);
    }

    /// <summary>Has values moved out of blob files that are garbage for a good part, until there is little of it. RocksDB would do so at every compaction, to
    /// the oldest files first, however little garbage they hold: a load that replaces nothing would be written over and over.</summary>
    /// <param name="freeBytes">Of the disk. A file goes only when all has left it, so no more of them are emptied at once than there is room for.</param>
    /// <exception cref="RocksDbException">The change is refused.</exception>
    public void CollectBlobs(long freeBytes)
    {
        var (_, _, all, garbage) = Sizes;
        bool collects = garbage > all * (_collectsBlobs ? LittleGarbage : MuchGarbage);
        double share = 1;
        for (long files = GetNumber("rocksdb.num-blob-files") ?? 0; all * share > freeBytes / 2 && files * share >= 2;)
        {
            share /= 2;
        }

        if (collects && share != _blobShare)
        {
            // It is the oldest ones' turn, also when the garbage is in others.
            _blobShare = share;
            SetOption("blob_garbage_collection_age_cutoff", share.ToString(CultureInfo.InvariantCulture));
            SetOption("blob_garbage_collection_force_threshold", (share < 1 ? 0 : LittleGarbage).ToString(CultureInfo.InvariantCulture));
        }

        if (collects && GetNumber("rocksdb.num-running-compactions") > 0)
        {
            _readAhead?.NoteCompaction();
        }

        if (collects != _collectsBlobs)
        {
            _collectsBlobs = collects;
            SetOption("enable_blob_garbage_collection", collects ? "true" : "false");
        }
    }

    /// <summary>Opens the files a second time, to read only, and closes them again: everything that an open database keeps in memory, as what files there are
    /// and their indexes, is read from the disk. Meanwhile no file is removed, so that one that is missing is damage.</summary>
    /// <param name="cacheBytes">Of the second opening.</param>
    /// <param name="rowsExcept">Also reads all rows whose key does not begin with this byte, past the open database's cache; null: no rows.</param>
    /// <exception cref="RocksDbException">They would not open, or a block fails its checksum.</exception>
    public void CheckFiles(long cacheBytes, byte? rowsExcept = null)
    {
        byte* error = null;
        RocksNative.rocksdb_disable_file_deletions(Handle, &error);
        RocksNative.Check(error);
        try
        {
            OpenAgain(cacheBytes, rowsExcept);
        }
        finally
        {
            RocksNative.rocksdb_enable_file_deletions(Handle, &error);
            RocksNative.Check(error);
        }
    }

    /// <summary>A consistent view.</summary>
    /// <param name="fillCache">False for a pass over much, which should not push out what is read often.</param>
    public Iterator NewIterator(bool fillCache)
    {
        // A file that is taken over moves no sequence number.
        if (!fillCache || _hasTakenFiles)
        {
            return new RocksIterator(RocksNative.rocksdb_create_iterator(Handle, fillCache ? _reads : _scans)) { ReadAhead = _readAhead, IsScan = !fillCache };
        }

        nint used = _idle.Take(RocksNative.rocksdb_get_latest_sequence_number(Handle), out var made);
        return new RocksIterator(used != 0 ? used : RocksNative.rocksdb_create_iterator(Handle, _reads), _idle, made) { ReadAhead = _readAhead };
    }

    /// <inheritdoc cref="ReadAhead.NoteScan"/>
    public void NoteScan() => _readAhead?.NoteScan();

    /// <summary>Lets go of the memory and files that finished reads still hold (<see cref="IdleIterators"/>).</summary>
    public void EndIdleReads() => _idle.Clear();

    /// <summary>A consistent view for a pass over much, in which values that stand in blob files are empty.</summary>
    public Iterator NewWalk() => new RocksIterator(RocksNative.rocksdb_create_iterator(Handle, _walks)) { ReadAhead = _readAhead };

    public void Dispose()
    {
        _idle.Clear();
        _handle?.Dispose();
        RocksNative.rocksdb_options_destroy(_options);
        RocksNative.rocksdb_readoptions_destroy(_reads);
        RocksNative.rocksdb_readoptions_destroy(_scans);
        RocksNative.rocksdb_readoptions_destroy(_walks);
        RocksNative.rocksdb_writeoptions_destroy(_writes);
        RocksNative.rocksdb_flushoptions_destroy(_flush);
    }

    /// <remarks>It is in force also when it cannot be written down, as on a full disk: that fails once, and is not to be tried again.</remarks>
    private void SetOption(string name, string value)
    {
        byte* error = null;
        fixed (byte* n = Encoding.UTF8.GetBytes(name + '\0'), v = Encoding.UTF8.GetBytes(value + '\0'))
        {
            RocksNative.rocksdb_set_options(Handle, 1, &n, &v, &error);
        }

        RocksNative.Check(error);
    }

    private void Flush(nint handle)
    {
        byte* error = null;
        RocksNative.rocksdb_flush(handle, _flush, &error);
        RocksNative.Check(error);
    }

    private static nint ReadOptions(bool fillCache, bool withBlobs = true)
    {
        nint options = RocksNative.rocksdb_readoptions_create();
        RocksNative.rocksdb_readoptions_set_total_order_seek(options, 1);
        RocksNative.rocksdb_readoptions_set_fill_cache(options, fillCache ? (byte)1 : (byte)0);
        RocksNative.rocksdb_readoptions_set_allow_unprepared_value(options, withBlobs ? (byte)0 : (byte)1);
        return options;
    }

    private void ReadRows(nint database, byte except)
    {
        using var scan = new RocksIterator(RocksNative.rocksdb_create_iterator(database, _scans));
        scan.SeekToFirst();
        while (scan.Valid() && scan.GetKeySpan()[0] < except)
        {
            scan.Next();
        }

        scan.ThrowOnError();
        scan.Seek([(byte)(except + 1)]);
        while (scan.Valid())
        {
            scan.Next();
        }

        scan.ThrowOnError();
    }

    private void OpenAgain(long cacheBytes, byte? rowsExcept)
    {
        using var cache = new RocksCache(cacheBytes);
        nint table = RocksNative.rocksdb_block_based_options_create(), options = RocksNative.rocksdb_options_create();
        try
        {
            Configure(options, table, cache, writeBufferBytes: 1 << 20);
            RocksNative.rocksdb_options_set_create_if_missing(options, 0);
            RocksNative.rocksdb_options_set_max_open_files(options, -1);
            byte* error = null;
            nint database;
            fixed (byte* path = Encoding.UTF8.GetBytes(_folder + '\0'))
            {
                database = RocksNative.rocksdb_open_for_read_only(options, path, 0, &error);
            }

            RocksNative.Check(error);
            try
            {
                if (rowsExcept is { } except)
                {
                    ReadRows(database, except);
                }
            }
            finally
            {
                RocksNative.rocksdb_close(database);
            }
        }
        finally
        {
            RocksNative.rocksdb_options_destroy(options);
            RocksNative.rocksdb_block_based_options_destroy(table);
        }
    }

    private static void Configure(nint options, nint table, RocksCache cache, long writeBufferBytes)
    {
        RocksNative.rocksdb_block_based_options_set_block_cache(table, cache.Handle);
        RocksNative.rocksdb_block_based_options_set_block_size(table, 16 << 10);
        RocksNative.rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        RocksNative.rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);
        RocksNative.rocksdb_block_based_options_set_format_version(table, FormatVersion);
        RocksNative.rocksdb_options_set_create_if_missing(options, 1);
        RocksNative.rocksdb_options_set_write_buffer_size(options, (nuint)writeBufferBytes);
        RocksNative.rocksdb_options_set_max_write_buffer_number(options, 2);
        RocksNative.rocksdb_options_set_block_based_table_factory(options, table);
        RocksNative.rocksdb_options_set_compression(options, RocksNative.Lz4);
        RocksNative.rocksdb_options_set_max_open_files(options, cache.OpenFiles);
        RocksNative.rocksdb_options_set_max_background_compactions(options, 1);

        // One compaction at a time keeps the space that it needs bounded. Its key ranges are merged side by side.
        RocksNative.rocksdb_options_set_max_subcompactions(options, (uint)Math.Clamp(Environment.ProcessorCount / 2, 1, MostSubcompactions));
        RocksNative.rocksdb_options_set_max_background_flushes(options, 1);
        RocksNative.rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
        RocksNative.rocksdb_options_set_target_file_size_base(options, TableBytes);
        RocksNative.rocksdb_options_set_max_bytes_for_level_base(options, 64 << 20);

        // Log changes pages all over the store, so that each merge of new files goes through all of the level below: twice as many at once, half as often.
        RocksNative.rocksdb_options_set_level0_file_num_compaction_trigger(options, MostNewTables);
        RocksNative.rocksdb_options_set_bytes_per_sync(options, 1 << 20);

        // The kernel reads ahead of a scan, whose pages lie side by side; otherwise each would be a disk read. See ReadAhead.
        RocksNative.rocksdb_options_set_advise_random_on_open(options, 0);

        // What was dropped is rows of deletions, small beside what they delete: without this they would wait for as much new data before anything is freed.
        RocksNative.rocksdb_options_add_compact_on_deletion_collector_factory(options, DeletionWindow, DeletionWindow * 3 / 4);

        // Images of pages stand in files of their own: what merges the rows of changes does not compress them again each time.
        RocksNative.rocksdb_options_set_enable_blob_files(options, 1);
        RocksNative.rocksdb_options_set_min_blob_size(options, MinBlobBytes);
        RocksNative.rocksdb_options_set_blob_file_size(options, BlobFileBytes);
        RocksNative.rocksdb_options_set_blob_compression_type(options, RocksNative.Lz4);
        fixed (byte* quicker = "blob_compression_opts={level=-6};memtable_insert_with_hint_prefix_extractor=fixed:1\0"u8)
        {
            // LZ4's acceleration: all that a load logs is packed once by every copy. Rows of a kind come sorted: the place of one is sought from that of the last.
            byte* error = null;
            RocksNative.rocksdb_get_options_from_string(options, quicker, options, &error);
            RocksNative.Check(error);
        }

        // They have no cache: who has read a page keeps it, and the blocks that it would push out serve many.
        RocksNative.rocksdb_options_set_enable_blob_gc(options, 0);
        RocksNative.rocksdb_options_set_blob_gc_age_cutoff(options, 1);
        RocksNative.rocksdb_options_set_blob_gc_force_threshold(options, LittleGarbage);
        if (cache.CountsHits)
        {
            RocksNative.rocksdb_options_enable_statistics(options);
            RocksNative.rocksdb_options_set_statistics_level(options, CountersOnly);
        }

        RocksNative.rocksdb_options_set_stats_dump_period_sec(options, 0);
        RocksNative.rocksdb_options_set_stats_persist_period_sec(options, 0);
        RocksNative.rocksdb_options_set_skip_stats_update_on_db_open(options, 1);
        RocksNative.rocksdb_options_set_keep_log_file_num(options, 2);
        RocksNative.rocksdb_options_set_max_log_file_size(options, 1 << 20);
        RocksNative.rocksdb_options_set_info_log_level(options, RocksNative.Warn);
    }
}
