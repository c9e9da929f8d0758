namespace Redoubt.Storage.Rocks;

/// <summary>RocksDB options for branches and pool tenants, whose databases are many, mostly tiny, and limited in size.</summary>
/// <param name="buffers">Shared by all of their kind.</param>
/// <param name="refusal">Why nothing may be written now, beginning with "No space left"; null: it may.</param>
internal sealed unsafe class BranchStoreOptions(WriteBuffers buffers, Func<string?> refusal)
{
    /// <summary>Changes a <c>rocksdb_options_t</c>.</summary>
    public void Configure(nint options)
    {
        // RocksDB would allocate 4 MiB ahead for the manifest alone.
        fixed (byte* small = "allow_fallocate=false;arena_block_size=131072;keep_log_file_num=1;max_log_file_size=131072\0"u8)
        {
            byte* error = null;
            RocksNative.rocksdb_get_options_from_string(options, small, options, &error);
            RocksNative.Check(error);
        }

        RocksNative.rocksdb_options_set_write_buffer_manager(options, buffers.Handle);
    }

    /// <summary>Call it before each write: one short record, such as a database copy, can produce any number of pages.</summary>
    /// <exception cref="RocksDbException">As for a full disk.</exception>
    public void RequireSpace()
    {
        if (refusal() is { } why)
        {
            throw new RocksDbException(why) { IsWithheld = true };
        }
    }
}
