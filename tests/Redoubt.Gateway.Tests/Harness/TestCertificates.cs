using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>One CA for all tests, and certificates from it.</summary>
internal static class TestCertificates
{
    public const string Volume = "6b1f1c52-0d0e-4c57-9d0b-38a1f0c2e738";
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(2);
    private static readonly IssuedCertificate Authority = CertificateAuthority.Create("test", DateTimeOffset.UtcNow, Lifetime);

    public static void WriteServer(string folder) =>
        Write(folder, Issue(ca => ca.IssueForHosts(["127.0.0.1"], DateTimeOffset.UtcNow, Lifetime)));

    public static void WriteLink(string folder) =>
        Write(folder, Issue(ca => ca.IssueServerOnly("gateway", Volume, DateTimeOffset.UtcNow, Lifetime)));

    public static TlsCredentials ForAgent(string volume = Volume, string? gatewayVolume = null)
    {
        var issued = Issue(ca => ca.Issue("compute", volume, serves: false, DateTimeOffset.UtcNow, Lifetime, gatewayVolume));
        return TlsCredentials.FromPem(volume, issued.Certificate, issued.Key, Authority.Certificate);
    }

    public static TlsCredentials ForBranch(string branch, string root = Volume)
    {
        var issued = Issue(ca => ca.IssueForBranch("branch", branch, root, DateTimeOffset.UtcNow, Lifetime));
        return TlsCredentials.FromPem(branch, issued.Certificate, issued.Key, Authority.Certificate);
    }

    /// <summary>The value of a signature header.</summary>
    public static string Sign(byte[] message) => Issue(ca => Convert.ToBase64String(ca.Sign(message)));

    private static T Issue<T>(Func<CertificateAuthority, T> issue)
    {
        using var authority = CertificateAuthority.Load(Authority.Certificate, Authority.Key);
        return issue(authority);
    }

    private static void Write(string folder, IssuedCertificate issued)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, TlsIdentity.CertificateFile), issued.Certificate);
        File.WriteAllText(Path.Combine(folder, TlsIdentity.AuthoritiesFile), Authority.Certificate);
        File.WriteAllText(Path.Combine(folder, TlsIdentity.KeyFile), issued.Key);
        File.SetUnixFileMode(Path.Combine(folder, TlsIdentity.KeyFile), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
