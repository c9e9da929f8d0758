namespace Redoubt.Gateway.Relay;

/// <summary>A socket's last owner: sends what is left, discards what arrives, and closes when the peer does or time is up.</summary>
internal sealed class LingeringClose : ISocketOwner
{
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private LingeringClose()
    {
    }

    /// <summary>Closing a socket with unread input would reset it, and the peer could lose the last message.</summary>
    /// <param name="loop">The socket's loop, on which this is called.</param>
    /// <param name="socket">Is closed in any case.</param>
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
