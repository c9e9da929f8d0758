using Redoubt.Control.Gateway;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway;

/// <summary>The clients that have logged in. Any thread may call any member; none may block.</summary>
internal interface ISessions : IAsyncDisposable
{
    int Count { get; }

    /// <summary>
    /// Takes over a client, which has received ReadyForQuery, and its first backend. The session owns both connections from now on.
    /// </summary>
    void Adopt(LoggedInClient client, Backend backend);

    /// <summary>Called after every change of a route's primary, of its state, and after the loss of its link.</summary>
    /// <remarks>The sessions of a closed route end with 57P01.</remarks>
    void PrimaryChanged(Route route);

    /// <summary>Called after every change of <see cref="Route.Replicas"/>.</summary>
    void ReplicasChanged(Route route);

    /// <summary>Reports a route's sessions to its primary. The caller adds the logins under way.</summary>
    Task<ActivityAnswer> GetActivityAsync(Route route, ActivityQuery query);

    /// <summary>Drains a route that is no longer ready: saves each session's state when it is idle, and closes its backend.</summary>
    /// <param name="cancellation">Signalled when the primary gives the drain up or its link is lost.</param>
    /// <returns>How many sessions keep their backend or wait for one.</returns>
    Task<int> DrainAsync(Route route, DrainRequest request, CancellationToken cancellation);

    /// <summary>Cancels the statement of the session with this cancel key.</summary>
    /// <returns>False when no session has it.</returns>
    Task<bool> CancelAsync(CancelKey key);

    /// <summary>Cancels or terminates the route's session that has the request's process ID.</summary>
    Task<SignalAnswer> SignalAsync(Route route, SignalRequest request);

    /// <summary>Closes the backend of the longest-idle session that can move, because PostgreSQL has no connection left.</summary>
    /// <returns>False when there is no such session.</returns>
    Task<bool> MakeRoomAsync(Route route, CancellationToken cancellation);

    /// <summary>Makes a pool close a backend for a login's sake, and waits briefly for that. A null role or database means any.</summary>
    /// <returns>False when no pool has such a backend, or when the login is for a pool that has one itself.</returns>
    Task<bool> ShedAsync(BackendConnector wanting, string? role, string? database, CancellationToken cancellation);

    /// <summary>Describes the pools. The task never completes once the sessions are disposed.</summary>
    Task<PoolStatus> GetPoolsAsync();

    /// <summary>Ends every session with 57P01: an idle one at once, any other after its transaction or the timeout.</summary>
    Task StopAsync(TimeSpan timeout);
}
