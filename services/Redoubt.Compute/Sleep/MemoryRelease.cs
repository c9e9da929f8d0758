using System.Runtime.InteropServices;

namespace Redoubt.Compute.Sleep;

/// <summary>Returns unused memory to the system during one sleep.</summary>
internal sealed partial class MemoryRelease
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

        // Finalizers free native memory: TLS contexts, certificates and mappings.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _ = TrimHeap(0);
        _allocated = GC.GetTotalAllocatedBytes();
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint pad);
}
