using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Protocol.Tls;

/// <summary>Whose a certificate is: a cluster's (<see cref="VolumeUri"/>), or one of its branches' (<see cref="BranchUri"/>).</summary>
/// <param name="Branch">The branch's volume; null for the cluster's own certificate.</param>
public sealed record CertifiedIdentity(string Root, string? Branch)
{
    /// <summary>The volume that the certificate was issued for.</summary>
    public string Volume => Branch ?? Root;

    /// <summary>The volume that the cluster's gateways belong to since before a major upgrade; null: <see cref="Root"/>.</summary>
    public string? GatewayVolume { get; init; }

    /// <summary>What a certificate says, without verifying it; null: it is for no volume.</summary>
    /// <remarks>One with both kinds of URI is a branch's, which has fewer rights.</remarks>
    public static CertifiedIdentity? Of(X509Certificate? certificate) => certificate is X509Certificate2 readable
        && (BranchUri.Read(readable) ?? (VolumeUri.Read(readable) is { } volume ? new CertifiedIdentity(volume, null) : null)) is { } found
            ? found with { GatewayVolume = GatewayUri.Read(readable) }
            : null;

    /// <summary>The other end of a connection whose handshake has succeeded; null without TLS.</summary>
    public static CertifiedIdentity? OfPeer(Stream connection) => Of((connection as SslStream)?.RemoteCertificate);

    /// <summary>Whether it may name that volume of its cluster: the cluster's certificate any, a branch's only that branch.</summary>
    public bool Opens(string volume) => Branch is null || string.Equals(Branch, volume, StringComparison.OrdinalIgnoreCase);

    /// <summary>For messages.</summary>
    public override string ToString() => Branch is null ? $"volume {Root}" : $"branch {Branch} of volume {Root}";
}
