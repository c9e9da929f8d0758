using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Protocol.Tls;

namespace Redoubt.Cluster.Tests.S3;

/// <summary>Ends TLS before a server on loopback, as a proxy with a private CA does.</summary>
internal sealed class TlsFront : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate;
    private readonly int _port;

    public TlsFront(string endpoint, IssuedCertificate issued)
    {
        (_port, _certificate) = (new Uri(endpoint).Port, X509Certificate2.CreateFromPem(issued.Certificate, issued.Key));
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Endpoint => $"https://{_listener.LocalEndpoint}";

    public void Dispose()
    {
        _listener.Dispose();
        _certificate.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task ServeAsync(TcpClient accepted)
    {
        using TcpClient client = accepted, server = new();
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsServerAsync(_certificate);
        await server.ConnectAsync(IPAddress.Loopback, _port);
        _ = await Task.WhenAny(stream.CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(stream));
    }
}
