using System.Net;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>Counts, logs and sends the errors that end logins.</summary>
internal sealed class Refusals(GatewayMetrics metrics, ILogger logger)
{
    private static readonly TimeSpan ErrorTimeout = TimeSpan.FromSeconds(1);
    private readonly LogLimit _logLimit = new();

    /// <summary>Puts AuthenticationOk before the error. libpq then does not retry without TLS, so its user sees only this error.</summary>
    public static RefusedException WithoutRetry(RefusedException refusal) =>
        new(refusal.SqlState, refusal.Message) { Response = [.. ClientPrompt.Request(AuthenticationCodes.Ok, []), .. refusal.Response] };

    public async Task SendAsync(Connection client, IPAddress address, RefusedException refusal)
    {
        string result = refusal.SqlState switch
        {
            SqlStates.InvalidAuthorization or SqlStates.InvalidPassword => "denied",
            SqlStates.CannotConnectNow or SqlStates.AdminShutdown => "unavailable",
            SqlStates.TooManyConnections => "too_many",
            SqlStates.ProtocolViolation or SqlStates.FeatureNotSupported or SqlStates.InvalidParameterValue => "invalid",
            _ => "error",
        };
        metrics.Logins.WithLabels(result).Inc();
        if (result != "invalid" && _logLimit.Allows())
        {
            string reason = string.Concat(refusal.Message.Select(c => char.IsControl(c) ? '?' : c));
            logger.LoginRefused(address, refusal.SqlState, reason);
        }

        using var timeout = new CancellationTokenSource(ErrorTimeout);
        try
        {
            await client.WriteAsync(refusal.Response, timeout.Token);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            // The client has left, or does not read.
        }
    }
}
