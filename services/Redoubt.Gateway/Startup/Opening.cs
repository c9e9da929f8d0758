using System.Buffers.Binary;
using System.Net.Security;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Startup;

/// <summary>What a client sends first, after any negotiation of encryption: a startup packet or a cancel request.</summary>
/// <param name="Code">A protocol version, or one of <see cref="RequestCodes"/>.</param>
/// <param name="ServerName">From the TLS handshake; empty without one.</param>
/// <param name="Binding">The channel binding data of the certificate that the client has seen.</param>
internal sealed record Opening(int Code, ReadOnlyMemory<byte> Body, string ServerName, byte[]? Binding)
{
    private const byte TlsHandshake = 0x16;

    /// <summary>Whether the client has connected to a port that serves only branches.</summary>
    public bool IsForBranch { get; init; }

    /// <summary>Negotiates as <c>ProcessSSLStartup</c> and <c>ProcessStartupPacket</c> do (tcop/backend_startup.c).</summary>
    /// <returns>Null when the peer speaks another protocol; it gets no answer.</returns>
    /// <exception cref="RefusedException">The client violates the protocol.</exception>
    public static async Task<Opening?> ReadAsync(
        Connection client, GatewayOptions options, Func<string, (ServerCertificate, LoginPolicy)> forName, CancellationToken cancellation)
    {
        string serverName = "";
        bool sslDone = false, gssDone = false;
        ServerCertificate? certificate = null;
        if (await client.Transport.PeekAsync(cancellation) == TlsHandshake)
        {
            if (options.ServerTls is null)
            {
                return null;
            }

            // ALPN keeps a connection that was meant for another protocol from being read as PostgreSQL's.
            await client.AcceptTlsAsync(Select, cancellation);
            if (client.Tls!.NegotiatedApplicationProtocol != Connections.Alpn)
            {
                return null;
            }
        }

        while (await ReadPacketAsync(client, options.MaxStartupBytes, cancellation) is { } packet)
        {
            int code = BinaryPrimitives.ReadInt32BigEndian(packet);
            bool ssl = code == RequestCodes.Ssl && !sslDone;
            if (!ssl && (code != RequestCodes.GssEncryption || gssDone))
            {
                return new Opening(code, packet.AsMemory(sizeof(int)), serverName, certificate?.Binding);
            }

            // CVE-2021-23214. Nothing is read ahead, so bytes that arrive after this check fail the handshake.
            if (client.Tls is null && client.Transport.Socket.Available > 0)
            {
                throw new RefusedException(
                    SqlStates.ProtocolViolation, $"received unencrypted data after {(ssl ? "SSL" : "GSSAPI encryption")} request");
            }

            bool isOffered = ssl && client.Tls is null && options.ServerTls is not null;
            await client.WriteAsync(new[] { isOffered ? (byte)'S' : (byte)'N' }, cancellation);
            sslDone |= ssl;
            gssDone |= !ssl || isOffered;
            if (isOffered)
            {
                await client.AcceptTlsAsync(Select, cancellation);
            }
        }

        return null;

        (SslStreamCertificateContext, LoginPolicy) Select(string name)
        {
            serverName = name;
            var (selected, policy) = forName(name);
            certificate = selected;
            return (selected.Context, policy);
        }
    }

    private static async Task<byte[]?> ReadPacketAsync(Connection client, int maxBytes, CancellationToken cancellation)
    {
        byte[] header = new byte[sizeof(int)];
        await client.Stream.ReadExactlyAsync(header, cancellation);
        long length = (long)BinaryPrimitives.ReadUInt32BigEndian(header) - sizeof(int);
        if (length is < sizeof(int) or > ushort.MaxValue)
        {
            return null;
        }

        if (length > maxBytes)
        {
            throw new RefusedException(SqlStates.ProtocolViolation, $"invalid length of startup packet; the limit is {maxBytes} bytes");
        }

        byte[] packet = new byte[length];
        await client.Stream.ReadExactlyAsync(packet, cancellation);
        return packet;
    }
}
