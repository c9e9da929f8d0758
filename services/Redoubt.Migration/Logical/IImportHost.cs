using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Migration.Logical;

/// <summary>What an import needs of the process that runs beside the cluster's primary.</summary>
public interface IImportHost
{
    /// <summary>Npgsql's connection string for a superuser whose statements are not logged. Valid after <see cref="OpenAsync"/>.</summary>
    string ConnectionString { get; }

    /// <summary>The error with which a logical replication worker of the cluster ended last; null when none is known.</summary>
    string? WorkerError { get; }

    /// <summary>Logs in as that superuser, to any database.</summary>
    Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation);

    /// <exception cref="FormatException">The order is malformed.</exception>
    ImportOrder? ReadOrder();

    /// <exception cref="FormatException">The URI is malformed.</exception>
    Conninfo? ReadUri();

    /// <summary>Runs the cluster's <c>pg_dump</c> in the data directory, with the password. Its status is not 0 if it is missing.</summary>
    Task<(int Status, string Error, string Output)> DumpAsync(
        IEnumerable<string> arguments, string? password, CancellationToken cancellation);

    /// <summary>
    /// Runs <paramref name="work"/> with a superuser's connection string for a throwaway server that has the cluster's programs and
    /// libraries. A host without such a server passes null, and the work then uses a database of the cluster itself.
    /// </summary>
    Task InScratchServerAsync(Func<string?, Task> work, CancellationToken cancellation) => work(null);

    /// <summary>Writes a file of the server's data directory that only the server can read; empty text clears it.</summary>
    void WritePrivateFile(string path, string text);

    /// <summary>Receives the import's status, several times a second. Null means that there is no order.</summary>
    void Report(ImportReport? report);
}
