using System.Net.Security;

namespace Redoubt.Gateway.Relay;

/// <summary>A connection to a client or to PostgreSQL. The relay takes it over with no read pending.</summary>
/// <param name="Tls">The TLS stream directly on <paramref name="Transport"/>; null without TLS.</param>
internal sealed record Connection(WireStream Transport, SslStream? Tls) : IDisposable
{
    public SslStream? Tls { get; private set; } = Tls;

    /// <summary>The stream that carries PostgreSQL's protocol.</summary>
    public Stream Stream => Tls is null ? Transport : Tls;

    /// <summary>Makes <see cref="Tls"/>, for a handshake that begins with the next byte.</summary>
    public SslStream BeginTls()
    {
        Transport.Framing = new TlsFraming();
        return Tls = new SslStream(Transport);
    }

    public void Dispose()
    {
        Tls?.Dispose();
        Transport.Dispose();
    }
}
