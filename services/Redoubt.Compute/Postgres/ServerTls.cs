using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// What PostgreSQL shows its clients: certificate and key of the folder that is given. Files that PostgreSQL could not start with are told in the status, and
/// what was good before stays; without any, PostgreSQL does not start. The key never goes to storage.
/// </summary>
/// <remarks>Belongs to the agent, not to one life of PostgreSQL. Not thread-safe: calls follow one another.</remarks>
public sealed class ServerTls(ComputeOptions options, ServerStatus status, ILogger logger)
{
    // PostgreSQL's own default names, in its data directory: a base backup takes them along, as that of a stock server does.
    private const string CertificateFile = "server.crt";
    private const string KeyFile = "server.key";
    private const string AuthoritiesFile = "root.crt";
    private const int LeastRsaBits = 2048;

    private Files? _good;
    private Files? _condemned;
    private Files? _written;

    /// <summary>Reads the files again; false if they are unusable, and none were usable before.</summary>
    public bool Look()
    {
        if (options.ServerTlsDir is not { } folder)
        {
            return true;
        }

        try
        {
            var given = Read(folder);
            Judge(given);
            (_good, status.TlsProblem) = (given, "");
        }
        catch (Exception e) when (e is TlsFilesException or IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            string problem = $"The server certificate in {folder} is unusable ({e.Message.TrimEnd('.')}); "
                + (_good is null ? "PostgreSQL does not start without it" : "the previous one stays in use");
            if (problem != status.TlsProblem)
            {
                status.TlsProblem = problem;
                logger.TlsFilesRefused(problem);
            }
        }

        return _good is not null;
    }

    /// <summary>Puts the files into the data directory.</summary>
    /// <returns>The parameters that go with them.</returns>
    /// <exception cref="ConfigurationException">There are no usable ones.</exception>
    public IReadOnlyList<(string Name, string Value)> Write(DataDirectory directory)
    {
        if (options.ServerTlsDir is null)
        {
            return [("ssl", "off")];
        }

        var files = Look() ? _good! : throw new ConfigurationException(status.TlsProblem);
        directory.WriteFile(KeyFile, Encoding.UTF8.GetBytes(files.Key));
        directory.WriteFile(CertificateFile, Encoding.UTF8.GetBytes(files.Certificate));
        directory.WriteFile(AuthoritiesFile, Encoding.UTF8.GetBytes(files.Authorities));
        _written = files;
        return [("ssl", "on"), ("ssl_ca_file", files.Authorities.Length > 0 ? AuthoritiesFile : "")];
    }

    /// <summary>PostgreSQL ended before it was ready. When it was for these files, they are not given to it again.</summary>
    /// <param name="words">What it said.</param>
    /// <returns>Whether it was.</returns>
    public bool Died(string words)
    {
        if (!new[] { CertificateFile, KeyFile, AuthoritiesFile }.Any(f => words.Contains(f, StringComparison.Ordinal)))
        {
            return false;
        }

        (_condemned, _good) = (_written, null);
        return true;
    }

    private static Files Read(string folder)
    {
        string authorities = Path.Combine(folder, TlsIdentity.AuthoritiesFile);
        return new Files(
            File.ReadAllText(Path.Combine(folder, TlsIdentity.CertificateFile)),
            File.ReadAllText(Path.Combine(folder, TlsIdentity.KeyFile)),
            File.Exists(authorities) ? File.ReadAllText(authorities) : "");
    }

    /// <exception cref="TlsFilesException">PostgreSQL would not start with them.</exception>
    private void Judge(Files files)
    {
        if (files == _condemned)
        {
            throw new TlsFilesException($"PostgreSQL does not start with it: {status.LastWords}");
        }

        using var certificate = X509Certificate2.CreateFromPem(files.Certificate, files.Key);
        using var rsa = certificate.GetRSAPublicKey();
        if (rsa?.KeySize < LeastRsaBits)
        {
            throw new TlsFilesException($"its key has {rsa.KeySize} bits; make one of {LeastRsaBits} at least");
        }

        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(files.Authorities);
        if (files.Authorities.Length > 0 && authorities.Count == 0)
        {
            throw new TlsFilesException($"there is no certificate in {TlsIdentity.AuthoritiesFile}");
        }
    }

    /// <summary>PEM texts; no authorities: an empty one.</summary>
    private sealed record Files(string Certificate, string Key, string Authorities);
}
