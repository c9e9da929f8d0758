namespace Redoubt.Storage.Rocks;

/// <summary>A memory budget for the write buffers of many databases: beyond it, the one that writes flushes. They keep it alive.</summary>
internal sealed class WriteBuffers(long bytes) : IDisposable
{
    public nint Handle { get; private set; } = RocksNative.rocksdb_write_buffer_manager_create((nuint)bytes, allowStall: 0);

    public void Dispose()
    {
        if (Handle != 0)
        {
            RocksNative.rocksdb_write_buffer_manager_destroy(Handle);
            Handle = 0;
        }
    }
}
