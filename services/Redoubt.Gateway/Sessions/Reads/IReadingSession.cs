namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What <see cref="SessionReads"/> asks of its session.</summary>
internal interface IReadingSession
{
    /// <summary>Whether <c>default_transaction_read_only</c> is on.</summary>
    bool IsReadOnlyByDefault { get; }

    /// <summary>Sends the client a replica's answer.</summary>
    void Deliver(ReplicaAnswer answer);

    /// <summary>Ends the session with a replica's FATAL error.</summary>
    void EndWith(byte[] error);

    /// <summary>Something has changed.</summary>
    void Advance();
}
