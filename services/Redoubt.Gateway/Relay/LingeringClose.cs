namespace Redoubt.Gateway.Relay;

/// <summary>Closes a socket gracefully: sends what is left, discards input, and waits for the peer's close or a timeout.</summary>
internal sealed class LingeringClose : ISocketOwner
{
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Call it on the loop. A plain close with unread input would reset the socket, and the peer could lose the last message.
    /// </summary>
    public static async Task CloseAsync(EventLoop loop, RelaySocket socket, TimeSpan timeout)
    {
        if (socket.IsBroken || (socket.HasEnded && !socket.IsCongested))
        {
            socket.Dispose();
            return;
        }

        var closing = new LingeringClose();
        socket.Owner = closing;
        socket.Pause(false);
        if (!socket.IsCongested)
        {
            socket.EndSending();
        }

        await closing._over.Task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        loop.Post(socket.Dispose);
    }

    public void OnData(RelaySocket source, ReadOnlySpan<byte> data)
    {
    }

    public void OnEnd(RelaySocket source)
    {
        if (!source.IsCongested)
        {
            _over.TrySetResult();
        }
    }

    public void OnFlushed(RelaySocket source)
    {
        source.EndSending();
        if (source.HasEnded)
        {
            _over.TrySetResult();
        }
    }

    public void OnFault(Exception exception) => _over.TrySetResult();
}
