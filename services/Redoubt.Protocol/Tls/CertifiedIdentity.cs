using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Protocol.Tls;

/// <summary>The owner of a certificate: a cluster (<see cref="VolumeUri"/>), or one of its branches (<see cref="BranchUri"/>).</summary>
/// <param name="Branch">The branch's volume; null for the cluster's own certificate.</param>
public sealed record CertifiedIdentity(string Root, string? Branch)
{
    public string Volume => Branch ?? Root;

    /// <summary>The volume that the cluster's gateways belong to since before a major upgrade; null: <see cref="Root"/>.</summary>
    public string? GatewayVolume { get; init; }

    /// <summary>What a certificate says, without verifying it; null: it is for no volume.</summary>
    /// <remarks>One with both kinds of URI is a branch's, which has fewer rights.</remarks>
    public static CertifiedIdentity? Of(X509Certificate? certificate)
    {
        if (certificate is not X509Certificate2 readable)
        {
            return null;
        }

        var found = BranchUri.Read(readable) ?? (VolumeUri.Read(readable) is { } volume ? new CertifiedIdentity(volume, null) : null);
        return found is null ? null : found with { GatewayVolume = GatewayUri.Read(readable) };
    }

    /// <summary>The other end of a connection whose handshake has succeeded; null without TLS.</summary>
    public static CertifiedIdentity? OfPeer(Stream connection) => Of((connection as SslStream)?.RemoteCertificate);

    /// <summary>Whether it grants access to a volume of its cluster. A branch's certificate opens only that branch.</summary>
    public bool Opens(string volume) => Branch is null || string.Equals(Branch, volume, StringComparison.OrdinalIgnoreCase);

    public override string ToString() => Branch is null ? $"volume {Root}" : $"branch {Branch} of volume {Root}";
}
