using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Redoubt.Gateway.Relay;

/// <summary>The relay's system calls, on plain descriptors. A negative result is minus <c>errno</c>.</summary>
internal static unsafe partial class Native
{
    public const int WouldBlock = -11; // EAGAIN
    public const uint Readable = 0x001; // EPOLLIN
    public const uint Writable = 0x004; // EPOLLOUT
    public const uint Broken = 0x008 | 0x010; // EPOLLERR | EPOLLHUP
    public const uint PeerClosed = 0x2000; // EPOLLRDHUP
    public const uint OneShot = 1u << 30; // EPOLLONESHOT

    private const int Interrupted = -4; // EINTR
    private const int NoSuchEntry = -2; // ENOENT
    private const int Peek = 0x2; // MSG_PEEK
    private const int DontWait = 0x40; // MSG_DONTWAIT
    private const int NoSignal = 0x4000; // MSG_NOSIGNAL
    private const int CloseOnExec = 0x80000;
    private const int NonBlocking = 0x800;
    private const int Add = 1, Delete = 2, Modify = 3; // EPOLL_CTL_*

    // The offset of the caller's token (epoll_data) in struct epoll_event, which is packed on x86-64 only.
    private static readonly int TokenAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;

    public static int EventLength => TokenAt + sizeof(long);

    public static int Receive(int socket, Span<byte> buffer, bool peek = false)
    {
        fixed (byte* bytes = buffer)
        {
            return Result((int)Recv(socket, bytes, (nuint)buffer.Length, DontWait | (peek ? Peek : 0)));
        }
    }

    public static int Send(int socket, ReadOnlySpan<byte> buffer)
    {
        fixed (byte* bytes = buffer)
        {
            return Result((int)Send(socket, bytes, (nuint)buffer.Length, DontWait | NoSignal));
        }
    }

    public static void EndSending(int socket) => _ = Shutdown(socket, 1 /* SHUT_WR */);

    public static int CreateEpoll() => Check(Result(EpollCreate(CloseOnExec)));

    /// <summary>Sets the events that are watched on a descriptor, whether it is in the set already or not.</summary>
    public static int Watch(int epoll, int descriptor, uint events, long token)
    {
        byte* watched = stackalloc byte[16];
        *(uint*)watched = events;
        *(long*)(watched + TokenAt) = token;
        int result = Result(EpollControl(epoll, Modify, descriptor, watched));
        return result == NoSuchEntry ? Result(EpollControl(epoll, Add, descriptor, watched)) : result;
    }

    public static void Unwatch(int epoll, int descriptor) => _ = EpollControl(epoll, Delete, descriptor, null);

    /// <summary>Waits for events and returns their number; <see cref="EventAt"/> reads them.</summary>
    public static int Wait(int epoll, Span<byte> events, int timeoutMs)
    {
        fixed (byte* bytes = events)
        {
            int count = Result(EpollWait(epoll, bytes, events.Length / EventLength, timeoutMs));
            return count == Interrupted ? 0 : Check(count);
        }
    }

    public static (uint Events, long Token) EventAt(ReadOnlySpan<byte> events, int index)
    {
        var entry = events[(index * EventLength)..];
        return (MemoryMarshal.Read<uint>(entry), MemoryMarshal.Read<long>(entry[TokenAt..]));
    }

    public static int CreateSignal() => Check(Result(EventFd(0, CloseOnExec | NonBlocking)));

    public static void Raise(int signal) => _ = EventFdWrite(signal, 1);

    public static void Lower(int signal) => _ = EventFdRead(signal, out _);

    public static void Close(int descriptor) => _ = CloseDescriptor(descriptor);

    /// <exception cref="IOException">The result is an error.</exception>
    public static int Check(int result) => result >= 0 ? result : throw new IOException(new Win32Exception(-result).Message);

    private static int Result(int result) => result >= 0 ? result : -Marshal.GetLastPInvokeError();

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Recv(int socket, byte* buffer, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(int socket, byte* buffer, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "shutdown")]
    private static partial int Shutdown(int socket, int how);

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int EpollCreate(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int EpollControl(int epoll, int operation, int descriptor, byte* watched);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int EpollWait(int epoll, byte* events, int most, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int EventFd(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write")]
    private static partial int EventFdWrite(int descriptor, ulong value);

    [LibraryImport("libc", EntryPoint = "eventfd_read")]
    private static partial int EventFdRead(int descriptor, out ulong value);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int CloseDescriptor(int descriptor);
}
