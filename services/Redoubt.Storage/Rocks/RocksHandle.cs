using System.Text;

namespace Redoubt.Storage.Rocks;

/// <summary>A <c>rocksdb_t</c> that can be closed between two uses. The next use opens it again, with the same rows. Thread-safe.</summary>
internal sealed unsafe class RocksHandle : IDisposable
{
    private readonly Lock _gate = new();
    private readonly string _folder;
    private readonly nint _options;
    private volatile nint _handle;
    private volatile Action? _opening;
    private string? _manifest;

    /// <param name="options">A <c>rocksdb_options_t</c>, which must outlive this object.</param>
    /// <exception cref="RocksDbException">RocksDB refuses the folder.</exception>
    public RocksHandle(string folder, nint options)
    {
        _folder = folder;
        _options = options;
        _handle = Open();
    }

    public bool IsParked => _opening is not null;

    /// <exception cref="RocksDbException">The database is parked, and does not open.</exception>
    public nint Value => _handle is not 0 and var handle ? handle : Unpark();

    /// <param name="isUnused">Asked while new uses wait. True promises that no earlier use goes on, and that all is flushed.</param>
    /// <param name="opening">Runs before each attempt to open it again.</param>
    public bool TryPark(Func<nint, bool> isUnused, Action opening)
    {
        lock (_gate)
        {
            // The handle is withdrawn first. So a user is either seen by isUnused, or finds no handle and waits for the lock.
            nint handle = Interlocked.Exchange(ref _handle, 0);
            try
            {
                if (handle != 0 && isUnused(handle))
                {
                    RocksNative.rocksdb_close(handle);
                    handle = 0;
                    _opening = opening;
                    RocksNative.rocksdb_options_set_create_if_missing(_options, 0);
                    _manifest = DescribeManifest();
                }

                return IsParked;
            }
            finally
            {
                _handle = handle;
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _opening = null;
            if (Interlocked.Exchange(ref _handle, 0) is not 0 and var handle)
            {
                RocksNative.rocksdb_close(handle);
            }
        }
    }

    private nint Unpark()
    {
        lock (_gate)
        {
            if (_opening is { } opening)
            {
                // RocksDB would open an older or a shortened manifest, with fewer rows than its users remember.
                if (_manifest is not null && _manifest != DescribeManifest())
                {
                    throw new RocksDbException($"Corruption: the manifest of {_folder} has changed while the store was closed");
                }

                // The check is made only once, because an attempt that fails may have written a new manifest.
                _manifest = null;
                opening();
                _handle = Open();
                _opening = null;
            }

            ObjectDisposedException.ThrowIf(_handle == 0, this);
            return _handle;
        }
    }

    private string DescribeManifest()
    {
        try
        {
            var manifests = new DirectoryInfo(_folder).GetFiles("MANIFEST-*");
            return string.Join(' ', manifests.Select(file => $"{file.Name}:{file.Length}").Order(StringComparer.Ordinal));
        }
        catch (DirectoryNotFoundException)
        {
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RocksDbException($"IO error: {e.Message}");
        }
    }

    private nint Open()
    {
        byte* error = null;
        fixed (byte* path = Encoding.UTF8.GetBytes(_folder + '\0'))
        {
            nint handle = RocksNative.rocksdb_open(_options, path, &error);
            RocksNative.Check(error);
            return handle;
        }
    }
}
