namespace Redoubt.Storage.Disks;

/// <summary>A file whose descriptor can be closed ("parked") while it is idle. The next call opens it again. Thread-safe.</summary>
/// <param name="reopen">Opens the file under its current name.</param>
internal sealed class ParkableFile(IDiskFile file, Func<IDiskFile> reopen) : IDiskFile
{
    // errno.h: ENOMEM, ENFILE, EMFILE.
    private const int NoMemory = 12, SystemOutOfFiles = 23, ProcessOutOfFiles = 24;
    private const int RetryMs = 20;

    private readonly Lock _gate = new();
    private volatile IDiskFile? _file = file;
    private int _calls;
    private bool _disposed;

    public bool IsParked => _file is null;

    public long Length => Call(static open => open.Length);

    public long WrittenLength => Call(static open => open.WrittenLength);

    public bool TryAllocate(long length) => Call(open => open.TryAllocate(length));

    public bool TryDeallocate(long from) => Call(open => open.TryDeallocate(from));

    public int Read(Span<byte> buffer, long at)
    {
        using var use = Begin();
        return use.File.Read(buffer, at);
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        using var use = Begin();
        use.File.Write(bytes, at);
    }

    public void DataSync()
    {
        using var use = Begin();
        use.File.DataSync();
    }

    public void Sync()
    {
        using var use = Begin();
        use.File.Sync();
    }

    public void DropCache()
    {
        using var use = Begin();
        use.File.DropCache();
    }

    /// <summary>Closes it, unless a call is under way. All writes must be durable: another descriptor may miss their errors.</summary>
    public void Park()
    {
        lock (_gate)
        {
            if (Volatile.Read(ref _calls) == 0)
            {
                _file?.Dispose();
                _file = null;
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _file?.Dispose();
        }
    }

    private T Call<T>(Func<IDiskFile, T> call)
    {
        using var use = Begin();
        return call(use.File);
    }

    private Use Begin()
    {
        while (true)
        {
            try
            {
                lock (_gate)
                {
                    ObjectDisposedException.ThrowIf(_disposed && _file is null, this);
                    var open = _file ??= reopen();
                    Interlocked.Increment(ref _calls);
                    return new Use(this, open);
                }
            }
            catch (IOException e) when (e.HResult is NoMemory or SystemOutOfFiles or ProcessOutOfFiles)
            {
                // The caller would take the error for corruption, and give up WAL that is sound.
                Thread.Sleep(RetryMs);
            }
            catch (UnauthorizedAccessException e)
            {
                throw new IOException(e.Message, e);
            }
        }
    }

    private readonly record struct Use(ParkableFile Owner, IDiskFile File) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref Owner._calls);
    }
}
