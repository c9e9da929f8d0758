using System.Net.Sockets;

namespace Redoubt.Compute.Replica;

/// <summary>Serves each connection of PostgreSQL to one of the agent's sockets on a thread of its own.</summary>
internal static class SessionThreads
{
    /// <summary>Accepts until <paramref name="stop"/>, and then waits for the sessions.</summary>
    public static async Task AcceptAsync(Socket listener, Action<Socket> serve, CancellationToken stop)
    {
        var sessions = new List<Task>();
        while (!stop.IsCancellationRequested)
        {
            Socket? socket = null;
            try
            {
                socket = await listener.AcceptAsync(stop).ConfigureAwait(false);
                sessions.RemoveAll(s => s.IsCompleted);
                sessions.Add(Task.Factory.StartNew(
                    () => serve(socket), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
            }
            catch (Exception e) when (
                e is OperationCanceledException or SocketException or ObjectDisposedException or TaskSchedulerException)
            {
                // The end, the client has gone already, or there is no thread for it.
                socket?.Dispose();
            }
        }

        await Task.WhenAll(sessions).ConfigureAwait(false);
    }
}
