using System.Data;
using Npgsql;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Local.Verify;

/// <summary>A superuser's transaction in one database. It is never committed, so the checks leave nothing behind.</summary>
internal sealed class CheckSession(NpgsqlConnection connection, VerifyReport report, bool isStandby) : IAsyncDisposable
{
    /// <summary>Limits each lock wait, because a prepared transaction can hold a lock indefinitely.</summary>
    private const string LockTimeout = "3s";

    /// <summary>The SQL that restores this session's state after a reconnect.</summary>
    private string _setup = "BEGIN";

    public string Database => connection.Database;

    public VerifyReport Report => report;

    /// <summary>Null if the database refuses the connection, which is reported as not checked.</summary>
    public static async Task<CheckSession?> OpenAsync(string connectionString, VerifyReport report, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(connectionString);
        try
        {
            await connection.OpenAsync(cancellation);
            await using var begin = new NpgsqlCommand("BEGIN; SELECT pg_is_in_recovery()", connection);
            return new CheckSession(connection, report, await begin.ExecuteScalarAsync(cancellation) is true);
        }
        catch (PostgresException error) when (IsRefusal(error))
        {
            await connection.DisposeAsync();
            report.NotChecked.Add("databases", error.MessageText);
            return null;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Provides an extension to this transaction, and returns its quoted schema; null if it cannot be had.</summary>
    /// <param name="name">One of PostgreSQL's own extensions.</param>
    /// <param name="oldest">The oldest version that will do, such as <c>1.3</c>.</param>
    /// <param name="what">What needs it, in the plural. Without the extension it is reported as not checked.</param>
    /// <param name="cancellation">Ends the wait for another transaction that creates the extension.</param>
    public async Task<string?> RequireExtensionAsync(string name, string oldest, string what, int count, CancellationToken cancellation)
    {
        string find = $"""
            SELECT extnamespace::regnamespace::text FROM pg_extension
            WHERE extname = '{name}' AND string_to_array(extversion, '.')::int[] >= string_to_array('{oldest}', '.')::int[]
            """;
        if (await ListAsync(find, row => row.GetString(0), cancellation) is [var installed])
        {
            return installed;
        }

        string reason = $"a standby cannot create the extension {name}; create or update it on the primary";
        if (!isStandby)
        {
            await ExecuteAsync("SAVEPOINT extension", cancellation);
            try
            {
                string create = $"CREATE EXTENSION IF NOT EXISTS {name} SCHEMA pg_catalog; ALTER EXTENSION {name} UPDATE";
                await ExecuteAsync(create, cancellation);
                _setup += $"; {create}";
                return (await ListAsync(find, row => row.GetString(0), cancellation)).Single();
            }
            catch (PostgresException error) when (!IsCorruption(error))
            {
                await ExecuteAsync("ROLLBACK TO extension", cancellation);
                reason = $"the extension {name} cannot be created: {error.MessageText}";
            }
        }

        report.NotChecked.Add(what, $"in database {Quote.PrintableName(Database)}, {reason}", count);
        return null;
    }

    /// <summary>Runs the check of one relation, and releases its locks. An obstacle is reported as not checked.</summary>
    /// <param name="what">The relation's kind, in the plural.</param>
    /// <returns>An error that is no such obstacle, and so may mean corruption; null if there is none.</returns>
    public async Task<PostgresException?> TryAsync(string what, bool isUnlogged, Func<Task> check, CancellationToken cancellation)
    {
        if (isUnlogged && isStandby)
        {
            report.NotChecked.Add(what, "a standby cannot read unlogged relations");
            return null;
        }

        PostgresException? failure = null;
        await ExecuteAsync($"SAVEPOINT one; SET LOCAL lock_timeout = '{LockTimeout}'", cancellation);
        try
        {
            await check();
        }
        catch (PostgresException error) when (ObstacleOf(error) is { } obstacle)
        {
            report.NotChecked.Add(what, obstacle);
        }
        catch (PostgresException error) when (error.InvariantSeverity == "ERROR")
        {
            failure = error;
        }

        if (connection.State == ConnectionState.Open)
        {
            await ExecuteAsync("ROLLBACK TO one; RELEASE one", cancellation);
            return failure;
        }

        // Npgsql closes the connection after an error that reports corruption.
        await connection.OpenAsync(cancellation);
        await ExecuteAsync(_setup, cancellation);
        return failure;
    }

    public Task<List<T>> ListAsync<T>(string sql, Func<NpgsqlDataReader, T> read, CancellationToken cancellation) =>
        connection.RowsAsync(sql, read, cancellation);

    public Task ExecuteAsync(string sql, CancellationToken cancellation) => connection.ExecuteAsync(sql, cancellation);

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    /// <summary>SQLSTATE class XX, which PostgreSQL gives to corruption and to states that it holds impossible.</summary>
    public static bool IsCorruption(PostgresException error) => error.SqlState.StartsWith("XX", StringComparison.Ordinal);

    /// <summary>Whether the server runs, but refuses a connection to one database.</summary>
    private static bool IsRefusal(PostgresException error) => error.SqlState is PostgresErrorCodes.ObjectNotInPrerequisiteState
        or PostgresErrorCodes.InvalidCatalogName or PostgresErrorCodes.InvalidAuthorizationSpecification;

    private static string? ObstacleOf(PostgresException error) => error.SqlState switch
    {
        PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected => "another transaction holds a lock on the relation",
        PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedColumn or PostgresErrorCodes.InvalidSchemaName =>
            "the relation was dropped or altered meanwhile",
        _ when error.MessageText.StartsWith("could not open relation with OID", StringComparison.Ordinal) =>
            "the relation was dropped or altered meanwhile",
        PostgresErrorCodes.QueryCanceled or PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.OutOfMemory
            or PostgresErrorCodes.DiskFull or PostgresErrorCodes.ConfigurationLimitExceeded => error.MessageText,
        _ => null,
    };
}
