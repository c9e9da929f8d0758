using System.Diagnostics;

namespace Redoubt.Processes;

/// <summary>Returns the garbage of a process that has nothing to do to the system. Not thread-safe.</summary>
internal sealed class MemoryRelease
{
    /// <summary>Status requests make garbage, which the collector would let grow to the size of the processor's cache.</summary>
    private const long MaxGarbageBytes = 2 << 20;

    /// <summary>Of a core.</summary>
    private const double QuietShare = 0.02;

    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(5);

    private (long At, TimeSpan Cpu) _since = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
    private long _allocated = -MaxGarbageBytes;
    private long _live;

    /// <summary>Collects, unless little was allocated since the last time.</summary>
    public void Run()
    {
        if (GC.GetTotalAllocatedBytes() - _allocated < MaxGarbageBytes)
        {
            return;
        }

        ProcessMemory.Release();
        (_allocated, _live) = (GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(forceFullCollection: false));
    }

    /// <summary>The same where work may come at any time: only after a while without any, and seldom with a large heap.</summary>
    /// <param name="free">Gives up buffers first.</param>
    public void RunIfQuiet(Action? free = null)
    {
        var (elapsed, cpu) = (Stopwatch.GetElapsedTime(_since.At), Environment.CpuUsage.TotalTime);
        if (elapsed < QuietFor)
        {
            return;
        }

        if (cpu - _since.Cpu < elapsed * QuietShare && GC.GetTotalAllocatedBytes() - _allocated > Math.Max(MaxGarbageBytes, _live / 2))
        {
            free?.Invoke();
            Run();
        }

        _since = (Stopwatch.GetTimestamp(), cpu);
    }
}
