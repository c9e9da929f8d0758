using System.Net.Security;

namespace Redoubt.Gateway.Startup;

/// <summary>The certificate that clients see.</summary>
/// <param name="Context">With its key and its chain.</param>
/// <param name="Binding">Its tls-server-end-point data; null when its signature algorithm has none.</param>
internal sealed record ServerCertificate(SslStreamCertificateContext Context, byte[]? Binding)
{
    public DateTimeOffset NotAfter => Context.TargetCertificate.NotAfter.ToUniversalTime();
}
