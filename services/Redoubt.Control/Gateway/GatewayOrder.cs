using Redoubt.Protocol.Tls;

namespace Redoubt.Control.Gateway;

/// <summary>What a shared gateway needs to serve one cluster.</summary>
/// <param name="Authorities">The cluster's CAs, as PEM.</param>
/// <param name="Link">The certificate that the gateway presents to the cluster's agents.</param>
/// <param name="Server">The certificate that it presents to clients until a <see cref="Given"/> one is usable.</param>
/// <param name="Logins">The <see cref="ServedTenant.Logins"/> of the cluster's current sleep; null or empty: there is none.</param>
internal sealed record GatewayOrder(string Authorities, IssuedCertificate Link, IssuedCertificate Server, byte[]? Logins)
{
    /// <summary>The user's or an issuer's certificate for clients, which may be unusable; null: the cluster has none.</summary>
    public IssuedCertificate? Given { get; init; }
}
