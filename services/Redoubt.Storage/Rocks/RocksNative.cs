using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

[assembly: DisableRuntimeMarshalling]

namespace Redoubt.Storage.Rocks;

/// <summary>
/// The functions of RocksDB's C interface (rocksdb/c.h) that the page store uses. A binding of all of them at run time cost every start a
/// quarter of a second; these are bound when they are first called, by code compiled ahead of time.
/// </summary>
internal static unsafe partial class RocksNative
{
    /// <summary><c>rocksdb_lz4_compression</c>.</summary>
    public const int Lz4 = 4;

    /// <summary><c>WARN_LEVEL</c> (rocksdb/env.h).</summary>
    public const int Warn = 2;

    private const string Library = "librocksdb";

    /// <summary>Throws what a function reported by its last argument, and frees it.</summary>
    /// <exception cref="RocksDbException">It reported something.</exception>
    public static void Check(byte* error)
    {
        if (error != null)
        {
            string message = Marshal.PtrToStringUTF8((nint)error) ?? "unknown";
            rocksdb_free(error);
            throw new RocksDbException(message);
        }
    }

    /// <summary>lz4.h. The library contains LZ4, and packs a page in less than half the time of the managed one.</summary>
    [LibraryImport(Library)]
    public static partial int LZ4_compress_fast(ReadOnlySpan<byte> source, Span<byte> destination, int length, int capacity, int acceleration);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_advise_random_on_open(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_free(void* pointer);

    [LibraryImport(Library)]
    public static partial nint rocksdb_checkpoint_object_create(nint database, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_checkpoint_create(nint checkpoint, byte* folder, ulong logSizeForFlush, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_checkpoint_object_destroy(nint checkpoint);

    [LibraryImport(Library)]
    public static partial void rocksdb_verify_checksum(nint database, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_get_options_from_string(nint from, byte* changes, nint to, byte** error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_write_buffer_manager_create(nuint bytes, byte allowStall);

    [LibraryImport(Library)]
    public static partial void rocksdb_write_buffer_manager_destroy(nint manager);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_write_buffer_manager(nint options, nint manager);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_default_env();

    [LibraryImport(Library)]
    public static partial void rocksdb_env_set_background_threads(nint environment, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_env_set_high_priority_background_threads(nint environment, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_env_destroy(nint environment);

    [LibraryImport(Library)]
    public static partial nint rocksdb_cache_create_lru(nuint bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_cache_destroy(nint cache);

    [LibraryImport(Library)]
    public static partial void rocksdb_cache_set_capacity(nint cache, nuint bytes);

    [LibraryImport(Library)]
    public static partial nint rocksdb_block_based_options_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_block_cache(nint options, nint cache);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_block_size(nint options, nuint bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_cache_index_and_filter_blocks(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_format_version(nint options, int version);

    [LibraryImport(Library)]
    public static partial nint rocksdb_options_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_options_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_create_if_missing(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_write_buffer_size(nint options, nuint bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_write_buffer_number(nint options, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_block_based_table_factory(nint options, nint table);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_compression(nint options, int kind);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_open_files(nint options, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_background_compactions(nint options, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_background_flushes(nint options, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_subcompactions(nint options, uint count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_level_compaction_dynamic_level_bytes(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_target_file_size_base(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_level0_file_num_compaction_trigger(nint options, int files);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_bytes_for_level_base(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_bytes_per_sync(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_enable_blob_files(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_min_blob_size(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_blob_file_size(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_blob_compression_type(nint options, int type);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_compaction_style(nint options, int style);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_cf_allow_ingest_behind(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_enable_blob_gc(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_blob_gc_age_cutoff(nint options, double part);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_blob_gc_force_threshold(nint options, double part);

    [LibraryImport(Library)]
    public static partial nint rocksdb_compactoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_compactoptions_set_bottommost_level_compaction(nint options, byte how);

    [LibraryImport(Library)]
    public static partial void rocksdb_compact_range_opt(nint db, nint options, byte* first, nuint firstLength, byte* end, nuint endLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_suggest_compact_range(nint db, byte* first, nuint firstLength, byte* end, nuint endLength, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_approximate_sizes(
        nint db, int ranges, byte** firsts, nuint* firstLengths, byte** ends, nuint* endLengths, ulong* sizes, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_disable_manual_compaction(nint db);

    [LibraryImport(Library)]
    public static partial void rocksdb_set_options(nint db, int count, byte** names, byte** values, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_add_compact_on_deletion_collector_factory(nint options, nuint window, nuint deletions);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_enable_statistics(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_statistics_level(nint options, int level);

    [LibraryImport(Library)]
    public static partial ulong rocksdb_options_statistics_get_ticker_count(nint options, uint ticker);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_stats_dump_period_sec(nint options, uint seconds);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_stats_persist_period_sec(nint options, uint seconds);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_skip_stats_update_on_db_open(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_keep_log_file_num(nint options, nuint count);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_max_log_file_size(nint options, nuint bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_info_log_level(nint options, int level);

    [LibraryImport(Library)]
    public static partial nint rocksdb_open(nint options, byte* path, byte** error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_open_for_read_only(nint options, byte* path, byte failIfWal, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_close(nint db);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_property_value(nint db, byte* name);

    [LibraryImport(Library)]
    public static partial nint rocksdb_readoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_total_order_seek(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_allow_unprepared_value(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_fill_cache(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial nint rocksdb_writeoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_writeoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_writeoptions_disable_WAL(nint options, int yes);

    [LibraryImport(Library)]
    public static partial nint rocksdb_flushoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_flushoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_flushoptions_set_wait(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_disable_file_deletions(nint db, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_enable_file_deletions(nint db, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_flush(nint db, nint options, byte** error);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_get(nint db, nint options, byte* key, nuint keyLength, nuint* valueLength, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_put(nint db, nint options, byte* key, nuint keyLength, byte* value, nuint valueLength, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_write(nint db, nint options, nint batch, byte** error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_writebatch_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_destroy(nint batch);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_clear(nint batch);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_writebatch_data(nint batch, nuint* size);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_put(nint batch, byte* key, nuint keyLength, byte* value, nuint valueLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_delete(nint batch, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_iterator(nint db, nint options);

    [LibraryImport(Library)]
    public static partial ulong rocksdb_get_latest_sequence_number(nint database);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library)]
    public static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek_to_first(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek(nint iterator, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek_for_prev(nint iterator, byte* key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_prev(nint iterator);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_iter_key(nint iterator, nuint* length);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_iter_value(nint iterator, nuint* length);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_get_error(nint iterator, byte** error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_envoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_envoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_index_type(nint options, int type);

    [LibraryImport(Library)]
    public static partial nint rocksdb_sstfilewriter_create(nint environment, nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_destroy(nint writer);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_open(nint writer, byte* path, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_put(nint writer, byte* key, nuint keyLength, byte* value, nuint valueLength, byte** error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_finish(nint writer, byte** error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_ingestexternalfileoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_set_move_files(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_set_ingest_behind(nint options, byte yes);

    [LibraryImport(Library)]
    public static partial void rocksdb_ingest_external_file(nint db, byte** paths, nuint count, nint options, byte** error);
}
