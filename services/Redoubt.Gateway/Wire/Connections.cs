using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Wire;

/// <summary>Opens connections, negotiates TLS and reads messages during a login. Nothing is read ahead, except by TLS.</summary>
internal static class Connections
{
    /// <summary><c>PG_ALPN_PROTOCOL</c>, libpq/pqcomm.h.</summary>
    public static readonly SslApplicationProtocol Alpn = new("postgresql");

    private const int KeepAliveIdleSeconds = 30;
    private const int KeepAliveIntervalSeconds = 10;
    private const int KeepAliveProbes = 3;

    /// <summary>Makes the kernel notice a peer that has vanished.</summary>
    public static void KeepAlive(Socket socket)
    {
        // No TCP_USER_TIMEOUT: it would also end a connection whose peer is alive and reads slowly.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveIdleSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveIntervalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
    }

    /// <summary>Whether an exception means that a connection is broken or its peer speaks no valid TLS.</summary>
    public static bool IsBroken(Exception e) => e is IOException or SocketException or AuthenticationException;

    /// <summary>Connects to PostgreSQL or to another gateway. With <paramref name="tls"/>, it negotiates TLS with an SSLRequest.</summary>
    /// <exception cref="RefusedException">The server offers no TLS.</exception>
    public static async Task<Connection> OpenAsync(IPEndPoint server, bool tls, CancellationToken cancellation)
    {
        var connection = new Connection(await WireStream.ConnectAsync(server, cancellation), null);
        try
        {
            KeepAlive(connection.Transport.Socket);
            if (tls)
            {
                await connection.RequestTlsAsync(cancellation);
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>The versions of TLS that PostgreSQL and the gateway both admit.</summary>
    [SuppressMessage("Security", "CA5398", Justification = "The user's parameters choose them.")]
    public static SslProtocols TlsVersions(LoginPolicy policy) =>
        (policy.AllowsTls12 ? SslProtocols.Tls12 : 0) | (policy.AllowsTls13 ? SslProtocols.Tls13 : 0);

    /// <summary>Makes the server's side of a TLS handshake, with what suits the client's server name. That may be empty.</summary>
    public static async Task AcceptTlsAsync(
        this Connection connection, Func<string, (SslStreamCertificateContext, LoginPolicy)> select, CancellationToken cancellation)
    {
        var tls = connection.BeginTls();
        try
        {
            await tls.AuthenticateAsServerAsync((_, hello, _, _) => new(OptionsFor(hello.ServerName ?? "")), null, cancellation);
        }
        catch (NotSupportedException e)
        {
            // If the first record is no ClientHello, SslStream skips the callback, and then throws because it has no certificate.
            throw new AuthenticationException("the handshake does not begin with a ClientHello", e);
        }

        SslServerAuthenticationOptions OptionsFor(string serverName)
        {
            var (certificate, policy) = select(serverName);
            return new SslServerAuthenticationOptions
            {
                ServerCertificateContext = certificate,
                EnabledSslProtocols = policy is { AllowsTls12: true, AllowsTls13: true } ? SslProtocols.None : TlsVersions(policy),
                ApplicationProtocols = [Alpn],
                AllowRenegotiation = false,
                AllowTlsResume = OpenSslTuning.IsInForce,
            };
        }
    }

    /// <summary>Reads one typed message whose body has at most <paramref name="maxBytes"/>.</summary>
    /// <exception cref="RefusedException">Its length is invalid or beyond the limit.</exception>
    public static async ValueTask<Message> ReadMessageAsync(this Connection connection, int maxBytes, CancellationToken cancellation)
    {
        byte[] bytes = new byte[Message.HeaderLength];
        await connection.Stream.ReadExactlyAsync(bytes, cancellation);
        long length = (long)BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(1)) - sizeof(int);
        if (length < 0 || length > maxBytes)
        {
            throw new RefusedException(SqlStates.ProtocolViolation, $"invalid message length; the limit is {maxBytes} bytes");
        }

        Array.Resize(ref bytes, Message.HeaderLength + (int)length);
        await connection.Stream.ReadExactlyAsync(bytes.AsMemory(Message.HeaderLength), cancellation);
        return new Message(bytes);
    }

    public static ValueTask WriteAsync(this Connection connection, ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        connection.Stream.WriteAsync(bytes, cancellation);

    [SuppressMessage("Security", "CA5359", Justification = "An authenticated agent names the address, and SCRAM binds to the certificate.")]
    private static async Task RequestTlsAsync(this Connection connection, CancellationToken cancellation)
    {
        await connection.WriteAsync(new MessageBuilder().Int32(RequestCodes.Ssl).ToArray(), cancellation);
        byte[] answer = new byte[1];
        await connection.Transport.ReadExactlyAsync(answer, cancellation);
        if (answer[0] != 'S')
        {
            throw answer[0] == 'N'
                ? new RefusedException(SqlStates.ConnectionRejected, "PostgreSQL behind the gateway offers no TLS; give it a certificate")
                : new IOException("the server answered an SSLRequest with an error");
        }

        var tls = connection.BeginTls();
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ApplicationProtocols = [Alpn],
            AllowRenegotiation = false,
            AllowTlsResume = false,
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            },
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        await tls.AuthenticateAsClientAsync(options, cancellation);
    }
}
