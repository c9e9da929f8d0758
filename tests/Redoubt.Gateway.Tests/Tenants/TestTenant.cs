using Redoubt.Control.Gateway;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Tenants;

/// <summary>The cluster <c>shop</c> of a namespace, with a CA of its own.</summary>
internal sealed class TestTenant
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(2);
    private readonly IssuedCertificate _authority = CertificateAuthority.Create("shop", DateTimeOffset.UtcNow, Lifetime);

    public TestTenant(string ns)
    {
        using var signer = CertificateAuthority.Load(_authority.Certificate, _authority.Key);
        var (volume, now) = (Guid.NewGuid().ToString(), DateTimeOffset.UtcNow);
        Host = $"shop-gateway.{ns}.svc";
        var (link, server) = (signer.IssueServerOnly("gateway", volume, now, Lifetime), signer.IssueForHosts([Host], now, Lifetime));
        Listed = new ListedTenant($"{ns}/shop", volume, "1") { Order = new(_authority.Certificate, link, server, null) };
    }

    public string Host { get; }

    public ListedTenant Listed { get; }

    /// <summary>Signed by this cluster's CA, for its own volume or for that of another.</summary>
    public TlsCredentials Agent(TestTenant? of = null)
    {
        using var signer = CertificateAuthority.Load(_authority.Certificate, _authority.Key);
        var named = (of ?? this).Listed;
        var issued = signer.Issue("compute", named.Volume, serves: false, DateTimeOffset.UtcNow, Lifetime);
        return TlsCredentials.FromPem(named.Volume, issued.Certificate, issued.Key, named.Order!.Authorities);
    }
}
