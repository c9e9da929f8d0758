using System.Net.Sockets;
using Npgsql;

namespace Redoubt.Migration.Logical;

/// <summary>Classifies and describes the errors of import steps.</summary>
internal static class Failures
{
    /// <summary>Whether a server was unreachable, so that a retry may succeed.</summary>
    public static bool IsOutage(Exception error) => error switch
    {
        CliException { InnerException: { } cause } => IsOutage(cause),
        PostgresException refused => refused.SqlState is ['0', '8', ..] or ['5', '7', 'P', ..] or PostgresErrorCodes.TooManyConnections,
        _ => error is NpgsqlException or IOException or SocketException or TimeoutException,
    };

    /// <summary>Whether a server has refused the role or its password.</summary>
    public static bool IsOfLogin(Exception error) => error.GetBaseException() is PostgresException { SqlState: ['2', '8', ..] };

    /// <param name="doing">What the step was doing, as a sentence.</param>
    public static string Describe(Exception error, string? doing) => error is CliException ? error.Message
        : $"{doing?.TrimEnd('.') ?? "A step"} failed: {(error as PostgresException)?.MessageText ?? error.Message.TrimEnd('.')}.";
}
