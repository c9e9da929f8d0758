using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Redoubt.Processes;

/// <summary>A level-triggered epoll(7) instance. The kernel removes a descriptor from it when the descriptor is closed.</summary>
public sealed unsafe partial class Epoll : IDisposable
{
    private const int AddOperation = 1;
    private const int RemoveOperation = 2;
    private const uint Readable = 1;
    private const int Interrupted = 4; // EINTR

    // struct epoll_event is a 32-bit event mask and a 64-bit token. It is packed on x86-64 only, so the token's offset differs.
    private static readonly int TokenAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventLength = TokenAt + sizeof(long);

    private readonly SafeFileHandle _handle = new(Check(Create(OpenFlags.CloseOnExec)), ownsHandle: true);

    /// <summary>Watches a descriptor for its end, and with <paramref name="forData"/> for bytes too.</summary>
    public void Add(SafeHandle descriptor, long token, bool forData = true)
    {
        byte* watched = stackalloc byte[16];
        *(uint*)watched = forData ? Readable : 0;
        *(long*)(watched + TokenAt) = token;
        Check(Control(_handle, AddOperation, descriptor, watched));
    }

    /// <summary>Stops watching a descriptor that another thread or a child process may keep open a while longer.</summary>
    public void Remove(SafeHandle descriptor) => _ = Control(_handle, RemoveOperation, descriptor, null);

    /// <returns>How many of their tokens it has written.</returns>
    public int Wait(Span<long> tokens)
    {
        byte* events = stackalloc byte[tokens.Length * EventLength];
        int count = WaitForEvents(_handle, events, tokens.Length, timeoutMs: -1);
        count = count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Check(count);
        for (int i = 0; i < count; i++)
        {
            tokens[i] = *(long*)(events + (i * EventLength) + TokenAt);
        }

        return count;
    }

    public void Dispose() => _handle.Dispose();

    private static int Check(int result) =>
        result >= 0 ? result : throw new IOException($"epoll failed: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle epoll, int operation, SafeHandle descriptor, byte* watched);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitForEvents(SafeFileHandle epoll, byte* events, int most, int timeoutMs);
}
