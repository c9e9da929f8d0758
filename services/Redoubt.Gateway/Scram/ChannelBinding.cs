using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Gateway.Scram;

/// <summary>The channel binding tls-server-end-point (RFC 5929, section 4.1).</summary>
internal static class ChannelBinding
{
    /// <summary>The GS2 header of a client that uses it.</summary>
    public const string Header = "p=tls-server-end-point,,";

    private const string Rsa = "1.2.840.113549.1.1.";
    private const string RsaPss = Rsa + "10";
    private const string Ecdsa = "1.2.840.10045.4.";
    private const string Sha2 = "2.16.840.1.101.3.4.2.";
    private const string Sha1 = "1.3.14.3.2.26";

    /// <summary>Hashes a certificate with the hash function of its signature; null when the signature has none, as with Ed25519.</summary>
    public static byte[]? Of(X509Certificate2 certificate) =>
        (certificate.SignatureAlgorithm.Value is RsaPss ? PssHash(certificate) : certificate.SignatureAlgorithm.Value) switch
        {
            Rsa + "4" or Rsa + "5" or Rsa + "11" or Ecdsa + "1" or Ecdsa + "3.2" or Sha1 or Sha2 + "1" =>
                SHA256.HashData(certificate.RawData),
            Rsa + "12" or Ecdsa + "3.3" or Sha2 + "2" => SHA384.HashData(certificate.RawData),
            Rsa + "13" or Ecdsa + "3.4" or Sha2 + "3" => SHA512.HashData(certificate.RawData),
            _ => null,
        };

    /// <summary>RSASSA-PSS names its hash function in its parameters (RFC 4055, section 3.1).</summary>
    private static string? PssHash(X509Certificate2 certificate)
    {
        try
        {
            var fields = new AsnReader(certificate.RawData, AsnEncodingRules.DER).ReadSequence();
            fields.ReadEncodedValue();
            var algorithm = fields.ReadSequence();
            algorithm.ReadObjectIdentifier();
            var parameters = algorithm.ReadSequence();
            var hash = new Asn1Tag(TagClass.ContextSpecific, 0, isConstructed: true);
            return parameters.HasData && parameters.PeekTag() == hash
                ? parameters.ReadSequence(hash).ReadSequence().ReadObjectIdentifier()
                : Sha1;
        }
        catch (AsnContentException)
        {
            return null;
        }
    }
}
