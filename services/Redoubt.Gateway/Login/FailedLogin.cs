using System.Buffers.Binary;
using System.Security.Cryptography;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Scram;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>
/// Treats a password that the gateway has rejected as PostgreSQL would: it applies <c>auth_delay</c>, and causes a failed login for the
/// authentication hooks of preloaded libraries. A sleeping database is not woken for that.
/// </summary>
internal sealed class FailedLogin(Route route, StartupPacket startup, RoleLogin login, HbaRequest request, GatewayOptions options)
{
    private const int MaxMessageBytes = 64 << 10;

    /// <summary>Completes when the client may get its error.</summary>
    public async Task HandleAsync(CancellationToken cancellation)
    {
        var policy = route.Policy;
        var delay = Task.Delay(policy.FailureDelayMs, cancellation);
        if (policy.ReportsFailures && route is { IsReady: true, Primary: { } primary })
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation, primary.Replaced);
            timeout.CancelAfter(options.LoginTimeout);
            try
            {
                await ReportAsync(primary, timeout.Token);
            }
            catch (Exception e) when (Connections.IsBroken(e) || e is RefusedException or OperationCanceledException)
            {
                // The client is refused all the same.
            }
        }

        await delay;
    }

    private static byte[]? DataOf(Message message, int code) =>
        message.Type == 'R' && BinaryPrimitives.TryReadInt32BigEndian(message.Body, out int found) && found == code
            ? message.Body[sizeof(int)..].ToArray()
            : null;

    /// <summary>Makes PostgreSQL see a failed login of the role, by running a SCRAM exchange with a random key.</summary>
    private async Task ReportAsync(Primary primary, CancellationToken cancellation)
    {
        await route.FailureReports.WaitAsync(cancellation);
        try
        {
            using var connection = await Connections.OpenAsync(primary.EndPoint, request.Tls, cancellation);

            // A rule that trusts the gateway would start a session for a client that has proved nothing. Nor do its options go along.
            var own = new HbaRequest(Listener.AddressOf(connection.Transport.Socket.LocalEndPoint), request.Tls, startup.Database);
            var rules = await HbaMatcher.MatchAsync(login.Rules, own, route.IsLocal, cancellation);
            var packet = new MessageBuilder().Int32(RequestCodes.Protocol30).Text("user").Text(startup.User);
            packet.Text("database").Text(startup.Database).Byte('\0');
            if (!rules.All(rule => rule?.Method is "scram-sha-256" or "md5")
                || DataOf(await AskAsync(packet.ToArray()), AuthenticationCodes.Sasl) is null)
            {
                return;
            }

            var keys = new ScramKeys(RandomNumberGenerator.GetBytes(ScramVerifier.KeyBytes), ScramVerifier.Mock(startup.User, ""));
            var scram = new ScramClient(keys, [ScramVerifier.Mechanism], binding: null);
            if (DataOf(await AskAsync(scram.InitialResponse), AuthenticationCodes.SaslContinue) is { } serverFirst)
            {
                await AskAsync(new MessageBuilder('p').Bytes(scram.Continue(serverFirst)).ToArray());
            }

            async Task<Message> AskAsync(ReadOnlyMemory<byte> question)
            {
                await connection.WriteAsync(question, cancellation);
                while (true)
                {
                    // Notices may precede the answer.
                    if (await connection.ReadMessageAsync(MaxMessageBytes, cancellation) is { Type: 'R' or 'E' } answer)
                    {
                        return answer;
                    }
                }
            }
        }
        finally
        {
            route.FailureReports.Release();
        }
    }
}
