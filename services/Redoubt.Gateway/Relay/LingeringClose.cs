namespace Redoubt.Gateway.Relay;

/// <summary>An endpoint's last owner: sends what is left, discards what arrives, and closes when the peer does or time is up.</summary>
internal sealed class LingeringClose : IEndpointOwner
{
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private LingeringClose()
    {
    }

    /// <summary>Closing a socket with unread input would reset it, and the peer could lose the last message.</summary>
    /// <param name="loop">The endpoint's loop, on which this is called.</param>
    /// <param name="endpoint">Is closed in any case.</param>
    /// <param name="timeout">The longest wait.</param>
    public static async Task CloseAsync(EventLoop loop, Endpoint endpoint, TimeSpan timeout)
    {
        if (endpoint.IsBroken || (endpoint.HasEnded && !endpoint.IsCongested))
        {
            endpoint.Dispose();
            return;
        }

        var closing = new LingeringClose();
        endpoint.Owner = closing;
        endpoint.Pause(false);
        if (!endpoint.IsCongested)
        {
            endpoint.EndSending();
        }

        await closing._over.Task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        loop.Post(endpoint.Dispose);
    }

    public void OnData(Endpoint source, ReadOnlySpan<byte> data)
    {
    }

    public void OnEnd(Endpoint source)
    {
        if (!source.IsCongested)
        {
            _over.TrySetResult();
        }
    }

    public void OnFlushed(Endpoint source)
    {
        source.EndSending();
        if (source.HasEnded)
        {
            _over.TrySetResult();
        }
    }

    public void OnFault(Exception exception) => _over.TrySetResult();
}
