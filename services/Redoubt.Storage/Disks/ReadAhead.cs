using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>
/// Turns the kernel's read-ahead off for a process's page stores while scattered pages are read from the disk, and on for a scan.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Without it, a scan takes a disk read for each image. But where a part of a file is cached, the kernel takes scattered reads for a
/// scan too: it reads several times as much, and evicts pages that are wanted. RocksDB advises a file only when it opens it, so this
/// finds the descriptors in <c>/proc</c>. One that is closed and reused meanwhile gets wrong advice, which changes no data.
/// </remarks>
/// <param name="folder">The folder that contains the page stores.</param>
internal sealed class ReadAhead(string folder)
{
    /// <summary>Read-ahead is turned off after at least this many requests have read from the disk without a scan between them.</summary>
    public const int LeastScattered = 16;

    /// <summary>A change looks at all descriptors, so a process with many waits longer: one request for so many.</summary>
    private const int DescriptorsPerRequest = 8;

    /// <summary>A file that is opened later reads ahead, until the advice is repeated after so many times the requests.</summary>
    private const int RepeatAfter = 64;

    /// <summary>More than a second's worth, on a disk that is slow enough for a compaction to need read-ahead.</summary>
    private const int RequestsOfCompaction = 4096;

    private readonly Lock _gate = new();
    private readonly string _prefix = (NativeFile.RealPath(folder) ?? folder) + '/';
    private volatile int _descriptors;
    private volatile bool _isOff;
    private int _scattered;

    public bool IsOff => _isOff;

    public void NoteDiskRead()
    {
        int needed = Math.Max(LeastScattered, _descriptors / DescriptorsPerRequest) * (_isOff ? RepeatAfter : 1);
        if (Interlocked.Increment(ref _scattered) >= needed && Interlocked.Exchange(ref _scattered, 0) >= needed)
        {
            Advise(isOff: true);
        }
    }

    /// <summary>Notes a read in key order. A scan calls it for each page, so that other reads do not turn read-ahead off halfway.</summary>
    public void NoteScan() => KeepOn(requests: 0);

    /// <summary>Notes that a compaction is moving page images, which is checked only once a second.</summary>
    public void NoteCompaction() => KeepOn(RequestsOfCompaction);

    private void KeepOn(int requests)
    {
        Volatile.Write(ref _scattered, Math.Min(_scattered, -requests));
        if (_isOff)
        {
            Advise(isOff: false);
        }
    }

    private void Advise(bool isOff)
    {
        lock (_gate)
        {
            if (!isOff && !_isOff)
            {
                return;
            }

            _isOff = isOff;
            try
            {
                string[] links = Directory.GetFileSystemEntries("/proc/self/fd");
                _descriptors = links.Length;
                foreach (string link in links.Where(IsStoreFile))
                {
                    int descriptor = int.Parse(Path.GetFileName(link.AsSpan()), CultureInfo.InvariantCulture);
                    using var file = new SafeFileHandle(descriptor, ownsHandle: false);
                    NativeIo.AdviseRandom(file, isOff);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The process has no free descriptor, or /proc is hidden. The advice is optional, so the caller's read goes on.
            }
        }
    }

    private bool IsStoreFile(string link) => new FileInfo(link).LinkTarget is { } path
        && path.StartsWith(_prefix, StringComparison.Ordinal) && Path.GetExtension(path.AsSpan()) is ".blob" or ".sst";
}
