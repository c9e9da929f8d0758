using Npgsql;

namespace Redoubt.Postgres.Queries;

/// <summary>Makes a server prove to Redoubt's own connections that it is the cluster, before it gets a password or a statement.</summary>
internal static class ServerProof
{
    public const string AuthoritiesFile = "ca.crt";

    /// <summary>Changes the settings to require TLS, and a server certificate that the CA in a folder has signed.</summary>
    /// <remarks>If the user has supplied the server's certificate, there may be no CA, and the certificate may have only the names that
    /// clients use. The server must then prove with SCRAM that it has the role's verifier. Channel binding ties that proof to this TLS
    /// connection, so that it cannot be relayed.</remarks>
    /// <param name="settings">Connection settings whose host is already set.</param>
    /// <param name="folder">The folder that may have <see cref="AuthoritiesFile"/>. Null means that the cluster runs without TLS or
    /// passwords, and leaves the settings alone.</param>
    public static NpgsqlConnectionStringBuilder RequireProof(this NpgsqlConnectionStringBuilder settings, string? folder)
    {
        if (folder is null)
        {
            return settings;
        }

        // GSSAPI encryption would take the place of TLS.
        settings.GssEncryptionMode = GssEncryptionMode.Disable;
        string authorities = Path.Combine(folder, AuthoritiesFile);
        if (File.Exists(authorities) && File.ReadAllBytes(authorities).Length > 0)
        {
            // A local cluster's CA signs nothing else, and its branches' certificates do not have the address.
            settings.SslMode = settings.Host == "127.0.0.1" ? SslMode.VerifyCA : SslMode.VerifyFull;
            settings.RootCertificate = authorities;
            return settings;
        }

        settings.SslMode = SslMode.Require;
        settings.ChannelBinding = ChannelBinding.Require;
        settings.RequireAuth = "ScramSHA256";
        return settings;
    }

    /// <summary>The environment variables that make a libpq program, such as pg_dump, require the same proof as these settings.</summary>
    public static IEnumerable<(string Name, string Value)> ProofVariables(this NpgsqlConnectionStringBuilder settings) => settings switch
    {
        { RootCertificate: { } file } =>
            [("PGSSLMODE", settings.SslMode == SslMode.VerifyFull ? "verify-full" : "verify-ca"), ("PGSSLROOTCERT", file)],
        { ChannelBinding: ChannelBinding.Require } => [("PGSSLMODE", "require"), ("PGCHANNELBINDING", "require")],
        _ => [],
    };
}
