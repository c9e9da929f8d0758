using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Redoubt.Processes;

/// <summary>An eventfd(2) that wakes another thread from poll(2).</summary>
internal sealed partial class PollSignal : IDisposable
{
    private readonly SafeFileHandle _handle = Create(0, OpenFlags.CloseOnExec) is >= 0 and var descriptor
        ? new(descriptor, ownsHandle: true)
        : throw new IOException($"eventfd failed: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");

    /// <summary>The entry for poll(2). It is readable while the signal is set.</summary>
    public PollFd Polled => new() { Fd = (int)_handle.DangerousGetHandle(), Events = NativePoll.Readable };

    public void Set()
    {
        try
        {
            _ = Write(_handle, 1);
        }
        catch (ObjectDisposedException)
        {
            // The signal is disposed of, so no thread is left to wake.
        }
    }

    /// <summary>Clears the signal. If the signal is not set, the call blocks until it is.</summary>
    public void Reset() => _ = Read(_handle, out _);

    public void Dispose() => _handle.Dispose();

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int Create(uint count, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    private static partial int Write(SafeFileHandle signal, ulong count);

    [LibraryImport("libc", EntryPoint = "eventfd_read")]
    private static partial int Read(SafeFileHandle signal, out ulong count);
}
