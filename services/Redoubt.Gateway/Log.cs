using System.Net;

namespace Redoubt.Gateway;

/// <summary>The gateway's log messages.</summary>
internal static partial class Log
{
    [LoggerMessage(LogLevel.Information, "Listening for clients on {Clients} and for agents on {Agents}")]
    public static partial void Listening(this ILogger logger, IPEndPoint clients, IPEndPoint agents);

    [LoggerMessage(LogLevel.Information, "Agent {Agent} at {Address} is {State} in epoch {Epoch}")]
    public static partial void AgentChanged(this ILogger logger, string agent, IPAddress address, string state, long epoch);

    [LoggerMessage(LogLevel.Information, "Replica {Agent} at {Address} {Change}")]
    public static partial void ReplicaChanged(this ILogger logger, string agent, IPAddress address, string change);

    [LoggerMessage(LogLevel.Information, "The link to agent {Agent} has ended: {Reason}")]
    public static partial void LinkEnded(this ILogger logger, string agent, string reason);

    [LoggerMessage(LogLevel.Warning, "Refused a link from {Address}: {Reason}")]
    public static partial void LinkRefused(this ILogger logger, IPAddress address, string reason);

    [LoggerMessage(LogLevel.Information, "Refused a client from {Address} with {SqlState}: {Reason}")]
    public static partial void LoginRefused(this ILogger logger, IPAddress address, string sqlState, string reason);

    [LoggerMessage(LogLevel.Warning, "Cannot accept connections on {Address}: {Reason}")]
    public static partial void AcceptFailed(this ILogger logger, IPEndPoint address, string reason);

    [LoggerMessage(LogLevel.Warning, "The previous certificate stays in use: {Reason}")]
    public static partial void CertificateRefused(this ILogger logger, string reason);

    [LoggerMessage(LogLevel.Information, "Stopping with {Sessions} sessions")]
    public static partial void Stopping(this ILogger logger, int sessions);

    [LoggerMessage(LogLevel.Information, "Ended a session that cannot move: {Reason}")]
    public static partial void SessionCannotMove(this ILogger logger, string reason);

    [LoggerMessage(LogLevel.Error, "A connection ended with an unexpected error; please report it")]
    public static partial void Unexpected(this ILogger logger, Exception exception);
}
