using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;

namespace Redoubt.Local.Zones;

/// <summary>A timerfd(2) on the clock of <see cref="Stopwatch"/>. Sleeps and epoll's timeout have only 1 ms resolution.</summary>
internal sealed partial class PreciseTimer : IDisposable
{
    private const int Monotonic = 1;
    private const int Absolute = 1;

    /// <summary>Readable from the time that was set until another is set.</summary>
    public SafeFileHandle Handle { get; } = new(Create(Monotonic, OpenFlags.CloseOnExec), ownsHandle: true);

    /// <summary>
    /// Asks for the shortest time slice, with which the calling thread preempts others when it wakes. That needs no privilege.
    /// Kernels before 6.12 ignore it.
    /// </summary>
    public static void WakePromptly()
    {
        // struct sched_attr: size and policy; flags (SCHED_FLAG_KEEP_POLICY); nice and priority; runtime in ns; deadline; period.
        ReadOnlySpan<long> attributes = [48, 8, 0, 100_000, 0, 0];
        long schedSetAttr = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 314 : 274;
        _ = SystemCall(schedSetAttr, 0, attributes, 0);
    }

    /// <summary>Sets it to a timestamp; 0 stops it.</summary>
    public void Set(long timestamp)
    {
        var (seconds, nanoseconds) = Math.DivRem(timestamp, Stopwatch.Frequency);
        _ = SetTime(Handle, Absolute, [0, 0, seconds, nanoseconds], 0);
    }

    public void Dispose() => Handle.Dispose();

    [LibraryImport("libc", EntryPoint = "timerfd_create")]
    private static partial int Create(int clock, int flags);

    [LibraryImport("libc", EntryPoint = "timerfd_settime")]
    private static partial int SetTime(SafeFileHandle timer, int flags, ReadOnlySpan<long> intervalAndValue, nint old);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial long SystemCall(long number, long thread, ReadOnlySpan<long> attributes, long flags);
}
