using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Protocol.Tls;

/// <summary>The volume that a certificate is for: <c>urn:redoubt:volume:UUID</c>, a URI among its subject alternative names (RFC 5280, 4.2.1.6).</summary>
public static class VolumeUri
{
    private const string Prefix = "urn:redoubt:volume:";
    private const string AlternativeNames = "2.5.29.17";
    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>The URI of a volume.</summary>
    public static Uri Of(string volume) => new(Prefix + volume);

    /// <summary>The volume in a certificate; null: none.</summary>
    public static string? Read(X509Certificate2 certificate) => ReadAfter(Prefix, certificate);

    /// <summary>The rest of the first URI with that prefix; null: none.</summary>
    internal static string? ReadAfter(string prefix, X509Certificate2 certificate)
    {
        if (certificate.Extensions[AlternativeNames] is not { } extension)
        {
            return null;
        }

        try
        {
            var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (names.HasData)
            {
                if (!names.PeekTag().HasSameClassAndValue(UriTag))
                {
                    names.ReadEncodedValue();
                }
                else if (names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag) is var uri && uri.StartsWith(prefix, StringComparison.Ordinal))
                {
                    return uri[prefix.Length..];
                }
            }
        }
        catch (AsnContentException)
        {
            // Whoever made it did not mean a volume.
        }

        return null;
    }
}
