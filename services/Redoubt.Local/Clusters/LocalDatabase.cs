using Npgsql;
using Redoubt.Postgres.Queries;
using static System.Uri;

namespace Redoubt.Local.Clusters;

/// <summary>Connections to a local cluster's PostgreSQL, and to its branches.</summary>
public static class LocalDatabase
{
    /// <summary>A branch or a database that sleeps has to start first.</summary>
    private const int WakeSeconds = 120;

    /// <summary>Connection URI of the PostgreSQL on a port.</summary>
    public static string Uri(string port) => $"postgresql://postgres@127.0.0.1:{port}/postgres";

    /// <summary>A connection URI with another role, and its password unless that is null.</summary>
    public static string As(string uri, string role, string? password) =>
        $"postgresql://{EscapeDataString(role)}{(password is null ? "" : ":" + EscapeDataString(password))}{uri[uri.IndexOf('@')..]}";

    /// <summary>A connection URI with another database; null: with the one that it has. One without a password may name a file.</summary>
    public static string InDatabase(string uri, string? database, string? passFile = null) =>
        (database is null ? uri : uri[..(uri.LastIndexOf('/') + 1)] + EscapeDataString(database))
        + (passFile is null || Parse(uri).Password is not null ? "" : $"?passfile={EscapeDataString(passFile)}");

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
    }.RequireProof(ClusterLogins.ProofFolderOf(passFile)).ConnectionString;

    /// <summary>A URI of this program as Npgsql takes it, without a pool.</summary>
    /// <exception cref="CliException">It has a query, without which it would lead elsewhere.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text)
    {
        var uri = new System.Uri(text);
        if (uri.Query.Length > 0)
        {
            throw new CliException("The cluster was started by a release whose branches have no port", "restart it with down and up.");
        }

        string[] login = [.. uri.UserInfo.Split(':').Select(part => UnescapeDataString(part))];
        return new NpgsqlConnectionStringBuilder(ConnectionString(uri.Port, UnescapeDataString(uri.AbsolutePath[1..])))
        {
            Username = login[0],
            Password = login.ElementAtOrDefault(1),
            GssEncryptionMode = GssEncryptionMode.Disable,
            Timeout = WakeSeconds,
        };
    }
}
