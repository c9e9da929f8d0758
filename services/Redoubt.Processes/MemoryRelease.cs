using Redoubt.Processes;

namespace Redoubt.Compute.Sleep;

/// <summary>Returns unused memory to the system during one sleep.</summary>
internal sealed class MemoryRelease
{
    /// <summary>Status requests make garbage, which the collector would let grow to the size of the processor's cache.</summary>
    private const long MaxGarbageBytes = 2 << 20;

    private long _allocated = -MaxGarbageBytes;

    /// <summary>Collects, unless little was allocated since the last time.</summary>
    public void Run()
    {
        if (GC.GetTotalAllocatedBytes() - _allocated < MaxGarbageBytes)
        {
            return;
        }

        ProcessMemory.Release();
        _allocated = GC.GetTotalAllocatedBytes();
    }
}
