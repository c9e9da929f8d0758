using System.Buffers.Binary;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Scram;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway.Login;

/// <summary>One attempt to log in to PostgreSQL for a client.</summary>
/// <param name="prompt">Null when the client cannot be asked.</param>
internal sealed class BackendLogin(Route route, Credentials credentials, RoleLogin login, ClientPrompt? prompt)
{
    private const int MaxMessageBytes = 1 << 20;
    private const int MaxGreetingBytes = 4 << 20;
    private readonly List<Message> _greeting = [];
    private byte[]? _report;
    private int _greetingBytes;
    private bool _holdsSlot;

    /// <summary>Chooses the commits that the backend is asked to report.</summary>
    public CommitSampler Commits { get; init; }

    public static RefusedException DifferentMethods() => new(
        SqlStates.InvalidAuthorization,
        "pg_hba.conf authenticates the client's address and the gateway's address differently; use one rule for both");

    /// <exception cref="RefusedException">PostgreSQL refuses, or has not checked what the client's own rule demands.</exception>
    public async Task<Backend> RunAsync(Primary primary, StartupPacket startup, HbaDecision decision, CancellationToken cancellation)
    {
        await route.Opens.WaitAsync(cancellation);
        _holdsSlot = true;
        Connection? connection = null;
        try
        {
            connection = await Connections.OpenAsync(primary.EndPoint, credentials.Request.Tls, cancellation);
            if (decision.Method == LoginMethod.Relayed)
            {
                var own = credentials.Request with { Address = Listener.AddressOf(connection.Transport.Socket.LocalEndPoint) };
                if (!(await HbaMatcher.MatchAsync(login.Rules, own, route.IsLocal, cancellation)).All(decision.IsCheckedBy))
                {
                    throw DifferentMethods();
                }
            }

            bool isTraced = Commits.IsOn && primary.State.TracesCommits;
            await connection.WriteAsync(isTraced ? startup.ForTracedBackend(Commits) : startup.ForBackend, cancellation);
            if (!await AuthenticateAsync(connection, cancellation) && decision.Method == LoginMethod.Relayed)
            {
                throw DifferentMethods();
            }

            var keyData = await ReadAsync(connection, 'K', cancellation);
            await ReadAsync(connection, 'Z', cancellation);
            if (_report is not (null or [Backend.VersionSection, ..]))
            {
                throw new RefusedException(SqlStates.ConnectionRejected, Releases.TooOld(primary.State.Name));
            }

            return new Backend(connection, primary, CancelKey.Parse(keyData.Body) ?? throw Unexpected(keyData), _greeting)
            {
                Report = _report,
                Admission = _report is null ? "" : DescribeAdmission(),
            };
        }
        catch
        {
            connection?.Dispose();
            throw;
        }
        finally
        {
            ReleaseSlot();
        }
    }

    private static RefusedException Unexpected(Message message) =>
        new(SqlStates.ProtocolViolation, $"PostgreSQL sent the gateway an unexpected message of type {(int)message.Type} during the login");

    private static int CodeOf(Message request) =>
        BinaryPrimitives.TryReadInt32BigEndian(request.Body, out int code) ? code : throw Unexpected(request);

    private string DescribeAdmission() => string.Join(
        '\n',
        login.Rules.Select(rule => $"{rule with { Databases = null }} {string.Join('\0', rule.Databases ?? ["\0"])}")
            .Append(login.Verifier).Append(credentials.Request.Tls ? "TLS" : ""));

    /// <returns>Whether PostgreSQL has asked for a password.</returns>
    private async Task<bool> AuthenticateAsync(Connection connection, CancellationToken cancellation)
    {
        var request = await ReadAsync(connection, 'R', cancellation);
        if (CodeOf(request) == AuthenticationCodes.Ok)
        {
            return false;
        }

        if (prompt is { SaslFinal: [] })
        {
            // The client has not done SCRAM with the gateway, so it will be asked now. A slow client must not hold up other logins.
            ReleaseSlot();
        }

        switch (CodeOf(request))
        {
            case AuthenticationCodes.Sasl:
                await ScramAsync(connection, Encoding.Latin1.GetString(request.Body[sizeof(int)..]).Split('\0'), cancellation);
                break;
            case AuthenticationCodes.Password or AuthenticationCodes.Md5:
                await connection.WriteAsync((await credentials.RelayAsync(request, prompt)).Bytes, cancellation);
                break;
            default:
                throw DifferentMethods();
        }

        await ReadAuthenticationAsync(connection, AuthenticationCodes.Ok, cancellation);
        return true;
    }

    private async Task ScramAsync(Connection connection, string[] mechanisms, CancellationToken cancellation)
    {
        if (!mechanisms.Contains(ScramVerifier.Mechanism))
        {
            throw DifferentMethods();
        }

        byte[]? binding = connection.Tls?.RemoteCertificate is X509Certificate2 certificate ? ChannelBinding.Of(certificate) : null;
        var scram = new ScramClient(await credentials.GetKeysAsync(login, prompt), mechanisms, binding);
        await connection.WriteAsync(scram.InitialResponse, cancellation);
        byte[] final = scram.Continue(await ReadAuthenticationAsync(connection, AuthenticationCodes.SaslContinue, cancellation));
        await connection.WriteAsync(new MessageBuilder('p').Bytes(final).ToArray(), cancellation);
        scram.Finish(await ReadAuthenticationAsync(connection, AuthenticationCodes.SaslFinal, cancellation));
    }

    private async Task<byte[]> ReadAuthenticationAsync(Connection connection, int code, CancellationToken cancellation)
    {
        var message = await ReadAsync(connection, 'R', cancellation);
        return CodeOf(message) == code ? message.Body[sizeof(int)..].ToArray() : throw Unexpected(message);
    }

    /// <summary>Reads up to the next message of a type, and collects parameters and notices on the way.</summary>
    private async Task<Message> ReadAsync(Connection connection, char type, CancellationToken cancellation)
    {
        while (true)
        {
            var message = await connection.ReadMessageAsync(MaxMessageBytes, cancellation);
            switch (message.Type)
            {
                case var found when found == type:
                    return message;
                case 'E':
                    throw new RefusedException(message);
                case 'S' or 'N' when (_greetingBytes += message.Bytes.Length) <= MaxGreetingBytes:
                    _greeting.Add(message);
                    break;
                case Backend.ReportType:
                    _report = message.Body.ToArray();
                    break;
                case 'v':
                    // PostgreSQL 17 speaks 3.0. That differs from 3.2 only in the cancel key, and the client gets the gateway's own.
                    break;
                default:
                    throw Unexpected(message);
            }
        }
    }

    private void ReleaseSlot()
    {
        if (_holdsSlot)
        {
            _holdsSlot = false;
            route.Opens.Release();
        }
    }
}
