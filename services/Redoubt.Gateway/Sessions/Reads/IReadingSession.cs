namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A session as its <see cref="SessionReads"/> sees it.</summary>
internal interface IReadingSession
{
    /// <summary>Whether <c>default_transaction_read_only</c> is on.</summary>
    bool IsReadOnlyByDefault { get; }

    /// <summary>Sends the client a replica's answer.</summary>
    void Deliver(ReplicaAnswer answer);

    /// <summary>Ends the session with a replica's FATAL error.</summary>
    void EndWith(byte[] error);

    /// <summary>Lets the session take its next step after a change.</summary>
    void Advance();
}
