using System.Security.Cryptography.X509Certificates;

namespace Redoubt.Protocol.Tls;

/// <summary>
/// The branch that a certificate is for: <c>urn:redoubt:branch:BRANCH:ROOT</c>, with the ids of both volumes. It takes the place of the
/// <see cref="VolumeUri"/>, so a program that knows no branches refuses the certificate.
/// </summary>
public static class BranchUri
{
    private const string Prefix = "urn:redoubt:branch:";

    /// <exception cref="ArgumentException">An id is no UUID, or both are the same.</exception>
    public static Uri Of(string branch, string root) => AreIds(branch, root)
        ? new Uri($"{Prefix}{branch}:{root}")
        : throw new ArgumentException($"a branch and its root need two different UUIDs, not '{branch}' and '{root}'");

    /// <summary>The branch in a certificate; null: none.</summary>
    public static CertifiedIdentity? Read(X509Certificate2 certificate) =>
        VolumeUri.ReadAfter(Prefix, certificate)?.Split(':') is [var branch, var root] && AreIds(branch, root)
            ? new CertifiedIdentity(root, branch)
            : null;

    private static bool AreIds(string branch, string root) =>
        Guid.TryParseExact(branch, "D", out var one) && Guid.TryParseExact(root, "D", out var other) && one != other;
}
