using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>The managed and the native heap of this process.</summary>
public static partial class ProcessMemory
{
    /// <summary>Collects all garbage and returns the free memory of both heaps to the system. Managed threads pause meanwhile.</summary>
    public static void Release()
    {
        // Finalizers free native memory: TLS contexts, certificates and mappings.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _ = TrimHeap(0);
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int TrimHeap(nuint pad);
}
