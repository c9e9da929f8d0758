using System.Diagnostics;

namespace Redoubt.Processes;

/// <summary>Collects an idle process's garbage and returns the memory to the operating system. Not thread-safe.</summary>
internal sealed class MemoryRelease
{
    /// <summary>Status requests make garbage, which the collector would let grow to the size of the processor's cache.</summary>
    private const long MaxGarbageBytes = 2 << 20;

    /// <summary>A process that uses less than this share of a core counts as idle.</summary>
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
        _allocated = GC.GetTotalAllocatedBytes();
        _live = GC.GetTotalMemory(forceFullCollection: false);
    }

    /// <summary>Collects in a process that may get work at any time: only after an idle while, and seldom with a large heap.</summary>
    /// <param name="free">Gives up buffers first.</param>
    public void RunIfQuiet(Action? free = null)
    {
        var elapsed = Stopwatch.GetElapsedTime(_since.At);
        var cpu = Environment.CpuUsage.TotalTime;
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
