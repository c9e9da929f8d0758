using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Compute.Configuration;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Compute.Sleep;

/// <summary>Holds PostgreSQL's port during a sleep, and answers every startup packet with SQLSTATE 57P03. It wakes nothing.</summary>
/// <param name="gateway">The address that clients are sent to; null: unknown.</param>
internal sealed class SleepingPort(ComputeOptions options, Func<string?> gateway, ILogger logger) : IDisposable
{
    private const int MaxStartupBytes = 10_000; // MAX_STARTUP_PACKET_LENGTH
    private const int MaxConnections = 32;
    private const byte TlsHandshake = 0x16;
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(100);
    private readonly List<Socket> _listeners = [];
    private readonly ConnectionPlaces _places = new(MaxConnections);
    private SslStreamCertificateContext? _certificate;

    /// <summary>Listens on the addresses in <c>listen_addresses</c>.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        foreach (string host in options.ListenAddresses.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            try
            {
                IPAddress[] addresses = host switch
                {
                    "*" => [IPAddress.Any, IPAddress.IPv6Any],
                    _ when IPAddress.TryParse(host, out var one) => [one],
                    _ => await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false),
                };
                foreach (var address in addresses.Distinct().Where(IsSupported))
                {
                    var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                    _listeners.Add(listener);
                    listener.Bind(new IPEndPoint(address, options.Port));
                    listener.Listen();
                    _ = AcceptAsync(listener, cancellation);
                }
            }
            catch (SocketException e) when (e.SocketErrorCode != SocketError.AddressNotAvailable)
            {
                logger.PortNotHeld(host, e.Message);
            }
            catch (SocketException)
            {
                // The address does not exist here, like ::1 without IPv6. PostgreSQL has not listened there either.
            }
        }
    }

    public void Dispose() => _listeners.ForEach(listener => listener.Dispose());

    private static bool IsSupported(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork || Socket.OSSupportsIPv6;

    private static async Task<int> ReadPacketAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] header = new byte[8];
        await stream.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32BigEndian(header) - header.Length;
        byte[] rest = length is >= 0 and <= MaxStartupBytes ? new byte[length] : throw new IOException("this is no startup packet");
        await stream.ReadExactlyAsync(rest, cancellation).ConfigureAwait(false);
        return BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(4));
    }

    private async Task AcceptAsync(Socket listener, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                _ = AnswerAsync(await listener.AcceptAsync(cancellation).ConfigureAwait(false));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                await Task.Delay(AcceptRetry, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task AnswerAsync(Socket socket)
    {
        using var timeout = new CancellationTokenSource(ClientTimeout);
        using var place = _places.Enter(socket.Dispose, out _);
        Stream? stream = null;
        try
        {
            stream = new NetworkStream(socket);
            byte[] first = new byte[1];
            await socket.ReceiveAsync(first, SocketFlags.Peek, timeout.Token).ConfigureAwait(false);
            int code = first[0] == TlsHandshake ? RequestCodes.Ssl : await ReadPacketAsync(stream, timeout.Token).ConfigureAwait(false);

            // A driver believes an error only after the encryption that it asked for.
            for (int asked = 0; code is RequestCodes.Ssl or RequestCodes.GssEncryption && asked < 2 && stream is not SslStream; asked++)
            {
                bool encrypts = code == RequestCodes.Ssl && options.ServerTlsDir is not null;
                if (first[0] != TlsHandshake)
                {
                    await stream.WriteAsync(new[] { (byte)(encrypts ? 'S' : 'N') }, timeout.Token).ConfigureAwait(false);
                }

                if (encrypts)
                {
                    stream = new SslStream(stream);
                    await ((SslStream)stream).AuthenticateAsServerAsync(Tls(), timeout.Token).ConfigureAwait(false);
                }

                code = await ReadPacketAsync(stream, timeout.Token).ConfigureAwait(false);
            }

            if (code != RequestCodes.Cancel)
            {
                await stream.WriteAsync(Error(), timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException
            or AuthenticationException or CryptographicException or UnauthorizedAccessException)
        {
            // The peer is not a PostgreSQL client, or has disconnected.
        }
        finally
        {
            stream?.Dispose();
            socket.Dispose();
        }
    }

    private SslServerAuthenticationOptions Tls()
    {
        if (_certificate is null)
        {
            string path = Path.Combine(options.PgData, "server.crt");
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(path);
            var certificate = X509Certificate2.CreateFromPemFile(path, Path.Combine(options.PgData, "server.key"));
            _certificate = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        }

        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _certificate,
            ApplicationProtocols = [new SslApplicationProtocol("postgresql")],
            AllowTlsResume = false,
        };
    }

    private byte[] Error()
    {
        string where = gateway() is { Length: > 0 } address ? $" at {address}" : "";
        return ErrorResponse.Fatal(SqlStates.CannotConnectNow, $"the database is sleeping; connect through its gateway{where} to wake it");
    }
}
