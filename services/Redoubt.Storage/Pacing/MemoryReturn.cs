namespace Redoubt.Storage.Pacing;

/// <summary>
/// Decides when the process returns memory to the system: once it has grown and is quiet again (decision 0218). A connected writer
/// does not prevent that. Not thread-safe.
/// </summary>
/// <param name="cpuTime">Reads the CPU time that the process has used so far.</param>
internal sealed class MemoryReturn(TimeProvider time, Func<TimeSpan> cpuTime, Func<long> residentBytes)
{
    /// <summary>The least growth in bytes that is worth the pause of a garbage collection.</summary>
    public const long Growth = 32 << 20;

    /// <summary>A process is quiet when it has used less than <see cref="QuietShare"/> of a core over this time.</summary>
    public static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(5);

    private const double QuietShare = 0.1;
    private (long At, TimeSpan Cpu) _since = (time.GetTimestamp(), cpuTime());
    private long? _least;
    private bool _hasFreed;

    /// <summary>About so many bytes are no longer in use, though the process has not grown.</summary>
    public void NoteFreed(long bytes) => _least -= bytes;

    /// <summary>Once in each round of maintenance.</summary>
    /// <param name="isBusy">The process has work that its CPU time may not show.</param>
    /// <param name="release">Returns free memory to the system. It comes a round later, because RocksDB frees in the background.</param>
    public void Round(bool isBusy, Action free, Action release)
    {
        _least ??= residentBytes();
        if (_hasFreed && !isBusy)
        {
            release();
            _least = residentBytes();
        }

        _hasFreed = false;
        var elapsed = time.GetElapsedTime(_since.At);
        if (!isBusy && elapsed < QuietFor)
        {
            return;
        }

        var cpu = cpuTime();
        bool isQuiet = !isBusy && cpu - _since.Cpu < elapsed * QuietShare;
        _since = (time.GetTimestamp(), cpu);
        if (isQuiet && residentBytes() > _least + Growth)
        {
            free();
            _hasFreed = true;
        }
    }
}
