using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Protocol.Tls;

/// <summary>
/// The volume of a compute's gateways, where that is not its own: <c>urn:redoubt:gateway:UUID</c>. Gateways keep their identity through
/// a major upgrade, so that they keep their sessions. It counts on the link to a gateway, and nowhere else.
/// </summary>
internal static class GatewayUri
{
    private const string Prefix = "urn:redoubt:gateway:";

    public static Uri Of(string volume) => new(Prefix + volume);

    /// <summary>The volume in a certificate; null: none.</summary>
    public static string? Read(X509Certificate2 certificate) => VolumeUri.ReadAfter(Prefix, certificate);
}
