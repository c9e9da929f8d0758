using System.Collections.Concurrent;

namespace Redoubt.Gateway.Relay;

/// <summary>Lets tasks wait for sockets that the relay has not taken over: those of logins and of cancel requests.</summary>
internal static class Readiness
{
    private static readonly ConcurrentDictionary<long, TaskCompletionSource> Waiters = new();
    private static readonly int ForReading = Start();
    private static readonly int ForWriting = Start();
    private static long _lastToken;

    /// <summary>Completes the waiter when the socket is ready or broken. The socket must stay open during the call.</summary>
    /// <returns>A token for <see cref="Forget"/>.</returns>
    public static long Notify(int socket, bool writing, TaskCompletionSource waiter)
    {
        long token = Interlocked.Increment(ref _lastToken);
        Waiters[token] = waiter;
        uint events = (writing ? Native.Writable : Native.Readable) | Native.OneShot;
        int result = Native.Watch(writing ? ForWriting : ForReading, socket, events, token);
        if (result < 0)
        {
            Forget(token);
            Native.Check(result);
        }

        return token;
    }

    public static void Forget(long token) => Waiters.TryRemove(token, out _);

    /// <summary>Removes a socket from both epoll sets when the relay takes it over, so that its packets cost nothing here.</summary>
    public static void Release(int socket)
    {
        Native.Unwatch(ForReading, socket);
        Native.Unwatch(ForWriting, socket);
    }

    private static int Start()
    {
        int epoll = Native.CreateEpoll();
        new Thread(() => Run(epoll)) { IsBackground = true, Name = "readiness" }.UnsafeStart();
        return epoll;
    }

    private static void Run(int epoll)
    {
        byte[] events = new byte[64 * Native.EventLength];
        while (true)
        {
            int count = Native.Wait(epoll, events, timeoutMs: -1);
            for (int i = 0; i < count; i++)
            {
                if (Waiters.TryRemove(Native.EventAt(events, i).Token, out var waiter))
                {
                    waiter.TrySetResult();
                }
            }
        }
    }
}
