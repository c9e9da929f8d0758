using System.Diagnostics;
using System.Globalization;

namespace Redoubt.Shared;

/// <summary>
/// Measures the time that the machine has offered to a runnable process. It keeps wall-clock time on an idle machine, runs slower in
/// proportion while more threads are runnable than there are CPUs, and almost stands still while the machine is paused or stalled on I/O.
/// </summary>
internal static class FairClock
{
    /// <summary>The clock never runs slower than this, so that a wait ends on any machine.</summary>
    private const double LeastRate = 0.1;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static long _ticks;

    static FairClock() => new Thread(Run) { IsBackground = true, Name = "fair clock" }.UnsafeStart();

    /// <summary>The time since the clock's first use.</summary>
    public static TimeSpan Now => new(Volatile.Read(ref _ticks));

    /// <summary>How far the clock advances in one tick.</summary>
    /// <param name="elapsed">The wall-clock time since the last tick. What exceeds two ticks was a pause of this process.</param>
    /// <param name="stalled">The part of it in which every task that had work waited for I/O.</param>
    /// <param name="runnable">The machine's runnable threads, without the clock's own.</param>
    /// <param name="cpus">The CPUs that they share.</param>
    public static TimeSpan Advance(TimeSpan elapsed, TimeSpan stalled, int runnable, int cpus)
    {
        double rate = Math.Min(1, (double)cpus / Math.Max(runnable, 1)) * (1 - (stalled / elapsed));
        return (elapsed < 2 * Tick ? elapsed : 2 * Tick) * Math.Max(rate, LeastRate);
    }

    private static void Run()
    {
        var (last, stalledBefore) = (Stopwatch.GetTimestamp(), IoStall());
        while (true)
        {
            Thread.Sleep(Tick);
            var (now, stalled) = (Stopwatch.GetTimestamp(), IoStall());
            var step = Advance(Stopwatch.GetElapsedTime(last, now), stalled - stalledBefore, Runnable() - 1, Environment.ProcessorCount);
            Interlocked.Add(ref _ticks, step.Ticks);
            (last, stalledBefore) = (now, stalled);
        }
    }

    private static int Runnable() =>
        Read("/proc/loadavg") is { } text ? int.Parse(text.Split(' ', '/')[3], CultureInfo.InvariantCulture) : 0;

    /// <summary>The total of the line "full", which comes last. Zero on a kernel without pressure stall information.</summary>
    private static TimeSpan IoStall() => Read("/proc/pressure/io") is { } text
        ? TimeSpan.FromMicroseconds(long.Parse(text.AsSpan(text.LastIndexOf('=') + 1), CultureInfo.InvariantCulture))
        : TimeSpan.Zero;

    private static string? Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
