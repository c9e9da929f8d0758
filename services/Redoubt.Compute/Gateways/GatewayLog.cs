using System.Net;

namespace Redoubt.Compute.Gateways;

internal static partial class GatewayLog
{
    [LoggerMessage(3801, LogLevel.Warning, "No link to the gateway at {Address}: {Problem}")]
    public static partial void GatewayUnreachable(this ILogger logger, IPEndPoint address, string problem);

    [LoggerMessage(3802, LogLevel.Warning, "Logins through the gateway cannot be checked: {Problem}")]
    public static partial void LoginNotRead(this ILogger logger, string problem);

    [LoggerMessage(3803, LogLevel.Warning, "{Count} gateway(s) did not confirm the drain; PostgreSQL stops regardless")]
    public static partial void DrainUnconfirmed(this ILogger logger, int count);
}
