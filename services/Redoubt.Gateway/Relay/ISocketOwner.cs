namespace Redoubt.Gateway.Relay;

/// <summary>Gets a <see cref="RelaySocket"/>'s events, on the loop's thread and never during its own call to the socket.</summary>
internal interface ISocketOwner
{
    /// <summary>Takes all of the bytes; their buffer is used again after the call.</summary>
    void OnData(RelaySocket source, ReadOnlySpan<byte> data);

    /// <summary>Nothing more will arrive.</summary>
    void OnEnd(RelaySocket source);

    /// <summary>The bytes that the socket did not take at once are sent, or can never be.</summary>
    void OnFlushed(RelaySocket source);

    /// <summary>One of the other methods has thrown.</summary>
    void OnFault(Exception exception);
}
