using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Redoubt.EndToEnd;

/// <summary>Certificate authorities of the tests' own.</summary>
internal static class Authority
{
    /// <summary>A self-signed CA with its key.</summary>
    public static X509Certificate2 Create(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
    }
}
