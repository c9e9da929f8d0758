using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>getrusage(2) for the calling thread.</summary>
internal static unsafe partial class ThreadUsage
{
    // sys/resource.h: RUSAGE_THREAD, and the length of struct rusage and the place of ru_inblock in longs.
    private const int OfThread = 1, Longs = 18, InBlock = 11;

    /// <summary>Sectors of 512 bytes that this thread has read from disks, not the page cache. 0 if the kernel does not count.</summary>
    public static long SectorsRead
    {
        get
        {
            long* usage = stackalloc long[Longs];
            return GetUsage(OfThread, usage) == 0 ? usage[InBlock] : 0;
        }
    }

    [LibraryImport("libc", EntryPoint = "getrusage")]
    private static partial int GetUsage(int who, long* usage);
}
