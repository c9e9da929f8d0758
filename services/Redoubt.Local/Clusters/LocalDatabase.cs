using Npgsql;

namespace Redoubt.Local.Clusters;

/// <summary>Connections to a local cluster's PostgreSQL.</summary>
public static class LocalDatabase
{
    /// <summary>Connection URI of the PostgreSQL on a port.</summary>
    public static string Uri(string port) => $"postgresql://postgres@127.0.0.1:{port}/postgres";

    /// <summary>A connection URI with another database in it; null: with the one that it has. It may name a password file.</summary>
    public static string InDatabase(string uri, string? database, string? passFile = null) =>
        (database is null ? uri : uri[..(uri.LastIndexOf('/') + 1)] + System.Uri.EscapeDataString(database))
        + (passFile is null ? "" : $"?passfile={System.Uri.EscapeDataString(passFile)}");

    /// <summary>Npgsql's connection string to the primary, as superuser, without a pool.</summary>
    public static string ConnectionString(ClusterStatus status, string database = "postgres")
    {
        var uri = new System.Uri(status.Endpoints?.Primary ?? throw new CliException("The cluster has no primary now."));
        return ConnectionString(uri.Port, database, status.Endpoints.PassFile);
    }

    /// <summary>Npgsql's connection string to whoever listens on a port, as superuser, without a pool.</summary>
    public static string ConnectionString(int port, string database = "postgres", string? passFile = null) => new NpgsqlConnectionStringBuilder
    {
        Host = "127.0.0.1", Port = port, Username = "postgres", Database = database, Pooling = false, Timeout = 15, CommandTimeout = 0,
        Passfile = passFile,

        // Over loopback, and beside a stock server that has no certificate. Rules that ask for a password may ask for TLS too.
        SslMode = passFile is null ? SslMode.Disable : SslMode.Prefer,
    }.ConnectionString;
}
