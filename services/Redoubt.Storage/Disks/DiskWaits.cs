using System.Diagnostics;
using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>
/// Measures how long recent page requests have waited for the disk. Computes use it to divide their reads among the copies.
/// Thread-safe: a race loses at most a sample.
/// </summary>
/// <param name="readAhead">Is notified of each request that has read from the disk.</param>
internal sealed class DiskWaits(ReadAhead? readAhead = null)
{
    /// <summary>A throttled disk answers most reads at once and a few after 100 ms, so the mean needs many samples.</summary>
    private const double Weight = 1.0 / 128;

    private double _meanMs;

    /// <summary>A request that memory has served counts as 0, however long it waited for a core or for WAL.</summary>
    public double MeanMs => Volatile.Read(ref _meanMs);

    /// <summary>Measures what this thread reads until the result is disposed.</summary>
    public Request Measure() => new(this, Stopwatch.GetTimestamp(), ThreadUsage.SectorsRead);

    private void End(long began, bool hasRead)
    {
        double ms = hasRead ? Stopwatch.GetElapsedTime(began).TotalMilliseconds : 0;
        Volatile.Write(ref _meanMs, MeanMs + (Weight * (ms - MeanMs)));
        if (hasRead)
        {
            readAhead?.NoteDiskRead();
        }
    }

    internal readonly ref struct Request(DiskWaits waits, long began, long sectors)
    {
        public void Dispose() => waits.End(began, hasRead: ThreadUsage.SectorsRead != sectors);
    }
}
