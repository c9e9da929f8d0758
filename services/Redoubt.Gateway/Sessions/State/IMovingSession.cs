using Redoubt.Gateway.Login;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>A session as its <see cref="Attachment"/> sees it.</summary>
internal interface IMovingSession
{
    BackendConnector Connector { get; }

    bool IsEnded { get; }

    bool HasBackend { get; }

    /// <summary>Takes a backend that has just logged in.</summary>
    void Connect(Backend backend);

    /// <summary>Sends requests of the gateway's own to its backend.</summary>
    /// <exception cref="IOException">The backend is gone.</exception>
    Task<List<StepResult>> ExchangeAsync(RequestBatch batch);

    /// <summary>Sends the client a ParameterStatus with this body, unless it has that value.</summary>
    void Report(byte[] parameter);

    /// <summary>Called when the session's state is restored.</summary>
    void NoteMoved();

    /// <summary>Ends it with PostgreSQL's or the gateway's refusal of a login.</summary>
    void EndRefused(byte[] response);

    /// <summary>Ends it with a reason that completes "The session cannot move because".</summary>
    void Refuse(string reason);
}
