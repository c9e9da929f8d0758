using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Rocks;

/// <summary>An LRU cache of blocks that several databases share. Databases that use it keep it alive after it is disposed.</summary>
internal sealed class RocksCache : IDisposable
{
    private readonly Lock _gate = new();
    private readonly long _bytes;

    public RocksCache(long bytes) => (_bytes, Handle) = (bytes, RocksNative.rocksdb_cache_create_lru((nuint)bytes));

    /// <summary>The same blocks for the databases of a branch. <paramref name="shared"/> outlives it.</summary>
    public RocksCache(RocksCache shared, BranchStoreOptions branch) => (Handle, Branch, ReadAhead) = (shared.Handle, branch, shared.ReadAhead);

    /// <summary>Null: its databases are no branch's.</summary>
    public BranchStoreOptions? Branch { get; }

    /// <summary>Each database keeps so many files open. One holds 16 MiB or less, and a read from any other opens it first.</summary>
    public int OpenFiles { get; init; } = 128;

    /// <inheritdoc cref="NodeOptions.CountsCacheHits"/>
    public bool CountsHits { get; init; } = true;

    /// <summary>Is told of its databases' scans; null: nobody turns read-ahead off.</summary>
    public ReadAhead? ReadAhead { get; init; }

    public nint Handle { get; private set; }

    /// <summary>Leaves so many of its bytes to another cache.</summary>
    public void Yield(long taken)
    {
        lock (_gate)
        {
            if (Handle != 0)
            {
                RocksNative.rocksdb_cache_set_capacity(Handle, (nuint)(_bytes - taken));
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (Handle != 0 && Branch is null)
            {
                RocksNative.rocksdb_cache_destroy(Handle);
                Handle = 0;
            }
        }
    }
}
