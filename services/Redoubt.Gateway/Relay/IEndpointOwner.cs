namespace Redoubt.Gateway.Relay;

/// <summary>Is told what happens on an <see cref="Endpoint"/>, on the loop's thread and never from within a call of its own.</summary>
internal interface IEndpointOwner
{
    /// <summary>Takes all of the bytes; their buffer is used again after the call.</summary>
    void OnData(Endpoint source, ReadOnlySpan<byte> data);

    /// <summary>Nothing more will arrive.</summary>
    void OnEnd(Endpoint source);

    /// <summary>The bytes that the socket did not take at once are sent, or can never be.</summary>
    void OnFlushed(Endpoint source);

    /// <summary>One of the other methods has thrown.</summary>
    void OnFault(Exception exception);
}
