using System.Buffers.Binary;
using System.Text;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Scram;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>Asks a client that is logging in for its credentials.</summary>
internal sealed class ClientPrompt(Connection client, byte[]? binding, GatewayOptions options, CancellationToken cancellation)
{
    /// <summary>The message AuthenticationSASLFinal, which is sent together with AuthenticationOk; empty without SCRAM.</summary>
    public byte[] SaslFinal { get; private set; } = [];

    /// <summary>Checks the connection against its route's policy. The handshake knew only the cluster's, if any.</summary>
    /// <exception cref="RefusedException">PostgreSQL would not admit its version of TLS.</exception>
    public void RequireTlsVersion(LoginPolicy policy)
    {
        // Clients without TLS too: drivers would fall back to that.
        if (policy.Unmet is { } parameter)
        {
            throw new RefusedException(
                SqlStates.InvalidAuthorization, $"the gateway cannot apply {parameter}; remove that parameter, or connect directly");
        }

        if (client.Tls is { } tls && (tls.SslProtocol & Connections.TlsVersions(policy)) == 0)
        {
            throw new RefusedException(
                SqlStates.InvalidAuthorization,
                "the TLS version of this connection is not between ssl_min_protocol_version and ssl_max_protocol_version; use one that is");
        }
    }

    /// <summary>Runs a SCRAM exchange; null when the password is wrong.</summary>
    /// <exception cref="RefusedException">The client violates the protocol.</exception>
    public async Task<ScramKeys?> ScramAsync(ScramVerifier verifier)
    {
        var server = new ScramServer(verifier, binding, ScramVerifier.CreateNonce());
        var offer = new MessageBuilder('R').Int32(AuthenticationCodes.Sasl);
        foreach (string name in server.Mechanisms)
        {
            offer.Text(name);
        }

        var (mechanism, first) = ParseInitialResponse((await AskAsync(offer.Byte('\0').ToArray())).Body);
        first ??= (await AskAsync(Request(AuthenticationCodes.SaslContinue, []))).Body.ToArray();
        var final = await AskAsync(Request(AuthenticationCodes.SaslContinue, server.Begin(mechanism, first)));
        if (server.Finish(final.Body) is not var (keys, serverFinal))
        {
            return null;
        }

        SaslFinal = Request(AuthenticationCodes.SaslFinal, serverFinal);
        return keys;
    }

    /// <summary>Sends an authentication request and returns the client's answer.</summary>
    /// <exception cref="RefusedException">The client answers with something else.</exception>
    /// <exception cref="ClientLostException">The client does not answer.</exception>
    public async Task<Message> AskAsync(byte[] request)
    {
        using var timeout = cancellation.WithTimeout(options.LoginTimeout);
        try
        {
            await client.WriteAsync(request, timeout.Token);
            var answer = await client.ReadMessageAsync(options.MaxAuthenticationBytes, timeout.Token);
            return answer.Type switch
            {
                'p' => answer,
                'X' => throw new ClientLostException(timedOut: false),
                _ => throw new RefusedException(
                    SqlStates.ProtocolViolation, $"expected password response, got message type {(int)answer.Type}"),
            };
        }
        catch (Exception e) when (Connections.IsBroken(e) || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new ClientLostException(timedOut: e is OperationCanceledException);
        }
    }

    /// <summary>Builds an Authentication message.</summary>
    public static byte[] Request(int code, ReadOnlySpan<byte> data) => new MessageBuilder('R').Int32(code).Bytes(data).ToArray();

    /// <summary>Reads the body of SASLInitialResponse, whose data is optional.</summary>
    public static (string Mechanism, byte[]? Data) ParseInitialResponse(ReadOnlySpan<byte> body)
    {
        int end = body.IndexOf((byte)0);
        if (end >= 0 && BinaryPrimitives.TryReadInt32BigEndian(body[(end + 1)..], out int length))
        {
            var data = body[(end + 1 + sizeof(int))..];
            if (length == data.Length || (length == -1 && data.IsEmpty))
            {
                return (Encoding.Latin1.GetString(body[..end]), length < 0 ? null : data.ToArray());
            }
        }

        throw new RefusedException(SqlStates.ProtocolViolation, "malformed SASL initial response");
    }
}
