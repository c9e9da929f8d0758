using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Redoubt.Processes;

/// <summary>What this process may open. Connections leave some of it to everything else: .NET ends a process that cannot start a thread, and that takes a
/// descriptor.</summary>
public static partial class Descriptors
{
    private const int KeptFree = 32;
    private const int NumberOfFiles = 7; // RLIMIT_NOFILE

    /// <summary><c>RLIMIT_NOFILE</c> of this process: the soft limit, which .NET has raised to the hard one.</summary>
    public static int Limit => GetRLimit(NumberOfFiles, out var limit) == 0 && limit.Soft < int.MaxValue ? (int)limit.Soft : int.MaxValue;

    /// <summary>Raises the soft limit to the hard one, in a native program too. Best effort.</summary>
    public static void RaiseLimit()
    {
        if (GetRLimit(NumberOfFiles, out var limit) == 0)
        {
            _ = SetRLimit(NumberOfFiles, limit with { Soft = limit.Hard });
        }
    }

    /// <summary>Closes a connection that took one of the last descriptors. The kernel gives the lowest that is free, so its number says how many are in
    /// use.</summary>
    /// <param name="accepted">Just accepted.</param>
    /// <exception cref="SocketException">It was closed, as if none had been left.</exception>
    public static void Spare(Socket accepted)
    {
        if (accepted.Handle >= Limit - KeptFree)
        {
            accepted.Dispose();
            throw new SocketException((int)SocketError.TooManyOpenSockets);
        }
    }

    [LibraryImport("libc", EntryPoint = "getrlimit64")]
    private static partial int GetRLimit(int resource, out ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit64")]
    private static partial int SetRLimit(int resource, in ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential)]
    private struct ResourceLimit
    {
        public ulong Soft;
        public ulong Hard;
    }
}
