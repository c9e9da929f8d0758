using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>
/// An empty file that reserves disk space for the work that frees space: segment files, log files, and the page store's flushes and
/// merges. It shrinks only when that work is about to write, so another program that fills the file system gets ENOSPC first
/// (decision 0116). A ballast that cannot be allocated stays empty; no method throws. Thread-safe.
/// </summary>
internal sealed class Ballast(string folder, TimeProvider time) : IDisposable
{
    public const string FileName = "ballast";

    /// <summary>Bytes reserved for small files, so that an epoch can be granted and a snapshot deleted even after a large merge.</summary>
    private const long ForSmallFiles = 4 << 20;

    /// <summary>Bytes that stay free beside a new file: for folder entries, log indexes and RocksDB's manifest.</summary>
    private const long Margin = 1 << 20;

    /// <summary>How long released space stays free before it is reserved again. RocksDB checks for free space every five seconds.</summary>
    private static readonly TimeSpan ReleaseTime = TimeSpan.FromSeconds(7);

    private readonly Lock _gate = new();
    private SafeFileHandle? _file;
    private long _bytes;
    private long? _neededAt;
    private bool _disposed;

    /// <summary>Calls <paramref name="measure"/> with the bytes held, which do not change meanwhile. Never waits.</summary>
    /// <returns>False while the file is being resized.</returns>
    public bool TryMeasure(Action<long> measure)
    {
        if (!_gate.TryEnter())
        {
            return false;
        }

        try
        {
            measure(_bytes);
            return true;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Takes over the file that an earlier process left, or creates an empty one.</summary>
    public void Open() => Change(_ => { });

    /// <summary>Resizes the file towards a size in bytes, as far as free space and work in progress allow.</summary>
    public void Refill(long size) => Change(free =>
    {
        bool isNeeded = _neededAt is { } at && time.GetElapsedTime(at) < ReleaseTime;
        long possible = _bytes + free - (2 * Margin);
        long wanted = Math.Max(Math.Min(ForSmallFiles, possible), isNeeded ? possible - size : possible);
        Resize(Math.Min(size, Math.Max(_bytes, wanted)));
    });

    /// <summary>Releases enough space for a new file of the given size. Only a small file may use the part for small files.</summary>
    public void ReleaseForFile(long bytes) => Change(free =>
    {
        bool isSmall = bytes < Margin;
        _neededAt = isSmall ? _neededAt : time.GetTimestamp();
        Shrink(_bytes - (bytes + Margin - free), isSmall ? 0 : ForSmallFiles);
    });

    /// <summary>Releases all but the part for small files when fewer bytes are free than the page store may need.</summary>
    public void ReleaseForStore(long bytes) => Change(free =>
    {
        _neededAt = time.GetTimestamp();
        Shrink(free < bytes ? 0 : _bytes, ForSmallFiles);
    });

    /// <summary>Closes the file. It keeps its space for the next start.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _file?.Dispose();
        }
    }

    /// <param name="change">Is called under the lock, with the file system's free bytes.</param>
    private void Change(Action<long> change)
    {
        lock (_gate)
        {
            try
            {
                if (!_disposed)
                {
                    _file ??= OpenFile();
                    change(NativeFile.Room(folder).Free);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The write that needs the space reports its own failure, and the next refill tries again.
            }
        }
    }

    private SafeFileHandle OpenFile()
    {
        var file = File.OpenHandle(Path.Combine(folder, FileName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        try
        {
            // A data directory that was copied may have a sparse ballast, so its blocks are allocated again.
            long length = RandomAccess.GetLength(file);
            _bytes = length > 0 && NativeFile.Allocate(file, 0, length) ? length : 0;
            RandomAccess.SetLength(file, _bytes);
            return file;
        }
        catch
        {
            _bytes = 0;
            file.Dispose();
            throw;
        }
    }

    private void Shrink(long bytes, long least) => Resize(Math.Min(_bytes, Math.Max(bytes, least)));

    private void Resize(long bytes)
    {
        if (bytes < _bytes)
        {
            RandomAccess.SetLength(_file!, bytes);
            _bytes = bytes;

            // A journaling file system reuses blocks only after the commit that frees them.
            NativeIo.Sync(_file!);
        }
        else if (bytes > _bytes)
        {
            // A failed allocation may keep a part of the range, which SetLength frees again.
            _bytes = NativeFile.Allocate(_file!, _bytes, bytes - _bytes) ? bytes : _bytes;
            RandomAccess.SetLength(_file!, _bytes);
        }
    }
}
