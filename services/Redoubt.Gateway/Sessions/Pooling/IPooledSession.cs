using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>A session as its <see cref="Pool"/> sees it. Each call may call the pool back.</summary>
internal interface IPooledSession : ISocketOwner
{
    BackendConnector Connector { get; }

    /// <summary>Whether it has not ended, and neither the client nor the gateway has anything under way on a backend.</summary>
    bool IsAtRest { get; }

    /// <summary>Whether a request waits to be sent.</summary>
    bool HasRequest { get; }

    /// <summary>Called when the session has got a <see cref="PoolMember.Backend"/>, or has lost it to another session.</summary>
    void OnBackendChanged();

    /// <summary>Closes its backend, unless it has come to need it.</summary>
    void CloseBackend();

    /// <summary>Answers the waiting requests with an ErrorResponse. The session goes on.</summary>
    void FailRequests(byte[] error);

    /// <summary>Ends it with PostgreSQL's or the gateway's refusal of a login.</summary>
    void EndRefused(byte[] response);

    /// <summary>Ends it with a reason that completes "The session cannot move because".</summary>
    void Refuse(string reason);
}
