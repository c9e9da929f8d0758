using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Servers;

/// <summary>Runs and writes statements that hold the user's text.</summary>
internal static partial class Statements
{
    /// <summary>Runs one statement as it is. Without an argument Npgsql would split it at the semicolons of a function's body.</summary>
    public static Task RunAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        connection.ExecuteAsync(sql, cancellation, 0);

    /// <summary>Runs the statements in one transaction.</summary>
    public static async Task CommitAsync(this NpgsqlConnection connection, IEnumerable<string> statements, CancellationToken cancellation)
    {
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        foreach (string statement in statements)
        {
            await connection.RunAsync(statement, cancellation);
        }

        await transaction.CommitAsync(cancellation);
    }

    /// <summary>Runs a statement that the import can do without; the result is why the server refused it, or null.</summary>
    public static async Task<string?> TryAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation)
    {
        try
        {
            await connection.RunAsync(sql, cancellation);
            return null;
        }
        catch (PostgresException e) when (!e.IsTransient)
        {
            return e.MessageText;
        }
    }

    /// <summary>An object's name as every version prints it alike: they quote different keywords, and 17 has made json one.</summary>
    public static string Plain(string name) => PlainWord().Replace(name, "$1").Replace("pg_catalog.json", "json", StringComparison.Ordinal);

    /// <summary>Whether the statement is at fault, and not the connection, a lock or the server's resources.</summary>
    public static bool IsRefusal(this PostgresException error) =>
        error.SqlState[..2] is not ("08" or "40" or "53" or "57" or "58" or "F0" or "XX")
        && error.SqlState != PostgresErrorCodes.LockNotAvailable;

    /// <summary>Npgsql closes the session after an error about a file, such as a missing library. This reports it as 38000.</summary>
    public static string Contained(string sql) => "DO " + Quote.Literal(
        $"BEGIN EXECUTE {Quote.Literal(sql)}; EXCEPTION WHEN system_error OR config_file_error OR internal_error "
        + "THEN RAISE external_routine_exception USING MESSAGE = SQLERRM; END");

    /// <summary>Within a transaction, runs all or none; the result is why the server refused one, or null.</summary>
    public static async Task<PostgresException?> AttemptAsync(
        this NpgsqlConnection connection, IEnumerable<string> statements, CancellationToken cancellation)
    {
        await connection.ExecuteAsync("SAVEPOINT attempt", cancellation);
        try
        {
            foreach (string statement in statements.Append("RELEASE attempt"))
            {
                await connection.RunAsync(statement, cancellation);
            }

            return null;
        }
        catch (PostgresException e) when (e.IsRefusal())
        {
            await connection.ExecuteAsync("ROLLBACK TO attempt; RELEASE attempt", cancellation);
            return e;
        }
    }

    [GeneratedRegex("(?<!\")\"([a-z_][a-z0-9_]*)\"(?!\")")]
    private static partial Regex PlainWord();
}
