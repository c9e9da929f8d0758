using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Local.Clusters;

/// <summary>A local cluster's own certificate authority, the certificates by which its processes know each other, and the one that clients see. Made when they are missing, renewed
/// before they end; the processes read them again by themselves.</summary>
internal static class ClusterCertificates
{
    /// <summary>Between two looks of a supervisor.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromHours(1);

    /// <summary>A certificate is renewed when less than this is left of it.</summary>
    private static readonly TimeSpan RenewAhead = CertificateAuthority.Lifetime / 3;

    /// <summary>An authority is renewed, while the cluster is down, when less than this is left of it.</summary>
    private static readonly TimeSpan RenewAuthorityAhead = TimeSpan.FromDays(365);

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Makes what a spec's volume is missing, and renews what ends soon.</summary>
    /// <exception cref="CliException">Files are damaged, or cannot be written.</exception>
    public static void Ensure(ClusterPaths paths, ClusterSpec spec, DateTimeOffset now, bool isDown, bool hasGateway = false) =>
        Ensure(paths.For(spec), spec.Volume, now, isDown, hasGateway, spec.GatewayVolume);

    /// <summary>Makes what is missing, and renews what ends soon.</summary>
    /// <param name="paths">Of the cluster.</param>
    /// <param name="volume">Its volume.</param>
    /// <param name="now">The time.</param>
    /// <param name="isDown">No process runs: the authority may change too.</param>
    /// <param name="hasGateway">A gateway needs a certificate for its links to agents.</param>
    /// <param name="gatewayVolume">By which the gateway is known; null: the volume.</param>
    /// <exception cref="CliException">Files are damaged, or cannot be written.</exception>
    public static void Ensure(ClusterPaths paths, Guid volume, DateTimeOffset now, bool isDown, bool hasGateway = false, Guid? gatewayVolume = null)
    {
        try
        {
            Directory.CreateDirectory(paths.Tls, OwnerOnly | UnixFileMode.UserExecute);
            using var authority = Authority(paths, now, isDown);
            string trusted = File.ReadAllText(paths.AuthorityCertificate);
            string[] roles = [ClusterPaths.StorageRole, ClusterPaths.ComputeRole, ClusterPaths.ServerRole];
            foreach (string role in hasGateway ? [.. roles, ClusterPaths.GatewayRole] : roles)
            {
                string folder = paths.TlsOf(role);
                string? Given(string file) =>
                    role == ClusterPaths.ServerRole ? SecretFolder.Read(Path.Combine(new SecretFolder(paths).ServerTls, file)) : null;
                string? clients = Given(TlsIdentity.AuthoritiesFile);
                if (Given(TlsIdentity.CertificateFile) is { } certificate && Given(TlsIdentity.KeyFile) is { } key)
                {
                    Directory.CreateDirectory(folder, OwnerOnly | UnixFileMode.UserExecute);
                    Write(folder, new IssuedCertificate(certificate, key), clients ?? "");
                    continue;
                }

                // Where ca.crt is the clients' CA, the chain tells whether this authority has issued the certificate.
                string chain = clients is null ? "" : "\n" + trusted;
                if (IsCurrent(folder, clients ?? trusted, now)
                    && File.ReadAllText(Path.Combine(folder, TlsIdentity.CertificateFile)).EndsWith(chain, StringComparison.Ordinal))
                {
                    continue;
                }

                Directory.CreateDirectory(folder, OwnerOnly | UnixFileMode.UserExecute);
                var issued = role == ClusterPaths.ServerRole
                    ? authority.IssueForHosts(["localhost", "127.0.0.1", "::1"], now, CertificateAuthority.Lifetime)
                    : role == ClusterPaths.GatewayRole ? authority.IssueServerOnly(role, (gatewayVolume ?? volume).ToString("D"), now, CertificateAuthority.Lifetime)
                    : authority.Issue(
                        role, volume.ToString("D"), serves: role == ClusterPaths.StorageRole, now, CertificateAuthority.Lifetime,
                        role == ClusterPaths.ComputeRole && gatewayVolume != volume ? gatewayVolume?.ToString("D") : null);
                Write(folder, issued with { Certificate = issued.Certificate + chain }, clients ?? trusted);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TlsFilesException)
        {
            throw new CliException(
                $"The certificates in {paths.Tls} cannot be maintained ({e.Message.TrimEnd('.')})",
                "make the folder writable, or delete it while the cluster is down to have them recreated.");
        }
    }

    /// <summary>Puts a process's files into its folder, each whole or not at all.</summary>
    public static void Write(string folder, IssuedCertificate issued, string trusted)
    {
        WholeFile.Replace(Path.Combine(folder, TlsIdentity.AuthoritiesFile), trusted);
        WholeFile.Replace(Path.Combine(folder, TlsIdentity.KeyFile), issued.Key);
        WholeFile.Replace(Path.Combine(folder, TlsIdentity.CertificateFile), issued.Certificate);
    }

    private static CertificateAuthority Authority(ClusterPaths paths, DateTimeOffset now, bool isDown)
    {
        if (File.Exists(paths.AuthorityKey) && File.Exists(paths.AuthorityCertificate))
        {
            var existing = CertificateAuthority.Load(File.ReadAllText(paths.AuthorityCertificate), File.ReadAllText(paths.AuthorityKey));
            if (!isDown || existing.NotAfter - now > RenewAuthorityAhead)
            {
                return existing;
            }

            existing.Dispose();
        }

        var made = CertificateAuthority.Create("Redoubt", now, CertificateAuthority.AuthorityLifetime);
        WholeFile.Replace(paths.AuthorityKey, made.Key);
        WholeFile.Replace(paths.AuthorityCertificate, made.Certificate);
        return CertificateAuthority.Load(made.Certificate, made.Key);
    }

    private static bool IsCurrent(string folder, string trusted, DateTimeOffset now)
    {
        string file = Path.Combine(folder, TlsIdentity.CertificateFile), authorities = Path.Combine(folder, TlsIdentity.AuthoritiesFile);
        if (!File.Exists(file) || !File.Exists(Path.Combine(folder, TlsIdentity.KeyFile)) || !File.Exists(authorities) || File.ReadAllText(authorities) != trusted)
        {
            return false;
        }

        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
            return new DateTimeOffset(certificate.NotAfter.ToUniversalTime(), TimeSpan.Zero) - now > RenewAhead;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }
}
